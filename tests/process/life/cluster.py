"""The hosts and the clients of one cluster. Their files are in the working directory."""
import dataclasses
import shutil
import tomllib
from pathlib import Path

from checks import PATIENCE_S, Failure, eventually, expect, expect_equal
from deployment import (PROFILE, SMALL_LOG, Deployment, append, configure, file_of, get, port_of,
                        setting)
from http_clients import HttpClient
from ledger import ACCOUNTS, FOUNDER, Client, Ledger


class Host:
    """A folder of `varve cluster`, and the process that runs from it."""

    def __init__(self, deployment, name):
        self.deployment, self.name = deployment, name
        self.config = file_of(name)
        self.folder = self.config.parent
        self.node = setting(self.config, "listen")
        self.http_port = port_of(self.config, "http")
        self.api = tomllib.loads(self.config.read_text()).get("replica", {}).get("api")
        self.version = 1

    @property
    def process(self):
        return self.deployment.running.get(self.name)

    def stop(self):
        self.deployment.stop(self.name)

    def kill(self):
        self.deployment.kill(self.name)

    def lose_disk(self):
        shutil.rmtree(self.folder / "data")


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
        self.deployment = Deployment(varve.path, processes)
        self.hosts = []
        self.clients = []
        self.ledger = Ledger()
        self.stopped_at = None  # the last moment before a poison transaction
        self.backup = None
        self.old_keys = []  # that are revoked
        self.founding_varve = varve  # runs `cluster init` and `cluster client`

    @property
    def journal(self):
        return setting(PROFILE, "journal")

    def install(self, name):
        host = Host(self.deployment, name)
        if self.arbiter and len(self.hosts) < self.size:  # `cluster add` copies the key
            configure(host.config, f'arbiter = "{self.arbiter}"')
        # The lead moves among all hosts, so the life has leaders with 2 threads and with none.
        configure(host.config, f"io_threads = {0 if len(self.hosts) % 2 else 2}")
        append(host.config, SMALL_LOG)
        self.hosts.append(host)
        return host

    def running(self):
        return [host for host in self.hosts if host.process]

    def start(self, host):
        self.deployment.start(host.name, *self.bank.words, "serve", host.config, host.version)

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
        hosts = {host.name: host for host in self.running()}
        return hosts[self.deployment.leader(hosts, self.check_processes)]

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
