"""The table of `bench/run --only changes`. bench/README.md has the methods."""
import contextlib
import copy
import os
import signal
import statistics
from collections.abc import Iterator
from typing import Any

from comparison import Comparison, etcd_with_workers, running, state_size
from hosts import Child, Figures
from service import IN_FLIGHT, keys_of
from service_cluster import VarveService, disturb, process_status, wait_until_idle

STALLED_READERS = 100
RING_MIB = UNSENT_MIB = 32


def backlog_of(bench: Any) -> int:
    """These changes fit into the ring."""
    return 2000 if bench.quick else 50_000


def varve_reads(bench: Any, tls: str) -> Figures:
    with VarveService(bench, state_size(bench), tls) as varve:
        assert varve.clients
        varve.fill()
        wait_until_idle(varve.pids())
        copied = varve.clients.order(f"take {state_size(bench)}")
        varve.load("write", 1, backlog_of(bench), 0)
        wait_until_idle(varve.pids())
        caught_up = varve.clients.order(f"take {backlog_of(bench)}")
    return {"varve copy": copied["ops_per_s"], "varve backlog": caught_up["ops_per_s"]}


def etcd_reads(bench: Any, tls: str) -> Figures:
    with etcd_with_workers(bench, tls) as (etcd, clients):
        clients.order(f"puts {state_size(bench)} 100")
        wait_until_idle([clients.process.pid])
        copied = clients.order(f"ranges {state_size(bench)}")
        clients.order(f"puts {backlog_of(bench)} 1")
        caught_up = clients.order(f"catch-up {backlog_of(bench)}")
        return {"etcd version": etcd.version, "etcd copy": copied["ops_per_s"],
                "etcd backlog": caught_up["ops_per_s"]}


@contextlib.contextmanager
def readers(varve: VarveService, count: int) -> Iterator[Child]:
    with running("the readers", *varve.command(None)) as process:
        process.order(f"follow {count}")
        yield process


def writes(bench: Any, tls: str) -> Figures:
    """Both builds run at once and take short turns, so a slow minute of the machine hits both."""
    rates: dict[str, list[float]] = {}

    def measure(name: str, service: VarveService) -> None:
        wait_until_idle(service.pids(), 2)
        rate = service.load("write", 1, IN_FLIGHT, bench.seconds)["ops_per_s"]
        rates.setdefault(name, []).append(rate)

    with contextlib.ExitStack() as services:
        other = copy.copy(bench)
        other.build = os.path.abspath(bench.beside or bench.build)
        other.dir = os.path.join(bench.dir, "beside")
        varve, beside = (services.enter_context(VarveService(one, keys_of(bench), tls))
                         for one in (bench, other))
        varve.fill()
        beside.fill()
        for _ in range(1 if bench.quick else 5):
            measure("beside", beside)
            measure("unread", varve)
            with readers(varve, 1) as reader:
                wait_until_idle([reader.process.pid])  # the copy is over
                measure("read", varve)
                disturb(reader.process, signal.SIGSTOP)
                measure("stalled", varve)
            measure("beside", beside)
    return {name: statistics.median(values) for name, values in rates.items()}


def stalled_readers(bench: Any, tls: str) -> Figures:
    with VarveService(bench, keys_of(bench), tls) as varve:
        def peaks_mib() -> list[float]:
            samples = []
            for _ in range(2 if bench.quick else 10):
                varve.load("write", 1, IN_FLIGHT, 1)
                samples.append([process_status(pid, "RssAnon") for pid in varve.member_pids()])
            return [max(of_member) / 1024 for of_member in zip(*samples, strict=True)]

        varve.fill()
        peaks_mib()  # the ring and the caches of the log fill
        before = peaks_mib()
        with readers(varve, STALLED_READERS) as process:
            disturb(process.process, signal.SIGSTOP)  # in the middle of their copies
            after = peaks_mib()
    return {"growth": max(late - early for early, late in zip(before, after, strict=True))}


def changes(bench: Any) -> None:
    table = Comparison(bench, (writes, varve_reads, stalled_readers), etcd_reads,
                       "peer_etcd_workers")
    for what, key, goal in (("without a reader", "unread", 0.97), ("with a reader", "read", 0.85),
                            ("with a reader that never reads", "stalled", 0.97)):
        table.ratio(f"writes/s {what}", key, "--beside" if bench.beside else "the same build",
                    "beside", f"at least {goal}")
    table.ratio(f"a copy of {state_size(bench):,} records, records/s", "varve copy", table.etcd,
                "etcd copy", "at least 2")
    table.ratio(f"a reader catches up with {backlog_of(bench):,} writes, changes/s",
                "varve backlog", table.etcd, "etcd backlog", "at least 2")
    table.worst(f"a replica grows for {STALLED_READERS} stalled readers, MiB", "growth",
                RING_MIB + UNSENT_MIB)
    table.finish()
