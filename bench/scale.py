"""The tables of `bench/run --only scale`. bench/README.md has the method."""
import glob
import os
import signal
import statistics
import subprocess
import time
from collections.abc import Callable
from typing import Any

from hosts import Figures, HostsFailed
from peers.clusters import MEMBERS
from service import Row, measuring, verdict
from service_cluster import VarveService, certificates, process_status, wait_until_idle
from valkey_peer import Valkey

RECORDS = 10_000_000
RECORD_BYTES = 320  # in a member's memory
CLIENTS = 8
RATE = 5000  # writes a second, during a checkpoint and a catch-up

DISK = "a host's disk for one checkpoint, MB"
CHECKPOINT = "a checkpoint at rest, s"
RESTART = "the slowest restart of one host, s"
RESTART_ALL = "the restart of all three, s"
MEMORY = "memory for a record, bytes"
FAILOVER = "SIGKILL until the next write, ms"
BUSY_CHECKPOINT = "a checkpoint under load, s"
CHECKPOINT_P99 = "p99 of the writes during it, ms"
CATCH_UP = "a host with an empty disk catches up, s"
CATCH_UP_P99 = "p99 of the writes meanwhile, ms"

# The highest ratios.
BESIDE_PEER = {DISK: 0.6, CHECKPOINT: 0.7, RESTART: 0.4, RESTART_ALL: 1.2, MEMORY: 1.35}
BESIDE_BUILD = {MEMORY: 1.1, RESTART: 1.1, RESTART_ALL: 1.1, FAILOVER: 2}
BESIDE_A_TENTH = dict.fromkeys((CHECKPOINT, RESTART, RESTART_ALL, FAILOVER, BUSY_CHECKPOINT,
                                CATCH_UP), 12.0)


def records_that_fit() -> int:
    with open("/proc/meminfo", encoding="utf-8") as memory:
        free_kib = next(int(line.split()[1]) for line in memory if line.startswith("MemAvailable"))
    return min(RECORDS, free_kib * 1024 // (2 * MEMBERS * RECORD_BYTES))


def seconds_of(work: Callable[[], object]) -> float:
    began = time.monotonic()
    work()
    return time.monotonic() - began


def under_load(varve: VarveService, rate: float, work: Callable[[], object]) -> Figures:
    """The figures of the writes during that work, and its seconds."""
    assert varve.clients
    varve.clients.order(f"begin {CLIENTS} {rate}")
    seconds = seconds_of(work)
    return {**varve.clients.order("end"), "work_s": seconds}


class LargeService(VarveService):
    """Its members may be of another build. Only the clients know the values."""
    build = ""

    def command(self, member: int | None) -> list[object]:
        command = super().command(member)
        if self.build and member is not None:
            command[3] = os.path.join(self.build, "bin", "varve-bench")
        return command

    def rest(self) -> None:
        wait_until_idle(self.pids(), 600)

    def checkpoint(self) -> None:
        self.members[self.leader()].order("checkpoint")

    def newest_images(self, member: int) -> list[str]:
        found = glob.glob(f"{self.directory_of(member)}/**/fsimage_*[0-9]", recursive=True,
                          include_hidden=True)
        return [path for path in found if path.endswith(max(map(os.path.basename, found)))]

    def spread(self) -> None:
        def has_spread() -> bool:
            names = [{os.path.basename(path) for path in self.newest_images(member)
                      if "/node/bench/" in path} for member in range(MEMBERS)]
            return bool(set.intersection(*names))

        while not has_spread():
            self.leader()  # it fails if a member has ended
            time.sleep(0.05)

    def restart(self, *members: int, loses_disk: bool = False) -> float:
        """The seconds until these members have all that was applied at their return."""
        for member in members:
            self.members[member].kill()
            if loses_disk:  # a removal would stall the syncs of the other members
                os.rename(self.directory_of(member), self.directory_of(member) + ".lost")
        began = time.monotonic()
        self.start(*members)
        due = max(status["applied"] for status in self.statuses())
        while any(status["applied"] < due for status in self.statuses()):
            time.sleep(0.02)
        return time.monotonic() - began

    def memory(self, field: str) -> float:
        return 1024 * max(process_status(pid, field) for pid in self.member_pids()) / self.keys

    def at_rest(self) -> Figures:
        # A call joins a checkpoint that the filling has begun, and would time only a part of it.
        self.checkpoint()
        self.spread()  # a transfer waits for the disk, so it can look like rest
        self.load("write", 1, 1, 0)
        self.rest()
        figures = {MEMORY: self.memory("VmRSS"), CHECKPOINT: seconds_of(self.checkpoint)}
        figures["from then until all nodes have it, s"] = seconds_of(self.spread)
        self.rest()
        copy = ["dd", f"if={self.newest_images(0)[0]}", f"of={self.directory}/copy", "bs=4M",
                "iflag=direct", "oflag=direct", "conv=fsync", "status=none"]
        figures["a plain copy of the image, s"] = seconds_of(lambda: subprocess.check_call(copy))
        figures[RESTART] = max(self.restart((self.leader() + i) % MEMBERS) for i in (1, 2))
        figures[FAILOVER] = statistics.median(self.fail_over(signal.SIGKILL) for _ in range(3))
        figures[RESTART_ALL] = self.restart(*range(MEMBERS))
        self.rest()
        figures[DISK] = max(sum(map(os.path.getsize, self.newest_images(member)))
                            for member in range(MEMBERS)) / 1e6
        return figures

    def beside_writes(self) -> Figures:
        self.connect(CLIENTS)
        terms, leader = self.terms(), self.leader()
        usual = under_load(self, RATE, lambda: time.sleep(self.bench.seconds))
        busy = under_load(self, RATE, self.checkpoint)
        peak = self.memory("VmHWM")
        self.spread()
        self.rest()
        empty = under_load(self, RATE,
                           lambda: self.restart((leader + 1) % MEMBERS, loses_disk=True))
        if self.leader() != leader or self.terms()[leader] != terms[leader]:
            raise HostsFailed("the load has caused an election")
        return {"usual p99 of the writes, ms": usual["p99_us"] / 1000,
                BUSY_CHECKPOINT: busy["work_s"], CHECKPOINT_P99: busy["p99_us"] / 1000,
                "peak memory for a record, bytes": peak,
                CATCH_UP: empty["work_s"], CATCH_UP_P99: empty["p99_us"] / 1000}


def life(bench: Any, records: int, values: str, build: str = "", sets: str = "") -> Figures:
    """`sets`: a file that gets the same entries for the peer."""
    with certificates(bench) as tls:
        varve = LargeService(bench, records, tls)
        varve.build = build
        with varve:
            assert varve.clients
            varve.clients.order(values)
            varve.fill()
            figures = {**varve.at_rest(), **varve.beside_writes()}
            if sets:
                varve.clients.order(f"sets {sets}")
    os.sync()
    return figures


def life_of_peer(peer: Valkey, records: int, sets: str) -> Figures:
    with peer.running() as pid:
        peer.ask("--pipe", sets)
        figures = {MEMORY: 1024 * process_status(pid, "VmRSS") / records,
                   CHECKPOINT: seconds_of(lambda: peer.ask("save")),
                   DISK: os.path.getsize(f"{peer.directory}/dump.rdb") / 1e6}
    began = time.monotonic()
    with peer.running():
        figures[RESTART] = figures[RESTART_ALL] = time.monotonic() - began
        if peer.ask("dbsize") != str(records):
            raise HostsFailed(f"{peer.title} lacks entries")
    return figures


def scale(bench: Any) -> None:
    def table(ours: Figures, title: str, theirs: Figures, goals: Figures, note: str) -> None:
        rows: list[Row] = []
        for what, beside in theirs.items():
            ratio, most = ours[what] / beside, goals.get(what)
            rows.append((what, f"{ours[what]:,.2f}", f"{beside:,.2f}", f"{ratio:.2f}",
                         verdict(f"at most {most:g}", ratio <= most) if most else ""))
        bench.add_table(("what", "Varve", title, "ratio", "goal"), rows, [note])

    records = bench.records or (20_000 if bench.quick else records_that_fit())
    tenth = max(records // 10, 1)
    holds = f"Three members with TLS hold {records:,} records."
    with measuring(bench):
        directory = bench.fresh("valkey")
        os.makedirs(directory)
        peer = Valkey(directory) if bench.with_peers else None
        sets = f"{directory}/sets" if peer else ""
        ours = life(bench, records, "digits", sets=sets)
        if peer:
            table(ours, peer.title, life_of_peer(peer, records, sets), BESIDE_PEER,
                  f"{holds} {peer.title} is one process without replication.")
        bench.drop("valkey")
        table(ours, f"{tenth:,} records", life(bench, tenth, "digits"), BESIDE_A_TENTH, holds)
        if bench.beside:
            table(ours, "--beside", life(bench, records, "digits", bench.beside), BESIDE_BUILD,
                  holds)
            table(life(bench, tenth, "bytes"), "--beside",
                  life(bench, tenth, "bytes", bench.beside), BESIDE_BUILD,
                  f"{tenth:,} records have random bytes as values.")
