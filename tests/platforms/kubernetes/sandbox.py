"""Runs a container from the files of an image, in namespaces of its own."""
import collections
import json
import os
import shlex
import threading
from pathlib import Path

from programs import run

GATEWAY = "192.0.2.1"
Image = collections.namedtuple("Image", "config files")


class Network:
    """The network of the pods, and the images. `images` has a folder for each image's name."""

    def __init__(self, processes, images):
        self.processes = processes
        self.images = {one.name: Image(json.loads((one / "json").read_text())["OCIv1"]["config"],
                                       (one / "files").resolve())
                       for one in Path(images).iterdir()}
        # So few addresses that a pod soon gets the old address of another pod.
        self.free = collections.deque(range(11, 19))
        self.lock = threading.Lock()
        run("mount", "-t", "tmpfs", "tmpfs", "/run")
        run("ip", "link", "set", "lo", "up")
        run("ip", "link", "add", "pods", "address", "02:00:00:00:00:01", "up", "type", "bridge")
        run("ip", "address", "add", f"{GATEWAY}/24", "dev", "pods")

    def add_host(self, number):
        """Returns the name of its network namespace."""
        space = f"pod{number}"
        run("ip", "netns", "add", space)
        run("ip", "link", "add", space, "master", "pods", "up", "type", "veth", "peer", "eth0",
            "netns", space, "address", f"02:00:00:00:00:{number}")
        for words in f"addr add 192.0.2.{number}/24 dev eth0", "link set eth0 up", "link set lo up":
            run("ip", "-n", space, *words.split())
        return space


class Sandbox:
    """One start of a pod. `mounts` has a folder of this machine for each volume's name."""

    def __init__(self, network, pod, mounts, variables):
        self.network, self.name = network, pod["metadata"]["name"]
        self.namespace, self.variables = pod["metadata"]["namespace"], variables
        with network.lock:
            self.number = network.free.popleft()
        self.address, self.space = f"192.0.2.{self.number}", network.add_host(self.number)
        self.spec, self.mounts = pod["spec"], mounts
        [self.container] = self.spec["containers"]
        self.image = network.images[self.container["image"].split("/")[-1].split(":")[0]]
        command = self.container.get("command", self.image.config["Entrypoint"])
        self.process = network.processes.start(
            self.name, *self.command(*command, *self.container.get("args", [])))

    def command(self, *words):
        """What runs these words as process 1, with the pod's network, files and user."""
        root, user = self.image.files, self.spec["securityContext"]
        domain = f"{self.namespace}.svc.cluster.local"
        own = Path(self.space).resolve()
        own.mkdir(exist_ok=True)
        (own / "resolv.conf").write_text(f"nameserver {GATEWAY}\noptions ndots:5\n"
                                         f"search {domain} svc.cluster.local cluster.local\n")
        (own / "hosts").write_text(
            f"127.0.0.1 localhost\n{self.address} {self.name}.hosts.{domain} {self.name}\n")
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
                      *self.image.config["Env"], *self.variables, *variables, *words])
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
        with self.network.lock:
            self.network.free.append(self.number)
