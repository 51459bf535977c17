"""Hosts in network namespaces, each with a replica and its embedded journal node. Root only.

Their packets go through a process that delays and loses them (bench/load/packet_switch.h), and
reach nothing else. tests/process/network_faults uses them.
"""
import contextlib
import glob
import json
import os
import re
import select
import shutil
import subprocess
import time
from collections.abc import Callable, Iterable, Iterator
from typing import Any

from peers.clusters import end_with_parent

Figures = dict[str, Any]
PATIENCE_S = 30.0
MTU = 1500


class HostsFailed(Exception):
    pass


def unavailable() -> str:
    """Why this machine can have no such hosts; empty when it can."""
    for program in ("ip", "nsenter", "unshare"):
        if shutil.which(program) is None:
            return f"{program} is not installed"
    tried = subprocess.run(["unshare", "--net", "ip", "tuntap", "add", "wire", "mode", "tun"],
                           capture_output=True, text=True)
    return f"hosts need root and /dev/net/tun: {tried.stderr.strip()}" if tried.returncode else ""


def wait_until(what: str, condition: Callable[[], object]) -> None:
    end = time.monotonic() + PATIENCE_S
    while not condition():
        if time.monotonic() > end:
            raise HostsFailed(f"waited {PATIENCE_S:.0f} s in vain until {what}")
        time.sleep(0.02)


class Child:
    """A process that obeys commands, as bench/cluster/replica_service.h describes."""
    patience_s = PATIENCE_S

    def __init__(self, name: str, *command: object) -> None:
        self.name = name
        self.process = subprocess.Popen(list(map(str, command)), bufsize=0, stdin=subprocess.PIPE,
                                        stdout=subprocess.PIPE, preexec_fn=end_with_parent)
        self.hear()

    def hear(self) -> str:
        assert self.process.stdout
        if not select.select([self.process.stdout], [], [], self.patience_s)[0]:
            raise HostsFailed(f"{self.name} has not answered for {self.patience_s:.0f} s")
        line = self.process.stdout.readline().decode()
        if not line:
            raise HostsFailed(f"{self.name} has ended with status {self.process.wait()}")
        return line.strip()

    def order(self, command: str) -> Figures:
        assert self.process.stdin
        with contextlib.suppress(BrokenPipeError):  # hear() reports the end
            self.process.stdin.write(f"{command}\n".encode())
        figures = {}
        while (line := self.hear()).startswith("{"):
            figures = json.loads(line)
        if line != "done":
            raise HostsFailed(f"{self.name}: {command}: {line}")
        return figures

    def kill(self) -> None:
        with self.process:
            self.process.kill()


class Hosts:
    """They count from 0. The leader submits 100 transactions per second."""

    def __init__(self, program: str, directory: str, count: int, *, payload: int) -> None:
        # varve-bench knows its hidden commands only under this name.
        self.program = ("bash", "-c", 'exec -a varve "$0" "$@"', program)
        self.directory = directory
        self.load = ("--rate", 100, "--payload", payload)
        self.numbers = range(count)
        self.journal = f"quorum://{','.join(map(self.address, self.numbers))}/rm"
        self.replicas: dict[int, Child] = {}
        self.acknowledged_by_killed = 0

    @contextlib.contextmanager
    def running(self, delay_ms: int = 0) -> Iterator["Hosts"]:
        """Starts all, and waits for a leader. `delay_ms` is for each way."""
        self.switch = Child("the switch", *self.program, "bench-switch", "--hosts",
                            len(self.numbers))
        try:
            self.switch.order(f"delay {delay_ms}")
            for host in self.numbers:
                self.shell(host, f"ip address add 10.211.0.{host + 1}/24 dev wire",
                           f"ip link set wire up mtu {MTU} txqueuelen 10000", "ip link set lo up")
                self.start_node(host)
            self.replicas[0].order(f"format {self.journal}")
            for replica in self.replicas.values():
                replica.order(f"follow {self.journal}")
            self.leader()
            yield self
        finally:
            for child in (*self.replicas.values(), self.switch):
                child.kill()

    def address(self, host: int) -> str:
        return f"10.211.0.{host + 1}:8485"

    def on(self, host: int) -> list[str]:
        """The words before a command that make it run on this host."""
        space = self.switch.order(f"space {host}")["file"]
        return ["nsenter", f"--net={space}", "--"]

    def shell(self, host: int, *commands: str) -> str:
        return subprocess.check_output([*self.on(host), "sh", "-c", " && ".join(commands)],
                                       text=True)

    def start_node(self, host: int) -> None:
        name = f"rm{host + 1}"
        directory = os.path.join(self.directory, name)
        os.makedirs(directory, exist_ok=True)
        self.replicas[host] = Child(name, *self.on(host), *self.program, "bench-host", "--name",
                                    name, "--directory", directory, "--listen", self.address(host),
                                    *self.load)

    def restart(self, host: int) -> None:
        self.start_node(host)
        self.replicas[host].order(f"follow {self.journal}")

    def spoil(self, host: int, others: Iterable[int], loss: float = 0,
              bytes_max: int = MTU) -> None:
        """These links lose a share of their packets, and all above a size, in both directions."""
        for other in others:
            self.switch.order(f"link {host} {other} {loss} {bytes_max}")
            self.switch.order(f"link {other} {host} {loss} {bytes_max}")

    def status(self, host: int) -> Figures:
        return self.replicas[host].order("status")

    def leader(self) -> int:
        active: list[int] = []

        def one_leads() -> bool:
            active[:] = (host for host in self.replicas if self.status(host)["active"])
            return len(active) == 1

        wait_until("one replica leads", one_leads)
        return active[0]

    def newest_reign(self) -> Figures:
        """The status of the replica that has acknowledged in the highest epoch."""
        return max(({**self.status(host), "host": host} for host in self.replicas),
                   key=lambda status: status["epoch"])

    def reign_after(self, epoch: int) -> Figures:
        wait_until(f"a leader writes after epoch {epoch}",
                   lambda: self.newest_reign()["epoch"] > epoch)
        return self.newest_reign()

    def acknowledged(self) -> int:
        return self.acknowledged_by_killed + sum(
            self.status(host)["acknowledged"] for host in self.replicas)

    def settle(self, writes: int = 50) -> None:
        """Waits for more writes, and until each replica has as many as were ever acknowledged."""
        wanted = self.acknowledged() + writes
        wait_until(f"{writes} more writes are acknowledged", lambda: self.acknowledged() >= wanted)
        wait_until("all replicas have them",
                   lambda: all(self.status(host)["applied"] >= wanted for host in self.replicas))

    def promised(self) -> set[int]:
        """The epochs that any node has promised to a candidate."""
        return set(map(int, re.findall(r"epoch (\d+) is promised, older", self.log())))

    def kill_leader(self) -> Figures:
        """Returns the killed host, the time to the next write, and whether the vote was split."""
        old = self.reign_after(0)
        self.acknowledged_by_killed += old["acknowledged"]
        before = self.promised()
        killed_s = time.monotonic()
        self.replicas.pop(old["host"]).kill()
        new = self.reign_after(old["epoch"])
        promised = self.promised() - before
        if new["epoch"] not in promised:
            raise HostsFailed(f"no node has logged a promise of epoch {new['epoch']}")
        return {"host": old["host"], "seconds": new["first_write_s"] - killed_s,
                "split": len(promised) > 1}

    def fail_over(self) -> Figures:
        """Kills the leader of a settled journal, and starts it again when another one writes."""
        self.settle()
        figures = self.kill_leader()
        self.restart(figures["host"])
        return figures

    def connections_opened(self, host: int) -> int:
        """By all processes in the host's namespace so far, as the kernel counts them."""
        names, values = map(str.split, self.shell(host, "grep ^Tcp: /proc/net/snmp").splitlines())
        return int(values[names.index("ActiveOpens")])

    def log(self) -> str:
        """The lines of all hosts, by time."""
        lines: list[str] = []
        for path in glob.glob(os.path.join(self.directory, "*.log")):
            with open(path, encoding="utf-8", errors="replace") as file:
                lines += file
        return "".join(sorted(lines))
