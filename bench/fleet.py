"""The table of `bench/run --only fleet`. bench/README.md has the methods."""
import collections
import importlib
import json
import os
import signal
import sys
import time
import urllib.request
from collections.abc import Callable
from pathlib import Path
from typing import Any

from comparison import running, shown
from hosts import Child, HostsFailed
from http_api import HttpService, rates, varve_post
from service import keys_of, measuring, verdict
from service_cluster import allow_many_files, certificates

sys.path.append(str(Path(__file__).resolve().parents[1] / "examples/resource_manager"))
example = importlib.import_module("local_cluster")

PERIOD_MS = 3000
DEAD = 100
OFFERS = 600  # users that write once in each period: 200 a second


class Fleet:
    """The example's three hosts, their load, and the rows of the table."""

    def __init__(self, bench: Any) -> None:
        self.workers, self.jobs = (1000, 50_000) if bench.quick else (10_000, 1_000_000)
        self.rows: list[tuple[str, ...]] = []
        self.load: Child
        self.programs, home = Path(bench.build, "bin"), Path(bench.fresh("fleet"))
        home.mkdir()
        self.hosts = example.LocalCluster(self.programs / "varve", self.programs / "fleet_manager",
                                          home, ["user"])
        for file in map(self.hosts.file_of, example.HOSTS):
            text = file.read_text().replace(example.SMALL_LOG, "")
            if bench.io_threads is not None:
                text = text.replace("[replica]\n", f"[replica]\nio_threads = {bench.io_threads}\n")
            file.write_text(text)
        began = time.monotonic()
        self.hosts.varve("cluster", "client", "--write", "--below", "fleet",
                         *(f"worker{i}.fleet" for i in range(self.workers)))
        self.row(f"{self.workers:,} certificates, s", time.monotonic() - began, most=30)

    def row(self, what: str, value: float, most: float | None = None, least: float = 0) -> None:
        goal = verdict(f"at least {shown(least)}", value >= least) if least else ""
        if most is not None:
            goal = verdict(f"at most {shown(most)}", value <= most)
        self.rows.append((what, shown(value), goal))
        print(*self.rows[-1], sep=": ", file=sys.stderr, flush=True)

    def order(self, verb: str = "counts", count: int = 0, value: int = 0) -> dict[str, float]:
        return collections.defaultdict(float, self.load.order(f"{verb} {count} {value}"))

    def wait(self, what: str, is_true: Callable[[], bool], seconds: int = 300) -> float:
        began = time.monotonic()
        while not is_true():
            if time.monotonic() > began + seconds:
                raise HostsFailed(f"not within {seconds} s: {what}; {dict(self.order())}")
            time.sleep(0.25)
        return time.monotonic() - began

    def hear_all(self, count: int) -> float:
        self.order("forget")
        return self.wait("all workers are heard", lambda: self.order()["heard"] >= count)

    def set_workers(self, count: int, period_ms: int = PERIOD_MS) -> None:
        self.order("workers", count, period_ms)
        self.hear_all(count)

    def usage(self) -> tuple[float, float]:
        """The servers' seconds of processor time, and their KiB of memory."""
        stats = [Path(f"/proc/{one.pid}/stat").read_text().split()
                 for one in self.hosts.processes.values()]
        return (sum(int(one[13]) + int(one[14]) for one in stats) / os.sysconf("SC_CLK_TCK"),
                sum(int(one[23]) for one in stats) * os.sysconf("SC_PAGESIZE") / 1024)

    def metric(self, name: str, host: str) -> float:
        url = f"http://127.0.0.1:{8480 + 10 * example.HOSTS.index(host)}/metrics"
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(url) as page:
            lines = map(str.split, page.read().decode().splitlines())
            return next(float(line[1]) for line in lines if line[0] == f"varve_replica_{name}")

    def epoch(self) -> float:
        return max(self.metric("epoch", host) for host in example.HOSTS)

    def heartbeat_us(self, count: int) -> float:
        self.set_workers(count, PERIOD_MS * count // self.workers)
        beats, seconds = self.order()["beats"], self.usage()[0]
        time.sleep(9)
        return 1e6 * (self.usage()[0] - seconds) / (self.order()["beats"] - beats)

    def rest(self) -> None:
        few_us, kib = self.heartbeat_us(100), self.usage()[1]
        self.row("the servers' µs for a heartbeat, 100 workers", few_us)
        self.row(f"the same, {self.workers:,} workers", self.heartbeat_us(self.workers),
                 1.3 * few_us)
        self.row("KiB for a worker: its connection, and its state on three hosts",
                 (self.usage()[1] - kib) / (self.workers - 100), 40)

    def survive(self, what: str, fault: Callable[[], None]) -> None:
        """Some workers die at the same moment."""
        live, began = self.workers - DEAD, time.monotonic()
        lost = self.order("workers", live, PERIOD_MS)["lost"]
        fault()
        leader = self.hosts.leader()
        self.wait("the dead workers expire", lambda: self.metric("timers", leader) <= live)
        self.row(f"{what}: s until {DEAD} dead workers have expired", time.monotonic() - began)
        self.set_workers(self.workers)
        self.row(f"{what}: live workers lost", self.order()["lost"] - lost, 0)

    def kill(self) -> None:
        self.hosts.kill(leader := self.hosts.leader())
        self.hear_all(self.workers - DEAD)
        self.hosts.start(leader)

    def freeze(self) -> None:
        leader = self.hosts.processes[self.hosts.leader()]
        leader.send_signal(signal.SIGSTOP)
        self.hear_all(self.workers - DEAD)
        leader.send_signal(signal.SIGCONT)

    def roll(self) -> None:
        for host in example.HOSTS:
            self.hosts.processes[host].terminate()
            self.hosts.processes[host].wait()
            self.hosts.start(host)
            self.hosts.leader()

    def outage(self) -> None:
        self.hosts.kill(*example.HOSTS)
        time.sleep(12)
        self.hosts.start(*example.HOSTS)
        self.row("after an outage: s until all are heard", self.hear_all(self.workers - DEAD),
                 2 * self.order()["bare_s"])
        self.row("the servers' processor time for that, s", self.usage()[0])

    def slow_apply(self) -> None:
        epoch, lost = self.epoch(), self.order("offers", OFFERS)["lost"]
        time.sleep(5)
        began, before = time.monotonic(), self.order()["offers"]
        time.sleep(20)
        rate = (self.order("offers", 0)["offers"] - before) / (time.monotonic() - began)
        self.hear_all(self.workers)
        self.row("an apply() of 50 ms: acknowledged writes/s", rate, least=0.7 * 20)
        self.row("elections meanwhile", self.epoch() - epoch, 0)
        self.row("live workers lost meanwhile", self.order()["lost"] - lost, 0)
        replicas = json.loads(self.hosts.varve("ha", "status", "--json"))["replicas"]
        self.row("hosts that name it", sum(bool(one["warnings"]) for one in replicas), least=3)

    def run_jobs(self, writes_per_s: float) -> None:
        epoch, seconds = self.epoch(), self.usage()[0]
        lost = self.order("jobs", self.jobs, self.jobs // 10 + 4 * self.workers)["lost"]
        self.order("users", self.workers // 5)
        took = self.wait("all jobs finish", lambda: self.order()["finished"] >= self.jobs
                         or self.order()["twice"] > 0, 1800)
        self.row(f"{self.jobs:,} short jobs: finished/s", self.order()["finished"] / took,
                 least=writes_per_s / 6)
        self.row("the servers' µs for a job", 1e6 * (self.usage()[0] - seconds) / self.jobs)
        self.row("jobs that ran twice", self.order()["twice"], 0)
        self.row("elections meanwhile", self.epoch() - epoch, 0)
        self.row("live workers lost meanwhile", self.order()["lost"] - lost, 0)

    def run(self, writes_per_s: float) -> None:
        self.row("bare handshakes, s", self.order("handshakes", self.workers)["bare_s"])
        self.hosts.begin()
        self.rest()
        self.survive("a killed leader", self.kill)
        self.survive("a frozen leader", self.freeze)
        self.survive("a rolling restart", self.roll)
        self.survive("all hosts down for 12 s", self.outage)
        self.slow_apply()
        self.run_jobs(writes_per_s)


def http_writes_per_s(bench: Any) -> float:
    with certificates(bench) as tls, HttpService(bench, keys_of(bench), tls) as varve:
        varve.fill()
        return float(rates(bench, tls, varve_post, varve.api_ports[varve.leader()])["write"])


def fleet(bench: Any) -> None:
    allow_many_files()
    with measuring(bench):
        writes_per_s, own = http_writes_per_s(bench), Fleet(bench)
        try:
            with running("the fleet", own.programs / "peer_fleet", own.hosts.home / "cluster",
                         own.workers) as own.load:
                own.run(writes_per_s)
        finally:
            own.hosts.close()
    bench.drop("fleet")
    bench.add_table(("what", "Varve", "goal"), own.rows, ["One run."])
