"""The table of `bench/run --only watches`. bench/README.md has the methods."""
import signal
import statistics
from typing import Any

from comparison import Comparison, cost_of, etcd_with_workers, running, state_size
from hosts import Child, Figures
from service import IN_FLIGHT, WARMUP_S, clients_of, keys_of
from service_cluster import VarveService, disturb, process_status, wait_until_idle

WRITERS = 8


def watches_of(bench: Any) -> int:
    return 10 * clients_of(bench)[-1]


def stall_s(bench: Any) -> int:
    return 6 if bench.quick else 60  # the warm-up takes a sixth, in whole seconds


def watch_other_keys(bench: Any, clients: Child) -> None:
    count = watches_of(bench)
    clients.order(f"watch {clients_of(bench)[-1]} {count} {keys_of(bench)} {count}")


def latencies(bench: Any, clients: Child, system: str) -> Figures:
    def change(seconds: float) -> Figures:
        clients.order(f"change {WARMUP_S}")
        return clients.order(f"change {seconds}")

    watch_other_keys(bench, clients)
    one = change(1 if bench.quick else 8)
    count = clients_of(bench)[-1]
    clients.order(f"watch {count} {count} {keys_of(bench) + watches_of(bench)} 1")
    return {f"{system} p50": one["p50_us"] / 1000, f"{system} p99": one["p99_us"] / 1000,
            f"{system} all": change(bench.seconds)["p50_us"] / 1000}


def varve_watches(bench: Any, tls: str) -> Figures:
    with VarveService(bench, keys_of(bench), tls) as varve:
        def writes_per_s() -> float:
            wait_until_idle(varve.pids(), 1)
            return float(varve.load("write", WRITERS, IN_FLIGHT, bench.seconds)["ops_per_s"])

        assert varve.clients
        varve.fill()
        varve.connect(clients_of(bench)[-1])
        turn = latencies(bench, varve.clients, "varve")
        unwatched, watched = [], []
        for _ in range(1 if bench.quick else 3):
            varve.clients.order("unwatch")
            unwatched.append(writes_per_s())
            watch_other_keys(bench, varve.clients)
            watched.append(writes_per_s())
    return {**turn, "unwatched": statistics.median(unwatched),
            "watched": statistics.median(watched)}


def etcd_watches(bench: Any, tls: str) -> Figures:
    with etcd_with_workers(bench, tls) as (etcd, clients):
        return {"etcd version": etcd.version, **latencies(bench, clients, "etcd")}


def indexes(bench: Any, _tls: str) -> Figures:
    return {f"{what} {key}": value for what in ("jobs", "indexed-jobs")
            for key, value in cost_of(bench, what).items()}


def stalled_reader(bench: Any, tls: str) -> Figures:
    count = watches_of(bench)
    with VarveService(bench, count, tls) as varve, \
            running("the reader", *varve.command(None)) as reader:
        def peak_mib(seconds: int) -> float:
            samples = []
            for _ in range(seconds):
                varve.load("vary", WRITERS, IN_FLIGHT, 1)
                samples.append(process_status(leader.process.pid, "RssAnon") / 1024)
            return max(samples)

        varve.fill()
        leader = varve.members[varve.leader()]  # it serves the watches
        leader.order("checkpoint")  # the first one allocates buffers that stay
        reader.order(varve.next_write)
        reader.order(f"watch 1 {count} 0 {count}")
        peak_mib(stall_s(bench) // 6)  # the caches of the log fill
        disturb(reader.process, signal.SIGSTOP)
        early, _, late = (peak_mib(stall_s(bench) // 3) for _ in range(3))
    return {"early": early, "late": late}


def watches(bench: Any) -> None:
    table = Comparison(bench, (varve_watches, indexes, stalled_reader), etcd_watches,
                       "peer_etcd_workers")
    for key in ("p50", "p99"):
        table.ratio(f"from a write to its watcher, {watches_of(bench):,} watches, {key} ms",
                    f"varve {key}", table.etcd, f"etcd {key}", "at most 0.5")
    table.ratio(f"writes/s beside {watches_of(bench):,} watches of other keys", "watched",
                "without watches", "unwatched", "at least 0.9")
    table.ratio(f"one change reaches {clients_of(bench)[-1]:,} clients, ms", "varve all",
                table.etcd, "etcd all", "below 1")
    table.ratio(f"a load of {state_size(bench):,} records with two indexes, ms",
                "indexed-jobs load_ms", "without indexes", "jobs load_ms", "at most 3")
    table.ratio(f"a replica's memory when a reader has stalled for {stall_s(bench)} s, MiB", "late",
                "the first third of that time", "early", "at most 1.1")
    table.finish()
