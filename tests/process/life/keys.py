"""Follows "A key is lost or stolen" of docs/operating/failures.md. The clients go on meanwhile."""
import json
import shutil
import socket
import ssl
import subprocess
from pathlib import Path

import formats
from checks import PATIENCE_S, Mismatch, eventually, expect, expect_equal
from ledger import FOUNDER
from programs import run

AUTHORITIES = Path("cluster/authorities.pem")


class OldKey:
    """A copy of a key, its certificate, and the authorities without the new list."""

    def __init__(self, name, stem):
        self.name = name
        self.folder = Path(f"old-key-of-{name}")
        self.folder.mkdir()
        for suffix in ("pem", "key"):
            shutil.copy(f"cluster/{stem}.{suffix}", self.folder / f"old.{suffix}")
        shutil.copy(AUTHORITIES, self.folder)

    def options(self):
        return ["--tls-certificate", self.folder / "old.pem", "--tls-key", self.folder / "old.key",
                "--tls-authorities", self.folder / "authorities.pem"]

    def expect_refusal_at(self, address):
        context = ssl.create_default_context(cafile=self.folder / "authorities.pem")
        context.load_cert_chain(self.folder / "old.pem", self.folder / "old.key")
        name, port = address.split(":")
        try:
            with (socket.create_connection(("127.0.0.1", int(port)), PATIENCE_S) as plain,
                  context.wrap_socket(plain, server_hostname=name) as link):
                link.recv(1)  # under TLS 1.3 the refusal comes after the handshake
        except ssl.SSLError as error:
            expect_equal(error.reason, "SSLV3_ALERT_CERTIFICATE_REVOKED", f"{address}'s answer")
            return
        except OSError as error:
            raise Mismatch(f"connecting to {address}: {error}") from None
        raise Mismatch(f"{address} accepts the old key of {self.name}")


class OpenConnections:
    """Two processes connect with a key before its loss. One submits, and one follows the log."""

    def __init__(self, cluster, key):
        self.cluster, self.key = cluster, key
        words = [cluster.varve.path, "journal", "follow", "--json", *key.options()]
        self.seen = key.folder / "seen"
        with self.seen.open("w") as file:
            self.follower = None if cluster.store else cluster.processes.start(
                f"{key.folder}/follow", *words, stdout=file)
        self.submitter = cluster.processes.start(
            f"{key.folder}/submit", cluster.varve.path, "submit", "--json", "--timeout", "10s",
            *key.options(), *cluster.bank.deposit(FOUNDER, 1)[:-1], stdin=subprocess.PIPE,
            stdout=subprocess.PIPE, encoding="utf-8")
        reply = self.deposit()
        expect("txid" in reply, f"the key of {key.name} cannot write before its loss: {reply}")
        cluster.ledger.enter(FOUNDER, 1, reply["txid"], reply["code"], int(reply["data"]))
        if self.follower:
            eventually(lambda: expect(self.last_seen() >= reply["txid"], "the follower is behind"))

    def deposit(self):
        print(self.cluster.bank.deposit(FOUNDER, 1)[-1], file=self.submitter.stdin, flush=True)
        return json.loads(self.submitter.stdout.readline() or "{}")

    def last_seen(self):
        whole_lines = self.seen.read_text().rpartition("\n")[0]
        entries = formats.json_lines(whole_lines + "\n") if whole_lines else []
        return max((entry.get("txid", 0) for entry in entries), default=0)

    def expect_ended(self):
        self.cluster.deposit_as_operator(1)
        secret = self.cluster.ledger.last_txid()
        expect("txid" not in self.deposit(), f"the old key of {self.key.name} still writes")
        self.submitter.kill()
        if self.follower:
            expect(self.last_seen() < secret, f"the old key of {self.key.name} still reads")
            self.follower.kill()


def servers(cluster):
    cluster.leader()
    [status] = eventually(cluster.varve.poll, "ha status")
    nodes = [] if cluster.store else [host.node for host in cluster.hosts]
    apis = [host.api for host in cluster.hosts if host.api]
    return nodes + apis + [replica["address"] for replica in status["replicas"]]


def wait_for_doctor(cluster, lagging=None):
    """Waits until the doctor names just that host for a revoked key, and clears all others."""
    def named():
        cluster.check_processes()
        output, _ = run(cluster.varve.path, "doctor", "--json", status=(0, 1))
        expected = {subject: "problem" if host is lagging else "ok" for host in cluster.hosts
                    for subject in [f"replica {host.name}"] + [host.node] * (not cluster.store)}
        found = {one["subject"]: one["verdict"] for one in formats.json_lines(output)
                 if one["check"] == "revocation"}
        expect_equal(found, expected, "the doctor's findings on revocation")
    eventually(named)


def replace_key(cluster, name, stem, lagging=None):
    """The host `lagging` gets the revocation list late."""
    key = OldKey(name, stem)
    connections = OpenConnections(cluster, key)
    late = lagging and lagging.folder / "authorities.pem"
    without_list = late and late.read_text()
    cluster.varve("cluster revoke", name)
    if late:
        with_list = late.read_text()
        late.write_text(without_list)
        wait_for_doctor(cluster, lagging)
        late.write_text(with_list)
    wait_for_doctor(cluster)
    connections.expect_ended()
    cluster.old_keys.append(key)
    expect_refusals(cluster)


def expect_refusals(cluster):
    for address in servers(cluster):
        for key in cluster.old_keys:
            key.expect_refusal_at(address)
