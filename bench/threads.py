"""The table of `bench/run --only threads`. bench/README.md has the methods."""
import asyncio
import collections
import contextlib
import copy
import functools
import json
import os
import signal
import ssl
import statistics
import subprocess
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

from comparison import shown
from hosts import Figures, HostsFailed
from http_api import HttpService, varve_post
from service import WARMUP_S, Row, in_turns, keys_of, measuring, verdict
from service_cluster import certificates, wait_until_idle

LOOP = "varve-loop"
SHAPES = ((1, 64), (100, 1000), (1000, 1000))  # connections, and requests in flight
REQUESTS = ("write", "read", "renewal", "watch")
LEASES = 10_000
# The loop's time with two threads, in times that of the commit 48f63ec, which has no I/O threads.
GOALS = {("write", 1000): 0.2, ("write", 100): 0.5, ("read", 1000): 0.1, ("renewal", 1000): 0.1}


def seconds_by_thread(pid: int) -> collections.Counter[str]:
    """The threads of a pool count as one, but each I/O thread counts alone."""
    spent: collections.Counter[str] = collections.Counter()
    for task in Path(f"/proc/{pid}/task").iterdir():
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            name = (task / "comm").read_text().strip()
            pool = name if name.startswith("varve-io") else name.rstrip("-0123456789")
            spent[pool] += int((task / "schedstat").read_text().split()[0])
    return spent


class Leader:
    """Puts each load on the leader of a service, and measures the leader's threads."""

    def __init__(self, bench: Any, varve: HttpService, tls: str) -> None:
        assert varve.clients
        self.bench, self.varve, self.clients, self.tls = bench, varve, varve.clients, tls
        self.watched_key = keys_of(bench)

    def cost(self, load: Callable[[], float]) -> Figures:
        """The microseconds of each thread for one request. `load` returns their number."""
        pid = self.varve.members[self.varve.leader()].process.pid
        before, began = seconds_by_thread(pid), time.monotonic()
        count = load()
        spent = seconds_by_thread(pid) - before
        return {"rate": count / (time.monotonic() - began),
                "us": {name: ns / 1000 / count for name, ns in spent.items()}}

    def order(self, verb: str, shape: tuple[int, int], seconds: float) -> float:
        began = time.monotonic()
        leases = LEASES if verb == "renew" else ""
        figures = self.clients.order(f"{verb} {shape[0]} {shape[1]} {seconds} {leases}")
        return float(figures["ops_per_s"] * (time.monotonic() - began))

    def changes(self, seconds: float) -> float:
        leader = self.varve.members[self.varve.leader()]
        before = leader.order("status")["applied"]
        self.clients.order(f"change {seconds}")
        return float(leader.order("status")["applied"] - before)

    def of_clients(self, request: str, shape: tuple[int, int]) -> Figures:
        if self.varve.connected < shape[0]:
            self.varve.connect(shape[0])
        if request != "watch":
            verb = "renew" if request == "renewal" else request
            self.order(verb, shape, WARMUP_S)
            return self.cost(lambda: self.order(verb, shape, self.bench.seconds))
        self.watched_key += 1
        self.clients.order(f"watch {shape[0]} {shape[1]} {self.watched_key} 1")
        figures = self.cost(lambda: shape[1] * self.changes(self.bench.seconds))
        self.clients.order("unwatch")
        return figures

    def over_http(self, request: str, connections: int) -> Figures:
        port = self.varve.api_ports[self.varve.leader()]
        if request == "watch":
            return asyncio.run(self.waits_over_http(port, connections))
        with self.posting(request, connections, port) as poster:
            def finish() -> float:
                began = time.monotonic()
                figures = json.loads(poster.communicate()[0])
                return float(figures["ops_per_s"] * (time.monotonic() - began))
            return self.cost(finish)

    @contextlib.contextmanager
    def posting(self, request: str, connections: int,
                port: int) -> Iterator["subprocess.Popen[bytes]"]:
        with open(os.path.join(self.tls, "requests"), "w", encoding="utf-8") as file:
            for key in map("{:016x}".format, range(LEASES)):
                path, body, part = varve_post(request, key, key * (self.bench.payload // len(key)))
                if request == "renewal":
                    path, body, part = "/v1/call", {"key": key}, '"code":0'
                print(json.dumps(body, separators=(",", ":")), part, sep="\t", file=file)
        command = [os.path.join(self.bench.build, "bin", "peer_http"), self.tls, path, file.name,
                   connections, self.bench.seconds, port]
        with subprocess.Popen(list(map(str, command)), stdout=subprocess.PIPE, bufsize=0) as poster:
            if poster.stdout is None or poster.stdout.readline() != b"connected\n":
                raise HostsFailed("peer_http has not connected")
            yield poster

    async def waits_over_http(self, port: int, connections: int) -> Figures:
        context = ssl.create_default_context(cafile=f"{self.tls}/authority.pem")
        context.load_cert_chain(f"{self.tls}/client.pem", f"{self.tls}/client.key")
        self.watched_key += 1
        body = json.dumps({"key": f"{self.watched_key:016x}"})
        answers = 0

        async def follow(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
            nonlocal answers
            with contextlib.closing(writer):
                wait = ""
                while True:
                    writer.write(f"POST /v1/query{wait} HTTP/1.1\r\n"
                                 f"Content-Length: {len(body)}\r\n\r\n{body}".encode())
                    head = await reader.readuntil(b"\r\n\r\n")
                    length = int(head.split(b"Content-Length: ")[1].split()[0])
                    wait = "?tag=" + json.loads(await reader.readexactly(length))["tag"]
                    answers += 1

        def change() -> float:
            before = answers
            self.changes(self.bench.seconds)
            return answers - before

        # Each waiter asks at once. Varve closes a connection whose first request takes 10 s.
        waiters = []
        for _ in range(connections):
            link = await asyncio.open_connection("127.0.0.1", port, ssl=context)
            waiters.append(asyncio.create_task(follow(*link)))
        # The command `change` needs a watch of its own, which also slows it to a client's pace.
        await asyncio.to_thread(self.clients.order, f"watch 1 1 {self.watched_key} 1")
        figures = await asyncio.to_thread(self.cost, change)
        self.clients.order("unwatch")
        if any(waiter.done() for waiter in waiters):
            raise HostsFailed("a wait over HTTP has failed")
        return figures


def shapes_of(bench: Any) -> list[tuple[int, int]]:
    return [shape for shape in SHAPES if not bench.quick or shape[0] < 1000]


def turn_of(bench: Any, tls: str, threads: int | None) -> Figures:
    """`threads` is None for the build of --beside."""
    if threads is None:
        bench = copy.copy(bench)
        own_build, bench.build = bench.build, os.path.abspath(bench.beside)
    varve = HttpService(bench, max(keys_of(bench), LEASES), tls)
    varve.member_options = ("--timers", *(() if threads is None else ("--io-threads", threads)))
    turn: Figures = {}
    with varve:
        if threads is None:  # the other build needs no load for HTTP of its own
            bench = copy.copy(bench)
            bench.build = own_build
        leader = Leader(bench, varve, tls)
        varve.fill()
        leader.clients.order(f"leases 0 {LEASES} 3600")
        for shape in shapes_of(bench):
            for request in REQUESTS:
                wait_until_idle(varve.pids(), 1)
                turn[f"{request} {shape[0]} clients"] = leader.of_clients(request, shape)
                turn[f"{request} {shape[0]} HTTP"] = leader.over_http(request, shape[0])
        if threads:
            varve.fail_over(signal.SIGKILL)
            varve.connect_to_all(shapes_of(bench)[-1][0])
            turn["after a failover"] = leader.of_clients("write", shapes_of(bench)[-1])
    return turn


def time_of(figures: Figures, prefix: str = "") -> float:
    return float(sum(us for name, us in figures["us"].items() if name.startswith(prefix)))


def row_of(key: str, turns: list[Figures], beside: list[Figures], goal: float | None) -> Row:
    def median(value: Callable[[Figures], float]) -> float:
        return statistics.median(value(turn[key]) for turn in turns)

    def ratio(prefix: str) -> float:
        return statistics.median(time_of(own[key], prefix) / time_of(other[key], prefix)
                                 for own, other in zip(turns, beside, strict=True))

    names = sorted({name for turn in turns for name in turn[key]["us"]})
    times = {name: statistics.median(turn[key]["us"].get(name, 0) for turn in turns)
             for name in names}
    busiest = max(us for name, us in times.items() if name.startswith((LOOP, "varve-io",
                                                                      "varve-http")))
    cells = (shown(median(lambda figures: figures["rate"])),
             ", ".join(f"{name.removeprefix('varve-')} {us:.1f}" for name, us in times.items()
                       if us >= 0.05),
             shown(median(time_of)), shown(1e6 / busiest))
    if not beside:
        return (*cells, "", "", "")
    met = verdict(f"{goal} and 1", ratio(LOOP) <= goal and ratio("") <= 1) if goal else ""
    return (*cells, f"{ratio(LOOP):.2f}", f"{ratio(''):.2f}", met)


def threads(bench: Any) -> None:
    counts = [2, 0, *([None] if bench.beside else [])]
    with measuring(bench), certificates(bench) as tls:
        systems = in_turns([functools.partial(turn_of, bench, tls, count) for count in counts],
                           bench.pairs)
    bench.runs.append({"command": ["threads"], "figures": systems})
    beside = systems[-1] if bench.beside else []
    rows: list[Row] = []
    for port in ("clients", "HTTP"):
        for request in REQUESTS:
            for connections, inflight in shapes_of(bench):
                shape = f"{connections}, {inflight if port == 'clients' else connections}"
                for count, turns in zip(counts, systems, strict=True):
                    goal = GOALS.get((request, connections)) if count and port != "HTTP" else None
                    rows.append((port, request, shape, "--beside" if count is None else str(count),
                                 *row_of(f"{request} {connections} {port}", turns,
                                         [] if count is None else beside, goal)))
    lines = [f"Turns: {bench.pairs}."]
    for key in (f"write {shapes_of(bench)[-1][0]} clients", "after a failover"):
        share = max(max(pair) / min(pair) for turn in systems[0]
                    for pair in [[time_of(turn[key], f"varve-io-{number}") for number in (1, 2)]])
        lines.append(f"The busier of two I/O threads has {share:.2f} times the load of the other "
                     f"({key}): {verdict('at most 1.2', share <= 1.2)}")
    titles = ("port", "request", "connections, in flight", "io_threads", "per second here",
              "µs of each thread", "µs of all", "per second, computed", "loop / --beside",
              "all / --beside", "goal")
    bench.add_table(titles, rows, lines)
