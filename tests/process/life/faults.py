#!/usr/bin/env -S python3 -B
"""A table: its rows are faults, and its columns are the tools that tell of health."""
import argparse
import concurrent.futures
import contextlib
import dataclasses
import itertools
import os
import re
import shutil
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from pathlib import Path

import columns
import injections as faults
import ward as wards
from checks import Failure, Failures, Mismatch, Skip, brief, eventually, expect
from deployment import get
from columns import OUTAGES, Column, Harm, Tool
from programs import Processes, prepare_this_process, run

AGREE_S = 10  # a look that begins this long after the fault must show it
ANSWER_S = 90  # all looks have ended by then
USER = 61000  # of the hosts, so that the permissions of files count

OWN, NODE, REPLICA, WRITES, STORE = Harm.OWN, Harm.NODE, Harm.REPLICA, Harm.WRITES, Harm.STORE
HANG = Harm.HANG | REPLICA
ALL = "idle|load/leader|standby/service|daemons"

# For each kind of journal: a fault, its harms, and the variants that are tried. All variants would
# take hours. `volume` gives the fault to the shared directory, and the leader is the victim.
TABLE = {
    "quorum": [
        (faults.disk_hangs, OWN | NODE, ALL),
        (faults.disk_is_full, OWN | NODE, ALL),
        (faults.disk_is_read_only, OWN | NODE, ALL),
        (faults.disk_fails, OWN | NODE, ALL),
        (faults.disk_is_an_old_copy, OWN | NODE, "idle|load/standby/service|daemons"),
        (faults.certificate_expires, OWN | NODE | REPLICA, ALL),
        (faults.host_is_cut_off, NODE | REPLICA, ALL),
        (faults.replica_loads, REPLICA, ALL),
        (faults.apply_hangs, REPLICA, ALL),
        (faults.apply_hangs_for_long, HANG, "load/leader/service"),
        (faults.queries_hang, HANG, "load/leader/service|daemons"),
        (faults.disk_hangs_for_long, OWN | NODE, "load/leader/service"),
        (faults.replica_is_outdated, REPLICA, ALL),
        (faults.state_is_wrong, REPLICA, ALL),
        (faults.disk_is_nearly_full, Harm.SPACE, "load/standby/service"),
        (faults.memory_is_short, Harm.MEMORY, "idle/standby/service|daemons"),
        (faults.checkpoints_fail, Harm.CHECKPOINT, "load/leader/service"),
        (faults.replica_is_frozen, REPLICA, "idle/standby/daemons"),
        (faults.port_is_closed, Harm.PORT, "idle/leader|standby/service"),
        (faults.all_ports_are_closed, Harm.PORT, "idle/standby/service"),
        (faults.standby_cannot_forward, Harm.PORT, "load/standby/service"),
        (faults.node_gets_no_frames, Harm.SHARE, "load/standby/service"),
    ],
    "pair": [
        (faults.port_is_closed, Harm.PORT, "load/leader/service"),
        (faults.node_gets_no_frames, Harm.SHARE, "idle/standby/service"),
        (faults.disk_hangs, OWN | NODE, "load/leader/service"),
        (faults.disk_is_full, OWN | NODE | Harm.SPACE, "idle/standby/service"),
        (faults.host_is_cut_off, NODE | REPLICA, "load/standby/service"),
        (faults.host_is_killed, OWN | NODE | REPLICA, "load/leader/service"),
        (faults.apply_hangs, REPLICA, "idle/standby/daemons"),
        (faults.apply_hangs_for_long, HANG, "idle/standby/daemons"),
        (faults.zookeeper_is_killed, Harm.ARBITER, "load/leader/service"),
        (faults.zookeeper_is_frozen, Harm.ARBITER, "idle/standby/service"),
    ],
    "zk": [
        (faults.port_is_closed, Harm.PORT, "idle/leader/service"),
        (faults.queries_hang, HANG, "idle/leader/service"),
        (faults.zookeeper_is_killed, WRITES | STORE, "idle/leader/service"),
        (faults.zookeeper_is_frozen, WRITES | STORE, "load/leader/service"),
        (faults.host_is_cut_off, REPLICA, "idle/leader|standby/service"),
        (faults.host_is_killed, REPLICA, "load/leader/service"),
        (faults.memory_is_short, Harm.MEMORY, "idle/standby/service"),
        (faults.checkpoints_fail, Harm.CHECKPOINT, "load/leader/service"),
    ],
    "shared": [
        (faults.journal_is_full, WRITES | Harm.SPACE, "load/volume/service"),
        (faults.disk_is_nearly_full, Harm.SPACE, "load/volume/service"),
        (faults.disk_is_read_only, WRITES, "idle/volume/service"),
        (faults.disk_hangs, WRITES, "idle/volume/service"),
        (faults.disk_is_slow, Harm.NONE, "load/volume/service"),
        (faults.heartbeat_is_unreadable, Harm.NONE, "idle/standby/service"),
        (faults.replica_is_frozen, REPLICA, "load/leader/service"),
        (faults.apply_hangs, REPLICA, "idle/standby/service"),
        (faults.apply_hangs_for_long, HANG, "idle/leader/service"),
        (faults.memory_is_short, Harm.MEMORY, "idle/leader/service"),
        (faults.checkpoints_fail, Harm.CHECKPOINT, "idle/leader/service"),
    ],
    "file": [
        (faults.journal_is_full, WRITES | Harm.SPACE, "load/leader/service"),
        (faults.disk_is_nearly_full, Harm.SPACE, "load/leader/service"),
        (faults.disk_is_read_only, WRITES, "idle|load/leader/service"),
        (faults.disk_hangs, WRITES, "idle|load/leader/service"),
        (faults.disk_is_slow, Harm.NONE, "load/leader/service"),
        (faults.replica_is_frozen, REPLICA, "idle/leader/service"),
        (faults.replica_loads, REPLICA, "idle/leader/service"),
        (faults.apply_hangs, REPLICA, "idle/leader/service"),
        (faults.apply_hangs_for_long, HANG, "idle/leader/service"),
        (faults.disk_hangs_for_long, WRITES, "load/leader/service"),
        (faults.memory_is_short, Harm.MEMORY, "idle/leader/service"),
        (faults.checkpoints_fail, Harm.CHECKPOINT, "load/leader/service"),
    ],
}


@dataclasses.dataclass
class Row:
    kind: str
    fault: Callable[..., contextlib.AbstractContextManager[None]]
    harms: Harm
    work: str
    role: str
    hosting: str


ROWS = {"/".join((kind, fault.__name__, *variant)): Row(kind, fault, harms, *variant)
        for kind, lines in TABLE.items() for fault, harms, variants in lines
        for variant in itertools.product(*(part.split("|") for part in variants.split("/")))}


def blind_columns(tool: Tool, harms: Harm, deadline: float) -> list[str]:
    """Asks the tool until each column for these harms has shown them. Names those that have not."""
    blind = [one for one in tool.columns if one.shows & harms]
    is_last_look = False
    while blind and not is_last_look:
        is_last_look = time.monotonic() >= deadline
        answer = tool.ask()
        blind = [one for one in blind if one.is_content(answer)]
        time.sleep(0.5 if blind else 0)
    return [f"{one.name}: {brief(answer)}" for one in blind]


def objections(tools: list[Tool]) -> dict[str, object]:
    with concurrent.futures.ThreadPoolExecutor(len(tools)) as threads:
        return {name: answer for found in threads.map(Tool.objections, tools)
                for name, answer in found.items()}


def expect_content(tools: list[Tool]) -> None:
    objecting = objections(tools)
    expect(not objecting, f"these are not content: {list(objecting)}: {objecting}")


def is_safe_to_stop(ward: wards.Ward, host: wards.Host) -> bool:
    said = columns.command(ward, f"ha safe-to-stop {host.name}")
    expect(not said.get("untried") and bool(said.get("safe")) == said.has_succeeded, said)
    return said.has_succeeded


def stop_and_write(ward, host):
    """The writes fill three segments."""
    host.kill()
    ward.write(count=60, size=50_000)
    host.start()


def look_at_fault(ward: wards.Ward, harms: Harm, tools: list[Tool], victim: wards.Host,
                  witness: wards.Host) -> None:
    """The fault is in force."""
    deadline = time.monotonic() + AGREE_S
    # No thread is joined: a command that touches a frozen disk cannot end before the fault does.
    threads = concurrent.futures.ThreadPoolExecutor(len(tools) + 1)
    safe = threads.submit(is_safe_to_stop, ward, witness)
    looks = [threads.submit(blind_columns, tool, harms, deadline) for tool in tools]
    threads.shutdown(wait=False)
    concurrent.futures.wait([safe, *looks], ANSWER_S)
    blind = [] if safe.done() else ["safe-to-stop: no answer"]
    for tool, look in zip(tools, looks, strict=True):
        blind += look.result() if look.done() else [f"{tool.columns[0].name}: no answer"]
    if safe.done() and safe.result() and (harms & (NODE | WRITES) or ward.size == 1):
        blind.append(f"safe-to-stop: it lets {witness.name} stop")
    if blind:
        raise Failure("\n".join([f"after {AGREE_S} s these do not show the fault:", *blind]))

    for host in ward.hosts:
        if host is not victim or not harms & Harm.HANG:
            with contextlib.suppress(Mismatch):  # the process may be dead or frozen
                if get(host.replica_page, "/healthz", 1)[0] != 200:
                    raise Failure(f"/healthz of {host.name} asks for a restart that cannot help")

    if not harms:
        time.sleep(max(0, deadline - time.monotonic()))
        expect_content(tools)
    if not harms & OUTAGES:
        # A load balancer or a rolling restart must not act on a mere warning.
        ward.write()
        for host in ward.hosts:
            expect(columns.page(host.replica_page, "/readyz"), f"{host.name} is not ready")
    # A closed port stops no commit, but this client might not get through.
    if safe.result() and not harms & Harm.PORT:
        stop_and_write(ward, witness)


def try_row(ward: wards.Ward, row: Row) -> None:
    ward.make_disks()
    ward.run_as(USER)
    ward.start()
    leader = ward.leader()
    victim = leader if row.role != "standby" else next(one for one in ward.hosts if one != leader)
    # On three hosts the witness is a standby. On file:// there is only the victim.
    witness = min(ward.hosts, key=lambda host: (host is victim, host is leader))
    tools = columns.tools(ward, victim, witness)
    eventually(expect_content, tools)
    if row.work == "load":
        ward.load(lines=5, pause_s=0.01)
    else:
        time.sleep(3)  # the logs get their end marks, and then nothing touches the disks

    # /active counts only for a replica with a fault, since a sound standby gets 503 too.
    active = Tool(lambda: columns.page(victim.node_page, f"/active?replica={victim.name}"),
                  [Column("/active", REPLICA, bool)])
    asked = [*tools, active] if ward.has_nodes and row.harms & REPLICA else tools
    with row.fault(ward, ward.volume if row.role == "volume" else victim):
        look_at_fault(ward, row.harms, asked, victim, witness)
    victim.start()  # a process may have ended at its failed disk
    eventually(expect_content, tools)
    if ward.size == 1:
        ward.write(count=60, size=50_000)
        return
    eventually(lambda: expect(is_safe_to_stop(ward, witness), "safe-to-stop is not content"))
    stop_and_write(ward, witness)


def stay_calm(ward, seconds):
    """Under full load, with checkpoints and a backup, no tool may object even once."""
    ward.backup = [f"file://{Path('backup').resolve()}"]
    ward.start()
    tables = [columns.tools(ward, host, ward.hosts[i - 1]) for i, host in enumerate(ward.hosts)]
    for tools in tables:
        eventually(expect_content, tools)
    client = ward.load(lines=1000, pause_s=0)
    end = time.monotonic() + seconds
    for number in itertools.count():
        if time.monotonic() >= end:
            return
        ward.varve("ha checkpoint")
        objecting = objections(tables[number % 3])
        expect(not objecting, f"a false alarm about {ward.hosts[number % 3].name}: {objecting}")
        expect(is_safe_to_stop(ward, ward.hosts[number % 3]), "a false alarm of safe-to-stop")
        expect(client.poll() is None, "the client has ended")


def in_new_cluster(arguments, name, has_daemons, failures, test, *words, kind=wards.Ward):
    began, processes = time.monotonic(), Processes()
    directory = Path(tempfile.mkdtemp(prefix="varve-faults-"))
    os.chdir(directory)
    environment = dict(os.environ)
    failures.event = name
    try:
        with failures.going_on(name):
            test(kind(arguments, processes, has_daemons), *words)
    finally:
        processes.close()
        os.environ.clear()
        os.environ.update(environment)
        for data in directory.glob("cluster/*/data"):
            subprocess.run(["umount", "--quiet", data])
    has_failed = name in failures.found
    print(f"{time.monotonic() - began:4.0f} s  {'FAILED' if has_failed else 'ok':6}  {name}")
    for _, text in failures.found.get(name, []):
        print(text)
    for log in sorted(directory.glob("*.log")) if has_failed else []:
        print(f"== the end of {log.name}", *log.read_text().splitlines()[-6:], sep="\n")
    sys.stdout.flush()
    os.chdir("/")
    if arguments.keep:
        print(f"the files are in {directory}")
    else:
        shutil.rmtree(directory)


def parser_of_programs(description):
    def path(word):
        return Path(word).resolve()
    parser = argparse.ArgumentParser(description=description)
    parser.add_argument("bin", type=path, help="the directory of varve and journalnode")
    parser.add_argument("program", type=path, help="of the replicas, such as that of faulty.cc")
    parser.add_argument("--keep", action="store_true", help="keep the files and the logs")
    parser.add_argument("--inside", action="store_true", help=argparse.SUPPRESS)
    return parser


def parse_arguments():
    parser = parser_of_programs(__doc__)
    parser.add_argument("--rows", default="", help="only those whose names match this pattern")
    parser.add_argument("--list", action="store_true", help="print the names of the rows")
    parser.add_argument("--calm", type=int, metavar="SECONDS",
                        help="no rows: look for false alarms under full load for this long")
    arguments = parser.parse_args()
    arguments.rows = [name for name in ROWS if re.search(arguments.rows, name)]
    if not arguments.rows:
        parser.error("--rows matches no row")
    return arguments


def isolate(is_inside):
    """Runs the script again with --inside, and with its own mounts, ports and firewall."""
    if not is_inside:
        tools = all(map(shutil.which, ("unshare", "ip", "nft", "fsfreeze", "mkfs.ext4")))
        if os.geteuid() != 0 or not tools or not Path("/dev/loop-control").exists():
            print("Skipped\nit needs root, loop devices, iproute2, nftables and e2fsprogs")
            sys.exit(77)
        os.execvp("unshare", ["unshare", "-mn", sys.executable, "-B", *sys.argv, "--inside"])
    run("ip", "link", "set", "lo", "up")
    prepare_this_process()


def main():
    arguments = parse_arguments()
    if arguments.list:
        print(*arguments.rows, sep="\n")
        return 0
    isolate(arguments.inside)
    failures = Failures()
    try:
        if arguments.calm:
            in_new_cluster(arguments, "calm", False, failures, stay_calm, arguments.calm)
        for name in [] if arguments.calm else arguments.rows:
            row = ROWS[name]
            in_new_cluster(arguments, name, row.hosting == "daemons", failures, try_row, row,
                           kind=wards.KINDS[row.kind])
    except Skip as skip:
        print(f"Skipped\n{skip}")
        return 1 if failures.found else 77
    failures.print()
    print(f"{len(failures.found)} rows have failed")
    return 1 if failures.found else 0


if __name__ == "__main__":
    sys.exit(main())
