"""The tables of `bench/run --only java`. bench/README.md has the methods."""
import contextlib
import functools
import os
import shutil
import signal
import statistics
import subprocess
import sys
from collections.abc import Iterator, Sequence
from typing import Any

from hosts import Figures
from java_services import (HERE, InJava, Ratis, TimedInJava, VarveInCpp, VarveInJava,
                           compile_services)
from service import TITLES, Row, in_turns, keys_of, measuring, rate_cells, time_cells, verdict
from service_cluster import Service, certificates, cores_at_rest, span, wait_until_idle

Load = tuple[str, int, int]  # the verb, the clients, the calls in flight; 0 clients: in the leader

PLAIN_LOADS = (("write", 0, 1), ("write", 0, 64), ("write", 0, 1000), ("write", 1, 1),
               ("write", 16, 64), ("write", 16, 1000), ("read", 16, 64))
TLS_LOADS = (("write", 0, 64), ("write", 16, 64), ("read", 16, 64))
GOALS = {VarveInCpp: 0.7, Ratis: 5}
WARMUP_S = {VarveInJava: 15, VarveInCpp: 2, Ratis: 60}
TURN_S = {VarveInJava: 1, VarveInCpp: 1, Ratis: 2}
LONG_TIMEOUT_MS = 10_000  # so that the load causes no election

PACES = ((VarveInJava, 1000), (Ratis, 1000), (VarveInJava, 20_000))  # writes per second

EQUAL_TIMEOUT_MS = 300
FAULTS = (("kill -9", signal.SIGKILL, None), ("SIGSTOP", signal.SIGSTOP, None),
          ("SIGSTOP", signal.SIGSTOP, EQUAL_TIMEOUT_MS))


def warm_up(bench: Any, cluster: Any, loads: Sequence[Load]) -> None:
    cluster.fill()
    seconds = 0 if bench.quick else WARMUP_S[type(cluster)] / len(loads)
    for verb, clients, inflight in loads:  # the same code gets hot sooner with many calls
        cluster.load(verb, clients, max(inflight, 64) if clients != 1 else 16, seconds)
    wait_until_idle(cluster.pids())


def turn(bench: Any, cluster: Any, load: Load) -> Figures:
    if not bench.quick:
        cluster.load(*load, 0.1)
    figures: Figures = cluster.load(*load, 0.3 if bench.quick else TURN_S[type(cluster)])
    wait_until_idle(cluster.pids(), 1 if bench.quick else 5)
    return figures


def rate_rows(bench: Any, clusters: Sequence[Service], load: Load) -> Iterator[Row]:
    verb, clients, inflight = load
    measured = in_turns([functools.partial(turn, bench, one, load) for one in clusters],
                        bench.pairs)
    for cluster, turns in zip(clusters, measured, strict=True):
        cells, ratio = rate_cells(turns, measured[0])
        goal = GOALS.get(type(cluster)) if verb == "write" and inflight > 1 else None
        yield (TITLES[verb] + (", TLS" if cluster.tls else ""), str(clients or "in the leader"),
               f"{inflight:,}", cluster.title, *cells,
               f"{statistics.median(one['cpu_us'] for one in turns):,.0f}",
               verdict(f"at least {goal}", ratio >= goal) if goal else "")


def snapshot_row(bench: Any, cluster: InJava, pace: int) -> Row:
    usual, during = [], []
    for _ in range(bench.pairs):
        usual.append(cluster.at_leader(f"pace {pace} 1"))
        during.append(cluster.at_leader(f"snapshot {pace}"))
        wait_until_idle(cluster.pids())
    ratios = [one["p99_us"] / other["p99_us"] for one, other in zip(during, usual, strict=True)]
    ratio = statistics.median(ratios)
    return (cluster.title, f"{pace:,}",
            f"{statistics.median(one['seconds'] for one in during):.2f}",
            *(f"{statistics.median(one['p99_us'] for one in turns) / 1000:,.1f}"
              for turns in (usual, during)),
            f"{ratio:.1f}", span(ratios, "{:.1f}".format),
            verdict("at most 2", ratio <= 2) if isinstance(cluster, VarveInJava) else "")


def measure_snapshots(bench: Any, clusters: Sequence[InJava]) -> None:
    entries = 20_000 if bench.quick else 1_000_000
    for cluster in clusters:
        cluster.at_leader(f"grow {entries}")
        if not bench.quick:
            cluster.at_leader("snapshot 1000")  # warms that code up
        wait_until_idle(cluster.pids())
    rows = [snapshot_row(bench, cluster, pace) for kind, pace in PACES for cluster in clusters
            if isinstance(cluster, kind)]
    titles = ("system", "writes/s", "a snapshot takes, s", "usual p99 ms", "p99 ms during it",
              "ratio", "spread", "goal")
    bench.add_table(titles, rows, [f"{bench.pairs} snapshots of {entries:,} entries each."])


def measure_rates(bench: Any, kinds: Sequence[Any]) -> None:
    rows: list[Row] = []
    titles = ("what", "clients", "in flight", "system", "per second", "spread", "p50 ms", "p99 ms",
              "Java's rate / this", "spread", "CPU µs per call", "goal")
    lines = [f"Each row has {bench.pairs} turns."]
    with certificates(bench) as directory:
        for tls, loads in ((None, PLAIN_LOADS), (directory, TLS_LOADS)):
            with contextlib.ExitStack() as running:
                clusters = []
                for kind in kinds:
                    clusters.append(
                        running.enter_context(kind(bench, keys_of(bench), tls, LONG_TIMEOUT_MS)))
                    warm_up(bench, clusters[-1], loads)
                for load in loads:
                    rows += rate_rows(bench, clusters, load)
                resting = (f"{one.title} {cores_at_rest(one.pids()):.2f}" for one in clusters)
                lines.append(f"Cores that a resting cluster takes {'with' if tls else 'without'} "
                             f"TLS: {'; '.join(resting)}.")
                if not tls:
                    measure_snapshots(bench, [one for one in clusters if isinstance(one, InJava)])
    bench.add_table(titles, rows, lines)


def measure_renewals(bench: Any) -> None:
    keys = keys_of(bench)

    def renew(cluster: Any, seconds: float) -> Figures:
        figures: Figures = cluster.clients.order(f"renew 16 64 {seconds} {keys}")
        assert not figures.get("refused"), figures
        return figures

    in_cpp: Any = VarveInCpp(bench, keys, None, LONG_TIMEOUT_MS)
    in_cpp.member_options = ("--timers",)
    with in_cpp, TimedInJava(bench, keys, None, LONG_TIMEOUT_MS) as in_java:
        in_java.fill()
        in_cpp.load("write", 16, 16, 0)  # opens the clients
        in_cpp.clients.order(f"leases 0 {keys} 3600")
        renew(in_java, 1 if bench.quick else WARMUP_S[VarveInJava])
        own, other = in_turns([functools.partial(renew, one, 1) for one in (in_java, in_cpp)],
                              bench.pairs)
    rates = [[one["ops_per_s"] for one in turns] for turns in (own, other)]
    ratios = [a / b for a, b in zip(*rates, strict=True)]
    ratio = statistics.median(ratios)
    row = (*(f"{statistics.median(one):,.0f}" for one in rates), f"{ratio:.2f}",
           span(ratios, "{:.2f}".format), verdict("at least 0.6", ratio >= 0.6))
    bench.add_table(("renewals/s in Java", "in C++", "ratio", "spread", "goal"), [row],
                    [f"16 clients renew {keys:,} leases, with 64 calls in flight."])


def measure_failovers(bench: Any, kinds: Sequence[Any]) -> None:
    rows: list[Row] = []
    for name, fault, timeout_ms in FAULTS:
        measured = []
        for kind in kinds:
            with kind(bench, keys_of(bench), None, timeout_ms) as cluster:
                measured.append([cluster.fail_over(fault) for _ in range(1 if bench.quick else 9)])
            bench.runs.append({"command": [name, kind.title], "figures": measured[-1]})
            rows.append((name, f"{'equal' if timeout_ms else 'default'}: {cluster.timeout_ms:,} ms",
                         kind.title, *time_cells(measured[-1], measured[0])))
    titles = ("the leader gets", "timeout", "system", "failovers", "median ms", "spread",
              "median / Varve's")
    bench.add_table(titles, rows, ["From the signal to the answer of a client's next write."])


def java(bench: Any) -> None:
    for program in ("openssl", "java", "javac", "mvn"):
        if shutil.which(program) is None:
            sys.exit(f"bench/run: {program} not found; run scripts/setup --bench")
    root = os.path.dirname(HERE)
    if not bench.jar:
        subprocess.run([os.path.join(root, "java", "build"), "--no-install"], check=True,
                       stdout=sys.stderr)
    jar = os.path.abspath(bench.jar or os.path.join(root, "build", "java", "varve.jar"))
    if not os.path.isfile(jar):
        sys.exit(f"bench/run: {jar} not found")
    compile_services(bench, jar)
    peers = [Ratis] if bench.with_peers else []
    with measuring(bench):
        measure_rates(bench, [VarveInJava, VarveInCpp, *peers])
        measure_renewals(bench)
        measure_failovers(bench, [VarveInJava, *peers])
    bench.drop("classes")
