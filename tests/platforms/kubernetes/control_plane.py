"""A real etcd and control plane of Kubernetes on loopback, in the working directory."""
import http.client
import json
import os
import secrets
import ssl
import threading
from pathlib import Path

from checks import PATIENCE_S, Mismatch, eventually, expect
from programs import run

PORT = 6443
ZONES = {f"{zone}{number}": zone for zone in "abc" for number in (1, 2)}  # of each machine


def core(namespace):
    return f"/api/v1/namespaces/{namespace}"


class Api:
    """Each thread keeps a connection."""

    def __init__(self, token):
        self.token, self.local = token, threading.local()

    def ask(self, method, path, body=None):
        """Returns the status and the answer."""
        kind = "merge-patch+json" if method == "PATCH" else "json"
        try:
            if not getattr(self.local, "connection", None):
                trust = ssl.create_default_context(cafile="certificates/apiserver.crt")
                self.local.connection = http.client.HTTPSConnection(
                    "127.0.0.1", PORT, context=trust, timeout=PATIENCE_S)
            self.local.connection.request(
                method, path, body and json.dumps(body),
                {"Authorization": f"Bearer {self.token}", "Content-Type": f"application/{kind}"})
            response = self.local.connection.getresponse()
            answer = response.read()
            return response.status, json.loads(answer) if response.status < 300 else answer
        except OSError as error:
            self.local.connection = None
            raise Mismatch(f"the API server does not answer: {error}") from None

    def must(self, method, path, body=None):
        status, answer = self.ask(method, path, body)
        expect(status < 300, f"{method} {path}: {answer}")
        return answer

    def get(self, path):
        return self.must("GET", path)

    def endpoints(self, namespace, service):
        """Those that the controller manager has published as ready."""
        slices = self.get(f"/apis/discovery.k8s.io/v1/namespaces/{namespace}/endpointslices"
                          f"?labelSelector=kubernetes.io/service-name={service}")["items"]
        return [one for part in slices for one in part["endpoints"] or []
                if one["conditions"]["ready"]]


def kubectl(*words, status=0):
    return run("kubectl", *words, status=status)[0]


def start(processes):
    token = secrets.token_hex(16)
    Path("tokens").write_text(f"{token},admin,admin,system:masters\n")
    run("openssl", "genrsa", "-out", "accounts.key", 2048)
    os.environ["KUBECONFIG"] = str(Path("kubeconfig").resolve())
    os.environ["KUBECACHEDIR"] = str(Path("cache").resolve())
    Path("kubeconfig").write_text(json.dumps({
        "apiVersion": "v1", "kind": "Config", "current-context": "test",
        "clusters": [{"name": "test", "cluster": {
            "server": f"https://127.0.0.1:{PORT}",
            "certificate-authority": "certificates/apiserver.crt"}}],
        "users": [{"name": "test", "user": {"token": token}}],
        "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test"}}]}))
    etcd = "http://127.0.0.1:2379"
    processes.start("etcd", "etcd", "--data-dir", "etcd", "--unsafe-no-fsync",
                    "--listen-client-urls", etcd, "--advertise-client-urls", etcd,
                    "--listen-peer-urls", "http://127.0.0.1:2380")
    processes.start("apiserver", "kube-apiserver", "--etcd-servers", etcd,
                    "--bind-address", "127.0.0.1", "--advertise-address", "127.0.0.1",
                    "--secure-port", PORT, "--cert-dir", "certificates",
                    "--endpoint-reconciler-type", "none", "--token-auth-file", "tokens",
                    "--service-cluster-ip-range", "198.51.100.0/24",
                    "--disable-admission-plugins", "TaintNodesByCondition",
                    "--service-account-issuer", "test",
                    "--service-account-key-file", "accounts.key",
                    "--service-account-signing-key-file", "accounts.key")
    api = Api(token)
    eventually(api.get, "/api/v1/namespaces/default")
    # The machines send no heartbeats, so the controller that waits for them must not run.
    processes.start("controllers", "kube-controller-manager", "--kubeconfig", "kubeconfig",
                    "--secure-port", 0, "--leader-elect=false",
                    "--controllers", "*,-node-lifecycle-controller,-taint-eviction-controller")
    processes.start("scheduler", "kube-scheduler", "--kubeconfig", "kubeconfig",
                    "--secure-port", 0, "--leader-elect=false")
    for name, zone in ZONES.items():
        # The machines of one zone are larger, so only the manifest leads the pods to the others.
        room = {"cpu": "64" if zone == "a" else "4", "memory": "64Gi", "pods": "100"}
        labels = {"kubernetes.io/hostname": name, "topology.kubernetes.io/zone": zone}
        api.must("POST", "/api/v1/nodes", {"metadata": {"name": name, "labels": labels},
                                           "status": {"capacity": room, "allocatable": room}})
    return api
