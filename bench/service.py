"""The tables of `bench/run --only service` and `--only lease`. bench/README.md has the methods."""
import contextlib
import http.client
import itertools
import os
import shutil
import signal
import statistics
import sys
import threading
import time
from collections.abc import Callable, Iterator, Sequence
from typing import Any

from failover import WRITERS
from hosts import Figures, HostsFailed
from peers.clusters import HOST, MEMBERS, Cluster, ClusterFailed, Etcd, ZooKeeper
from quorum import milliseconds
from service_cluster import (QUIET_S, VarveService, certificates, cores_at_rest, disturb,
                             pause_at_random, span, wait_until_idle)

Row = tuple[str, ...]

IN_FLIGHT = 64
CLIENTS = (1, 8)  # Varve is fastest with few clients, and etcd with several
GOALS = {"write": 10, "read": 5}
TITLES = {"write": "writes", "read": "linearizable reads"}
WARMUP_S = 0.3  # of each turn

EQUAL_TIMEOUT_MS = 1000
ATTEMPT_EVERY_S = 0.01
ATTEMPT_S = 1.0
PATIENCE_S = 60

LEASES_MS = (300, 400, 500, 750, 1000, 1500, 2000)
FULL_LOAD = (16, 1024)  # clients, and writes in flight


@contextlib.contextmanager
def measuring(bench: Any) -> Iterator[None]:
    try:
        with bench.alone():
            yield
    except (HostsFailed, ClusterFailed) as failure:
        sys.exit(f"bench/run: {failure}; the logs are in {bench.dir}")


def keys_of(bench: Any) -> int:
    return 2000 if bench.quick else 100_000


def rate(value: float) -> str:
    return f"{value / 1000:.3g}k" if 1000 <= value < 999_500 else f"{value:,.0f}"


def in_turns(players: Sequence[Callable[[], Figures]], rounds: int) -> list[list[Figures]]:
    """The figures of each player's turns. Each round begins with another player."""
    figures: list[list[Figures]] = [[] for _ in players]
    for first, step in itertools.product(range(rounds), range(len(players))):
        player = (first + step) % len(players)
        figures[player].append(players[player]())
    return figures


def rate_cells(turns: list[Figures], beside: list[Figures]) -> tuple[Row, float]:
    """One system's figures, and how many times as fast the one `beside` it is."""
    rates = [turn["ops_per_s"] for turn in turns]
    ratios = [other["ops_per_s"] / own for other, own in zip(beside, rates, strict=True)]
    ratio = statistics.median(ratios)
    show = "{:.1f}".format if ratio >= 2 else "{:.2f}".format
    latencies = (milliseconds(statistics.median(turn[key] for turn in turns))
                 for key in ("p50_us", "p99_us"))
    compared = ("", "") if turns is beside else (show(ratio), span(ratios, show))
    return (rate(statistics.median(rates)), span(rates, rate), *latencies, *compared), ratio


def verdict(goal: str, met: bool) -> str:
    return f"{goal} {'✓' if met else '✗'}"


def compare_rates(bench: Any, tls: str, varve: VarveService, etcd: Any) -> Iterator[Row]:
    def peer(verb: str, clients: int, inflight: int, seconds: float, warmup_s: float) -> Figures:
        leader = etcd.client_ports[etcd.wait_for_leader()]
        figures: Figures = bench.run("peer_etcd", "--tls", tls, "--keys", varve.keys, "--calls",
                                     verb, "--connections", clients, f"{HOST}:{leader}", inflight,
                                     seconds, warmup_s, bench.payload)
        wait_until_idle([member.pid for member in etcd.members])
        return figures

    def rows(verb: str, clients: int) -> Iterator[Row]:
        def ours() -> Figures:
            varve.load(verb, clients, IN_FLIGHT, WARMUP_S)
            figures = varve.load(verb, clients, IN_FLIGHT, bench.seconds)
            wait_until_idle(varve.pids())
            return figures

        def theirs() -> Figures:
            return peer(verb, clients, IN_FLIGHT, bench.seconds, WARMUP_S)

        own, *others = in_turns([ours, theirs] if etcd else [ours], bench.pairs)
        yield (TITLES[verb], str(clients), varve.title, *rate_cells(own, own)[0], "")
        for turns in others:
            cells, ratio = rate_cells(turns, own)
            yield (TITLES[verb], str(clients), f"etcd {etcd.version}", *cells,
                   verdict(f"at least {GOALS[verb]}", ratio >= GOALS[verb]))

    varve.fill()
    if etcd:
        peer("fill", 16, 1000, 1, 0)
    for verb, clients in itertools.product(GOALS, CLIENTS):
        yield from rows(verb, clients)


def measure_rates(bench: Any, tls: str) -> None:
    with VarveService(bench, keys_of(bench), tls) as varve, \
            Etcd(bench.dir, tls=tls) if bench.with_peers else contextlib.nullcontext() as etcd:
        rows = list(compare_rates(bench, tls, varve, etcd))
        resting = cores_at_rest(varve.pids())
    titles = ("what", "clients", "system", "per second", "spread", "p50 ms", "p99 ms",
              "Varve's rate / this", "spread", "goal")
    method = f"With TLS and {IN_FLIGHT} in flight, in {bench.pairs} turns of {bench.seconds} s."
    bench.tables.append((titles, rows, [
        method, f"Varve takes {resting:.2f} of a core while it rests in the other's turn."]))


def first_answer(cluster: Any, members: Sequence[int]) -> float:
    """Begins a write at each of these members again and again. Returns when one is answered."""
    answers: list[float] = []
    connect: Any = WRITERS[type(cluster)]

    def attempt(port: int) -> None:
        with contextlib.suppress(OSError, http.client.HTTPException), \
                contextlib.closing(connect(port, ATTEMPT_S)) as writer:
            if writer.write():
                answers.append(time.monotonic())

    end = time.monotonic() + PATIENCE_S
    while not answers:
        if time.monotonic() > end:
            raise ClusterFailed(f"{cluster.title} took no write for {PATIENCE_S} s")
        for member in members:
            threading.Thread(target=attempt, args=[cluster.client_ports[member]],
                             daemon=True).start()
        time.sleep(ATTEMPT_EVERY_S)
    return min(answers)


def freeze_peer(cluster: Any) -> float:
    for member in range(MEMBERS):
        first_answer(cluster, [member])
    pause_at_random(cluster.timeout_ms)
    leader = cluster.wait_for_leader()
    began = disturb(cluster.members[leader], signal.SIGSTOP)
    answered = first_answer(cluster, [member for member in range(MEMBERS) if member != leader])
    cluster.members[leader].send_signal(signal.SIGCONT)
    cluster.wait_for_leader()
    time.sleep(QUIET_S)
    return 1000 * (answered - began)


def freezes(bench: Any, tls: str, kind: Any, timeout_ms: int) -> tuple[str, list[float]]:
    # ZooKeeper's default takes long, and varies little.
    count = 1 if bench.quick else 11 if timeout_ms <= 2000 else 3
    if issubclass(kind, Cluster):
        print(f"+ {kind.title}, timeout {timeout_ms} ms", file=sys.stderr, flush=True)
        with kind(bench.dir, timeout_ms) as cluster:
            time.sleep(QUIET_S)
            return f"{kind.title} {cluster.version}", [freeze_peer(cluster) for _ in range(count)]
    with kind(bench, keys_of(bench), tls, timeout_ms) as varve:
        return kind.title, [varve.fail_over(signal.SIGSTOP) for _ in range(count)]


def time_cells(times_ms: list[float], beside_ms: list[float]) -> Row:
    median = statistics.median(times_ms)
    return (str(len(times_ms)), f"{median:,.0f}", span(times_ms, "{:,.0f}".format),
            f"{median / statistics.median(beside_ms):.2f}")


def measure_freezes(bench: Any, tls: str) -> None:
    kinds: tuple[Any, ...] = (VarveService, *((Etcd, ZooKeeper) if bench.with_peers else ()))
    measured: dict[tuple[Any, int], tuple[str, list[float]]] = {}
    rows: list[Row] = []
    for setting, kind in itertools.product(("equal", "default"), kinds):
        timeout_ms = EQUAL_TIMEOUT_MS if setting == "equal" else kind.default_timeout_ms
        if (kind, timeout_ms) not in measured:
            measured[kind, timeout_ms] = freezes(bench, tls, kind, timeout_ms)
        title, times_ms = measured[kind, timeout_ms]
        bench.runs.append({"command": ["freeze", title, timeout_ms], "figures": times_ms})
        if kind is VarveService:
            ours_ms, goal = times_ms, ""
        elif setting == "equal":
            goal = verdict("above 1", statistics.median(times_ms) > statistics.median(ours_ms))
        rows.append((f"{setting}: {timeout_ms / 1000:g} s", title, *time_cells(times_ms, ours_ms),
                     goal))
    titles = ("timeout", "frozen leader", "freezes", "median ms", "spread", "median / Varve's",
              "goal")
    bench.tables.append((titles, rows, ["From SIGSTOP to the answer of a client's next write."]))


def service(bench: Any) -> None:
    peers = ("etcd", "java", os.path.join(bench.build, "bin", "peer_etcd"))
    for program in ("openssl", *(peers if bench.with_peers else ())):
        if shutil.which(program) is None:
            sys.exit(f"bench/run: {program} not found; see scripts/setup --bench, --without-peers")
    with measuring(bench), certificates(bench) as tls:
        measure_rates(bench, tls)
        measure_freezes(bench, tls)


def try_lease(bench: Any, tls: str, lease_ms: int, seconds: float) -> tuple[Row, bool]:
    """Loads a new cluster for that time, or until its first election."""
    turns: list[Figures] = []
    with VarveService(bench, keys_of(bench), tls, lease_ms) as varve:
        def terms() -> list[tuple[float, float]]:
            return [(status["leads"], status["terms"]) for status in varve.statuses()]

        varve.leader()
        before, elected = terms(), False
        while not elected and sum(turn["seconds"] for turn in turns) < seconds:
            turns.append(varve.load("write", *FULL_LOAD, 2))
            elected = terms() != before
    loaded_s = sum(turn["seconds"] for turn in turns)
    rates = [turn["ops_per_s"] for turn in turns]
    return (f"{lease_ms:,} ms", f"{'an election' if elected else 'none'} in {loaded_s:.0f} s",
            rate(statistics.median(rates)), span(rates, rate),
            f"{max(turn['max_us'] for turn in turns) / 1000:,.0f}"), elected


def lease(bench: Any) -> None:
    seconds = 10 if bench.quick else 600
    rows: list[Row] = []
    found = f"Each lease caused an election within {seconds} s of full load."
    with measuring(bench), certificates(bench) as tls:
        for lease_ms in LEASES_MS:
            row, elected = try_lease(bench, tls, lease_ms, seconds)
            print(*row[:2], sep=": ", file=sys.stderr, flush=True)
            rows.append(row)
            if not elected:
                found = (f"The shortest lease without an election in {seconds} s of full load is "
                         f"{lease_ms:,} ms. Varve takes none below {LEASES_MS[0]} ms.")
                break
    titles = ("lease", "elections", "writes/s", "spread", "slowest write, ms")
    bench.tables.append((titles, rows, [found]))
