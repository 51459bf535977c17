"""The table of `bench/run --only scale`. bench/README.md has the method."""
import os
import statistics
import time
from collections.abc import Callable, Iterator
from typing import Any

from hosts import Figures
from peers.clusters import MEMBERS
from service import IN_FLIGHT, Row, measuring, verdict
from service_cluster import VarveService, certificates, process_status, wait_until_idle

RECORDS = 10_000_000
RECORD_BYTES = 450  # in a member's memory
CLIENTS = 8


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


def submit_seconds(varve: VarveService) -> float:
    words = ("submit", "--journal", varve.journal(), '{"entries":[{"key":"submit"}]}')
    return statistics.median(seconds_of(lambda: varve.run(*words)) for _ in range(5))


def replace_a_disk(varve: VarveService) -> None:
    """Returns when the member has all that was applied at its return."""
    leader = varve.leader()
    member = (leader + 1) % MEMBERS
    varve.members[member].kill()
    # A removal would stall the syncs of the other members, which share this disk.
    os.rename(varve.directory_of(member), varve.directory_of(member) + ".lost")
    varve.start(member)
    due = varve.members[leader].order("status")["applied"]
    while varve.members[member].order("status")["applied"] < due:
        time.sleep(0.1)


def compared(what: str, unit: str, value: float, beside: float, most: float) -> Row:
    return (what, f"{value:,.2f} {unit}", f"{beside:,.2f} {unit}", f"{value / beside:.2f}",
            verdict(f"at most {most:g}", value <= most * beside))


def scale_rows(bench: Any, varve: VarveService) -> Iterator[Row]:
    def checkpoint() -> None:
        varve.members[varve.leader()].order("checkpoint")

    def checkpoint_at_rest() -> float:
        # A call joins a checkpoint that the filling has begun, and would time only a part of it.
        checkpoint()
        varve.load("write", 1, 1, 0)
        wait_until_idle(varve.pids(), 600)
        seconds = seconds_of(checkpoint)
        wait_until_idle(varve.pids(), 600)
        return seconds

    varve.load("write", 1, 1, 0)
    short_log_s = submit_seconds(varve)
    varve.fill()
    resting_s = checkpoint_at_rest()
    yield compared("`varve submit`; with an empty log", "s", submit_seconds(varve), short_log_s,
                   1.5)

    state_mib = max(process_status(pid, "VmRSS") for pid in varve.member_pids()) / 1024
    rate = varve.load("write", CLIENTS, IN_FLIGHT, bench.seconds)["ops_per_s"] / 2
    usual_ms = under_load(varve, rate, lambda: time.sleep(2 * bench.seconds))["p99_us"] / 1000
    for pid in varve.member_pids():
        with open(f"/proc/{pid}/clear_refs", "w", encoding="utf-8") as peak:
            peak.write("5")  # VmHWM begins again
    busy = under_load(varve, rate, checkpoint)
    peak_mib = max(process_status(pid, "VmHWM") for pid in varve.member_pids()) / 1024
    yield compared(f"a checkpoint beside {rate:,.0f} writes/s; at rest", "s", busy["work_s"],
                   resting_s, 2.5)
    yield compared("p99 meanwhile; usual", "ms", busy["p99_us"] / 1000, usual_ms, 2)
    yield compared("a member's memory meanwhile; at rest", "MiB", peak_mib, state_mib, 1.3)

    leader = varve.leader()
    terms = varve.terms()[leader]
    busy = under_load(varve, rate, lambda: replace_a_disk(varve))
    stays = varve.leader() == leader and varve.terms()[leader] == terms
    yield ("a host with an empty disk catches up", f"{busy['work_s']:,.2f} s", "", "",
           verdict("no election", stays))
    yield compared("slowest write meanwhile; usual p99", "ms", busy["max_us"] / 1000, usual_ms, 10)


def scale(bench: Any) -> None:
    records = bench.records or (20_000 if bench.quick else records_that_fit())
    with measuring(bench), certificates(bench) as tls, VarveService(bench, records, tls) as varve:
        rows = list(scale_rows(bench, varve))
    bench.tables.append((("what; beside what", "measured", "beside", "ratio", "goal"), rows,
                         [f"Three members with TLS hold {records:,} records."]))
