"""Three hosts with real disks, and the faults that faults.py gives them. It needs root."""
import contextlib
import fcntl
import os
import re
import signal
import struct
import subprocess
import threading
import time
from pathlib import Path

import formats
from checks import PATIENCE_S, eventually, expect
from cluster import SMALL_LOG, get, setting
from programs import run

EXT4_IOC_SHUTDOWN = 0x8004587D
DISK_BYTES = 256 << 20


class Host:
    """A Service; or a daemon, and a Service without a node."""

    def __init__(self, ward, name, group):
        self.ward, self.name, self.group = ward, name, group
        self.folder = Path("cluster", name).resolve()
        self.data = self.folder / "data"
        self.config = self.replica_config = self.folder / "journalnode.toml"
        self.node = setting(self.config, "listen")
        # The firewall must know the replica's port.
        replica_port = int(self.node.split(":")[1]) + 1
        text = self.config.read_text().replace(':0"', f':{replica_port}"') + SMALL_LOG
        self.config.write_text(text)
        self.ports = re.findall(r'(?m)^(?:listen|api) = ".*:(\d+)"', text)
        self.node_page = self.replica_page = int(setting(self.config, "http").split(":")[1])
        if ward.has_daemons:
            self.replica_page += 1
            self.replica_config = self.folder / "replica.toml"
            text = re.sub(r"(?m)^node = .*\n", "", text)
            own = f'node = false\nhttp = "127.0.0.1:{self.replica_page}"\n'
            text = text.replace("[replica]\n", f"[replica]\n{own}")
            text = re.sub(r"(?m)^dir = .*", f'dir = "{self.folder}/replica"', text)
            self.replica_config.write_text(text)
        self.version = 1
        self.daemon = self.replica = None
        self.data.mkdir(exist_ok=True)

    def make_disk(self):
        with open(self.folder / "disk", "wb") as image:
            image.truncate(DISK_BYTES)
        run("mkfs.ext4", "-q", "-b", 4096, "-m", 0, self.folder / "disk")
        self.mount()

    def mount(self):
        run("mount", "-o", "loop", self.folder / "disk", self.data)

    def start(self):
        """Starts what does not run. The group tells the firewall whose sockets these are."""
        def start(log, *words):
            return self.ward.processes.start(log, *words, group=self.group)
        if self.ward.has_daemons and not runs(self.daemon):
            self.daemon = start(f"{self.name}.node", self.ward.bin / "journalnode", "--config",
                                self.config)
        if not runs(self.replica):
            self.replica = start(self.name, *self.ward.replica_command(self))

    def restart_replica(self):
        kill(self.replica)
        self.start()

    def kill(self):
        kill(self.replica)
        kill(self.daemon)


def runs(process):
    return process is not None and process.poll() is None


def kill(process):
    if process:
        process.kill()
        process.wait()


class Ward:
    """One cluster in the working directory."""

    def __init__(self, arguments, processes, has_daemons):
        self.bin, self.program, self.processes = arguments.bin, arguments.program, processes
        self.has_daemons = has_daemons
        self.backup = []
        names = [f"{letter}.localhost" for letter in "abc"]
        self.varve("cluster init", "--program", "counter", *names)
        os.environ["VARVE_PROFILE"] = str(Path("cluster/profile.toml").resolve())
        self.hosts = [Host(self, name, 61001 + i) for i, name in enumerate(names)]

    def replica_command(self, host):
        return [self.program, host.replica_config, host.folder, host.version, *self.backup]

    def varve(self, command, *arguments, status=0):
        output, _ = run(self.bin / "varve", *command.split(), "--json", *arguments, status=status)
        return formats.json_lines(output)

    def start(self):
        for host in self.hosts:
            host.start()
        self.varve("journal format", "--timeout", PATIENCE_S)
        self.leader()
        self.write()

    def leader(self):
        """Waits until one replica leads, and the two others can take over."""
        def elected():
            [status] = self.varve("ha status")
            expect(sum(one["can_take_over"] for one in status["replicas"]) == 2, status)
            return next(host for host in self.hosts if host.name == status["leader"])
        return eventually(elected)

    def write(self, count=1, size=1):
        done = subprocess.run([self.bin / "varve", "submit", "--timeout", "30", "--text"],
                              input=(b"x" * size + b"\n") * count, capture_output=True,
                              timeout=PATIENCE_S)
        expect(done.returncode == 0, f"a write has failed: {done.stderr.decode()}")

    def checkpoint(self):
        self.write()
        eventually(self.varve, "ha checkpoint")

    def load(self, lines, pause_s):
        """One client writes until its process ends. Returns that process."""
        client = self.processes.start("load", self.bin / "varve", "submit", "--timeout", "1h",
                                      "--text", stdin=subprocess.PIPE, stdout=subprocess.DEVNULL)

        def feed():
            with contextlib.suppress(OSError), client.stdin:
                while True:
                    client.stdin.write((b"x" * 100 + b"\n") * lines)
                    client.stdin.flush()
                    time.sleep(pause_s)
        threading.Thread(target=feed, daemon=True).start()
        return client


# Each fault is a context: it is in force from the yield until the end of the block.

@contextlib.contextmanager
def disk_hangs(_ward, host):
    run("fsfreeze", "--freeze", host.data)
    try:
        yield
    finally:
        run("fsfreeze", "--unfreeze", host.data)


@contextlib.contextmanager
def disk_is_full(_ward, host):
    with contextlib.suppress(OSError), open(host.data / "ballast", "wb", buffering=0) as ballast:
        while True:
            os.posix_fallocate(ballast.fileno(), ballast.seek(0, os.SEEK_END), 1 << 18)
    yield
    (host.data / "ballast").unlink()


def mount_again(host):
    host.kill()
    run("umount", host.data)
    host.mount()
    host.start()


@contextlib.contextmanager
def disk_is_read_only(_ward, host):
    run("mount", "-o", "remount,abort", host.data)  # as ext4 does when it finds corruption
    yield
    mount_again(host)


@contextlib.contextmanager
def disk_fails(_ward, host):
    directory = os.open(host.data, os.O_RDONLY)
    fcntl.ioctl(directory, EXT4_IOC_SHUTDOWN, struct.pack("I", 0))  # each call gives EIO
    os.close(directory)
    yield
    mount_again(host)


@contextlib.contextmanager
def disk_is_an_old_copy(ward, host):
    """Only a leader that lives on can know, so the host must not be the leader's."""
    run("fsfreeze", "--freeze", host.data)
    run("cp", "--sparse=always", host.folder / "disk", host.folder / "old disk")
    run("fsfreeze", "--unfreeze", host.data)
    ward.write(count=3)
    time.sleep(2)  # the leader gets this node's acknowledgement too
    host.kill()
    run("umount", host.data)
    (host.folder / "old disk").replace(host.folder / "disk")
    host.mount()
    host.start()
    eventually(lambda: expect(get(host.node_page, "/healthz")[0] == 200, "it does not run"))
    yield
    ward.varve("journal remove", host.node)
    host.kill()
    run("umount", host.data)
    host.make_disk()
    host.start()
    eventually(ward.varve, "journal add", host.node)


@contextlib.contextmanager
def certificate_expires(ward, host):
    ward.varve("cluster renew", host.name, "--valid-for", "8s")
    time.sleep(8)
    yield
    ward.varve("cluster renew", host.name)


@contextlib.contextmanager
def host_is_cut_off(_ward, host):
    """The test's own network drops the packets. The pages of the host stay in reach."""
    ports = ", ".join(host.ports)
    own = f"{ports}, {host.node_page}, {host.replica_page}"
    run("nft", f"""table inet cut {{ chain out {{ type filter hook output priority 0;
        meta skgid {host.group} tcp dport != {{ {own} }} tcp sport != {{ {own} }} drop;
        meta skgid != {host.group} tcp dport {{ {ports} }} drop; }}; }}""")
    try:
        yield
    finally:
        run("nft", "delete table inet cut")


@contextlib.contextmanager
def replica_loads(ward, host):
    ward.checkpoint()
    (host.folder / "load").touch()
    host.restart_replica()
    yield
    (host.folder / "load").unlink()


@contextlib.contextmanager
def apply_hangs(ward, host):
    (host.folder / "hang").touch()
    ward.processes.start("trigger", ward.bin / "varve", "submit", "--timeout", "1h", "--text", "x")
    yield
    (host.folder / "hang").unlink()


@contextlib.contextmanager
def replica_is_outdated(ward, host):
    """The others finish an upgrade while its process stands still."""
    for other in ward.hosts:
        if other is not host:
            other.version = 2
            other.restart_replica()
            ward.leader()
    host.replica.send_signal(signal.SIGSTOP)

    def finalize():
        ward.varve("ha finalize-upgrade", "--force", status=(0, 1))
        [status] = ward.varve("ha status")
        expect(any(one["program_version"] == 2 for one in status["replicas"]), status)
    eventually(finalize)
    host.replica.send_signal(signal.SIGCONT)
    yield
    host.version = 2
    host.restart_replica()


@contextlib.contextmanager
def state_is_wrong(ward, host):
    """Its state is made anew three times, and then it stays wrong."""
    (host.folder / "wrong").touch()

    def stays_wrong():
        ward.checkpoint()
        time.sleep(2)
        [status] = ward.varve("ha status")
        expect(any(one["name"] == host.name and one["role"] == "unfit"
                   for one in status["replicas"]), status)
    eventually(stays_wrong)
    yield
    (host.folder / "wrong").unlink()
    host.restart_replica()
    ward.leader()
    ward.checkpoint()  # it may have loaded a wrong image of its own
