#!/usr/bin/env -S python3 -B
"""Timers, calls and watches, as the tools show them and keep them."""
import re
from pathlib import Path

import formats
from checks import PATIENCE_S, eventually, expect, expect_equal
from deployment import SMALL_LOG, configure
from stage import (ADMIN, HOSTS, Output, Stage, file_of, main, metrics_of, printed_entries,
                   profile_of)

HOUR_MS = 3_600_000
JOB = {"submit": {"user": "anna", "command": ["true"]}}
FINISH = {"finish": {"id": 1, "worker": "worker1", "attempt": 1}}
LONE_REPLICA = "a.localhost:8486"


def register(worker, lease_ms):
    return {"register": {"name": worker, "cores": 1, "leaseMs": lease_ms}}


class TimerStage(Stage):
    def wait_for_expiry(self, worker, set_by, *journal):
        def find():
            found = self.varve("log cat", *journal, "--where", "kind = expiry").entries
            expect(found, "no timer has expired")
            return found
        [expiry] = eventually(find)
        self.assertEqual(expiry["transaction"],
                         {"set": "workers", "timers": [{"key": worker, "set_by": set_by}]})
        return expiry

    def explain(self, keys, *journal):
        return Output([self.history, "explain", "--json", keys, *journal]).entries

    def start_alone(self, journal, images):
        """One replica without a node. Returns the options of its clients."""
        tls = re.search(r"(?s)\[tls\].*?(?=writers)", file_of(HOSTS[0]).read_text())[0]
        Path("alone.toml").write_text(f"""journal = "{journal}"
            {tls}
            [replica]
            name = "alone"
            store_lease_ms = 2000
            listen = "{LONE_REPLICA}"
            images = "{Path(images).resolve()}"
            writers = ["anna", "worker1", "worker2"]
            {SMALL_LOG}""")
        self.deployment.start("alone", self.manager, "alone.toml")
        options = ["--journal", journal, "--replica", LONE_REPLICA]
        self.varve("call", *profile_of("anna"), *options, {})  # waits until it leads
        return options


class Requests(Stage):
    def test_a_call_is_answered_and_not_logged(self):
        self.init()
        self.varve("cluster client", "--read", "viewer")
        self.begin()
        self.submit("worker1", register("worker1", HOUR_MS))
        self.submit("anna", JOB)

        answers = self.varve("call", *profile_of("worker1"), {}, {}).entries
        self.assertEqual([(one["code"], one["answer"]["jobs"][0]["command"]) for one in answers],
                         [(0, ["true"])] * 2)
        self.assertEqual(self.varve("call", *profile_of("worker2"), {}).entries[0]["code"], 1)
        for words, status, cause in [(["{"], 2, "JSON"), ([{"load": 1}], 2, "load"),
                                     (["--hex", "0g"], 2, "hex"), (["--hex", "ff"], 1, "call")]:
            with self.subTest(words):
                said = self.varve("call", *profile_of("worker1"), *words, status=status)
                self.assertIn(cause, said.errors)
        [refusal] = self.varve("call", *profile_of("viewer"), {}, status=1).entries
        self.assertEqual(refusal["error"], "permission", refusal)
        [refusal] = self.varve("submit", *profile_of("worker2"), FINISH, status=1).entries
        self.assertEqual(refusal["error"], "refused", refusal)
        self.assertIn('as "worker2"', refusal["text"])
        self.assertEqual(len(self.varve("log cat", *ADMIN, "--where", "kind = data").entries), 2)

    def test_a_watch_outlives_each_host_and_ends_with_its_right(self):
        self.init()
        self.varve("cluster client", "--read", "viewer")
        self.begin()
        self.assertIn("one QUESTION", self.varve("query --watch", *ADMIN, status=2).errors)
        watch = self.follow("watch", "query --watch", *profile_of("viewer"), '{"job":1}')
        printed_entries("watch", 1)
        steps = [("anna", JOB), ("worker1", register("worker1", HOUR_MS)), ("worker1", FINISH)]
        for count, (host, step) in enumerate(zip(HOSTS, steps, strict=True), 2):
            self.kill(host)
            txid = self.submit(*step)["txid"]
            self.assertGreaterEqual(printed_entries("watch", count)[-1]["txid"], txid)
            self.start(host)
            self.leader()
        for host in HOSTS:
            file_of(host).write_text(file_of(host).read_text().replace('"viewer"', '"other"'))
        self.assertEqual(watch.wait(PATIENCE_S), 1)
        *answers, end = printed_entries("watch", 5)
        self.assertEqual([[job["state"] for job in one["answer"]["jobs"]] for one in answers],
                         [[], ["queued"], ["running"], ["finished"]])
        self.assertEqual(end["error"], "permission")


class Expiries(TimerStage):
    def test_the_tools_name_timers_and_expiries(self):
        self.init()
        leader = self.begin()
        self.submit("anna", JOB)
        set_by = self.submit("worker1", register("worker1", 1))["txid"]
        kept = self.submit("worker2", register("worker2", HOUR_MS))["txid"]
        expiry = self.wait_for_expiry("worker1", set_by, *ADMIN)

        eventually(lambda: expect_equal([metrics_of(one)["varve_replica_timers"] for one in HOSTS],
                                        [1, 1, 1], "the timers"))
        # An older copy of the metrics has one timer too.
        eventually(lambda: expect_equal(
            metrics_of(leader)["varve_replica_applied_txid"] >= max(kept, expiry["txid"]), True,
            "the leader's metrics are new"))
        metrics = metrics_of(leader)
        if metrics["varve_replica_epoch"] == expiry["epoch"]:  # each term counts from zero
            self.assertEqual(metrics["varve_replica_expired_timers_total"], 1)
            self.assertTrue(0 < metrics["varve_replica_expiry_late_seconds"] < PATIENCE_S)

        table = formats.transaction_table(Output([self.bin / "varve", "log", "cat", *ADMIN]).text)
        self.assertIn({key: expiry[key] for key in ("txid", "kind", "transaction")}, table)
        for key in "jobs/1", "workers/worker1", "workers_timers/worker1":
            causes = {one["txid"]: one["operations"] for one in self.explain(key, *ADMIN)}
            self.assertEqual(causes[expiry["txid"]], "expiry of workers: worker1")

        self.varve("report", *ADMIN, "--output", "report.html")
        [report] = re.findall(r"startReport\((\{.*)\);", Path("report.html").read_text())
        counts = {one["name"]: one["transactions"]
                  for one in formats.json_value(report)["operations"]}
        self.assertEqual(counts["expiry of workers"], 1)

        eventually(self.varve, "ha checkpoint", *ADMIN)
        image = eventually(self.varve, "image cat", *ADMIN).entries
        self.assertEqual([one["record"] for one in image if one["section"] == "workers_timers"],
                         [{"key": "worker2", "setBy": kept, "leaseMs": HOUR_MS}])

    def expire_alone(self, journal):
        self.init()
        options = self.start_alone(journal, "images")
        set_by = self.submit("worker1", register("worker1", 1), *options)["txid"]
        self.wait_for_expiry("worker1", set_by, journal)
        [renewal] = self.varve("call", *profile_of("worker1"), *options, {}).entries
        self.assertEqual(renewal["code"], 1)

    def test_a_lease_expires_in_a_directory(self):
        journal = f"file://{Path.cwd()}/journal"
        self.varve("journal format", journal)
        self.expire_alone(journal)

    def test_a_lease_expires_in_a_shared_directory(self):
        journal = f"shared://{Path.cwd()}/journal?elect=yes"
        Path("journal").mkdir()
        self.varve("journal format", journal)
        self.expire_alone(journal)

    def test_a_lease_expires_on_the_survivor_of_a_pair(self):
        pair = HOSTS[:2]
        self.init(hosts=pair)
        Path("arbiter").mkdir()
        for host in pair:
            configure(file_of(host), f'arbiter = "shared://{Path.cwd()}/arbiter"')
        leader = self.begin(pair)
        eventually(self.varve, "ha safe-to-stop", *ADMIN, leader)
        self.kill(leader)
        self.wait_for_expiry("worker1", self.submit("worker1", register("worker1", 1))["txid"],
                             *ADMIN)


class Copies(TimerStage):
    def test_copies_of_a_journal_keep_timers(self):
        """The image has a lease and a deadline. The log after it has an expiry and a lease."""
        self.init()
        self.begin()
        self.submit("worker1", register("worker1", HOUR_MS))
        self.submit("anna", JOB)
        self.submit("worker1", FINISH)
        eventually(self.varve, "ha checkpoint", *ADMIN)
        self.wait_for_expiry("worker2", self.submit("worker2", register("worker2", 1))["txid"],
                             *ADMIN)
        self.submit("worker2", register("worker2", HOUR_MS))

        def records(*journal):
            keys = "workers_timers/worker1", "workers_timers/worker2", "jobs_timers/1", "jobs/1"
            return [self.explain(key, *journal)[-1]["record"] for key in keys]
        original = records(*ADMIN)
        self.assertGreater(original[2]["deadlineUs"], original[3]["submittedUs"] + HOUR_MS * 1000)

        for folder in "restored", "json", "xml", "old", "moved", "move":
            Path(folder).mkdir()
        self.varve("backup", *ADMIN, "backup")
        self.kill(*HOSTS)
        self.varve("restore", "backup", "restored/journal")
        for form in "json", "xml":
            for part, folder in ("log", "journal"), ("image", "images"):
                Output([self.bin / "varve", part, "export", f"--{form}", f"restored/{folder}",
                        "--output", "export"])
                self.varve(f"{part} import", "export", f"{form}/{folder}")
        self.varve("restore", "backup", "old/journal")
        moved = f"shared://{Path.cwd()}/moved?elect=yes"
        self.varve("journal format", "--move-from", f"file://{Path.cwd()}/old/journal", moved)

        copies = {one: f"file://{Path.cwd()}/{one}/journal" for one in ("restored", "json", "xml")}
        for name, journal in (copies | {"move": moved}).items():
            with self.subTest(name):
                self.assertEqual(records(journal), original)
                options = self.start_alone(journal, f"{name}/images")
                for worker in "worker1", "worker2":
                    [renewal] = self.varve("call", *profile_of(worker), *options, {}).entries
                    self.assertEqual(renewal["code"], 0)
                self.kill("alone")


if __name__ == "__main__":
    main()
