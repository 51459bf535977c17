#!/usr/bin/env -S python3 -B
"""A Service with TLS and a purged log leaves its nodes and returns, by the steps of "Move a
journal" in docs/operating/members.md. The program is examples/kv."""
from pathlib import Path

from checks import PATIENCE_S, eventually, expect
from deployment import configure, point_at, setting, start_zookeeper
from stage import ADMIN, HOSTS, Stage, file_of, main, page_of, profile_of

SHORT_LOG = "extra_transactions_kept = 0\nsegment_transactions_max = 3\n"
# No command orders a checkpoint on file://.
CHECKPOINTS = "checkpoint_transactions = 8\ncheckpoint_waits_for_growth = false"
# On file:// no node tells a client the port that the replica has chosen.
REPLICA_PORT = 8599


class Moves(Stage):
    def setUp(self):
        super().setUp()
        self.init()
        for file in map(file_of, HOSTS):
            configure(file, SHORT_LOG + CHECKPOINTS)
        self.journal = setting(Path(ADMIN[1]), "journal")
        self.client = [*profile_of("anna"), "--timeout", PATIENCE_S]
        self.route = []
        self.keys = []
        self.begin()

    def put(self):
        key = f"key{len(self.keys)}"
        [reply] = self.varve("submit", *self.client, *self.route,
                             {"put": {"key": key, "value": key}}).entries
        self.keys.append(key)
        return reply["txid"]

    def write_until_purged(self):
        """Then only an image of this location has the first new key."""
        txid = self.put()

        def is_purged():
            self.put()
            log = self.varve("log cat", *ADMIN, self.journal).entries
            expect(min(one["txid"] for one in log if "txid" in one) > txid, log[0])
        eventually(is_purged)

    def move(self, target, hosts=HOSTS):
        self.write_until_purged()
        images = []
        if self.journal.startswith("file://"):
            [host] = self.hosts
            images = ["--images", file_of(host).parent.resolve() / "data/.images"]
        self.deployment.stop(*self.hosts)
        for host in HOSTS:
            self.deployment.start(host, self.bin / "journalnode", "--config", file_of(host))
        for host in HOSTS:
            eventually(page_of, host, "/healthz")

        self.varve("journal format", *ADMIN, "--from", self.journal, target, *images)

        self.deployment.stop(*self.hosts)
        self.journal = target
        point_at(target)
        self.start(*hosts)
        self.route = []
        if target.startswith("file://"):
            self.route = ["--replica", f"{hosts[0]}:{REPLICA_PORT}"]
        else:
            self.leader()
        eventually(self.put)
        for key in self.keys:
            [reply] = self.varve("query", *self.client, *self.route, {"get": key}).entries
            self.assertEqual(reply["code"], 1, key)

    def leave_and_return(self, target, hosts=HOSTS):
        nodes = self.journal
        self.move(target, hosts)
        self.move(nodes + "2")

    def test_file(self):
        standby = min(set(HOSTS) - {self.leader()})
        file = file_of(standby)
        file.write_text(file.read_text().replace(':0"', f':{REPLICA_PORT}"', 1))
        self.leave_and_return(f"file://{Path.cwd()}/journal", [standby])

    def test_shared(self):
        self.leave_and_return(f"shared://{Path.cwd()}/journal?elect=yes")

    def test_zk(self):
        self.leave_and_return(start_zookeeper(self.processes) + "/main")


main()
