"""Plays the provisioner of volumes, each machine's kubelet and the cluster's DNS."""
import base64
import contextlib
import datetime
import http.client
import os
import signal
import subprocess
import tempfile
import threading
import time
import traceback
from pathlib import Path

from checks import Failure, Mismatch, eventually, expect
from control_plane import core
from sandbox import GATEWAY, Sandbox

STEP_S = 0.2
S3_HOST, S3_NUMBER = "s3.example.com", 50


def now():
    return datetime.datetime.now(datetime.UTC).strftime("%Y-%m-%dT%H:%M:%SZ")


def page(address, port, path, timeout_s=5):
    """The body, or None unless the status is 200."""
    connection = http.client.HTTPConnection(address, port, timeout=timeout_s)
    with contextlib.closing(connection), contextlib.suppress(OSError, http.client.HTTPException):
        connection.request("GET", path)
        response = connection.getresponse()
        return response.read().decode() if response.status == 200 else None
    return None


def project(folder, files, mode, group):
    """As the kubelet does it: each file is a link, and one rename changes all of them."""
    if all((folder / name).exists() and (folder / name).read_bytes() == data
           for name, data in files.items()):
        return
    version = Path(tempfile.mkdtemp(prefix="..", dir=folder))
    version.chmod(0o755)
    for name, data in files.items():
        (version / name).write_bytes(data)
        (version / name).chmod(mode)
        os.chown(version / name, 0, group)
        if not (folder / name).is_symlink():
            (folder / name).symlink_to(f"..data/{name}")
    (folder / "..next").symlink_to(version.name)
    (folder / "..next").replace(folder / "..data")


class Probe:
    def __init__(self, container, kind, passes):
        self.spec, self.passes = container.get(kind), passes or kind not in container
        self.ports = {one["name"]: one["containerPort"] for one in container.get("ports", [])}
        self.due, self.failures = 0, 0

    def look(self, address):
        if self.spec and time.monotonic() >= self.due:
            self.due = time.monotonic() + self.spec["periodSeconds"]
            get = self.spec["httpGet"]
            port = self.ports[get["port"]]
            answer = page(address, port, get["path"], self.spec["timeoutSeconds"])
            self.failures = self.failures + 1 if answer is None else 0
            if self.failures == 0 or self.failures >= self.spec["failureThreshold"]:
                self.passes = self.failures == 0
        return self.passes


class Pod:
    """Lives on a thread, from the pod's creation to its end."""

    def __init__(self, kubelet, pod):
        self.kubelet, self.api, self.pod = kubelet, kubelet.api, pod
        self.name, self.uid = pod["metadata"]["name"], pod["metadata"]["uid"]
        self.core, self.machine = core(pod["metadata"]["namespace"]), pod["spec"]["nodeName"]
        self.path = f"{self.core}/pods/{self.name}"
        [self.container] = pod["spec"]["containers"]
        self.sandbox, self.starts, self.is_doomed = None, 0, False

    def secret(self, name):
        data = self.api.get(f"{self.core}/secrets/{name}").get("data", {})
        return {key: base64.b64decode(text) for key, text in data.items()}

    def variables(self):
        [source] = self.container["envFrom"]
        return [f"{name}={value.decode()}"
                for name, value in self.secret(source["secretRef"]["name"]).items()]

    def mounts(self):
        """Raises Mismatch while a volume's source is missing."""
        group, folders = self.pod["spec"]["securityContext"]["fsGroup"], {}
        for volume in self.pod["spec"]["volumes"]:
            if source := volume.get("persistentVolumeClaim"):
                claim = self.api.get(f"{self.core}/persistentvolumeclaims/{source['claimName']}")
                expect(self.starts or "deletionTimestamp" not in claim["metadata"], claim)
                folder = Path("volumes", claim["metadata"]["uid"])
                (folder / "lost+found").mkdir(0o700, parents=True, exist_ok=True)
                os.chown(folder, 0, group)
                folder.chmod(0o2775)
            elif "emptyDir" in volume:
                folder = Path("volumes", self.uid, volume["name"])
                folder.mkdir(parents=True, exist_ok=True)
                folder.chmod(0o777)
            else:
                folder = Path("volumes", self.uid, volume["name"])
                folder.mkdir(parents=True, exist_ok=True)
                if source := volume.get("secret"):
                    files = self.secret(source["secretName"])
                else:
                    source = volume["configMap"]
                    data = self.api.get(f"{self.core}/configmaps/{source['name']}")["data"]
                    files = {name: text.encode() for name, text in data.items()}
                project(folder, files, source["defaultMode"], group)
            folders[volume["name"]] = folder.resolve()
        return folders

    def report(self, phase, is_ready):
        address = self.sandbox.address
        condition = {"type": "Ready", "status": str(is_ready), "lastTransitionTime": now()}
        self.api.must("PATCH", f"{self.path}/status", {"status": {
            "phase": phase, "podIP": address, "podIPs": [{"ip": address}],
            "conditions": [condition]}})

    def is_deleted(self):
        return "deletionTimestamp" in self.pod["metadata"]

    def serve(self):
        """Until the process ends, or the pod is deleted."""
        readiness = Probe(self.container, "readinessProbe", passes=False)
        liveness = Probe(self.container, "livenessProbe", passes=True)
        was_ready, synced = None, time.monotonic()
        while self.sandbox.process.poll() is None and not self.is_deleted():
            if readiness.passes != was_ready:
                was_ready = readiness.passes
                self.report("Running", was_ready)
            time.sleep(STEP_S)
            readiness.look(self.sandbox.address)
            if not liveness.look(self.sandbox.address):
                raise Failure(f"{self.name} has failed its liveness probe")
            if time.monotonic() > synced + 2:
                with contextlib.suppress(Mismatch):  # `kubectl delete` may have been quicker
                    self.mounts()
                synced = time.monotonic()

    def stop(self):
        if "lifecycle" not in self.container:  # the operator's sleep ignores SIGTERM
            self.kill()
            return
        time.sleep(self.container["lifecycle"]["preStop"]["sleep"]["seconds"])
        self.sandbox.signal(signal.SIGTERM)
        try:
            self.sandbox.process.wait(self.pod["spec"]["terminationGracePeriodSeconds"])
        except subprocess.TimeoutExpired:
            raise Failure(f"{self.name} does not end at SIGTERM") from None

    def kill(self):
        self.is_doomed = True
        self.sandbox.unplug()
        self.sandbox.signal(signal.SIGKILL)

    def await_machine(self):
        while self.machine in self.kubelet.down:
            time.sleep(STEP_S)

    def live(self):
        self.await_machine()
        while not self.is_deleted():
            self.sandbox = Sandbox(self.kubelet.network, self.pod, eventually(self.mounts),
                                   self.variables())
            self.starts += 1
            self.serve()
            if self.is_deleted():
                self.stop()
            status = self.sandbox.process.wait()
            # A JVM names the signal in its status, also after a clean stop.
            is_clean = status == 0 or (status == 128 + signal.SIGTERM and self.is_deleted())
            if not is_clean and not self.is_doomed:
                raise Failure(f"{self.name} has ended with status {status}")
            self.sandbox.remove()
            self.report("Running", False)
            if not self.is_deleted():
                self.is_doomed = False
                time.sleep(5)  # longer than the election timeout
                self.await_machine()
        self.api.ask("DELETE", self.path,
                     {"gracePeriodSeconds": 0, "preconditions": {"uid": self.uid}})


class Kubelet:
    """Runs the pods of one namespace at a time."""

    def __init__(self, api, network):
        self.api, self.network, self.namespace = api, network, "varve"
        self.down = set()  # machines
        self.pods = {}  # the newest of each name
        self.failures = []
        self.names = Path("names").resolve()
        self.names.touch()
        self.dns = network.processes.start(
            "dns", "dnsmasq", "--no-daemon", "--conf-file=/dev/null", "--no-resolv", "--no-hosts",
            "--local=/#/", f"--addn-hosts={self.names}", f"--listen-address={GATEWAY}",
            "--bind-interfaces")
        self.on_thread(self.follow)

    def on_thread(self, work):
        def guarded():
            try:
                work()
            except Exception:
                self.failures.append(traceback.format_exc())
        threading.Thread(target=guarded, daemon=True).start()

    def check(self):
        if self.failures:
            raise Failure(self.failures[0])

    def follow(self):
        while True:
            time.sleep(STEP_S)
            with contextlib.suppress(Mismatch):
                for pod in self.api.get("/api/v1/pods")["items"]:
                    if "nodeName" in pod["spec"]:
                        self.note(pod)
                self.publish_names()
                self.provide_volumes()

    def provide_volumes(self):
        for claim in self.api.get("/api/v1/persistentvolumeclaims")["items"]:
            if claim["status"]["phase"] == "Pending":
                owner = {key: claim["metadata"][key] for key in ("name", "namespace", "uid")}
                self.api.ask("POST", "/api/v1/persistentvolumes", {
                    "metadata": {"name": owner["uid"]},
                    "spec": {"capacity": {"storage": "1Ti"}, "accessModes": ["ReadWriteOnce"],
                             "claimRef": owner, "nfs": {"server": "unused", "path": "/"}}})

    def note(self, pod):
        name = pod["metadata"]["name"]
        if name in self.pods and self.pods[name].uid == pod["metadata"]["uid"]:
            self.pods[name].pod = pod
        else:
            self.pods[name] = Pod(self, pod)
            self.on_thread(self.pods[name].live)

    def publish_names(self):
        domain = f"hosts.{self.namespace}.svc.cluster.local"
        text = f"192.0.2.{S3_NUMBER} {S3_HOST}\n" + "".join(
            f"{one['addresses'][0]} {one['hostname']}.{domain}\n"
            for one in self.api.endpoints(self.namespace, "hosts"))
        if text != self.names.read_text():
            self.names.write_text(text)
            self.dns.send_signal(signal.SIGHUP)
