#!/usr/bin/env -S python3 -B
"""The manual's remedies, on a program with timers and watches. A seed chooses the restarts."""
import json
import os
import random
import re
import shutil
from pathlib import Path

from checks import PATIENCE_S, eventually, expect, expect_equal
from deployment import get, setting
from stage import ADMIN, HOSTS, Stage, file_of, main, printed_entries, profile_of

SEED = int(os.environ.get("VARVE_FIRST_SEED", "1"))
ANNA = profile_of("anna")
HOUR_MS = 3_600_000


def request(verb, key="", rank=0):
    return {"verb": verb, "item": {"key": key, "rank": rank}}


def directory_of(host):
    return file_of(host).parent / "data"


def expect_status(host, path, status):
    code, body = get(int(setting(file_of(host), "http").split(":")[1]), path)
    expect(code == status, f"{path} of {host}: {code} {body}")


class CrewStage(Stage):
    def setUp(self):
        super().setUp()
        self.init()
        self.begin()
        self.journal = setting(Path(ADMIN[1]), "journal")
        self.submit("anna", request("lease", "worker", HOUR_MS))

    def expect_lease(self):
        [renewal] = self.varve("call", *ANNA, request("", "worker")).entries
        self.assertEqual(renewal["code"], 1)


class Remedies(CrewStage):
    random = random.Random(SEED)

    def restart_all(self):
        """All at once, or in groups."""
        rest = self.random.sample(HOSTS, len(HOSTS))
        while rest:
            count = self.random.randint(1, len(rest))
            group, rest = rest[:count], rest[count:]
            print(f"seed {SEED} restarts {group}")
            self.kill(*group)
            self.start(*group)
            for host in group:
                eventually(expect_status, host, "/healthz", 200)

    def named_txid(self, command, pattern):
        """Waits until a text of the command's output names a transaction."""
        def find():
            entries = self.varve(command, *ADMIN, status=(0, 1)).entries
            found = re.search(pattern, str(entries))
            expect(found, entries)
            return int(found[1])
        return eventually(find)

    def skip(self, txid):
        self.varve("ha skip", *ADMIN, "--yes", txid)
        self.restart_all()
        self.leader()
        self.expect_lease()

    def expect_watched(self, name, text):
        eventually(lambda: expect_equal(printed_entries(name, 1)[-1].get("data", ""), text, name))

    def watch(self, name):
        return self.follow(name, "query", *ANNA, "--watch", json.dumps(request("page")))

    def test_poison_transaction_poison_expiry_and_restore(self):
        watch = self.watch("watch")
        self.expect_watched("watch", "")
        refusal = self.varve("submit", *ANNA, request("throw"), status=1)
        self.assertIn("so it is skipped", refusal.errors + refusal.text)
        self.restart_all()
        self.leader()
        self.expect_lease()

        self.varve("submit", *ANNA, "--timeout", 3, request("deadlines"), status=(0, 1))
        txid = self.named_txid("ha status", r'applied transaction (\d+).*?expiry of "poison"')
        for where in "set = crew and key = poison", "timers.key = poison":
            found = self.varve("log cat", *ADMIN, "--where", where).entries
            self.assertEqual([one["txid"] for one in found], [txid])
        self.restart_all()
        self.skip(txid)
        self.expect_watched("watch", "before=1 rest=1 ")

        self.varve("backup", *ADMIN, "backup")
        self.restart_all()
        self.leader()
        for rank in range(20):
            self.submit("anna", request("put", "lost", rank))
        self.expect_watched("watch", "before=1 lost=19 rest=1 ")
        self.kill(*HOSTS)
        for host in HOSTS:
            shutil.rmtree(directory_of(host))
        self.restore(watch)

    def restore(self, old_watch):
        self.assertIn("--epoch-above", self.varve("restore", "backup", "trial").errors)
        self.start(*HOSTS)
        for host in HOSTS:
            eventually(expect_status, host, "/healthz", 200)
        self.varve("restore", *ADMIN, "--epoch-above", 10**9, "backup", self.journal)
        self.leader()
        self.assertEqual(old_watch.wait(PATIENCE_S), 1)
        self.restart_all()
        self.leader()
        [status] = self.varve("journal status", *ADMIN).entries
        self.assertGreater(max(node["epoch"] for node in status["nodes"]), 10**9)
        self.watch("again")
        self.expect_watched("again", "before=1 rest=1 ")
        self.expect_lease()

    def test_apply_hangs(self):
        self.varve("submit", *ANNA, "--timeout", 1, request("hang"), status=1)
        txid = self.named_txid("doctor", r"hangs at transaction (\d+)")
        for host in HOSTS:
            eventually(lambda log=Path(f"{host}.log"): expect(
                f"has not returned from transaction {txid} " in log.read_text(), log))
        self.skip(txid)


class Volumes(CrewStage):
    def test_a_host_without_its_volume_is_not_ready(self):
        host = HOSTS[0]
        self.kill(host)
        directory_of(host).rename("unmounted")
        self.start(host)
        self.leader()
        self.assertNotRegex(Path(f"{host}.log").read_text().split("ready: ", 1)[1], "ready: ")
        eventually(expect_status, host, "/readyz", 503)

        advice = self.varve("journal format", *ADMIN, status=1).errors
        commands = re.findall(r"`varve (journal \w+) JOURNAL (\S+)`", advice)
        self.assertEqual([command for command, _ in commands], ["journal remove", "journal add"])
        for command, node in commands:
            self.varve(command, *ADMIN, self.journal, node)
        eventually(expect_status, host, "/readyz", 200)

    def test_the_journal_moves_to_a_shared_directory_and_back(self):
        shared = f"shared://{Path.cwd()}/shared?elect=yes"
        self.varve("ha checkpoint", *ADMIN)
        self.varve("journal format", *ADMIN, "--move-from", self.journal, shared)
        self.varve("journal format", *ADMIN, "--move-from", shared, self.journal)
        self.kill(*HOSTS)
        self.start(*HOSTS)
        self.leader()
        self.expect_lease()


if __name__ == "__main__":
    main()
