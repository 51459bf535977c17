"""The tables of `bench/run --only service` and `--only lease`. bench/README.md has the methods."""
import contextlib
import copy
import functools
import http.client
import itertools
import json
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
from peers.clusters import HOST, MEMBERS, Cluster, ClusterFailed, Etcd, ZooKeeper, cpu_seconds
from quorum import milliseconds
from service_cluster import (QUIET_S, PatientChild, VarveService, allow_many_files, certificates,
                             cores_at_rest, disturb, pause_at_random, span, wait_until_idle)

Row = tuple[str, ...]

IN_FLIGHT = 64
CLIENTS = (1, 8, 64, 1000)
# By clients, and calls in flight.
RATIO_GOALS: dict[tuple[int, int], float] = {(1, 64): 10, (64, 64): 4, (1000, 1000): 4}
BESIDE_GOAL = 0.95
ECHOES_GOALS = {"write": 4, "read": 3}  # the leader's processor time, with the most clients
RETURN_GOAL_S = 5
HEARTBEATS_END_S = 11  # after a client's last call
TITLES = {"write": "writes", "read": "linearizable reads"}
WARMUP_S = 0.3  # of each turn

EQUAL_TIMEOUT_MS = 1000
ATTEMPT_EVERY_S = 0.01
# A write that a member takes while nobody leads is lost, and etcd answers it only after 7 s.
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
    show = ("{:.1f}" if ratio >= 2 else "{:.2f}" if ratio >= 0.1 else "{:.3f}").format
    latencies = (milliseconds(statistics.median(turn[key] for turn in turns))
                 for key in ("p50_us", "p99_us"))
    compared = ("", "") if turns is beside else (show(ratio), span(ratios, show))
    return (rate(statistics.median(rates)), span(rates, rate), *latencies, *compared), ratio


def verdict(goal: str, met: bool) -> str:
    return f"{goal} {'✓' if met else '✗'}"


def clients_of(bench: Any) -> tuple[int, ...]:
    return (1, 8) if bench.quick else CLIENTS


def loads_of(bench: Any) -> list[tuple[int, int]]:
    """Clients, and calls in flight."""
    return [(1, 1), *((clients, max(clients, IN_FLIGHT)) for clients in clients_of(bench))]


def require(bench: Any, *peers: str) -> None:
    for program in ("openssl", *(peers if bench.with_peers else ())):
        if shutil.which(program) is None:
            sys.exit(f"bench/run: {program} not found; see scripts/setup --bench, --without-peers")


@contextlib.contextmanager
def processor_times(pids: Sequence[int]) -> Iterator[list[float]]:
    """After the block, the list has the seconds that each process has used in it."""
    used = [cpu_seconds(pid) for pid in pids]
    yield used
    used[:] = [cpu_seconds(pid) - before for pid, before in zip(pids, used, strict=True)]


def with_costs(figures: Figures, used_s: list[float], leader: int) -> Figures:
    calls = figures["ops_per_s"] * figures["seconds"]
    return {**figures, "servers_us": 1e6 * sum(used_s) / calls,
            "leader_us": 1e6 * used_s[leader] / calls}


def echo_turn(bench: Any, tls: str) -> Figures:
    allow_many_files()
    turn: Figures = {"title": "bare TLS echo"}
    for load in loads_of(bench):
        clients, inflight = load
        figures = bench.run("limit_tls_echo", tls, clients, inflight // clients, bench.seconds / 2)
        for verb in TITLES:
            turn[f"{verb} {load}"] = {**figures, "servers_us": figures["leader_us"]}
    return turn


def varve_turn(bench: Any, tls: str) -> Figures:
    """A new cluster's figures for each load, and its cores at rest."""
    turn: Figures = {"title": VarveService.title}
    with VarveService(bench, keys_of(bench), tls) as varve:
        def rest() -> float:
            wait_until_idle(varve.member_pids())
            time.sleep(0 if bench.quick else HEARTBEATS_END_S)
            return cores_at_rest(varve.member_pids(), 2.5 * bench.seconds)

        turn["rest 0"] = rest()
        varve.fill()
        for load, verb in itertools.product(loads_of(bench), TITLES):
            varve.load(verb, *load, WARMUP_S)
            with processor_times(varve.member_pids()) as used_s:
                figures = varve.load(verb, *load, bench.seconds)
            turn[f"{verb} {load}"] = with_costs(figures, used_s, varve.leader())
        turn[f"rest {varve.connected}"] = rest()
    return turn


def beside_turn(bench: Any, tls: str) -> Figures:
    """The same of the build of --beside."""
    other = copy.copy(bench)
    other.build = os.path.abspath(bench.beside)
    return {**varve_turn(other, tls), "title": "--beside"}


def etcd_turn(bench: Any, tls: str) -> Figures:
    """The same of etcd."""
    allow_many_files()
    with Etcd(bench.dir, tls=tls) as etcd:
        pids = [member.pid for member in etcd.members]
        program = os.path.join(bench.build, "bin", "peer_etcd")

        def arguments(verb: str, clients: int, inflight: int) -> list[object]:
            return ["--tls", tls, "--keys", keys_of(bench), "--calls", verb, "--connections",
                    clients, f"{HOST}:{etcd.client_ports[etcd.wait_for_leader()]}", inflight,
                    bench.seconds, WARMUP_S, bench.payload]

        def rest() -> float:
            wait_until_idle(pids)
            return cores_at_rest(pids, 2.5 * bench.seconds)

        turn: Figures = {"title": f"etcd {etcd.version}", "rest 0": rest()}
        bench.run("peer_etcd", *arguments("fill", 16, 1000))
        for load, verb in itertools.product(loads_of(bench), TITLES):
            callers = PatientChild("the clients of etcd", program, *arguments(verb, *load))
            time.sleep(WARMUP_S)
            with processor_times(pids) as used_s:
                time.sleep(bench.seconds)
            figures = json.loads(callers.hear())
            callers.kill()
            turn[f"{verb} {load}"] = with_costs(figures, used_s, etcd.wait_for_leader())
        most = clients_of(bench)[-1]
        idle = PatientChild("the idle clients of etcd", program, *arguments("idle", most, most))
        turn[f"rest {most}"] = rest()
        idle.kill()
    return turn


def add_costs(bench: Any, systems: list[list[Figures]]) -> None:
    """The first system is Varve, and the last one is the echo."""
    rows: list[Row] = []
    for verb, load, turns in itertools.product(TITLES, loads_of(bench), systems):
        key, most = f"{verb} {load}", ECHOES_GOALS[verb]
        costs = (statistics.median(turn[key][whose] for turn in turns)
                 for whose in ("servers_us", "leader_us"))
        echoes = statistics.median(turn[key]["leader_us"] / echo[key]["leader_us"]
                                   for turn, echo in zip(turns, systems[-1], strict=True))
        has_goal = turns is systems[0] and load[0] == CLIENTS[-1]
        rows.append((TITLES[verb], *map(str, load), turns[0]["title"],
                     *(f"{value:.1f}" for value in (*costs, echoes)),
                     verdict(f"at most {most}", echoes <= most) if has_goal else ""))
    titles = ("what", "clients", "in flight", "system", "all servers, µs", "the leader, µs",
              "leader / echo", "goal")
    bench.add_table(titles, rows, ["Processor time for each call."])


def measure_rates(bench: Any, tls: str) -> None:
    players = [varve_turn, *([etcd_turn] if bench.with_peers else []),
               *([beside_turn] if bench.beside else []), echo_turn]
    systems = in_turns([functools.partial(one, bench, tls) for one in players], bench.pairs)
    bench.runs.append({"command": ["service"], "figures": systems})
    own, *others, echo = systems
    rows: list[Row] = []
    for verb, load in itertools.product(TITLES, loads_of(bench)):
        ours = [turn[f"{verb} {load}"] for turn in own]
        what = (TITLES[verb], *map(str, load))
        rows.append((*what, own[0]["title"], *rate_cells(ours, ours)[0], ""))
        for turns in (*others, echo):
            cells, ratio = rate_cells([turn[f"{verb} {load}"] for turn in turns], ours)
            goal = None if turns is echo else RATIO_GOALS.get(load)
            goal = BESIDE_GOAL if turns[0]["title"] == "--beside" else goal
            rows.append((*what, turns[0]["title"], *cells,
                         verdict(f"at least {goal}", ratio >= goal) if goal else ""))
    titles = ("what", "clients", "in flight", "system", "per second", "spread", "p50 ms", "p99 ms",
              "Varve's rate / this", "spread", "goal")
    bench.add_table(titles, rows, [f"With TLS, in {bench.pairs} turns of {bench.seconds} s."])
    add_costs(bench, systems)

    rows = []
    for clients in (0, clients_of(bench)[-1]):
        ours_ms, *others_ms = (1000 * statistics.median(turn[f"rest {clients}"] for turn in turns)
                               for turns in (own, *others))
        rows.append((str(clients), own[0]["title"], f"{ours_ms:.0f}", "", ""))
        rows += [(str(clients), turns[0]["title"], f"{ms:.0f}", f"{ours_ms / ms:.2f}" if ms else "",
                  verdict("at most 0.5", ours_ms <= ms / 2))
                 for turns, ms in zip(others, others_ms, strict=True)]
    bench.add_table(("idle clients", "system", "ms of CPU a second", "Varve's / this", "goal"),
                    rows, ["Of the three members together."])


def measure_returns(bench: Any, tls: str) -> None:
    clients = clients_of(bench)[-1]
    times_s: list[float] = []
    with VarveService(bench, 1000, tls) as varve:
        assert varve.clients
        varve.fill()
        varve.connect_to_all(clients)
        varve.clients.order(f"begin {clients} {clients}")
        for _ in range(min(bench.pairs, 3)):
            member = (varve.leader() + 1) % MEMBERS
            varve.members[member].kill()
            varve.settle()
            began = time.monotonic()
            varve.start(member)
            while varve.clients_at(member) < clients and time.monotonic() < began + PATIENCE_S:
                time.sleep(0.25)
            times_s.append(time.monotonic() - began)
        varve.clients.order("end")
    median = statistics.median(times_s)
    row = (f"{clients:,} clients reach a returned replica", f"{median:.1f}",
           span(times_s, "{:.1f}".format),
           verdict(f"at most {RETURN_GOAL_S}", median <= RETURN_GOAL_S))
    bench.add_table(("what", "median s", "spread", "goal"), [row],
                    [f"Each client writes once a second. A wait ends after {PATIENCE_S} s."])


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


def disturb_peer(cluster: Any, fault: signal.Signals) -> float:
    for member in range(MEMBERS):
        first_answer(cluster, [member])
    pause_at_random(cluster.timeout_ms)
    leader = cluster.wait_for_leader()
    began = disturb(cluster.members[leader], fault)
    answered = first_answer(cluster, [member for member in range(MEMBERS) if member != leader])
    if fault == signal.SIGSTOP:
        cluster.members[leader].send_signal(signal.SIGCONT)
    else:
        cluster.members[leader].wait()
        cluster.start(leader)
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
            return f"{kind.title} {cluster.version}", [
                disturb_peer(cluster, signal.SIGSTOP) for _ in range(count)]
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
    bench.add_table(titles, rows, ["From SIGSTOP to the answer of a client's next write."])


def measure_kills(bench: Any, tls: str) -> None:
    clients, count = clients_of(bench)[-1], 1 if bench.quick else 5
    ours_ms: list[float] = []
    early_ms: list[float] = []
    elections = 0
    with VarveService(bench, keys_of(bench), tls) as varve:
        varve.load("write", clients, clients, 0)
        varve.next_write = f"write {clients} {clients} 0"
        for _ in range(count):
            varve.connect_to_all(clients)
            terms = varve.terms()
            terms[varve.leader()] = 0
            ours_ms.append(varve.fail_over(signal.SIGKILL))
            elections += sum(varve.terms()) - sum(terms)
        for _ in range(min(count, 3)):
            varve.connect_to_all(clients)
            next_in_line = min(set(range(MEMBERS)) - {varve.leader()},
                               key=lambda member: str(varve.client_ports[member]))
            varve.members[next_in_line].kill()
            varve.start(next_in_line)
            early_ms.append(varve.fail_over(signal.SIGKILL))
    rows: list[Row] = [(varve.title, f"all of {clients:,}", *time_cells(ours_ms, ours_ms),
                        verdict(f"one election each: {elections}", elections == count)),
                       (f"{varve.title}, after a standby's restart", f"all of {clients:,}",
                        *time_cells(early_ms, ours_ms), "")]
    if bench.with_peers:
        with Etcd(bench.dir) as etcd:
            times_ms = [disturb_peer(etcd, signal.SIGKILL) for _ in range(count)]
        rows.append((f"etcd {etcd.version}", "the first", *time_cells(times_ms, ours_ms),
                     verdict("above 1", statistics.median(times_ms) > statistics.median(ours_ms))))
    titles = ("killed leader", "clients", "kills", "median ms", "spread", "median / Varve's",
              "goal")
    bench.add_table(titles, rows, ["From SIGKILL until these clients have written again."])


def service(bench: Any) -> None:
    require(bench, "etcd", "java", "ss", os.path.join(bench.build, "bin", "peer_etcd"))
    with measuring(bench), certificates(bench) as tls:
        measure_rates(bench, tls)
        measure_returns(bench, tls)
        measure_kills(bench, tls)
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
    bench.add_table(titles, rows, [found])
