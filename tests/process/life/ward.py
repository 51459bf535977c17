"""Hosts with real disks, on each kind of journal. It needs root."""
import argparse
import contextlib
import os
import re
import shutil
import subprocess
import threading
import time
from pathlib import Path
from typing import Any

import formats
from checks import PATIENCE_S, eventually, expect
from deployment import (HOSTS, PROFILE, Deployment, configure, file_of, get, need_zk_back_end,
                        point_at, port_of, setting, start_zookeeper)
from programs import Processes, run

DISK_BYTES = 2 << 30  # sparse; the doctor warns of a disk with less than 1 GiB of room
RESERVE_BYTES = 16 << 20
LOG = (f'[log]\nsegment_bytes = "1MiB"\ndisk_reserve_bytes = {RESERVE_BYTES}\n'
       'prepared_segments = 1\n')


class Disk:
    """The directory `data`. After make_disk() it is an ext4 of its own."""

    def __init__(self, ward: "Ward", name: str) -> None:
        self.ward, self.name = ward, name
        self.folder = Path("cluster", name).resolve()
        self.data = self.folder / "data"
        self.data.mkdir(parents=True, exist_ok=True)

    def make_disk(self) -> None:
        with open(self.folder / "disk", "wb") as image:
            image.truncate(DISK_BYTES)
        run("mkfs.ext4", "-q", "-b", 4096, "-m", 0, "-N", 16384, "-J", "size=16",
            self.folder / "disk")
        self.mount()
        os.chown(self.data, self.ward.user, self.ward.user)

    def mount(self) -> None:
        run("mount", "-o", "loop", self.folder / "disk", self.data)

    def hosts(self) -> list["Host"]:
        """Those that have files open on this disk."""
        return self.ward.hosts


class Host(Disk):
    """A Service; or a daemon, and a Service without a node."""

    def __init__(self, ward: "Ward", name: str, group: int) -> None:
        super().__init__(ward, name)
        self.group = group
        self.config = self.replica_config = file_of(name).resolve()
        self.node = setting(self.config, "listen")
        # The firewall must know the replica's port.
        replica_port = port_of(self.config, "listen") + 1
        self.address = f"{name}:{replica_port}"  # of the replica
        text = self.config.read_text().replace(':0"', f':{replica_port}"') + LOG
        self.config.write_text(text)
        self.ports = re.findall(r'(?m)^(?:listen|api) = ".*:(\d+)"', text)
        self.node_page = self.replica_page = port_of(self.config, "http")
        if ward.has_daemons:
            self.replica_page += 2  # ZooKeeper has the port between
            self.replica_config = self.folder / "replica.toml"
            text = re.sub(r"(?m)^node = .*\n", "", text)
            text = re.sub(r"(?m)^dir = .*", f'dir = "{self.folder}/replica"', text)
            self.replica_config.write_text(text)
            self.configure(f'node = false\nhttp = "127.0.0.1:{self.replica_page}"')
        self.version = 1

    @property
    def replica(self) -> subprocess.Popen | None:
        return self.ward.deployment.running.get(self.name)

    def hosts(self) -> list["Host"]:
        return [self]

    def configure(self, lines: str) -> None:
        configure(self.replica_config, lines)

    def start(self) -> None:
        """Starts what does not run. The group tells the firewall whose sockets these are."""
        def start(name: str, *words: object) -> None:
            if not self.ward.deployment.runs(name):
                self.ward.deployment.start(name, *words, user=self.ward.user, group=self.group,
                                           extra_groups=[])
        if self.ward.has_daemons:
            start(f"{self.name}.node", self.ward.bin / "journalnode", "--config", self.config)
        start(self.name, *self.ward.replica_command(self))

    def restart_replica(self) -> None:
        if self.replica:
            self.ward.deployment.kill(self.name)
        self.start()

    def kill(self) -> None:
        deployment = self.ward.deployment
        deployment.kill(*filter(deployment.runs, (self.name, f"{self.name}.node")))


class Ward:
    """One cluster in the working directory: three nodes. Each other kind is a subclass."""
    size = 3
    has_nodes = True

    def __init__(self, arguments: argparse.Namespace, processes: Processes,
                 has_daemons: bool) -> None:
        self.bin, self.program, self.processes = arguments.bin, arguments.program, processes
        self.deployment = Deployment(self.bin / "varve", processes)
        self.has_daemons = has_daemons
        self.backup: list[str] = []
        self.user = 0  # of the hosts' processes
        names = HOSTS[:self.size]
        self.varve("cluster init", "--program", "counter", *names)
        self.profile = PROFILE.resolve()
        os.environ["VARVE_PROFILE"] = str(self.profile)
        self.hosts = [Host(self, name, 61001 + i) for i, name in enumerate(names)]
        self.disks: list[Disk] = list(self.hosts)
        self.place_journal()

    def place_journal(self) -> None:
        """Changes the files of `cluster init`, which are those of a quorum."""

    @property
    def journal(self) -> str:
        return setting(self.profile, "journal")

    def start_zookeeper(self) -> str:
        need_zk_back_end(self.bin)
        address = start_zookeeper(self.processes)
        self.zookeeper = self.processes.started[-1]
        return address

    def make_disks(self) -> None:
        for disk in self.disks:
            disk.make_disk()

    def run_as(self, user: int) -> None:
        """Gives the cluster's files and processes to that user. Call it just before start()."""
        self.user = user
        # The build may lie in a home that this user cannot enter, so the programs are copied.
        copies = Path("bin").resolve()
        copies.mkdir()
        for program in self.bin / "varve", self.bin / "journalnode", self.program:
            shutil.copy(program, copies)
        for library in self.bin.parent.glob("**/libvarve*.so*"):
            shutil.copy(library, copies, follow_symlinks=False)
        self.bin, self.program = copies, copies / self.program.name
        os.environ["LD_LIBRARY_PATH"] = str(copies)
        run("chown", "-R", f"{user}:{user}", ".")

    def replica_command(self, host: Host) -> list[object]:
        return [self.program, host.replica_config, host.folder, host.version, *self.backup]

    def client_options(self) -> list[str]:
        """What `submit`, `query` and `call` need besides the profile."""
        return []

    def varve(self, command: str, *arguments: object,
              status: int | tuple[int, ...] = 0) -> list[Any]:
        output, _ = run(self.bin / "varve", *command.split(), "--json", *arguments, status=status)
        return formats.json_lines(output)

    def start(self) -> None:
        for host in self.hosts:
            host.start()
        self.varve("journal format", "--timeout", PATIENCE_S)
        self.leader()
        self.write()

    def leader(self) -> Host:
        """Waits until one replica leads, and all others can take over."""
        hosts = {host.name: host for host in self.hosts}
        return hosts[self.deployment.leader(hosts)]

    def write(self, count: int = 1, size: int = 1, timeout_s: int = 30) -> None:
        done = subprocess.run([self.bin / "varve", "submit", *self.client_options(), "--timeout",
                               str(timeout_s), "--text"], input=(b"x" * size + b"\n") * count,
                              capture_output=True, timeout=PATIENCE_S)
        expect(done.returncode == 0, f"a write has failed: {done.stderr.decode()}")

    def checkpoint(self) -> None:
        self.write()
        eventually(self.varve, "ha checkpoint")

    def load(self, lines: int, pause_s: float) -> subprocess.Popen:
        """One client writes until its process ends. Returns that process."""
        client = self.processes.start("load", self.bin / "varve", "submit", *self.client_options(),
                                      "--timeout", "1h", "--text", stdin=subprocess.PIPE,
                                      stdout=subprocess.DEVNULL)

        def feed() -> None:
            with contextlib.suppress(OSError), client.stdin:
                while True:
                    client.stdin.write((b"x" * 100 + b"\n") * lines)
                    client.stdin.flush()
                    time.sleep(pause_s)
        threading.Thread(target=feed, daemon=True).start()
        return client


class Pair(Ward):
    """Two nodes, and a ZooKeeper as their arbiter."""
    size = 2

    def place_journal(self) -> None:
        arbiter = f"{self.start_zookeeper()}/arbiter"
        for host in self.hosts:
            host.configure(f'arbiter = "{arbiter}"')


class Zk(Ward):
    """Two replicas on zk://."""
    size = 2
    has_nodes = False

    def place_journal(self) -> None:
        point_at(f"{self.start_zookeeper()}/main")


class Shared(Ward):
    """Two replicas on shared://. The journal is on `volume`."""
    size = 2
    has_nodes = False

    def place_journal(self) -> None:
        self.volume = Disk(self, "volume")
        self.disks.append(self.volume)
        point_at(f"shared://{self.volume.data}/main?elect=yes")


class File(Ward):
    """One Service on file://, with its images beside the journal."""
    size = 1
    has_nodes = False

    def place_journal(self) -> None:
        [host] = self.hosts
        host.configure(f'images = "{host.data}/images"')
        point_at(f"file://{host.data}/journal")

    def client_options(self) -> list[str]:
        return ["--replica", self.hosts[0].address]

    def leader(self) -> Host:
        [host] = self.hosts
        eventually(lambda: expect(get(host.replica_page, "/readyz")[0] == 200, "it is not ready"))
        return host


KINDS = {"quorum": Ward, "pair": Pair, "zk": Zk, "shared": Shared, "file": File}
