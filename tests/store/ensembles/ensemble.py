"""The servers of one store on loopback, of which a test can kill or freeze each."""
import abc
import contextlib
import os
import signal
import socket
import subprocess
import time
from collections.abc import Callable, Sequence
from pathlib import Path

JAVA = ["java", "-Xmx512m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-XX:-UsePerfData",
        "-Djava.net.preferIPv4Stack=true", "--add-opens=java.base/java.lang=ALL-UNNAMED"]
# Where scripts/setup --stores puts HDFS and MinIO.
INSTALLED = Path(os.environ.get("VARVE_STORES") or Path.home() / ".cache/varve/stores")


class NotInstalled(Exception):
    """The test is skipped."""


class Failure(Exception):
    """The test fails."""


def need(path: Path) -> Path:
    if not path.exists():
        raise NotInstalled(f"there is no {path}: scripts/setup --stores installs it")
    return path


def wait_until(condition: Callable[[], object], seconds: float, what: str) -> None:
    """A condition that raises OSError does not hold yet."""
    until = time.monotonic() + seconds
    while True:
        with contextlib.suppress(OSError):
            if condition():
                return
        if time.monotonic() > until:
            raise Failure(f"waited {seconds:.0f} s in vain until {what}")
        time.sleep(0.1)


def dies_with_the_test(command: Sequence[str]) -> list[str]:
    """Start such a command on the main thread: it dies with the thread that has started it."""
    return ["setpriv", "--pdeathsig", "KILL", *command]


class Server:
    """One process. It keeps its data and its ports when it starts again."""

    def __init__(self, name: str, command: Sequence[str], environment: dict[str, str], log: Path):
        self.name, self.command, self.environment, self.log = name, command, environment, log
        self.process: subprocess.Popen[bytes] | None = None

    def revive(self) -> None:
        """Starts the server, or lets a frozen one go on."""
        if self.process is not None:
            self.process.send_signal(signal.SIGCONT)
            return
        with self.log.open("a") as log:
            self.process = subprocess.Popen(dies_with_the_test(self.command), env=self.environment,
                                            stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def kill(self) -> None:
        if self.process is not None:
            self.process.kill()
            self.process.wait()
            self.process = None

    def freeze(self) -> None:
        assert self.process is not None
        self.process.send_signal(signal.SIGSTOP)


class Ensemble(abc.ABC):
    """A kind of store derives from this class, and has a row in KINDS of each_server_fails."""

    outage_s = 12.0  # a server stays away at least so long, and until commits go on without it
    pause_s_max = 60.0  # a wide bound, for a busy machine
    submit_pause_s = 0.02

    def __init__(self, directory: Path):
        self.directory = directory
        self.servers: list[Server] = []
        # Of servers, replicas and tools. A kind adds its dummy login.
        self.environment = {"PATH": os.environ["PATH"], "HOME": str(directory)}
        self._ports: list[socket.socket] = []

    @abc.abstractmethod
    def start(self) -> None:
        """Writes the configuration, and starts all servers with add_server()."""

    @abc.abstractmethod
    def address(self, name: str) -> str:
        """Of the journal with that name."""

    @abc.abstractmethod
    def is_whole(self) -> bool:
        """All servers serve, so that the store survives the next fault."""

    @abc.abstractmethod
    def role(self, server: Server) -> str:
        """What the server is now, such as "follower". The report has a line for each role."""

    def may_cause_election(self, role: str, fault: str) -> bool:
        """`fault` is "killed" or "frozen"."""
        return True

    def before_round(self) -> None:
        """Runs under load, before each server suffers one kind of fault."""
        return

    def after_fault(self, server: Server) -> None:
        """Does the work of a failover controller, if the store needs one."""
        return

    def add_server(self, name: str, command: Sequence[str]) -> Server:
        server = Server(name, command, self.environment, self.directory / f"{name}.log")
        self.servers.append(server)
        server.revive()
        return server

    def reserve_port(self) -> int:
        """The socket does not listen. So a server can bind the port, but no other program."""
        holder = socket.socket()
        self._ports.append(holder)
        holder.bind(("127.0.0.1", 0))
        holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        return int(holder.getsockname()[1])

    def close(self) -> None:
        for server in self.servers:
            server.kill()
        for holder in self._ports:
            holder.close()
