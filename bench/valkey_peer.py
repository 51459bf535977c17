"""One Valkey or Redis without replication: the peer of `bench/run --only scale`."""
import contextlib
import os
import shutil
import subprocess
import time
from collections.abc import Iterator

from hosts import HostsFailed


class Valkey:
    def __init__(self, directory: str) -> None:
        self.directory = directory
        self.name = "valkey" if shutil.which("valkey-server") else "redis"
        if not shutil.which(f"{self.name}-server"):
            raise HostsFailed("valkey-server or redis-server is missing: scripts/setup --bench")
        version = subprocess.check_output([f"{self.name}-server", "--version"], text=True)
        self.title = f"{self.name.title()} {version.split('v=')[1].split()[0]}"

    def ask(self, word: str, commands: str = os.devnull) -> str:
        with open(commands, "rb") as given:
            return subprocess.run([f"{self.name}-cli", "-s", "socket", word], cwd=self.directory,
                                  stdin=given, capture_output=True, text=True).stdout.strip()

    @contextlib.contextmanager
    def running(self) -> Iterator[int]:
        """Gives the id of the process when it has loaded its file. SIGKILL ends it."""
        with subprocess.Popen([f"{self.name}-server", "--port", "0", "--unixsocket", "socket",
                               "--save", "", "--logfile", "log"], cwd=self.directory) as server:
            try:
                while self.ask("ping") != "PONG":
                    if server.poll() is not None:
                        raise HostsFailed(f"{self.title} has ended")
                    time.sleep(0.05)
                yield server.pid
            finally:
                server.kill()
