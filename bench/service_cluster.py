"""Starts a key-value service on loopback: three members, and one process for the clients.

All obey the commands that bench/README.md lists, so one driver measures each program that does.
"""
import abc
import concurrent.futures
import contextlib
import os
import random
import re
import resource
import signal
import subprocess
import sys
import time
from collections.abc import Callable, Iterable, Iterator, Sequence
from typing import Any, Self

from hosts import Child, Figures, HostsFailed, wait_until
from peers.clusters import MEMBERS, cpu_seconds, free_ports

QUIET_S = 1.5  # between a member's return and the next fault


@contextlib.contextmanager
def certificates(bench: Any) -> Iterator[str]:
    """A directory with an authority, and a certificate each for the members and the clients."""
    directory: str = bench.fresh("certificates")
    os.makedirs(directory)

    def make(name: str, *more: str) -> None:
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt",
                        "ec_paramgen_curve:prime256v1", "-nodes", "-days", "365", "-subj",
                        f"/CN={name}", "-keyout", f"{name}.key", "-out", f"{name}.pem", *more],
                       cwd=directory, check=True, capture_output=True)

    make("authority", "-addext", "keyUsage=critical,keyCertSign")  # Python's ssl requires it
    for name, names in (("member", "DNS:localhost,IP:127.0.0.1"), ("client", "DNS:client")):
        make(name, "-CA", "authority.pem", "-CAkey", "authority.key", "-addext",
             f"subjectAltName={names}", "-addext", "basicConstraints=CA:FALSE")
    try:
        yield directory
    finally:
        bench.drop("certificates")


def allow_many_files() -> None:
    """Each client has a connection to each member. Child processes inherit the limit."""
    hard = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))


def process_status(pid: int, field: str) -> int:
    """A number of /proc/PID/status. Memory is in KiB."""
    with open(f"/proc/{pid}/status", encoding="utf-8") as status:
        return next(int(line.split()[1]) for line in status if line.startswith(f"{field}:"))


def wait_until_idle(pids: Sequence[int], patience_s: float = 10) -> None:
    """Waits until these processes have finished their work in the background."""

    def work() -> tuple[float, int]:
        written = 0
        for pid in pids:
            with open(f"/proc/{pid}/io", encoding="utf-8") as io:
                written += int(dict(line.split(": ") for line in io)["write_bytes"])
        return sum(map(cpu_seconds, pids)), written

    end = time.monotonic() + patience_s
    while time.monotonic() < end:
        cpu_s, written = work()
        time.sleep(0.2)
        later_cpu_s, later_written = work()
        if later_cpu_s - cpu_s < 0.045 and later_written - written < 1 << 20:
            return


def cores_at_rest(pids: Sequence[int], seconds: float = 1) -> float:
    before: float = sum(map(cpu_seconds, pids))
    time.sleep(seconds)
    after: float = sum(map(cpu_seconds, pids))
    return (after - before) / seconds


def disturb(process: "subprocess.Popen[bytes]", fault: signal.Signals) -> float:
    """Returns the time of the signal, as soon as the process can answer nothing more."""
    began = time.monotonic()
    process.send_signal(fault)
    os.waitid(os.P_PID, process.pid, os.WEXITED | os.WSTOPPED | os.WNOWAIT)
    return began


def pause_at_random(timeout_ms: int) -> None:
    """So a fault meets each phase of the heartbeats."""
    time.sleep(random.uniform(0, timeout_ms / 4000))


def span(values: Iterable[float], show: Callable[[float], str]) -> str:
    ordered = sorted(values)
    return f"{show(ordered[0])} to {show(ordered[-1])}"


class PatientChild(Child):
    patience_s = 900.0  # one command fills a large state, or loads it


class Service(abc.ABC):
    """It runs inside a `with` block. After a failure its directory stays, with the logs."""
    name: str
    title: str
    default_timeout_ms: int
    next_write = "write 1 1 0"

    def __init__(self, bench: Any, keys: int, tls: str | None,
                 timeout_ms: int | None = None) -> None:
        """After `timeout_ms` of silence the leader is taken for dead. None: the default."""
        self.bench, self.keys, self.tls = bench, keys, tls
        self.timeout_ms = timeout_ms or self.default_timeout_ms
        self.directory: str = bench.fresh(self.name)
        self.members: dict[int, Child] = {}
        self.clients: Child | None = None
        self.connected = 0  # clients

    @abc.abstractmethod
    def command(self, member: int | None) -> list[object]:
        """Of a member's process, or of the clients'."""

    def __enter__(self) -> Self:
        print(f"+ {self.title}, {'with' if self.tls else 'without'} TLS, timeout "
              f"{self.timeout_ms} ms", file=sys.stderr, flush=True)
        allow_many_files()
        ports = free_ports(3 * MEMBERS)
        self.member_ports, self.client_ports, self.api_ports = (ports[i::3] for i in range(3))
        try:
            self.start(*range(MEMBERS))
            self.clients = PatientChild(f"the clients of {self.title}", *self.command(None))
        except BaseException:
            self.__exit__(HostsFailed)
            raise
        return self

    def __exit__(self, failure: object = None, *_: object) -> None:
        for child in self.children():
            child.kill()
        if not failure:
            self.bench.drop(self.name)

    def directory_of(self, member: int) -> str:
        return os.path.join(self.directory, str(member))

    def start(self, *members: int) -> None:
        for member in members:
            os.makedirs(self.directory_of(member), exist_ok=True)
            self.members[member] = PatientChild(f"member {member} of {self.title}",
                                                *self.command(member))
        with concurrent.futures.ThreadPoolExecutor(MEMBERS) as pool:  # each waits for the others
            list(pool.map(lambda member: self.members[member].order("start"), members))
        self.leader()

    def children(self) -> list[Child]:
        return [*filter(None, [self.clients]), *self.members.values()]

    def pids(self) -> list[int]:
        return [child.process.pid for child in self.children()]

    def statuses(self) -> list[Figures]:
        return [self.members[member].order("status") for member in range(MEMBERS)]

    def leader(self) -> int:
        leaders: list[int] = []

        def one_leads() -> bool:
            leaders[:] = [member for member, one in enumerate(self.statuses()) if one["leads"]]
            return len(leaders) == 1

        wait_until(f"one member of {self.title} leads", one_leads)
        return leaders[0]

    def load(self, verb: str, clients: int, inflight: int, seconds: float) -> Figures:
        """Without clients the leader's own process makes the calls."""
        assert self.clients
        while self.connected < clients:  # their handshakes are no part of a measurement
            self.connected = min(clients, self.connected + 1 + self.connected // 4)
            self.clients.order(f"write {self.connected} {self.connected} 0")
        caller = self.clients if clients else self.members[self.leader()]
        before = sum(map(cpu_seconds, self.pids()))
        command = f"{verb} {clients} {inflight} {seconds}"
        figures = caller.order(command)
        cpu_s = sum(map(cpu_seconds, self.pids())) - before
        figures["cpu_us"] = 1e6 * cpu_s / (figures["ops_per_s"] * figures["seconds"])
        self.bench.runs.append({"command": [self.name, command], "figures": figures})
        return figures

    def fill(self) -> None:
        self.load("fill", 1, 64, 0)

    def settle(self) -> None:
        time.sleep(QUIET_S)

    def fail_over(self, fault: signal.Signals) -> float:
        """The milliseconds from the leader's fault until a client's next write is answered.

        The client has written before, and learns of the fault by itself. Afterwards a frozen
        leader goes on, and a new process replaces a killed one.
        """
        assert self.clients
        self.settle()
        self.clients.order(self.next_write)
        applied = max(status["applied"] for status in self.statuses())
        wait_until(f"all members of {self.title} have caught up",
                   lambda: all(status["applied"] >= applied for status in self.statuses()))
        pause_at_random(self.timeout_ms)
        leader = self.leader()
        began = disturb(self.members[leader].process, fault)
        self.clients.order(self.next_write)
        taken_ms = 1000 * (time.monotonic() - began)
        if fault == signal.SIGSTOP:
            self.members[leader].process.send_signal(signal.SIGCONT)
        else:
            self.members[leader].kill()
            self.start(leader)
        return taken_ms


class VarveService(Service):
    """The program bench/load/service_host.cc."""
    name = "varve"
    title = "Varve"
    default_timeout_ms = 2000
    member_options: Sequence[object] = ()

    def program(self) -> list[object]:
        # varve-bench knows its hidden commands only under this name.
        return ["bash", "-c", 'exec -a varve "$0" "$@"',
                os.path.join(self.bench.build, "bin", "varve-bench"), "bench-service"]

    def journal(self) -> str:
        return f"quorum://{','.join(f'localhost:{port}' for port in self.member_ports)}/bench"

    def command(self, member: int | None) -> list[object]:
        command = [*self.program(), "--journal", self.journal(), "--keys", self.keys]
        if self.tls:
            command += ["--tls", self.tls]
        if member is not None:
            command += ["--directory", self.directory_of(member), "--node-port",
                        self.member_ports[member], "--client-port", self.client_ports[member],
                        *self.member_options]
        return command

    def __enter__(self) -> Self:
        super().__enter__()
        with contextlib.ExitStack() as on_failure:
            on_failure.push(self)
            if self.timeout_ms != self.default_timeout_ms:
                self.run("ha", "set", "--journal", self.journal(), "--election-timeout",
                         f"{self.timeout_ms}ms")
            wait_until(f"all members have a lease of {self.timeout_ms} ms",
                       lambda: all(one["lease_ms"] == self.timeout_ms for one in self.statuses()))
            wait_until_idle(self.pids())  # the nodes prepare their segments
            on_failure.pop_all()
        return self

    def member_pids(self) -> list[int]:
        return [self.members[member].process.pid for member in range(MEMBERS)]

    def connect(self, clients: int) -> None:
        """Opens that many clients, and waits for the end of their handshakes."""
        self.load("write", clients, clients, 0)
        wait_until_idle(self.pids())

    def clients_at(self, member: int) -> int:
        """The connections to a replica whose peer has sent both of its flights of the handshake."""
        listed = subprocess.check_output(["ss", "-Htni", "state", "established", "src",
                                          f"127.0.0.1:{self.client_ports[member]}"], text=True)
        return sum(int(count) >= 2 for count in re.findall(r"data_segs_in:(\d+)", listed))

    def connect_to_all(self, clients: int) -> None:
        """Writes until each client is connected to each member. An idle client does not redial."""
        for _ in range(30):
            self.load("write", clients, clients, 2)
            wait_until_idle(self.pids())
            if all(len(os.listdir(f"/proc/{pid}/fd")) > clients for pid in self.member_pids()):
                return
        raise HostsFailed("the clients do not connect to each member")

    def terms(self) -> list[int]:
        """How often each member's process has begun to lead."""
        return [status["terms"] for status in self.statuses()]

    def run(self, *words: object) -> None:
        """Runs the program `varve` with a member's certificate."""
        command = [os.path.join(self.bench.build, "bin", "varve"), *map(str, words)]
        if self.tls:
            command += ["--tls-certificate", f"{self.tls}/member.pem", "--tls-key",
                        f"{self.tls}/member.key", "--tls-authorities", f"{self.tls}/authority.pem"]
        done = subprocess.run(command, capture_output=True, text=True)
        if done.returncode != 0:
            raise HostsFailed(f"varve {words[0]}: {done.stderr.strip()}")
