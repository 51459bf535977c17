"""Runs a container from the files of an image, in namespaces of its own."""
import collections
import json
import os
import shlex
import threading
from pathlib import Path

from programs import run

GATEWAY = "192.0.2.1"
RESOLVER = (f"nameserver {GATEWAY}\noptions ndots:5\n"
            "search varve.svc.cluster.local svc.cluster.local cluster.local\n")


class Machine:
    """The network of the pods, and the one image."""

    def __init__(self, processes, description, files):
        self.processes, self.files = processes, Path(files)
        self.image = json.loads(Path(description).read_text())["OCIv1"]["config"]
        # So few addresses that a pod soon gets the old address of another pod.
        self.free = collections.deque(range(11, 16))
        self.lock = threading.Lock()
        run("mount", "-t", "tmpfs", "tmpfs", "/run")
        run("ip", "link", "set", "lo", "up")
        run("ip", "link", "add", "pods", "address", "02:00:00:00:00:01", "up", "type", "bridge")
        run("ip", "address", "add", f"{GATEWAY}/24", "dev", "pods")


class Sandbox:
    """One start of a pod. `mounts` has a folder of this machine for each volume's name."""

    def __init__(self, machine, pod, mounts):
        self.machine, self.name = machine, pod["metadata"]["name"]
        with machine.lock:
            self.number = machine.free.popleft()
        self.address, self.space = f"192.0.2.{self.number}", f"pod{self.number}"
        run("ip", "netns", "add", self.space)
        run("ip", "link", "add", self.space, "master", "pods", "up", "type", "veth", "peer", "eth0",
            "netns", self.space, "address", f"02:00:00:00:00:{self.number}")
        for words in f"addr add {self.address}/24 dev eth0", "link set eth0 up", "link set lo up":
            run("ip", "-n", self.space, *words.split())
        self.spec, self.mounts = pod["spec"], mounts
        [self.container] = self.spec["containers"]
        command = self.container.get("command", machine.image["Entrypoint"])
        self.process = machine.processes.start(
            self.name, *self.command(*command, *self.container.get("args", [])))

    def command(self, *words):
        """What runs these words as process 1, with the pod's network, files and user."""
        root, user = self.machine.files, self.spec["securityContext"]
        own = Path(self.space).resolve()
        own.mkdir(exist_ok=True)
        (own / "resolv.conf").write_text(RESOLVER)
        (own / "hosts").write_text(
            f"127.0.0.1 localhost\n{self.address} {self.name}.hosts.varve.svc.cluster.local "
            f"{self.name}\n")
        steps = [["hostname", self.name], ["mount", "--bind", root, root],
                 ["mount", "-t", "proc", "proc", root / "proc"]]
        for name in "resolv.conf", "hosts":
            steps.append(["mount", "--bind", "-o", "ro", own / name, root / "etc" / name])
        for mount in self.container["volumeMounts"]:
            target = root / mount["mountPath"].lstrip("/")
            target.mkdir(parents=True, exist_ok=True)
            steps.append(["mount", "--bind", "-o", "ro" if mount.get("readOnly") else "rw",
                          self.mounts[mount["name"]], target])
        if self.container["securityContext"]["readOnlyRootFilesystem"]:
            steps.append(["mount", "-o", "remount,bind,ro", root])
        variables = [f"{one['name']}={one['value']}" for one in self.container["env"]]
        steps.append(["exec", "chroot", f"--userspec={user['runAsUser']}:{user['runAsGroup']}",
                      f"--groups={user['fsGroup']}", root, "/usr/bin/env", "-i",
                      *self.machine.image["Env"], *variables, *words])
        script = "\n".join(shlex.join(map(str, step)) for step in steps)
        return ["nsenter", f"--net=/run/netns/{self.space}", "unshare", "--mount", "--uts", "--pid",
                "--fork", "--kill-child", "sh", "-ec", script]

    def signal(self, number):
        for pid in run("pgrep", "-P", self.process.pid, status=(0, 1))[0].split():
            os.kill(int(pid), number)

    def unplug(self):
        """The peers get no reset, as when a machine dies."""
        run("ip", "link", "set", self.space, "down")

    def remove(self):
        self.process.kill()
        self.process.wait()
        run("ip", "link", "delete", self.space)
        run("ip", "netns", "delete", self.space)
        with self.machine.lock:
            self.machine.free.append(self.number)
