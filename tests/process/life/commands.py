#!/usr/bin/env python3
"""Runs each command of docs/operating on each kind of journal, as its owner and as root."""
import dataclasses
import re
import shlex
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path
from typing import Any

import ward as wards
from checks import PATIENCE_S, Failure, Failures, Skip, eventually, expect, expect_equal
from deployment import get, point_at
from faults import in_new_cluster, isolate, parser_of_programs
from programs import run
from ward import Ward

OWNER = 61000
USERS = {"owner": OWNER, "root": 0}
MANUAL = Path(__file__).resolve().parents[3] / "docs/operating"
NODES = ("quorum", "pair")
STORES = ("zk", "shared", "file")


@dataclasses.dataclass
class Row:
    """The command exits with 0, unless `refusals` names the kind or "root".

    A refusal says what to do instead. The first entry that applies counts."""
    line: str
    refusals: dict[tuple[str, ...], str] = dataclasses.field(default_factory=dict)
    before: Callable[["Operator"], None] | None = None
    after: Callable[["Operator"], None] | None = None

    @property
    def command(self) -> str:
        words = self.line.split()
        has_subcommand = words[0] in ("cluster", "ha", "image", "journal", "log")
        return " ".join(words[:2 if has_subcommand else 1])


class Operator:
    """Types the commands as one user, and looks at what each command leaves behind."""

    def __init__(self, ward: Ward, kind: str, user: int) -> None:
        self.ward, self.kind, self.user = ward, kind, user
        self.here = Path.cwd()
        self.daemons: list[subprocess.Popen] = []
        self.first_journal = ward.journal

    def words_of(self, line: str) -> list[str]:
        ward = self.ward
        has_images = self.kind == "file"
        return shlex.split(line.format(
            here=self.here, journal=self.first_journal, replica=" ".join(ward.client_options()),
            images=f"--images {ward.hosts[0].data}/images" if has_images else "",
            config=ward.hosts[0].config, last=ward.hosts[-1].name, moved=self.moved_journal(),
            standby=self.standby_name() if "{standby}" in line else "",
            data=f"{ward.hosts[0].data}/main" if ward.has_nodes else self.first_journal))

    def moved_journal(self) -> str:
        path = f"{self.here}/moved/journal"
        return f"shared://{path}?elect=yes" if self.kind == "file" else f"file://{path}"

    def standby_name(self) -> str:
        leader = self.ward.leader()
        return next((host for host in self.ward.hosts if host is not leader), leader).name

    def type(self, row: Row) -> None:
        done = subprocess.run([self.ward.bin / "varve", *self.words_of(row.line)], text=True,
                              stdin=subprocess.DEVNULL, capture_output=True, timeout=PATIENCE_S,
                              user=self.user, group=self.user, extra_groups=[])
        said = done.stdout + done.stderr
        case = {self.kind, "owner" if self.user else "root"}
        advice = next((text for cases, text in row.refusals.items() if case & set(cases)), None)
        if advice is None:
            expect(done.returncode == 0, f"it ended with {done.returncode}: {said}")
        else:
            expect(done.returncode in (1, 2) and re.search(advice, said),
                   f"expected a refusal with '{advice}'; it ended with {done.returncode}: {said}")

    def expect_no_foreign_file(self) -> None:
        # The test's logs and ZooKeeper's files belong to root, and so does root's new cluster.
        # `! -user OWNER` would also match a file that a running node renames meanwhile.
        other_user = ["(", "-uid", f"-{OWNER}", "-o", "-uid", f"+{OWNER}", ")"]
        found, _ = run("find", ".", "-ignore_readdir_race", *other_user, "!", "-name", "*.log",
                       "!", "-path", "./zookeeper*", "!", "-path", "./other*", status=(0, 1))
        run("chown", "-R", f"{OWNER}:{OWNER}", ".", status=(0, 1))  # the next row starts clean
        expect(not found, f"the journal's owner cannot open {found}")

    def guards(self) -> dict[str, Any]:
        """What protects a journal on nodes. No command here asks for a lasting change."""
        if not self.ward.has_nodes:
            return {}
        text, _ = run(self.ward.bin / "varve", "journal", "status", self.first_journal,
                      status=(0, 1))
        return {"tie-breaker": "either node may fail" in text, "voters": text.count(" voter ")}

    def start_daemon(self, name: str) -> None:
        self.daemons.append(self.ward.processes.start(
            f"{name}.node", self.ward.bin / "journalnode", "--config",
            f"cluster/{name}/journalnode.toml", user=OWNER, group=OWNER, extra_groups=[]))

    def start_new_nodes(self) -> None:
        if self.ward.has_nodes:
            self.start_daemon("d.localhost")
            self.start_daemon("e.localhost")

    def stop_all(self) -> None:
        processes = [host.replica for host in self.ward.hosts if host.replica] + self.daemons
        for process in processes:
            process.terminate()
        for process in processes:
            process.wait(PATIENCE_S)
        self.daemons.clear()

    def start_only_nodes(self) -> None:
        if self.ward.has_nodes:
            for host in self.ward.hosts:
                self.start_daemon(host.name)
                eventually(get, host.node_page, "/healthz")

    def fail_over(self) -> None:
        """The leader dies, and another replica or its next start takes a write."""
        leader, guards = self.ward.leader(), self.guards()
        leader.kill()
        if self.ward.size == 1:
            leader.start()
        eventually(self.ward.write)
        leader.start()
        self.ward.leader()
        # The node of a pair returns as a learner, and a stop before its vote would leave one copy.
        eventually(lambda: expect_equal(self.guards(), guards, "the guards"))

    def return_with_one_host_less(self) -> None:
        """The stopped cluster still survives the failure of a host."""
        self.stop_all()
        hosts = self.ward.hosts
        for host in hosts[:-1] or hosts:
            host.start()
        self.ward.write()
        self.stop_all()

    def serve_from(self, journal: str) -> None:
        """One Service of the owner starts on this new journal, and takes a write."""
        self.stop_all()
        host = self.ward.hosts[0]
        text = re.sub(r"(?m)^(images|arbiter) = .*\n", "", host.config.read_text())
        host.config.write_text(text)
        folder = Path(journal.partition("://")[2]).parent
        host.configure(f'images = "{folder}/images"')
        point_at(journal)
        host.start()
        eventually(run, self.ward.bin / "varve", "submit", "--replica", host.address, "--timeout",
                   "5", "--text", "x")
        self.stop_all()
        point_at(self.first_journal)


def wait_for_standbys(operator: Operator) -> None:
    operator.ward.leader()


def write(operator: Operator) -> None:
    operator.ward.write()


ONE_REPLICA = {("file",): "journal format --from"}
NO_MEMBERS = {STORES: "quorum://"}
NO_OTHER_PROCESS = {("file",): "`varve log stat"}

# While the replicas run.
RUNNING = [
    Row("doctor"),
    Row("journal status", NO_OTHER_PROCESS),
    Row("journal check", {(*NODES, "shared"): "varve doctor"}),
    Row("journal format", {(*NODES, *STORES): "already|has been used"}),
    Row("submit {replica} --text x"),
    Row("query {replica} --text x"),
    Row("ha status"),
    Row("ha status --metrics"),
    Row("ha wait-active --timeout 1m"),
    Row("ha safe-to-stop {last}", {("file",): "no other replica"}),
    Row("ha checkpoint", before=write),
    Row("ha pause --for 2s", ONE_REPLICA),
    Row("ha resume", ONE_REPLICA),
    Row("ha pause --for 2s", ONE_REPLICA),
    Row("ha transfer --to {standby}", ONE_REPLICA, after=wait_for_standbys),
    Row("ha set --election-timeout 3s", {**ONE_REPLICA, STORES: "store_lease|quorum://"}),
    Row("ha finalize-upgrade"),
    Row("ha skip --yes 2", {("file",): "stop that one first",
                            (*NODES, *STORES): "has applied transaction 2"}),
    Row("log cat"),
    Row("log stat"),
    Row("log verify"),
    Row("image verify"),
    Row("journal fetch {journal} {here}/fetched", {("file",): "stop that one first"}),
    Row("backup {journal} {here}/backup {images}"),
    Row("backup --verify {here}/backup"),
    Row("journal fence", NO_OTHER_PROCESS, after=Operator.fail_over),
    Row("cluster client --read billing"),
    Row("cluster edit --config {config} --reader shop"),
    Row("cluster renew"),
    Row("cluster revoke billing"),
    Row("cluster change-ca"),
    Row("cluster add d.localhost:8515 e.localhost:8525", after=Operator.start_new_nodes),
    Row("journal add {journal} d.localhost:8515 --timeout 2m", NO_MEMBERS),
    Row("journal replace {journal} d.localhost:8515 e.localhost:8525 --timeout 2m", NO_MEMBERS),
    Row("journal remove {journal} e.localhost:8525", NO_MEMBERS),
    Row("cluster remove d.localhost e.localhost", after=Operator.fail_over),
]

# After the replicas have stopped, in the order of the manual.
STOPPED = [
    Row("cluster init --dir {here}/other x.localhost", before=Operator.stop_all),
    Row("recover {data} --yes {images}", {("zk",): "varve restore", ("root",): "sudo -u"}),
    Row("journal fence --commit", NO_OTHER_PROCESS, before=Operator.start_only_nodes),
    Row("backup {journal} {here}/backup {images}", after=Operator.return_with_one_host_less),
    Row("restore {here}/backup {here}/restored/journal",
        after=lambda operator: operator.serve_from(f"file://{operator.here}/restored/journal")),
    Row("journal format --from {journal} {images} {moved}", before=Operator.start_only_nodes,
        after=lambda operator: operator.serve_from(operator.moved_journal())),
    Row("journal close {moved}"),
    Row("journal close {journal} --remove --yes", before=Operator.start_only_nodes),
]


def commands_without_a_row(varve: Path) -> set[str]:
    """Those that the operator's manual names, and that no row runs."""
    text = " ".join(" ".join(page.read_text().split()) for page in MANUAL.glob("*.md"))
    named = set(re.findall(r"varve ((?:cluster|ha|image|journal|log) [a-z-]+|[a-z]+)", text))
    listed = set(re.findall(r"(?m)^  ([a-z-]+)  ", run(varve, "--help")[0]))
    groups = {name.split()[0] for name in named if " " in name}
    commands = {name for name in named - groups if name.split()[0] in listed}
    expect("doctor" in commands and "ha status" in commands, f"the manual names {commands}")
    return commands - {row.command for row in RUNNING + STOPPED}


def type_all(ward: Ward, kind: str, user: int, failures: Failures) -> None:
    for folder in ("restored", "moved"):
        Path(folder).mkdir()
    ward.run_as(OWNER)
    ward.start()
    operator = Operator(ward, kind, user)
    if kind == "pair":
        eventually(lambda: expect(operator.guards()["tie-breaker"], "the pair has no arbiter"))
    guards = operator.guards()
    for row in RUNNING + STOPPED:
        with failures.going_on(f"{row.line} on {failures.event}"):
            if row.before:
                row.before(operator)
            operator.type(row)
            operator.expect_no_foreign_file()
            if row.command == "journal fence":
                eventually(lambda: expect_equal(operator.guards(), guards, "the guards"))
            if row.after:
                row.after(operator)


def main() -> int:
    parser = parser_of_programs(__doc__)
    parser.add_argument("--rows", default="", help="a pattern for KIND/USER, such as shared/root")
    arguments = parser.parse_args()
    isolate(arguments.inside)
    failures = Failures()
    with failures.going_on("the table"):
        missing = commands_without_a_row(arguments.bin / "varve")
        if missing:
            raise Failure(f"these commands of the manual have no row: {sorted(missing)}")
    try:
        for kind, make in wards.KINDS.items():
            for name, user in USERS.items():
                if re.search(arguments.rows, f"{kind}/{name}"):
                    in_new_cluster(arguments, f"{kind}/{name}", False, failures, type_all, kind,
                                   user, failures, kind=make)
    except Skip as skip:
        print(f"Skipped\n{skip}")
        return 1 if failures.found else 77
    failures.print()
    print(f"{len(failures.found)} rows have failed")
    return 1 if failures.found else 0


if __name__ == "__main__":
    sys.exit(main())
