#!/usr/bin/env -S python3 -B
"""Records and changes of the example resource manager, by the tool, by HTTP and from Python."""
import asyncio
import json

from checks import PATIENCE_S
from stage import ADMIN, HOSTS, Output, Stage, main, page_of, printed_entries, profile_of, request
from varve import AsyncClient, Client, Refused

JOB = {"submit": {"user": "anna", "command": ["echo", "<b>zoë</b>"]}}
SIZES = {"counters": 1, "jobs": 3, "jobs_timers": 0, "workers": 0, "workers_timers": 0}


def client_of(name, kind=Client):
    return kind.from_profile(profile_of(name)[1], patience_s=PATIENCE_S)


class Records(Stage):
    def setUp(self):
        super().setUp()
        self.init()
        self.varve("cluster client", "--read-log", "auditor")
        self.first_leader = self.begin()
        self.txids = [self.submit("anna", JOB)["txid"] for _ in range(3)]

    def test_the_tool_lists_gets_and_follows(self):
        listed = Output([self.bin / "varve", "state", "list", *ADMIN]).text
        self.assertEqual(listed.splitlines()[:2],
                         ["counters        1 record", "jobs            3 records"])
        [job] = self.varve("state get", *ADMIN, "jobs", 2).entries
        self.assertEqual((job["id"], job["command"]), (2, JOB["submit"]["command"]))
        self.assertEqual(self.varve("state get", *ADMIN, "counters").entries, [{"lastJob": 3}])
        self.assertIn("no record", self.varve("state get", *ADMIN, "jobs", 9, status=1).errors)
        self.assertIn("it has counters, jobs,",
                      self.varve("state cat", *ADMIN, "job", status=2).errors)
        rest = self.varve("state cat", *profile_of("auditor"), "jobs", "--after", 1).entries
        self.assertEqual([one["key"] for one in rest], [2, 3])

        follower = self.follow("first", "state follow", *ADMIN, "jobs")
        start, copy, position = printed_entries("first", 3)[:3]
        self.assertEqual((start, copy["copy"], len(copy["changes"]), position["exact"]),
                         ({"starts_over": True}, True, 3, True))
        follower.kill()
        self.kill(self.first_leader)
        txid = self.submit("anna", JOB)["txid"]
        self.follow("second", "state follow", *ADMIN, "jobs", "--cursor", position["cursor"])
        change = printed_entries("second", 1)[0]
        self.assertEqual((change["txid"], change["submitter"], change["changes"][0]["key"]),
                         (txid, "anna", 4))

    def test_python_reads_and_follows_an_expiry(self):
        with client_of("auditor") as client:
            self.assertEqual(client.maps(), SIZES)
            self.assertEqual((client.get("jobs", 3)["id"], client.get("jobs", 4)), (3, None))
            self.assertEqual(client.get("counters"), {"lastJob": 3})
            self.assertEqual([key for key, _ in client.records("jobs", after=1)], [2, 3])
            batches = client.changes(maps=["workers"])
            first = next(batches)
            self.assertEqual((first.starts_over, first.is_exact, list(first)), (True, True, []))
            self.submit("worker1", {"register": {"name": "worker1", "leaseMs": 100}})
            seen = (one for batch in batches for one in batch.transactions)
            put, expiry = next(seen), next(seen)
        self.assertEqual((put.submitter, expiry.submitter), ("worker1", ""))
        self.assertLess(put.time, expiry.time)
        self.assertEqual([(one.key, one.is_erased, one.record["leaseMs"])
                          for one in put.changes + expiry.changes],
                         [("worker1", False, 100), ("worker1", True, 100)])

        async def read():
            async with client_of("auditor", AsyncClient) as client:
                batch = await anext(client.changes(first.cursor, maps=["workers"]))
                keys = [key async for key, _ in client.records("jobs")]
                return batch.transactions[0], keys, await client.get("jobs", 9), await client.maps()
        self.assertEqual(asyncio.run(read()), (put, [1, 2, 3], None, SIZES))

    def test_http_pages_and_refuses(self):
        def ask(route, body, client="auditor"):
            status, _, text = request(client, HOSTS[0], route, json.dumps(body))
            return status, json.loads(text)

        _, page = ask(f"records?at_least={self.txids[-1]}", {"map": "jobs", "limit": 2})
        _, last = ask("records", {"map": "jobs", "next": page["next"]})
        self.assertEqual([one["key"] for one in page["records"] + last["records"]], [1, 2, 3])
        self.assertNotIn("next", last)
        cursor = ask("changes", {})[1]["cursor"]
        self.assertEqual(ask("changes", {"cursor": cursor, "wait": 0})[1]["transactions"], [])
        self.assertEqual(ask("changes", {"cursor": cursor, "maps": ["jobs"]})[0], 410)
        for route, body, cause in (("records", {}, "map"), ("maps", {"map": "jobs"}, "no such"),
                                   ("records", {"map": "jobs", "limit": 100_001}, "100000"),
                                   ("records", {"map": "jobs", "limit": 0}, "limit"),
                                   ("records", {"map": "jobs", "key": "x"}, "does not fit"),
                                   ("records", {"map": "jobs", "next": "zz"}, "next"),
                                   ("records", {"map": "jobs", "key": 1, "after": 1}, "either"),
                                   ("changes", {"cursor": cursor[:-2]}, "cursor"),
                                   ("changes", {"wait": 21}, "wait"), ("changes", [], "object")):
            with self.subTest(route=route, body=body):
                status, error = ask(route, body)
                self.assertEqual(status, 400)
                self.assertIn(cause, error["text"])
        # The refusal does not even tell whether the map exists.
        refusals = [ask(route, body, "anna") for route, body in (
            ("maps", {}), ("records", {"map": "jobs"}), ("records", {"map": "x"}), ("changes", {}))]
        self.assertEqual(refusals, [(403, refusals[0][1])] * 4)
        with client_of("anna") as client, self.assertRaisesRegex(Refused, "--read-log"):
            next(client.changes())
        self.assertIn("--read-log", self.varve("state list", *profile_of("anna"), status=1).errors)
        maps = json.loads(page_of(HOSTS[0], "/status"))["maps"]
        self.assertEqual({one["name"] for one in maps}, set(SIZES))


if __name__ == "__main__":
    main()
