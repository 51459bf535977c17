#!/usr/bin/env -S python3 -B
"""One request in a hundred throws, on each kind of journal. MANAGER is the program `crew_service`.

That request has changed two maps, two indexes and a timer by then.
"""
import concurrent.futures
import tomllib
from pathlib import Path

from checks import PATIENCE_S, eventually, expect, expect_equal
from deployment import configure, point_at, start_zookeeper
from stage import ADMIN, HOSTS, Stage, file_of, main, metrics_of
from varve import Client, Refused

WRITERS = ("k0", "k1", "k2")
ROUND = 200  # requests of each writer


def client_of(hosts):
    def address_of(host):
        api = tomllib.loads(file_of(host).read_text())["replica"]["api"]
        return f"{host}:{api.rsplit(':', 1)[1]}"
    return Client.from_profile("cluster/anna/profile.toml", [address_of(host) for host in hosts])


def request(verb, key, rank=0):
    return {"verb": verb, "item": {"key": key, "rank": rank}}


class Bugs(Stage):
    rank = 0

    def init_without_nodes(self, journal, hosts=HOSTS):
        self.init(hosts=hosts)
        point_at(journal)

    def write(self, key, host):
        client = client_of([host])
        self.addCleanup(client.close)
        for rank in range(self.rank + 1, self.rank + ROUND + 1):
            if rank % 100 != 50:
                self.assertEqual(client.submit(request("put", key, rank)).code, 0)
                continue
            with self.assertRaises(Refused) as refusal:
                client.submit(request("bug", "spoilt", rank))
            self.assertEqual(refusal.exception.status, 422)
            self.assertTrue(refusal.exception.skipped)
            self.assertFalse(refusal.exception.may_have_taken_effect)

    def write_a_round(self):
        """Through the leader and the standbys."""
        with concurrent.futures.ThreadPoolExecutor() as threads:
            list(threads.map(self.write, WRITERS, list(self.hosts) * len(WRITERS)))
        self.rank += ROUND

    def expect_equal_copies(self):
        for host in self.hosts:
            client = client_of([host])
            self.addCleanup(client.close)
            self.assertEqual(client.query(request("page", "")).code, 0)  # there is no fourth key
            self.assertEqual(client.query(request("page", "")).text,
                             "".join(f"{key}={self.rank} " for key in WRITERS))
            self.assertEqual(client.query(request("rank", "", self.rank - 50)).text, "")
            self.assertEqual(client.call(request("", "spoilt")).code, 0)  # it has no lease
            self.assertNotRegex(Path(f"{host}.log").read_text(), "differs|not that of|passed over")

    def epoch_and_skips(self, host):
        metrics = metrics_of(host)
        return metrics["varve_replica_epoch"], metrics["varve_replica_skipped_transactions_total"]

    def live(self, hosts=HOSTS):
        self.start(*hosts)
        self.varve("journal format", *ADMIN, "--timeout", PATIENCE_S)
        leader = self.leader() if len(hosts) > 1 else hosts[0]
        self.write_a_round()
        epoch = eventually(self.epoch_and_skips, leader)[0]
        standbys = [host for host in hosts if host != leader]
        if len(standbys) == 2:  # the leader of a pair needs a new epoch to continue alone
            self.kill(standbys[0])
        self.write_a_round()
        if len(standbys) == 2:
            self.start(standbys[0])
        self.write_a_round()
        self.expect_equal_copies()
        skips = len(WRITERS) * self.rank // 100
        eventually(lambda: expect_equal(self.epoch_and_skips(leader), (epoch, skips), "the leader"))
        if len(standbys) == 1:
            self.kill(*standbys)
            self.write_a_round()
            self.start(*standbys)
            self.leader()
        self.kill(*hosts)
        self.start(*hosts)
        self.expect_equal_copies()
        self.write_a_round()
        self.expect_equal_copies()
        expect(all(process.poll() is None for process in self.hosts.values()), "a host has ended")

    def test_quorum(self):
        self.init()
        self.live()
        self.varve("ha checkpoint", *ADMIN)
        self.expect_equal_copies()
        own = self.varve("log cat", *ADMIN, "--where", "submitter = anna and verb = bug").entries
        self.assertEqual([one["submitter"] for one in own], ["anna"] * 24)
        self.assertEqual(self.varve("log cat", *ADMIN, "--where", "submitter = bob").entries, [])

    def test_pair(self):
        self.init(hosts=HOSTS[:2])
        arbiter = start_zookeeper(self.processes) + "/arbiter"
        for host in HOSTS[:2]:
            configure(file_of(host), f'arbiter = "{arbiter}"')
        self.live(HOSTS[:2])

    def test_file(self):
        self.init_without_nodes(f"file://{Path.cwd()}/journal", HOSTS[:1])
        self.live(HOSTS[:1])

    def test_shared(self):
        self.init_without_nodes(f"shared://{Path.cwd()}/journal?elect=yes")
        self.live()

    def test_zk(self):
        self.init_without_nodes(start_zookeeper(self.processes) + "/journal")
        self.live()


if __name__ == "__main__":
    main()
