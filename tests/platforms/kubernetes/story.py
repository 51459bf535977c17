#!/usr/bin/env -S python3 -B
"""story.py IMAGE_JSON FILES: the life of packaging/kubernetes.yml, while a client writes."""
import contextlib
import http.client
import itertools
import json
import math
import re
import socket
import ssl
import sys
import time
import urllib.parse
from pathlib import Path

import cert_manager
import control_plane
from checks import Failure, Mismatch, eventually, expect, expect_equal
from control_plane import CORE, kubectl
from kubelet import Kubelet, page
from programs import Processes, run
from sandbox import Machine

TOP = Path(__file__).resolve().parents[3]
HOSTS = [f"varve-{number}" for number in range(3)]
API_NAME = "api.varve.svc"


def connect(address):
    tls = ssl.create_default_context(cafile="ca.crt")
    tls.load_cert_chain("example-client.crt", "example-client.key")
    return tls.wrap_socket(socket.create_connection((address, 8487), timeout=1),
                           server_hostname=API_NAME)


class Client:
    """Keeps a connection to one of the pods to which the service `api` leads."""

    def __init__(self, api):
        self.api, self.connection, self.turns = api, None, itertools.count()
        self.acknowledged = []  # the time of each write; its number is the key
        self.stops = False

    def post(self, route, body, key=None):
        try:
            if not self.connection:
                ready = self.api.endpoints("api")
                expect(ready, "no pod is ready")
                self.connection = http.client.HTTPConnection(API_NAME, 8487)
                self.connection.auto_open = False
                self.connection.sock = connect(ready[next(self.turns) % len(ready)]["addresses"][0])
                self.connection.sock.settimeout(5)
            self.connection.request("POST", f"/v1/{route}", json.dumps(body).encode(),
                                    {"Idempotency-Key": key} if key else {})
            response = self.connection.getresponse()
            return response.status, json.loads(response.read())
        except (OSError, http.client.HTTPException) as error:
            self.drop()
            raise Mismatch(repr(error)) from None

    def drop(self):
        if self.connection:
            self.connection.close()
        self.connection = None

    def must(self, *request):
        status, answer = self.post(*request)
        if status != 200:
            self.drop()
        expect(status == 200, answer)
        return answer

    def write_all(self):
        while not self.stops:
            key = f"{len(self.acknowledged):07}"
            eventually(self.must, "submit", {"put": {"key": key, "value": key}}, key)
            self.acknowledged.append(time.monotonic())
            time.sleep(0.01)

    def longest_pause(self, since):
        times = [since, *(one for one in self.acknowledged if one > since), time.monotonic()]
        return max(later - earlier for earlier, later in itertools.pairwise(times))

    def expect_keys(self, count):
        for hundred in range((count + 99) // 100):
            pairs = eventually(self.must, "query", {"list": f"{hundred:05}"})["data"].split()
            keys = range(100 * hundred, min(100 * hundred + 100, count))
            expect_equal(pairs[:len(keys)], [f"{key:07}={key:07}" for key in keys], "the writes")


class Story:
    def __init__(self, processes):
        self.processes = processes
        machine = Machine(processes, *sys.argv[1:])
        self.api = control_plane.start(processes)
        self.kubelet = Kubelet(self.api, machine)
        self.client = Client(self.api)

    def until(self, attempt, *arguments):
        def checked():
            self.kubelet.check()
            return attempt(*arguments)
        return eventually(checked)

    def address(self, host):
        return self.kubelet.pods[host].sandbox.address

    def metric(self, host, name):
        metrics = page(self.address(host), 8480, "/metrics") or ""
        found = re.search(rf"(?m)^{name}\b.* (\S+)$", metrics)
        expect(found, f"{host} has no metric {name}")
        return float(found[1])

    def leader(self):
        leaders = [host for host in HOSTS if self.metric(host, "varve_replica_active")]
        expect(len(leaders) == 1, leaders)
        return leaders[0]

    def expect_ready(self, old_pods=()):
        pods = self.api.get(f"{CORE}/pods?labelSelector=app=varve")["items"]
        expect(not {pod["metadata"]["uid"] for pod in pods} & set(old_pods), "an old pod is left")
        expect_equal(len(self.api.endpoints("api")), 3, "ready pods")

    def uids(self, *hosts):
        return [self.kubelet.pods[host].uid for host in hosts]

    def install(self):
        cert_manager.define_kinds(self.api)
        kubectl("apply", "--warnings-as-errors", "-f", TOP / "packaging/kubernetes.yml")
        cert_manager.issue_all(self.api, with_authorities=True)
        self.until(self.expect_ready)
        kubectl("wait", "--for=condition=complete", "job/format")
        self.kubelet.on_thread(self.client.write_all)

    def rolling_update(self):
        self.until(lambda: expect(self.client.acknowledged, "nothing is written"))
        old, began = self.uids(*HOSTS), time.monotonic()
        kubectl("set", "image", "statefulset/varve", "varve=varve:next")
        self.until(self.expect_ready, old)
        pause = self.client.longest_pause(began)
        expect(pause < 2, f"the writes have paused for {pause:.2f} s")

    def killed_leader(self):
        pod = self.kubelet.pods[self.until(self.leader)]
        starts = pod.starts
        pod.kill()
        self.until(lambda: expect(pod.starts > starts, "the pod has not started again"))

    def eviction(self):
        def evict(host):
            return self.api.ask("POST", f"{CORE}/pods/{host}/eviction", {
                "apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": host}})[0]
        leader = self.until(self.leader)
        old = self.uids(leader)
        self.until(lambda: expect_equal(evict(leader), 201, "the first eviction"))
        expect_equal(evict(next(one for one in HOSTS if one != leader)), 429, "a second eviction")
        self.until(self.expect_ready, old)

    def lost_volumes(self):
        """One pod after the other. Once a pod is ready, the journal can lose the next volume."""
        for host in HOSTS:
            old, claim = self.uids(host), f"{CORE}/persistentvolumeclaims/data-{host}"
            volume = self.api.get(claim)["metadata"]["uid"]
            kubectl("delete", "--wait=false", f"pvc/data-{host}", f"pod/{host}")
            self.until(self.expect_ready, old)
            expect(self.api.get(claim)["metadata"]["uid"] != volume, "the volume is the old one")
            expect_equal(self.metric(host, "varve_journal_voters"), 3, "voters")

    def new_certificates(self):
        def expect_new(host):
            with connect(self.address(host)) as connection:
                shown = ssl.DER_cert_to_PEM_cert(connection.getpeercert(binary_form=True))
            expect(shown == Path("hosts.crt").read_text(), f"{host} shows the old certificate")
        cert_manager.issue_all(self.api, with_authorities=False)
        for host in HOSTS:
            self.until(expect_new, host)

    def stop_of_all(self):
        kubectl("scale", "statefulset/varve", "--replicas=0")
        self.until(lambda: expect(not kubectl("get", "pods", "-l", "app=varve"), "a pod is left"))
        kubectl("scale", "statefulset/varve", "--replicas=3")

    def dashboard(self):
        targets = [f"{self.address(host)}:8480" for host in HOSTS]
        Path("prometheus.yml").write_text(json.dumps({
            "global": {"scrape_interval": "1s", "evaluation_interval": "1s"},
            "rule_files": [str(TOP / "packaging/varve-alerts.yml")],
            "scrape_configs": [{"job_name": "varve", "static_configs": [{"targets": targets}]}]}))
        self.processes.start("prometheus", "prometheus", "--config.file=prometheus.yml",
                             "--web.listen-address=127.0.0.1:9090", "--storage.tsdb.path=tsdb")
        reader = Client(self.api)

        def values(query):
            answer = page("127.0.0.1", 9090, "/api/v1/query?query=" + urllib.parse.quote(query))
            expect(answer, f"Prometheus does not answer {query}")
            return json.loads(answer)["data"]["result"]

        def expect_data(query):
            reader.must("query", {"get": "0000000"})
            reader.post("call", {})
            found = values(query.replace("$job", "varve").replace("$__rate_interval", "20s"))
            expect(any(math.isfinite(float(one["value"][1])) for one in found), f"no data: {query}")
        for panel in json.loads((TOP / "packaging/varve-dashboard.json").read_text())["panels"]:
            for target in panel["targets"]:
                self.until(expect_data, target["expr"])
        # An hour's trend of a few seconds says nothing.
        expect_equal(values('ALERTS{alertname!~".*NearlyFull"}'), [], "alerts")

    def commands_of_the_page(self):
        text = (TOP / "docs/operating/kubernetes.md").read_text()
        commands = re.findall(r"(?m)^ +kubectl exec (varve-\d) -- (.*)", text)
        expect(commands, "the page has no such command")
        for host, line in commands:
            run(*self.kubelet.pods[host].sandbox.command("sh", "-c", line))

    def tell(self):
        for event in (self.install, self.rolling_update, self.killed_leader, self.eviction,
                      self.lost_volumes, self.new_certificates, self.stop_of_all):
            began = time.monotonic()
            event()
            self.until(self.expect_ready)
            self.until(lambda old: expect(len(self.client.acknowledged) > old, "no write"),
                       len(self.client.acknowledged))
            print(f"{event.__name__}: {time.monotonic() - began:.0f} s; the longest pause of the "
                  f"writes was {self.client.longest_pause(began):.2f} s", flush=True)
        self.dashboard()
        self.client.stops = True
        count = len(self.client.acknowledged)
        Client(self.api).expect_keys(count)
        self.commands_of_the_page()
        self.kubelet.check()
        print(f"all {count} acknowledged writes are there, and the dashboard has its data")


def main():
    with contextlib.closing(Processes()) as processes:
        try:
            Story(processes).tell()
        except Failure as failure:
            for log in sorted(Path().glob("*.log")):
                print(f"== the end of {log}", *log.read_text().splitlines()[-20:], sep="\n")
            sys.exit(f"FAILED: {failure}")


if __name__ == "__main__":
    main()
