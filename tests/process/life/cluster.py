"""The hosts and the clients of one cluster. Their files are in the working directory."""
import dataclasses
import http.client
import os
import re
import shutil
import socket
import tomllib
from pathlib import Path

from checks import PATIENCE_S, Failure, Mismatch, Skip, eventually, expect, expect_equal
from http_clients import HttpClient
from ledger import ACCOUNTS, FOUNDER, Client, Ledger

SMALL_LOG = '[log]\nsegment_bytes = "1MiB"\ndisk_reserve_bytes = "1MiB"\nprepared_segments = 1\n'


def get(port, path, timeout_s=PATIENCE_S):
    """The status code and the body of a page on this machine."""
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=timeout_s)
    try:
        connection.request("GET", path)
        response = connection.getresponse()
        return response.status, response.read().decode()
    except OSError as error:
        raise Mismatch(f"GET {path} at port {port}: {error}") from None
    finally:
        connection.close()


def start_zookeeper(processes):
    """Returns the address below which the test may make journals."""
    jar = Path("/usr/share/java/zookeeper.jar")
    if not jar.exists():
        raise Skip("there is no ZooKeeper: scripts/setup --stores installs it")
    port = 8481  # tests/manual/own_ports keeps it free, and no host uses it
    Path("zoo.cfg").write_text(f"clientPortAddress=127.0.0.1\nclientPort={port}\n"
                               "dataDir=zookeeper\nadmin.enableServer=false\nmaxClientCnxns=0\n")
    processes.start("zookeeper", "java", "-Xmx256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1",
                    "-XX:-UsePerfData", "-cp", jar,
                    "org.apache.zookeeper.server.ZooKeeperServerMain", "zoo.cfg")
    os.environ["VARVE_ZK_AUTH"] = "varve:dummy-password"

    def serves():
        try:
            # A server that is still starting may accept a connection and never answer it.
            with socket.create_connection(("127.0.0.1", port), timeout=5) as link:
                link.sendall(b"srvr")
                expect("Mode: standalone" in link.makefile().read(), "ZooKeeper does not serve")
        except OSError as error:
            raise Mismatch(f"ZooKeeper: {error}") from None
    eventually(serves)
    return f"zk://127.0.0.1:{port}/varve"


class Host:
    """A folder of `varve cluster`, and the process that runs from it."""

    def __init__(self, name):
        self.name = name
        self.folder = Path("cluster", name)
        self.config = self.folder / "journalnode.toml"
        self.node = setting(self.config, "listen")
        self.http_port = int(setting(self.config, "http").split(":")[1])
        self.api = tomllib.loads(self.config.read_text()).get("replica", {}).get("api")
        self.version = 1
        self.process = None

    def stop(self):
        self.process.terminate()
        expect_equal(self.process.wait(PATIENCE_S), 0, f"the exit status of {self.name}")
        self.process = None

    def kill(self):
        self.process.kill()
        self.process.wait()
        self.process = None

    def lose_disk(self):
        shutil.rmtree(self.folder / "data")


def setting(file, key):
    return re.search(rf'^{key} = "(.*)"', file.read_text(), re.MULTILINE)[1]


@dataclasses.dataclass
class Moment:
    """What the readers must find after an event. The ledger is complete up to `txid`."""
    first_txid: int  # the log from here on is not purged
    txid: int
    image_txid: int  # 0: there is no image
    condition: str  # "whole"; "degraded": a host is down; "stopped": nobody can lead


class Cluster:
    """With `store` the journal is in that store, and has no nodes."""

    def __init__(self, varve, bank, processes, failures, size, store=None, arbiter=None):
        self.varve, self.bank, self.processes, self.failures = varve, bank, processes, failures
        self.size, self.store, self.arbiter = size, store, arbiter
        self.hosts = []
        self.clients = []
        self.ledger = Ledger()
        self.stopped_at = None  # the last moment before a poison transaction
        self.backup = None
        self.old_keys = []  # that are revoked
        self.founding_varve = varve  # runs `cluster init` and `cluster client`

    @property
    def journal(self):
        return setting(Path("cluster/profile.toml"), "journal")

    def point_at(self, journal):
        """Writes the journal's address into each configuration and each profile."""
        for file in Path("cluster").glob("**/*.toml"):
            file.write_text(re.sub(r"(?m)^journal = .*", f'journal = "{journal}"',
                                   file.read_text()))

    def install(self, name):
        host = Host(name)
        text = host.config.read_text()
        if self.arbiter and len(self.hosts) < self.size:  # `cluster add` copies the key
            text = text.replace("[replica]\n", f'[replica]\narbiter = "{self.arbiter}"\n')
        # The lead moves among all hosts, so the life has leaders with 2 threads and with none.
        threads = 0 if len(self.hosts) % 2 else 2
        text = text.replace("[replica]\n", f"[replica]\nio_threads = {threads}\n")
        host.config.write_text(text + SMALL_LOG)
        self.hosts.append(host)
        return host

    def running(self):
        return [host for host in self.hosts if host.process]

    def start(self, host):
        host.process = self.processes.start(host.name, *self.bank.words, "serve", host.config,
                                            host.version)

    def start_stopped_hosts(self):
        for host in self.hosts:
            if not host.process:
                self.start(host)

    def start_clients(self):
        self.clients = [Client(name, self.processes, self.bank, self.ledger) for name in ACCOUNTS]
        if self.hosts[0].api:  # the folder of an older release has no such key
            self.clients += [HttpClient(name, self) for name in ACCOUNTS]

    def stop_clients(self):
        while self.clients:
            self.clients.pop().stop()

    def check_processes(self):
        for host in self.running():
            if host.process.poll() is not None:
                last_line = Path(f"{host.name}.log").read_text().splitlines()[-1:]
                raise Failure(f"{host.name} has ended with {host.process.returncode}: {last_line}")
        for client in self.clients:
            client.check()

    def wait_for_pages(self):
        def answers(host):
            self.check_processes()
            expect_equal(get(host.http_port, "/healthz")[0], 200, f"/healthz of {host.name}")
        for host in self.running():
            eventually(answers, host)

    def leader(self):
        """Waits until one of the running hosts leads, and all others can take over."""
        def elected():
            self.check_processes()
            [status] = self.varve.poll("ha status")
            able = {one["name"] for one in status["replicas"] if one["can_take_over"]}
            hosts = {host.name: host for host in self.running()}
            expect_equal(able | {status["leader"]}, set(hosts), "the replicas that can lead")
            return hosts[status["leader"]]
        return eventually(elected)

    def wait_for_clients(self, txid):
        """Then the ledger is complete up to that txid."""
        for client in self.clients:
            client.wait_for_deposit_after(txid)

    def wait_for_deposits(self):
        """Returns the txid of a new deposit, up to which the ledger is complete."""
        self.wait_for_clients(self.ledger.last_txid())
        txid = self.ledger.last_txid()
        self.wait_for_clients(txid)
        return txid

    def newest_image(self, committed=0, at_least=0):
        """Waits until each running node has the same newest image, and knows of that commit."""
        def agreed():
            [status] = self.varve.poll("journal status")
            if self.store:
                images = {max((image["txid"] for image in status["images"]), default=0)}
            else:
                running = [host.node for host in self.running()]
                nodes = [node for node in status["nodes"] if node["address"] in running]
                expect(len(nodes) == len(running) and all(
                    node.get("committed_txid", -1) >= committed for node in nodes), nodes)
                images = {node["image_txid"] for node in nodes}
            expect(len(images) == 1 and min(images) >= at_least, f"the newest images: {images}")
            return images.pop()
        return eventually(agreed)

    def first_txid(self):
        """Nodes keep the whole log of a life. A store soon purges it up to the older image."""
        if not self.store:
            return 1
        [status] = self.varve.poll("journal status")
        images = sorted(image["txid"] for image in status["images"])
        return max(status["first_txid"], images[-2] + 1 if len(images) > 1 else 1)

    def deposit_as_operator(self, amount):
        [reply] = self.varve("submit", "--timeout", PATIENCE_S, *self.bank.deposit(FOUNDER, amount))
        self.ledger.enter(FOUNDER, amount, reply["txid"], reply["code"], int(reply["data"]))

    def settle(self):
        """Waits until the last event is over. The clients go on."""
        if self.stopped_at:
            return dataclasses.replace(self.stopped_at, condition="stopped")
        self.leader()
        self.deposit_as_operator(self.ledger.last_txid() + 1)
        txid = self.wait_for_deposits()
        self.ledger.check_versions(txid)
        image_txid = self.newest_image(committed=txid)
        expect(image_txid <= txid, f"nobody has asked for the image of txid {image_txid}")
        condition = "whole" if self.running() == self.hosts else "degraded"
        return Moment(self.first_txid(), txid, image_txid, condition)
