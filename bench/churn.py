"""The table of `bench/run --only churn`. bench/README.md has the method."""
import collections
import contextlib
import http.client
import json
import os
import selectors
import signal
import socket
import time
from collections.abc import Iterator
from typing import Any, NamedTuple

from churn_stories import STATE_BYTES, STORIES, Step, Story
from hosts import Child, Figures, HostsFailed, wait_until
from peers.clusters import free_ports
from service import Row, measuring, verdict
from service_cluster import allow_many_files, process_status
from valkey_peer import Valkey

MIB = 1 << 20
ANSWER_BYTES = 1_000_000


class Outcome(NamedTuple):
    """In bytes, above the empty process."""
    rule: float
    peak: float
    left: float | None = None  # when all is erased


class Server(Child):
    """One Service of bench/churn/server.cc."""
    patience_s = 600.0

    def __init__(self, build: str, directory: str, journal: str, name: str,
                 on_demand: bool) -> None:
        listen, self.api = free_ports(2)
        keys = {"journal": journal, "replica.images": f"{directory}/{name}", "replica.name": name,
                "replica.listen": f"127.0.0.1:{listen}", "replica.api": f"127.0.0.1:{self.api}",
                "replica.extra_transactions_kept": 0, "replica.segment_transactions_max": 500,
                "log.segment_bytes": MIB, "log.disk_reserve_bytes": MIB,
                "replica.views_on_demand": on_demand, "replica.create_if_missing": True}
        with open(f"{directory}/{name}.toml", "w", encoding="utf-8") as file:
            file.writelines(f"{key} = {json.dumps(value)}\n" for key, value in keys.items())
        super().__init__("the server", "sh", "-c", 'exec "$0" "$1.toml" 2>>"$1.log"',
                         f"{build}/bin/churn_server", f"{directory}/{name}")

    def memory(self, field: str) -> int:
        return 1024 * process_status(self.process.pid, field)

    def peak(self) -> int:
        """The highest resident memory, less the pages of the program's files."""
        return self.memory("VmHWM") - self.memory("RssFile")

    def commit(self, *steps: Step) -> Figures:
        wait_until("the server leads", lambda: self.order("rule")["leads"])
        for step in steps:
            self.order(" ".join(map(str, step)))
        return self.order("rule")


@contextlib.contextmanager
def servers(bench: Any, build: str, kind: str = "file") -> Iterator[Any]:
    """Gives a function that starts a server. All share one new journal."""
    directory = bench.fresh("churn")
    os.makedirs(directory)
    journal = f"{kind}://{directory}/journal" + ("?elect=yes" if kind == "shared" else "")
    with contextlib.ExitStack() as running:
        def start(name: str = "a", on_demand: bool = False) -> Server:
            server = Server(build, directory, journal, name, on_demand)
            running.callback(server.kill)
            return server
        yield start
    bench.drop("churn")


def play(bench: Any, build: str, story: Story, size: float, rounds: int) -> Outcome:
    """Makes five checkpoints, and restarts the server after the second one."""
    plan = list(story(size, rounds))
    checkpoints = sorted({len(plan) * fifth // 5 for fifth in range(5)})
    with servers(bench, build) as start:
        server = start()
        server.commit()
        empty, rule, peak = server.memory("RssAnon"), 0, 0
        for number, steps in enumerate(plan):
            rule = max(rule, server.commit(*steps)["rule"])
            if number in checkpoints:
                server.order("checkpoint")
            if number == checkpoints[1]:
                peak = server.peak()
                server.kill()
                server = start()
        server.commit(Step("erase", 0, max(step.first + step.jobs for steps in plan
                                           for step in steps)))
        server.order("checkpoint")
        peak = max(peak, server.peak()) - empty
        end = time.monotonic() + (2 if bench.quick or rule < 16 * MIB else 60)
        while server.memory("RssAnon") - empty > peak / 5 and time.monotonic() < end:
            time.sleep(0.2)
        return Outcome(rule, peak, server.memory("RssAnon") - empty)


def lagging(bench: Any, build: str, size: float, rounds: int) -> Outcome:
    """The standby is suspended until the log that it needs is purged. It takes no view."""
    fill = Step("put", 0, int(STATE_BYTES * size / 5000), 5000)
    with servers(bench, build, "shared") as start:
        leader = start("a")
        leader.commit()
        standby = start("b", on_demand=True)
        empty = standby.memory("RssAnon")
        for _ in range(1 + rounds):
            state = leader.commit(fill)
            wait_until("the standby follows", lambda due=state["applied"]:  # type: ignore[misc]
                       standby.order("rule")["applied"] >= due)
            standby.process.send_signal(signal.SIGSTOP)
            for _ in range(3):
                leader.commit(*[Step("put", 0, 1, 5000)] * 600)
                leader.order("checkpoint")
            standby.process.send_signal(signal.SIGCONT)
        due = leader.commit()["applied"]
        wait_until("the standby follows", lambda: standby.order("rule")["applied"] >= due)
        return Outcome(state["rule"], standby.peak() - empty)


def read_statuses(lines: list[socket.socket]) -> collections.Counter[bytes]:
    statuses: dict[int, bytes] = {}
    with selectors.DefaultSelector() as selector:
        for line in lines:
            selector.register(line, selectors.EVENT_READ, line)
        while selector.get_map() and (ready := selector.select(30)):
            for key, _ in ready:
                data = key.data.recv(MIB)
                statuses.setdefault(key.fd, data[9:12])
                if not data:
                    selector.unregister(key.data)
                    key.data.close()
    return collections.Counter(statuses.values())


def waiting(bench: Any, build: str, size: float, rounds: int) -> Outcome:
    """The size is that of the one answer, up to its limit. The waiters stay a thousand."""
    clients = 50 if bench.quick else 1000
    with servers(bench, build) as start:
        server = start()
        server.commit()
        empty = server.memory("RssAnon")
        answer_bytes = min(int(ANSWER_BYTES * size), 4_000_000)
        server.commit(Step("put", 0, 1, answer_bytes))
        for _ in range(rounds):
            with contextlib.closing(http.client.HTTPConnection("127.0.0.1", server.api)) as first:
                first.request("POST", "/v1/query", "{}")
                tag = json.load(first.getresponse())["tag"]
            lines = [socket.create_connection(("127.0.0.1", server.api)) for _ in range(clients)]
            for line in lines:
                line.sendall(f"POST /v1/query?tag={tag} HTTP/1.1\r\nHost: localhost\r\n"
                             "Connection: close\r\nContent-Length: 2\r\n\r\n{}".encode())
            time.sleep(2)
            rule = server.commit(Step("touch", 0, 1))["rule"]
            if (statuses := read_statuses(lines)) != {b"200": clients}:
                raise HostsFailed(f"the waiters got {statuses}")
        return Outcome(rule, server.peak() - empty)


def draw(job: int, salt: int) -> int:
    bits = ((job + 1) * 0x9e3779b97f4a7c15 + salt * 0xbf58476d1ce4e5b9) % 2**64
    return (bits ^ bits >> 31) * 0x94d049bb133111eb % 2**64 >> 32


def commands_for(story: Story, size: float) -> Iterator[bytes]:
    """The story in the protocol of Valkey. A finished job has a negative size here."""
    sizes: dict[int, int] = {}
    for step in (step for steps in story(size, 1) for step in steps):
        for job in range(step.first, step.first + step.jobs):
            drawn = draw(job, step.salt)
            chosen = drawn % 1000 < step.chosen
            if step.kind == "erase" and chosen and sizes.pop(job, 0):
                yield b"DEL %d\r\n" % job
            if step.kind == "put" and chosen:
                sizes[job] = step.size << drawn // 1000 % (step.doublings + 1)
            elif step.kind == "grow" and sizes.get(job, 0) > 0:
                sizes[job] = max(sizes[job] + step.size, 1) * (-1 if chosen else 1)
            else:
                continue
            key, value = b"%d" % job, b"x" * abs(sizes[job])
            yield b"*3\r\n" + b"".join(b"$%d\r\n%s\r\n" % (len(word), word)
                                       for word in (b"SET", key, value))


def peak_of_peer(bench: Any, story: Story, size: float) -> float | None:
    if any(step.kind in ("lease", "touch") for steps in story(size, 1) for step in steps):
        return None
    directory = bench.fresh("valkey")
    os.makedirs(directory)
    with open(f"{directory}/commands", "wb") as file:
        file.writelines(commands_for(story, size))
    peer = Valkey(directory)
    with peer.running() as pid:
        empty = process_status(pid, "VmRSS")
        peer.ask("--pipe", f"{directory}/commands")
        peak: float = 1024 * (process_status(pid, "VmHWM") - empty)
    bench.drop("valkey")
    return peak


def in_mib(value: float | None) -> str:
    return "" if value is None else f"{value / MIB:.1f}"


def row_of(story: str, own: Outcome, *beside: float | None) -> Row:
    bound = 1.5 * own.rule + 16 * MIB
    left = in_mib(own.left)
    if own.left is not None and own.rule >= 16 * MIB:
        left = verdict(left, own.left <= own.peak / 5)
    return (story, in_mib(own.rule), verdict(in_mib(own.peak), own.peak <= bound), in_mib(bound),
            left, *map(in_mib, beside))


def churn(bench: Any) -> None:
    allow_many_files()
    small = 0.05 if bench.quick else 1
    with measuring(bench):
        for size, rounds in [(small, 1)] + ([] if bench.quick else [(10, 1), (1, 10)]):
            compares = (size, rounds) == (small, 1)
            builds = [bench.build] + ([bench.beside] if bench.beside and compares else [])
            rows: list[Row] = []
            for name, story in STORIES.items():
                own, *other = (play(bench, build, story, size, rounds) for build in builds)
                peer = peak_of_peer(bench, story, size) if compares and bench.with_peers else None
                rows.append(row_of(name, own, peer, other[0].peak if other else None))
            for name, run in (("a standby lags, and loads an image again", lagging),
                              ("1,000 clients wait for one answer", waiting)):
                own, *other = (run(bench, build, size, rounds) for build in builds)
                rows.append(row_of(name, own, None, other[0].peak if other else None))
            bench.add_table(
                ("story, MiB", "rule", "peak", "bound", "left", "Valkey's peak", "--beside"), rows,
                [f"The size is {size} times the usual one, and the rounds are {rounds} times."])
