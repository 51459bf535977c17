"""Three servers with TLS, and their workers, on this machine."""
import contextlib
import json
import os
import signal
import subprocess
import sys
import time
import tomllib
from collections.abc import Sequence
from pathlib import Path

HOSTS = ["a.localhost", "b.localhost", "c.localhost"]
SMALL_LOG = '[log]\nsegment_bytes = "4MiB"\ndisk_reserve_bytes = "1MiB"\nprepared_segments = 1\n'


class LocalCluster:
    """Its files and logs are in `home`. close() ends its processes."""

    def __init__(self, varve: Path, server: Path, home: Path, names: Sequence[str],
                 *init_options: str) -> None:
        self.varve_program, self.server, self.home = varve, server, home
        self.class_path = ""  # not empty: Manager.java runs in place of `server`
        self.processes: dict[str, subprocess.Popen[bytes]] = {}
        self.steps = self.run(varve, "cluster", "init", *init_options, *HOSTS)
        self.varve("cluster", "client", "--read", "--write", *names)
        self.servers: list[str] = []
        for host in HOSTS:
            text = self.file_of(host).read_text()
            self.file_of(host).write_text(text + SMALL_LOG)
            self.servers.append(tomllib.loads(text)["replica"]["api"])

    def file_of(self, host: str) -> Path:
        return self.home / "cluster" / host / "journalnode.toml"

    def run(self, *words: object) -> str:
        profile = {"VARVE_PROFILE": str(self.home / "cluster/profile.toml")}
        return subprocess.run(list(map(str, words)), cwd=self.home, env=os.environ | profile,
                              check=True, stdout=subprocess.PIPE, text=True).stdout

    def varve(self, *words: object) -> str:
        return self.run(self.varve_program, *words)

    def launch(self, name: str, *words: object) -> None:
        with open(self.home / f"{name}.out", "ab") as out, \
                open(self.home / f"{name}.log", "ab") as log:
            self.processes[name] = subprocess.Popen(list(map(str, words)), stdout=out, stderr=log,
                                                    cwd=self.home, start_new_session=True)

    def start(self, *hosts: str) -> None:
        java = ["java", "-cp", self.class_path, "Manager"]
        for host in hosts:
            self.launch(host, *(java if self.class_path else [self.server]), self.file_of(host))

    def begin(self, *format_options: str) -> None:
        self.start(*HOSTS)
        self.varve("journal", "format", "--timeout", "1m", *format_options)
        self.leader()

    def start_worker(self, name: str, *options: object) -> None:
        self.launch(name, sys.executable, "-B", Path(__file__).with_name("worker.py"),
                    ",".join(self.servers), self.home / "cluster" / name, *options)

    def leader(self) -> str:
        """Waits until both other servers could take over."""
        for _ in range(600):
            self.varve("ha", "wait-active", "--timeout", "1m")
            status = json.loads(self.varve("ha", "status", "--json"))
            if sum(one["can_take_over"] for one in status["replicas"]) == 2:
                return str(status["leader"])
            time.sleep(0.1)
        raise TimeoutError(f"no standby is ready; the logs are in {self.home}")

    def kill(self, *names: str) -> None:
        """With their children, as when a machine dies."""
        for name in names:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(self.processes[name].pid, signal.SIGKILL)
            self.processes.pop(name).wait()

    def close(self) -> None:
        self.kill(*self.processes)
