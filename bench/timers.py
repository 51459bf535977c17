"""The table of `bench/run --only timers`. bench/README.md has the methods."""
import concurrent.futures
import copy
import math
import os
import signal
import statistics
import threading
import time
import urllib.request
from typing import Any

from comparison import Comparison, cost_of, etcd_with_workers, running, state_size
from hosts import Child, Figures, HostsFailed, wait_until
from peers.clusters import HOST, Etcd
from scale import CLIENTS, seconds_of, under_load
from service import IN_FLIGHT, WARMUP_S, clients_of, keys_of
from service_cluster import VarveService, wait_until_idle

LONG_LEASE_S = 3600
LIVE_LEASES = 100
LIVE_LEASE_S = 2
RENEW_EVERY_S = 0.25
WRITES_PER_S = 200  # while the timers expire
ETCD_PATIENCE_S = 15  # for its expiries


class TimedService(VarveService):
    member_options = ("--timers",)


def renewals_per_s(bench: Any, clients: Child) -> float:
    count = clients_of(bench)[-1]
    for seconds in (WARMUP_S, 2 * bench.seconds):
        figures = clients.order(f"renew {count} {count} {seconds} {keys_of(bench)}")
        if figures["refused"]:
            raise HostsFailed(f"{clients.name}: {figures['refused']} renewals found no lease")
    return float(figures["ops_per_s"])


def grant(bench: Any, clients: Child) -> float:
    return seconds_of(lambda: clients.order(f"leases 0 {keys_of(bench)} {LONG_LEASE_S}"))


def set_deadlines(bench: Any, clients: Child, grant_s: float) -> int:
    """Returns the Unix time at which the timers are due, half a second before it."""
    due = math.ceil(time.time() + 1.5 * grant_s + 3)
    clients.order(f"deadlines {keys_of(bench)} {keys_of(bench)} {due}")
    if (left_s := due - 0.5 - time.time()) < 0:
        raise HostsFailed(f"{clients.name} have not set the timers before their deadline")
    time.sleep(left_s)
    return due


def varve_timers(bench: Any, tls: str) -> Figures:
    turn: Figures = {}
    with TimedService(bench, 1000, tls) as varve:
        assert varve.clients
        varve.fill()
        varve.connect(CLIENTS)
        leader = varve.members[varve.leader()]
        due = set_deadlines(bench, varve.clients, grant(bench, varve.clients))

        def expire() -> None:
            wait_until("all timers have expired",
                       lambda: leader.order("status")["expired"] >= keys_of(bench))
            turn["expiry"] = time.time() - due

        turn["slowest write"] = under_load(varve, WRITES_PER_S, expire)["max_us"] / 1000
        varve.connect(clients_of(bench)[-1])
        applied = leader.order("status")["applied"]
        turn["renewals"] = renewals_per_s(bench, varve.clients)
        turn["logged"] = leader.order("status")["applied"] - applied
    return turn


def revoked_by(etcd: Etcd) -> float:
    url = f"https://{HOST}:{etcd.client_ports[etcd.leader]}/metrics"
    with urllib.request.urlopen(url, timeout=30, context=etcd.context) as metrics:
        return next(float(line.split()[1]) for line in metrics.readlines()
                    if line.startswith(b"etcd_debugging_lease_revoked_total"))


def etcd_timers(bench: Any, tls: str) -> Figures:
    with etcd_with_workers(bench, tls) as (etcd, clients):
        grant_s = grant(bench, clients)
        wait_until_idle([member.pid for member in etcd.members])
        renewals = renewals_per_s(bench, clients)
        due = set_deadlines(bench, clients, grant_s)
        end = due + (2 if bench.quick else ETCD_PATIENCE_S)
        while (left := keys_of(bench) - revoked_by(etcd)) and time.time() < end:
            time.sleep(0.2)
        return {"etcd version": etcd.version, "etcd renewals": renewals,
                "etcd expiry": time.time() - due, "etcd left": left}


def failovers(bench: Any, tls: str) -> Figures:
    with TimedService(bench, 1000, tls) as varve, \
            running("the live workers", *varve.command(None)) as workers, \
            concurrent.futures.ThreadPoolExecutor() as pool:
        is_over = threading.Event()

        def kills_ms() -> float:
            return statistics.median(varve.fail_over(signal.SIGKILL)
                                     for _ in range(1 if bench.quick else 3))

        def renew() -> int:
            """Returns the number of live leases that have expired."""
            while True:
                is_last = is_over.wait(RENEW_EVERY_S)
                figures = workers.order(f"renew 1 {LIVE_LEASES} 0 {LIVE_LEASES}")
                if is_last:
                    return int(figures["refused"])

        workers.order(varve.next_write)
        without_ms = kills_ms()
        workers.order(f"leases {LIVE_LEASES} {state_size(bench) - LIVE_LEASES} {LONG_LEASE_S}")
        wait_until_idle(varve.pids())
        workers.order(f"leases 0 {LIVE_LEASES} {LIVE_LEASE_S}")
        lost = pool.submit(renew)
        try:
            with_ms = kills_ms()
            time.sleep(0 if bench.quick else LIVE_LEASE_S + varve.timeout_ms / 1000)
        finally:
            is_over.set()
        return {"failover": with_ms, "plain failover": without_ms, "lost": lost.result()}


def memory(bench: Any, _tls: str) -> Figures:
    return {what: cost_of(bench, what)["bytes"] for what in ("leases", "records")}


def commits(bench: Any, tls: str) -> Figures:
    with VarveService(bench, keys_of(bench), tls) as varve:
        varve.fill()
        return {"commits": statistics.median(varve.load("write", 0, IN_FLIGHT, 1)["ops_per_s"]
                                             for _ in range(1 if bench.quick else 5))}


def commits_beside(bench: Any, tls: str) -> Figures:
    if not bench.beside:
        return {}
    other = copy.copy(bench)
    other.build = os.path.abspath(bench.beside)
    return {"other commits": commits(other, tls)["commits"]}


def timers(bench: Any) -> None:
    table = Comparison(bench, (varve_timers, failovers, memory, commits, commits_beside),
                       etcd_timers, "peer_etcd_workers")
    table.ratio(f"renewals/s, {clients_of(bench)[-1]:,} connections, {keys_of(bench):,} leases",
                "renewals", table.etcd, "etcd renewals", "at least 3")
    table.worst("transactions logged meanwhile", "logged", 0)
    table.ratio(f"SIGKILL to the next write with {state_size(bench):,} leases, ms", "failover",
                "without leases", "plain failover", "at most 2")
    table.worst("live leases that expired meanwhile", "lost", 0)
    unfinished = ", stopped before its end" if any(table.values("etcd left")) else ""
    table.ratio(f"{keys_of(bench):,} timers that are due together, s", "expiry",
                table.etcd + unfinished, "etcd expiry", "below 1")
    table.worst("the slowest write meanwhile, ms", "slowest write", 100)
    table.ratio("memory for a timer, bytes", "leases", "a record", "records", "at most 2")
    table.ratio("commits/s without timers", "commits", "the other build", "other commits",
                "at least 0.9")
    table.finish()
