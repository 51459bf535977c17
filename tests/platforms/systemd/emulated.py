"""Emulated Debian hosts on one bridge. The working directory has the files that `run` makes."""
import os
import shutil
from pathlib import Path

from checks import eventually, expect
from programs import run
from stage import Output

SSH_OPTIONS = ["BatchMode=yes", "StrictHostKeyChecking=no", "UserKnownHostsFile=/dev/null",
               "LogLevel=error", "ConnectTimeout=20", "ServerAliveInterval=10",
               "KexAlgorithms=curve25519-sha256", "ControlMaster=auto", "ControlPersist=yes"]


def make_network():
    """Afterwards `ssh HOST` works as an operator types it."""
    expect(os.getpid() == 1, "start tests/platforms/systemd/run, which makes the namespaces")
    run("mount", "--bind", "root/etc/hosts", "/etc/hosts")
    for words in ("link set lo up", "link add hosts up type bridge",
                  "address add 192.0.2.254/24 dev hosts"):
        run("ip", *words.split())
    home = Path.cwd()
    Path("ssh_config").write_text("\n".join([*SSH_OPTIONS, f"ControlPath={home}/%h.socket",
                                             f"IdentityFile={home}/ssh_key"]))
    Path("ssh").write_text(f'#!/bin/sh\nexec {shutil.which("ssh")} -F {home}/ssh_config "$@"\n')
    Path("ssh").chmod(0o755)
    os.environ["PATH"] = f"{home}:{os.environ['PATH']}"


class Host:
    def __init__(self, number, processes):
        self.name, tap = f"j{number}.example.com", f"tap{number}"
        run("ip", "tuntap", "add", tap, "mode", "tap")
        run("ip", "link", "set", tap, "master", "hosts", "up")
        processes.start(
            self.name, "qemu-system-x86_64", "-accel", "tcg", "-cpu", "Nehalem", "-m", 1024,
            "-nographic", "-monitor", "none", "-kernel", "root/vmlinuz",
            "-initrd", "root/initrd.img", "-device", "virtio-rng",
            "-append", "root=/dev/vda rw console=ttyS0 quiet mitigations=off net.ifnames=0 "
            f"systemd.hostname=j{number} ipv6.disable=1 "
            f"ip=192.0.2.{number}::192.0.2.254:255.255.255.0::eth0:off",
            "-drive", "file=disk,format=raw,if=virtio,snapshot=on",
            "-netdev", f"tap,id=net,ifname={tap},script=no,downscript=no",
            "-device", f"virtio-net,netdev=net,romfile=,mac=52:54:00:00:00:0{number}")

    def __call__(self, script, status=0):
        return Output(["ssh", self.name, f"set -e; {script}"], status).text

    def boot_id(self):
        return eventually(self, "cat /proc/sys/kernel/random/boot_id")

    def unit(self, name):
        lines = self(f"systemctl show {name} -p MainPID,ActiveState,Result,NRestarts").splitlines()
        return dict(line.split("=", 1) for line in lines)
