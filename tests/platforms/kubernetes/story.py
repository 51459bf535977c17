#!/usr/bin/env -S python3 -B
"""story.py IMAGES MINIO: the life of packaging/kubernetes.yml, while a client writes."""
import contextlib
import json
import math
import os
import re
import shutil
import ssl
import sys
import time
import urllib.parse
from pathlib import Path

import cert_manager
import control_plane
from checks import Failure, eventually, expect, expect_equal
from client import Client, connect
from control_plane import ZONES, core, kubectl
from kubelet import S3_HOST, S3_NUMBER, Kubelet, page
from manual import TOP, Manual
from programs import Processes, run
from sandbox import Network

HOSTS = [f"varve-{number}" for number in range(3)]
CORE = core("varve")
SET = "statefulset/varve"
HEALTHY = "--for=jsonpath={.status.currentHealthy}="
PAUSE_MAX_S = 2  # of the writes, when a leader hands over


def edit(file, old, new):
    text = Path(file).read_text()
    expect(re.search(old, text), f"{file} lacks {old}")
    Path(file).write_text(re.sub(old, new, text))


class Story:
    def __init__(self, processes):
        self.processes = processes
        self.network = Network(processes, sys.argv[1])
        self.api = control_plane.start(processes)
        self.kubelet = Kubelet(self.api, self.network)
        self.client = Client(self.api)
        self.manual = Manual(self.in_operator)

    def until(self, attempt, *arguments):
        def checked():
            self.kubelet.check()
            return attempt(*arguments)
        return eventually(checked)

    def pods(self, app="varve"):
        path = f"{core(self.kubelet.namespace)}/pods?labelSelector=app={app}"
        return {pod["metadata"]["name"]: pod for pod in self.api.get(path)["items"]}

    def in_operator(self, line):
        def only_pod():
            names = list(self.pods("varve-operator"))
            expect(len(names) == 1, names)
            return self.kubelet.pods[names[0]]
        return run(*self.until(only_pod).sandbox.command("sh", "-c", line))[0]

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

    def expect_ready(self, old_pods=(), count=3):
        pods = self.pods().values()
        expect(not {pod["metadata"]["uid"] for pod in pods} & set(old_pods), "an old pod is left")
        expect_equal(len(self.api.endpoints(self.kubelet.namespace, "api")), count, "ready pods")
        expect_equal(len({pod["spec"].get("nodeName") for pod in pods}), count, "machines")
        expect_equal(self.metric("varve-0", "varve_journal_voters"), count, "voters")

    def expect_no_pod(self, but=()):
        expect_equal(list(self.pods()), list(but), "pods")

    def expect_writes(self):
        self.until(lambda old: expect(len(self.client.acknowledged) > old, "no write"),
                   len(self.client.acknowledged))

    @contextlib.contextmanager
    def without_a_pause(self):
        began = time.monotonic()
        yield
        pause = self.client.longest_pause(began)
        expect(pause < PAUSE_MAX_S, f"the writes have paused for {pause:.2f} s")

    def uids(self, *hosts):
        return [self.kubelet.pods[host].uid for host in hosts]

    def expect_to_stay(self, hosts, *command, status=0):
        """The command must stop none of these pods."""
        old = self.uids(*hosts)
        kubectl(*command, status=status)
        time.sleep(3)  # the controller acts within milliseconds
        pods = [self.pods()[host]["metadata"] for host in hosts]
        expect_equal([pod["uid"] for pod in pods if "deletionTimestamp" not in pod], old, command)
        self.expect_writes()

    def install(self):
        cert_manager.define_kinds(self.api)
        self.manual.follow("Build and start", up_to="kubectl apply -k")
        cert_manager.issue_all(self.api, "varve", with_authorities=True)
        self.manual.follow("Build and start")
        zones = {ZONES[pod["spec"]["nodeName"]] for pod in self.pods().values()}
        expect_equal(len(zones), 3, "zones")
        self.kubelet.on_thread(self.client.write_all)

    def rollouts(self):
        """Each function makes one command that restarts all pods."""
        def apply_edited():
            edit("cluster/kustomization.yml", r'newTag: "', 'newTag: "1')
            return "apply", "--warnings-as-errors", "-k", "cluster"
        return [apply_edited,
                lambda: ("set", "image", SET, f"varve=varve:{time.monotonic_ns()}"),
                lambda: ("rollout", "restart", SET),
                lambda: ("rollout", "undo", SET)]

    def each_rollout(self):
        for command in self.rollouts():
            old = self.uids(*HOSTS)
            with self.without_a_pause():
                kubectl(*command())
                self.until(self.expect_ready, old)

    def drain(self, host):
        return ("drain", self.kubelet.pods[host].machine, "--delete-emptydir-data",
                "--pod-selector=app=varve")

    def drains(self):
        """With three machines in use, so that an evicted pod could only join another."""
        spare = set(ZONES) - {self.kubelet.pods[host].machine for host in HOSTS}
        kubectl("cordon", *spare)
        for host in HOSTS:
            old, machine = self.uids(host), self.kubelet.pods[host].machine
            with self.without_a_pause():
                kubectl(*self.drain(host))
                time.sleep(2)
                expect("nodeName" not in self.pods()[host]["spec"], "two copies share a machine")
                kubectl("uncordon", machine)
                self.until(self.expect_ready, old)
        kubectl("uncordon", *spare)

    def smaller_size(self):
        self.expect_to_stay(HOSTS, "scale", SET, "--replicas=1", status=1)

    def undo_within_a_rollout(self):
        """A pod that is stopping is still ready for some seconds."""
        old = self.uids(*HOSTS[1:])
        with self.without_a_pause():
            kubectl("rollout", "restart", SET)
            self.until(lambda: expect(self.kubelet.pods["varve-1"].is_deleted(), "it is not due"))
            old += self.uids("varve-2")
            kubectl("rollout", "undo", SET)
            self.until(self.expect_ready, old)
            kubectl("rollout", "status", SET)

    def stops_of_all(self):
        for command in ("scale", SET, "--replicas=0"), ("delete", "-k", "cluster"):
            kubectl(*command)
            self.until(self.expect_no_pod)
            kubectl("apply", "-k", "cluster")
            self.until(self.expect_ready)

    def each_command_while_a_machine_is_down(self):
        pod, others = self.kubelet.pods["varve-0"], HOSTS[1:]
        self.kubelet.down.add(pod.machine)
        pod.kill()
        kubectl("wait", HEALTHY + "2", "pdb/varve")
        for command in self.rollouts():
            self.expect_to_stay(others, *command())
        self.expect_to_stay(others, *self.drain("varve-2"), "--timeout=2s", status=1)
        kubectl("uncordon", self.kubelet.pods["varve-2"].machine)
        self.expect_to_stay(others, "scale", SET, "--replicas=2", status=1)
        kubectl("delete", "-k", "cluster")
        self.until(self.expect_no_pod, ["varve-0"])
        kubectl("apply", "-k", "cluster")
        self.kubelet.down.clear()  # the old pod's name is taken until its machine has ended it
        self.until(self.expect_ready, [pod.uid])

    def killed_leader(self):
        pod = self.kubelet.pods[self.until(self.leader)]
        starts = pod.starts
        pod.kill()
        self.until(lambda: expect(pod.starts > starts, "the pod has not started again"))

    def lost_volumes(self):
        """One pod after the other. Once a pod is ready, the journal can lose the next volume."""
        for host in HOSTS:
            old, claim = self.uids(host), f"{CORE}/persistentvolumeclaims/data-{host}"
            volume = self.api.get(claim)["metadata"]["uid"]
            kubectl("wait", HEALTHY + "3", "pdb/varve")
            kubectl("delete", "--wait=false", f"pvc/data-{host}", f"pod/{host}")
            self.until(self.expect_ready, old)
            expect(self.api.get(claim)["metadata"]["uid"] != volume, "the volume is the old one")

    def new_certificates(self):
        def expect_new(host):
            with connect(self.address(host)) as connection:
                shown = ssl.DER_cert_to_PEM_cert(connection.getpeercert(binary_form=True))
            expect(shown == Path("hosts.crt").read_text(), f"{host} shows the old certificate")
        cert_manager.issue_all(self.api, "varve", with_authorities=False)
        for host in HOSTS:
            self.until(expect_new, host)

    def five_hosts_and_back(self):
        with self.without_a_pause():
            self.manual.follow("Five hosts, and back", up_to="rollout status")
            self.until(self.expect_ready, (), 5)
            kubectl("wait", HEALTHY + "5", "pdb/varve")
            self.expect_to_stay(list(self.pods()), "scale", SET, "--replicas=3", status=1)
            self.manual.follow("Five hosts, and back")

    def start_minio(self):
        """Its certificate joins the public CAs of the image."""
        Path("minio/data/backups").mkdir(parents=True)
        run("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", f"/CN={S3_HOST}",
            "-addext", f"subjectAltName=DNS:{S3_HOST}",
            "-keyout", "minio/private.key", "-out", "minio/public.crt")
        authorities = self.network.images["varve"].files / "etc/ssl/certs/ca-certificates.crt"
        authorities.write_text(authorities.read_text() + Path("minio/public.crt").read_text())
        keys = {"MINIO_ROOT_USER": "your-key", "MINIO_ROOT_PASSWORD": "your-secret",
                "MINIO_FS_OSYNC": "on", "MINIO_BROWSER": "off", "MINIO_UPDATE": "off"}
        self.processes.start(
            "minio", "nsenter", f"--net=/run/netns/{self.network.add_host(S3_NUMBER)}", sys.argv[2],
            "server", "--certs-dir", "minio", "--address", f"192.0.2.{S3_NUMBER}:9000",
            "minio/data", env=os.environ | keys)

    def backup_and_restore(self):
        self.start_minio()
        settings = self.manual.block("Back up to S3")
        Path("cluster/settings.env").write_text(settings)
        self.in_operator("varve ha checkpoint")
        self.manual.follow("Back up to S3", up_to="rollout status")
        target = re.search("s3://.*", settings)[0]

        def expect_backup_of(txid):
            said = self.in_operator(f"varve backup --verify '{target}'")
            expect(int(re.search(r"restores the state of txid (\d+)", said)[1]) >= txid, said)
        with self.client.turn:  # a restore has only what the last round has
            answer = self.until(Client(self.api).must, "query", {"get": "0000000"})
            self.until(expect_backup_of, int(answer["txid"]))
            self.manual.follow("Back up to S3")
            self.manual.follow("Restore")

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

    def other_program(self, name, request, answer):
        """In a namespace of its own."""
        kubectl("delete", "-k", "cluster")
        self.until(lambda: expect(not self.api.get("/api/v1/pods")["items"], "a pod is left"))
        shutil.copy(TOP / "packaging/kustomization.yml", "cluster")
        Path("cluster/settings.env").write_text("")
        edit("cluster/kustomization.yml", "namespace: varve", f"namespace: {name}")
        edit("cluster/kustomization.yml", "example.com/varve", f"example.com/{name}")
        self.kubelet.namespace = name
        kubectl("create", "namespace", name)
        kubectl("config", "set-context", "--current", "--namespace", name)
        kubectl("apply", "-k", "cluster")
        cert_manager.issue_all(self.api, name, with_authorities=True)
        kubectl("rollout", "status", "deploy/operator")
        self.in_operator("varve journal format --timeout 2m")
        self.until(self.expect_ready)
        said = self.in_operator(f"varve submit {request}")
        expect(answer in said, said)
        kubectl("scale", SET, "--replicas=1", status=1)
        print(f"{name} runs in its namespace", flush=True)

    def tell(self):
        for event in (self.install, self.each_rollout, self.undo_within_a_rollout, self.drains,
                      self.smaller_size, self.stops_of_all,
                      self.each_command_while_a_machine_is_down,
                      self.killed_leader, self.lost_volumes, self.new_certificates,
                      self.five_hosts_and_back, self.backup_and_restore):
            began = time.monotonic()
            event()
            self.until(self.expect_ready)
            self.expect_writes()
            print(f"{event.__name__}: {time.monotonic() - began:.0f} s; the longest pause of the "
                  f"writes was {self.client.longest_pause(began):.2f} s", flush=True)
        self.manual.expect_all_have_run()
        self.dashboard()
        self.client.stops = True
        with self.client.turn:
            count = len(self.client.acknowledged)
        Client(self.api).expect_keys(count)
        print(f"all {count} acknowledged writes are there, and the dashboard has its data")
        self.other_program("scheduler", """'{"id":1,"worker":"w1"}'""", "jobs: 1")
        self.other_program("java", "--text 'add backup'", "code 0")
        kubectl("delete", "namespace", "java")  # no policy may hold that up
        self.kubelet.check()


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
