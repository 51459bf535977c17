"""The faults that faults.py gives to the hosts of ward.py. It needs root."""
import contextlib
import fcntl
import os
import resource
import shutil
import signal
import struct
import subprocess
import threading
import time
import uuid
from collections.abc import Callable, Iterator
from pathlib import Path

from checks import Mismatch, eventually, expect
from deployment import get
from programs import run
from ward import RESERVE_BYTES, Disk, Host, Shared, Ward

EXT4_IOC_SHUTDOWN = 0x8004587D
HANG_TIME_S = 30  # the default


# Each fault is a context: it is in force from the yield until the end of the block.

@contextlib.contextmanager
def disk_hangs(_ward: Ward, disk: Disk) -> Iterator[None]:
    run("fsfreeze", "--freeze", disk.data)
    try:
        yield
    finally:
        run("fsfreeze", "--unfreeze", disk.data)


@contextlib.contextmanager
def repeating(step: Callable[[], object], pause_s: float) -> Iterator[None]:
    """Takes the step once, and then again and again on a thread, until the end of the block."""
    ends = threading.Event()

    def repeat() -> None:
        while not ends.wait(pause_s):
            step()
    step()
    thread = threading.Thread(target=repeat)
    thread.start()
    try:
        yield
    finally:
        ends.set()
        thread.join()


@contextlib.contextmanager
def disk_is_slow(ward: Ward, disk: Disk) -> Iterator[None]:
    """Most writes take some tenths of a second, which is far below each election timeout."""
    def stall() -> None:
        with disk_hangs(ward, disk):
            time.sleep(0.2)
    with repeating(stall, 0.05):
        yield


@contextlib.contextmanager
def ballast(disk: Disk, left_bytes: int) -> Iterator[None]:
    """Other software takes the disk's space, and also takes what a checkpoint frees later."""
    with open(disk.data / "ballast", "wb", buffering=0) as file:
        def fill() -> None:
            for step in 1 << 26, 1 << 18, 1 << 12:
                with contextlib.suppress(OSError):
                    while shutil.disk_usage(disk.data).free >= left_bytes + step:
                        os.posix_fallocate(file.fileno(), file.seek(0, os.SEEK_END), step)
        with repeating(fill, 0.05):
            yield
    (disk.data / "ballast").unlink()


def disk_is_full(_ward: Ward, disk: Disk) -> contextlib.AbstractContextManager[None]:
    return ballast(disk, left_bytes=0)


def disk_is_nearly_full(_ward: Ward, disk: Disk) -> contextlib.AbstractContextManager[None]:
    """The alert fires below twice the reserve. The rest suffices for the writes of a row."""
    return ballast(disk, left_bytes=2 * RESERVE_BYTES - (2 << 20))


@contextlib.contextmanager
def journal_is_full(ward: Ward, disk: Disk) -> Iterator[None]:
    """The disk is full, and a client has used up the segments that were allocated before."""
    def is_refused() -> bool:
        try:
            ward.write(count=20, size=50_000, timeout_s=3)
        except Mismatch:
            return True
        return False
    with disk_is_full(ward, disk):
        eventually(lambda: expect(is_refused(), "the journal still takes writes"))
        with repeating(is_refused, 1):  # a checkpoint may free a segment
            yield


def mount_again(disk: Disk) -> None:
    for host in disk.hosts():
        host.kill()
    run("umount", disk.data)
    disk.mount()
    for host in disk.hosts():
        host.start()


@contextlib.contextmanager
def disk_is_read_only(_ward: Ward, disk: Disk) -> Iterator[None]:
    run("mount", "-o", "remount,abort", disk.data)  # as ext4 does when it finds corruption
    yield
    mount_again(disk)


@contextlib.contextmanager
def disk_fails(_ward: Ward, disk: Disk) -> Iterator[None]:
    directory = os.open(disk.data, os.O_RDONLY)
    fcntl.ioctl(directory, EXT4_IOC_SHUTDOWN, struct.pack("I", 0))  # each call gives EIO
    os.close(directory)
    yield
    mount_again(disk)


@contextlib.contextmanager
def disk_is_an_old_copy(ward: Ward, host: Host) -> Iterator[None]:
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
def certificate_expires(ward: Ward, host: Host) -> Iterator[None]:
    ward.varve("cluster renew", host.name, "--valid-for", "8s")
    time.sleep(8)
    yield
    ward.varve("cluster renew", host.name)


@contextlib.contextmanager
def dropping(*packets: str) -> Iterator[None]:
    """The test's own network drops these packets."""
    rules = "".join(f"{one} drop; " for one in packets)
    run("nft", f"table inet cut {{ chain out {{ type filter hook output priority 0; {rules}}}; }}")
    try:
        yield
    finally:
        run("nft", "delete table inet cut")


def host_is_cut_off(_ward: Ward, host: Host) -> contextlib.AbstractContextManager[None]:
    """The pages of the host stay in reach."""
    ports = ", ".join(host.ports)
    own = f"{ports}, {host.node_page}, {host.replica_page}"
    return dropping(f"meta skgid {host.group} tcp dport != {{ {own} }} tcp sport != {{ {own} }}",
                    f"meta skgid != {host.group} tcp dport {{ {ports} }}")


def port_of(address: str) -> str:
    return address.split(":")[1]


@contextlib.contextmanager
def port_is_closed(ward: Ward, host: Host) -> Iterator[None]:
    """Nobody reaches the replica's port. A leader gives way, so the journal takes writes."""
    with dropping(f"tcp dport {port_of(host.address)}"):
        ward.write()
        yield


@contextlib.contextmanager
def all_ports_are_closed(ward: Ward, _host: Host) -> Iterator[None]:
    """Only for the hosts. The tools get through, and must still show the fault."""
    with dropping(*(f"meta skuid {ward.user} tcp dport {port_of(host.address)}"
                    for host in ward.hosts)):
        eventually(lambda: ward.varve("ha status", status=1))
        yield


def standby_cannot_forward(ward: Ward, host: Host) -> contextlib.AbstractContextManager[None]:
    return dropping(f"meta skgid {host.group} tcp dport {port_of(ward.leader().address)}")


@contextlib.contextmanager
def node_gets_no_frames(ward: Ward, host: Host) -> Iterator[None]:
    """Only the leader cannot reach the node. The node of a pair loses its vote."""
    with dropping(f"meta skgid {ward.leader().group} tcp dport {port_of(host.node)}"):
        ward.write()
        yield


@contextlib.contextmanager
def replica_loads(ward: Ward, host: Host) -> Iterator[None]:
    ward.checkpoint()
    (host.folder / "load").touch()
    host.restart_replica()
    yield
    (host.folder / "load").unlink()


@contextlib.contextmanager
def apply_hangs(ward: Ward, host: Host) -> Iterator[None]:
    (host.folder / "hang").touch()
    ward.processes.start("trigger", ward.bin / "varve", "submit", *ward.client_options(),
                         "--timeout", "1h", "--text", "x")
    yield
    (host.folder / "hang").unlink()


@contextlib.contextmanager
def apply_hangs_for_long(ward: Ward, host: Host) -> Iterator[None]:
    with apply_hangs(ward, host):
        time.sleep(HANG_TIME_S)
        yield


@contextlib.contextmanager
def disk_hangs_for_long(ward: Ward, disk: Disk) -> Iterator[None]:
    with disk_hangs(ward, disk):
        time.sleep(HANG_TIME_S + 5)
        yield


@contextlib.contextmanager
def queries_hang(ward: Ward, host: Host) -> Iterator[None]:
    """The host must lead, because a client asks the leader, once it knows that replica."""
    (host.folder / "query").touch()
    eventually(lambda: ward.varve("query", *ward.client_options(), "--text", *"abcd", status=1))
    time.sleep(HANG_TIME_S)
    yield
    (host.folder / "query").unlink()


@contextlib.contextmanager
def replica_is_outdated(ward: Ward, host: Host) -> Iterator[None]:
    """The others finish an upgrade while its process stands still."""
    for other in ward.hosts:
        if other is not host:
            other.version = 2
            other.restart_replica()
            ward.leader()
    host.replica.send_signal(signal.SIGSTOP)

    def finalize() -> None:
        ward.varve("ha finalize-upgrade", "--force", status=(0, 1))
        [status] = ward.varve("ha status")
        expect(any(one["program_version"] == 2 for one in status["replicas"]), status)
    eventually(finalize)
    host.replica.send_signal(signal.SIGCONT)
    yield
    host.version = 2
    host.restart_replica()


@contextlib.contextmanager
def state_is_wrong(ward: Ward, host: Host) -> Iterator[None]:
    """Its state is made anew three times, and then it stays wrong."""
    (host.folder / "wrong").touch()

    def stays_wrong() -> None:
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


@contextlib.contextmanager
def host_is_killed(_ward: Ward, host: Host) -> Iterator[None]:
    host.kill()
    yield
    host.start()


@contextlib.contextmanager
def frozen(process: subprocess.Popen) -> Iterator[None]:
    process.send_signal(signal.SIGSTOP)
    try:
        yield
    finally:
        process.send_signal(signal.SIGCONT)


def replica_is_frozen(_ward: Ward, host: Host) -> contextlib.AbstractContextManager[None]:
    return frozen(host.replica)


def zookeeper_is_frozen(ward: Ward, _host: Host) -> contextlib.AbstractContextManager[None]:
    return frozen(ward.zookeeper)


@contextlib.contextmanager
def zookeeper_is_killed(ward: Ward, _host: Host) -> Iterator[None]:
    ward.zookeeper.kill()
    ward.zookeeper.wait()
    yield
    ward.start_zookeeper()


@contextlib.contextmanager
def memory_is_short(ward: Ward, host: Host) -> Iterator[None]:
    """The process uses 85 % of its `ulimit -v`."""
    def limit(soft: object) -> None:
        # In a container, root may lack the capability to change the limits of another user.
        run("setpriv", "--reuid", ward.user, "--regid", host.group, "--clear-groups", "prlimit",
            "--pid", host.replica.pid, f"--as={soft}:")
    pages = int(Path(f"/proc/{host.replica.pid}/statm").read_text().split()[0])
    limit(int(pages * resource.getpagesize() / 0.85))
    yield
    limit("unlimited")


@contextlib.contextmanager
def checkpoints_fail(ward: Ward, _host: Host) -> Iterator[None]:
    """Each host has the fault, because the leader makes the image when a standby cannot."""
    for host in ward.hosts:
        (host.folder / "refuse").touch()
    ward.write()
    ward.varve("ha checkpoint", status=1)
    yield
    for host in ward.hosts:
        (host.folder / "refuse").unlink()
    ward.checkpoint()


@contextlib.contextmanager
def heartbeat_is_unreadable(ward: Shared, _host: Host) -> Iterator[None]:
    """A third replica once ran as root, and has left a heartbeat that only root can read."""
    folder = ward.volume.data / "main/replicas"
    foreign = folder / uuid.uuid4().hex
    foreign.touch(mode=0o600)
    yield
    foreign.unlink(missing_ok=True)
