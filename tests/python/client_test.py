#!/usr/bin/env -S python3 -B
"""client_test.py VARVE KV MANAGER PLAIN_SERVER [CASE]...: the package against real servers."""
import asyncio
import contextlib
import http.client
import http.server
import json
import os
import pickle
import re
import shutil
import signal
import subprocess
import sys
import threading
import time
import unittest
import warnings
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from unittest import mock

from harness import HOSTS, PATIENCE_S, TOP, ClusterTest, eventually, main  # it finds the package

import varve
from varve.integers import Types

VARVE, KV, MANAGER, PLAIN_SERVER = (Path(word).resolve() for word in sys.argv[1:5])


def put(key, value="v"):
    return {"put": {"key": key, "value": value}}


class Proxy(http.server.ThreadingHTTPServer):
    """Takes plain HTTP, and passes it on with TLS. `pages` replace the next responses to POSTs."""

    class Handler(http.server.BaseHTTPRequestHandler):
        protocol_version = "HTTP/1.1"

        def relay(self):
            body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
            with contextlib.closing(http.client.HTTPConnection("localhost")) as behind:
                behind.sock = self.server.connect()
                behind.request(self.command, self.path, body, dict(self.headers))
                response = behind.getresponse()
                status, data = response.status, response.read()
            headers = {name: value for name, value in response.getheaders() if "Varve" in name}
            self.server.requests.append(self.headers)
            if self.command == "POST" and self.server.pages:
                self.server.before_page()
                status, data, headers = self.server.pages.pop(0), b"<html>sorry</html>", {}
            self.send_response(status)
            if not self.server.keeps_connections:
                self.send_header("Connection", "close")
            for name, value in (headers | {"Content-Length": len(data)}).items():
                self.send_header(name, value)
            self.end_headers()
            self.wfile.write(data)

        do_GET = do_POST = relay

        def log_message(self, *_):
            pass

    def __init__(self, connect):
        super().__init__(("127.0.0.1", 0), self.Handler)
        self.connect, self.pages, self.requests = connect, [], []
        self.before_page, self.keeps_connections = lambda: None, True
        self.address = f"127.0.0.1:{self.server_port}"
        threading.Thread(target=self.serve_forever, daemon=True).start()


class WithClient(ClusterTest):
    program, names = KV, ["ann"]

    @classmethod
    def setUpClass(cls):
        cls.prepare(VARVE, cls.program, cls.names)
        cls.cluster.begin()

    def client(self, servers=None, folder=None, **options):
        profile = (folder or self.home / "cluster") / "ann/profile.toml"
        options = {"patience_s": PATIENCE_S} | options
        return self.enterContext(varve.Client.from_profile(profile, servers, **options))

    def proxy(self):
        proxy = self.enterContext(Proxy(lambda: self.link().socket))
        self.addCleanup(proxy.shutdown)
        return proxy

    def client_behind(self, proxy):
        return self.enterContext(varve.Client([proxy.address], patience_s=PATIENCE_S))


class Requests(WithClient):
    def test_it_writes_reads_and_watches(self):
        client = self.client()
        answers = client.watch({"get": "colour"})
        self.assertEqual(next(answers).code, 0)
        written = client.submit(put("colour", "grün\0"))
        self.assertEqual(next(answers).text, "grün\0")
        self.assertGreaterEqual(client.query({"get": "colour"}, written.txid).txid, written.txid)

    def test_a_refusal_says_why_and_that_nothing_has_happened(self):
        with self.assertRaisesRegex(varve.Refused, "kee: the schema has no such field") as caught:
            self.client().submit({"put": {"kee": "colour"}})
        error = pickle.loads(pickle.dumps(caught.exception))  # as a pool of processes does
        self.assertEqual((error.status, error.code, error.may_have_taken_effect),
                         (400, "invalid_argument", False))

    def test_each_method_refuses_what_is_not_one_message(self):
        client = self.client()
        for method in client.submit, client.query, client.call, client.watch:
            for message in [], [put("a") | {"b": 1}], [("get", "a")], (), set(), None, 7:
                self.assertRaisesRegex(TypeError, "expected one message", method, message)

    def test_a_write_behind_the_error_pages_of_a_proxy_takes_effect_once(self):
        proxy = self.proxy()
        client = self.enterContext(varve.Client([proxy.address], patience_s=PATIENCE_S))
        client.submit(put("once"))
        proxy.pages = [504, 502, 499, 200]
        self.assertEqual(client.submit({"erase": "once"}).code, 1)  # a second erase would give 0
        self.assertEqual(proxy.pages, [])

    def test_an_error_after_a_lost_response_says_that_the_write_may_have_taken_effect(self):
        proxy = self.proxy()
        client = self.enterContext(varve.Client([proxy.address], patience_s=PATIENCE_S))
        for ask, message, may in (client.submit, put("a"), True), (client.query, {}, False):
            proxy.pages = [504, 403]
            with self.assertRaises(varve.Refused) as caught:
                ask(message)
            self.assertIs(caught.exception.may_have_taken_effect, may)

    def test_it_numbers_its_writes_and_takes_a_new_name_only_after_a_write_in_doubt(self):
        proxy = self.proxy()
        client = self.client_behind(proxy)
        client.submit(put("a"))
        self.assertRaises(varve.Refused, client.submit, {"put": {"kee": "a"}})
        client.submit(put("a"))
        proxy.pages = [504, 403]
        self.assertRaises(varve.Refused, client.submit, put("a"))
        client.submit(put("a"))
        writes = [one for one in proxy.requests if "Varve-Client" in one]
        self.assertEqual([int(one["Varve-Number"]) for one in writes], [1, 2, 2, 3, 3, 1])
        self.assertEqual(len({one["Varve-Client"] for one in writes}), 2)
        self.assertFalse(any("Idempotency-Key" in one for one in writes))

    def test_a_child_and_its_parent_make_the_same_write_twice(self):
        client = self.client()
        client.submit(put("forked"))
        if (child := os.fork()) == 0:
            try:
                os._exit(client.submit({"erase": "forked"}).code)
            finally:
                os._exit(2)
        self.assertEqual(os.waitstatus_to_exitcode(os.waitpid(child, 0)[1]), 1)
        self.assertEqual(client.submit({"erase": "forked"}).code, 0)

    def test_children_and_the_threads_of_their_parent_go_on_over_their_own_connections(self):
        # Without patience a single broken connection raises.
        client, stops = self.client(patience_s=0, attempt_s=PATIENCE_S), threading.Event()
        client.submit(put("before"))
        answers = client.watch({"get": "after"})
        next(answers)

        def ask():
            while not stops.wait(0.002):
                self.assertEqual(client.query({"get": "before"}).code, 1)

        with ThreadPoolExecutor(4) as threads, contextlib.ExitStack() as at_end:
            at_end.callback(client.close)
            at_end.callback(stops.set)
            watching = threads.submit(next, answers)
            asking = [threads.submit(ask) for _ in range(3)]
            for _ in range(40):
                with warnings.catch_warnings(action="ignore", category=DeprecationWarning):
                    child = os.fork()
                if child == 0:
                    try:
                        signal.alarm(PATIENCE_S)
                        with client:
                            code = client.query({"get": "before"}).code
                        os._exit(code)
                    finally:
                        os._exit(2)
                self.assertEqual(os.waitstatus_to_exitcode(os.waitpid(child, 0)[1]), 1)
            client.submit(put("after"))
            self.assertEqual(watching.result(PATIENCE_S).text, "v")
            stops.set()
            for one in asking:
                one.result()

    def test_a_body_above_the_limit_is_refused(self):
        with self.assertRaises(varve.Refused) as caught:
            self.client().submit(put("large", "x" * (8 << 20)))
        self.assertEqual(caught.exception.status, 413)

    def test_tasks_write_exactly_once_and_watch_through_a_killed_leader(self):
        async def write(client, task):
            for turn in range(10):
                await client.submit(put(f"task{task}"))
                if (task, turn) == (0, 3):
                    self.cluster.kill(leader)
                self.assertEqual((await client.submit({"erase": f"task{task}"})).code, 1)

        async def run():
            async with varve.AsyncClient.from_profile(self.home / "cluster/ann/profile.toml",
                                                      patience_s=PATIENCE_S) as client:
                answers = client.watch({"get": "tasks"})
                self.assertEqual((await anext(answers)).code, 0)
                change = asyncio.ensure_future(anext(answers))
                await asyncio.gather(*(write(client, task) for task in range(8)))
                await client.submit(put("tasks", "done"))
                self.assertEqual((await change).text, "done")

        leader = self.cluster.leader()
        self.addCleanup(self.cluster.leader)
        self.addCleanup(self.cluster.start, leader)
        asyncio.run(run())

    def test_a_write_takes_effect_at_most_once_when_the_servers_forget_its_client(self):
        def crowd():
            links = [self.link() for _ in range(256)]
            for turn in range(257):  # the servers remember 65,536 clients
                for index, link in enumerate(links):
                    link.send("submit", {"erase": "none"}, f"Varve-Client: {turn}-{index}",
                              "Varve-Number: 1")
                for link in links:
                    self.ok(link.receive())

        proxy = self.proxy()
        new, idle, unlucky = (self.enterContext(varve.Client([proxy.address], attempt_s=PATIENCE_S,
                                                             patience_s=2 * PATIENCE_S))
                              for _ in range(3))
        idle.submit(put("idle"))
        unlucky.submit(put("unlucky"))
        proxy.pages, proxy.before_page = [504], crowd
        with self.assertRaisesRegex(varve.Refused, "forgotten") as caught:
            new.submit(put("new"))
        self.assertTrue(caught.exception.may_have_taken_effect)
        with mock.patch("varve.operations.APPLIED_AGE_MAX_S", PATIENCE_S):
            self.assertEqual(idle.submit({"erase": "idle"}).code, 1)
        proxy.pages, proxy.before_page = [504], lambda: None
        with mock.patch("varve.operations.APPLIED_AGE_MAX_S", 0):
            self.assertEqual(unlucky.submit({"erase": "unlucky"}).code, 1)
        self.assertEqual(new.submit({"erase": "new"}).code, 1)

    def test_a_write_that_reaches_no_server_has_no_effect(self):
        proxy = self.proxy()
        client = self.enterContext(varve.Client([proxy.address], patience_s=0,
                                                attempt_s=PATIENCE_S))
        proxy.keeps_connections = False
        client.submit(put("a"))
        proxy.shutdown()
        proxy.server_close()
        with self.assertRaises(varve.Unavailable) as caught:
            client.submit(put("a"))
        self.assertFalse(caught.exception.may_have_taken_effect)

    def test_threads_write_exactly_once_through_a_killed_and_a_frozen_leader(self):
        client, stops = self.client(attempt_s=1), threading.Event()
        rounds = [0] * 4

        def write(thread):
            while not stops.is_set():
                client.submit(put(f"thread{thread}"))
                self.assertEqual(client.submit({"erase": f"thread{thread}"}).code, 1)
                rounds[thread] += 1

        def all_go_on():
            wanted = max(rounds) + 3
            eventually(lambda: min(rounds) >= wanted or any(one.done() for one in writing))

        with ThreadPoolExecutor(len(rounds)) as threads, contextlib.ExitStack() as at_end:
            at_end.callback(stops.set)
            writing = [threads.submit(write, thread) for thread in range(len(rounds))]
            all_go_on()
            self.cluster.kill(leader := self.cluster.leader())
            all_go_on()
            self.cluster.start(leader)
            frozen = self.cluster.processes[self.cluster.leader()]
            frozen.send_signal(signal.SIGSTOP)
            at_end.callback(frozen.send_signal, signal.SIGCONT)
            all_go_on()
        for one in writing:
            one.result()
        self.cluster.leader()

    def test_it_refuses_a_host_as_soon_as_its_file_revokes_that_host(self):
        copy = self.home / "copy"  # the servers hear nothing of it
        shutil.copytree(self.home / "cluster", copy, ignore=shutil.ignore_patterns("data"))
        old, good = (self.client([server], copy, patience_s=0, attempt_s=PATIENCE_S)
                     for server in self.cluster.servers[:2])
        old.query({})
        self.cluster.varve("cluster", "revoke", "--dir", copy, HOSTS[0])
        with self.assertRaisesRegex(varve.Unavailable, "revoked") as caught:
            old.submit(put("a"))
        self.assertFalse(caught.exception.may_have_taken_effect)
        good.query({})

    def test_it_trusts_no_authority_of_the_system(self):
        ours, other = self.home / "cluster/ann", self.home / "other"
        self.cluster.varve("cluster", "init", "--dir", other, "x.localhost")
        tls = varve.Tls(ours / "client.pem", ours / "client.key", other / "authorities.pem")
        with (mock.patch.dict(os.environ, SSL_CERT_FILE=str(ours / "authorities.pem")),
              varve.Client(self.cluster.servers[:1], tls, patience_s=0,
                           attempt_s=PATIENCE_S) as client):
            self.assertRaisesRegex(varve.Unavailable, "CERTIFICATE_VERIFY_FAILED", client.query, {})

    def test_the_example_of_its_page_runs(self):
        page = (TOP / "docs/programming/python.md").read_text()
        python = os.environ.get("VARVE_TEST_PYTHON", sys.executable)
        blocking, of_asyncio = re.findall(r"```python\n(import .*?)```", page, re.DOTALL)
        for example, output in (blocking, "green\ngreen\nred\n"), (of_asyncio, "blue\n"):
            done = subprocess.run([python, "-c", example.replace("billing", "ann")], cwd=self.home,
                                  capture_output=True, text=True, timeout=PATIENCE_S)
            self.assertEqual((done.stdout, done.stderr), (output, ""))

    def test_a_wrong_file_or_address_is_named_at_once(self):
        folder = self.home / "cluster/ann"
        pem, key, authorities = (folder / name
                                 for name in ("client.pem", "client.key", "authorities.pem"))
        for text, *words in (
                ("must be on loopback", ["host.example:1"]), ("HOST:PORT", "localhost:1"),
                ("HOST:PORT", ["https://localhost:1"]), ("HOST:PORT", ["localhost"]),
                ("authorities .*client.key", ["localhost:1"], varve.Tls(pem, key, key)),
                ("with its key .*client.pem", ["localhost:1"], varve.Tls(pem, pem, authorities))):
            self.assertRaisesRegex(ValueError, text, varve.Client, *words)
        saved = folder / "saved.toml"
        saved.write_text((folder / "profile.toml").read_text(), "utf-8-sig", newline="\r\n")
        self.enterContext(varve.Client.from_profile(saved)).query({})
        saved.write_text((folder / "profile.toml").read_text(), "utf-16")
        self.assertRaisesRegex(ValueError, "saved.toml.*UTF-8", varve.Client.from_profile, saved)


class Changes(WithClient):
    def test_it_follows_a_change_of_the_ca(self):
        client = self.client()
        for stage in ["trust"], ["sign", "--new-keys"], ["finish"]:
            client.submit(put(stage[0]))
            self.cluster.varve("cluster", "change-ca", "--stage", *stage)
            self.stop(*HOSTS)  # no open connection can hide an old certificate
            self.cluster.start(*HOSTS)
        self.assertEqual(client.query({"get": "trust"}).code, 1)

    def test_it_keeps_its_certificate_while_the_new_files_do_not_fit(self):
        client, key = self.client(), self.home / "cluster/ann/client.key"
        self.addCleanup(key.write_bytes, key.read_bytes())
        key.write_text("half written")
        with self.assertLogs("varve", "WARNING"):
            client.query({})

    def test_it_tells_of_a_restore(self):
        client = self.client()
        client.submit(put("saved"))
        self.cluster.varve("backup", self.home / "backup")
        client.submit(put("lost"))
        self.stop(*HOSTS)
        for host in HOSTS:
            shutil.rmtree(self.home / "cluster" / host / "data")
        self.cluster.start(*HOSTS)
        eventually(lambda: all("waiting" in (self.home / f"{host}.log").read_text()[-400:]
                               for host in HOSTS))
        journal = re.search('"(quorum.*)"', (self.home / "cluster/profile.toml").read_text())[1]
        self.cluster.varve("restore", self.home / "backup", journal)
        self.cluster.leader()
        with self.assertRaises(varve.JournalChanged) as caught:
            client.submit(put("late"))
        self.assertFalse(caught.exception.may_have_taken_effect)
        fresh = self.client()
        self.assertEqual([fresh.query({"get": key}).code for key in ("saved", "lost", "late")],
                         [1, 0, 0])


class Integers(WithClient):
    program = MANAGER

    def test_it_takes_integers_of_64_bits_by_the_servers_own_document(self):
        client = self.client()
        self.assertEqual(client.query({"job": 2**64 - 1}).answer["jobs"], [])
        number = int(client.submit({"submit": {"user": "ann", "command": [str(2**60)]}}).text)
        [job] = client.query({"job": number}).answer["jobs"]
        self.assertEqual((job["id"], job["command"]), (number, [str(2**60)]))
        document = self.link().write(b"GET /v1/openapi.json HTTP/1.1\r\n\r\n").receive().body
        types = Types(json.loads(document))
        job |= {"id": str(2**64 - 1), "submittedUs": str(-2**63)}
        self.assertTrue(types.unquote("query", {"jobs": [job]}))
        self.assertEqual((job["id"], job["submittedUs"], job["command"]),
                         (2**64 - 1, -2**63, [str(2**60)]))
        self.assertFalse(types.unquote("query", {"jobs": [{"newField": "1"}]}))


class Leases(WithClient):
    program, names = MANAGER, ["worker1"]

    def test_keep_lease_outlasts_the_lease_and_an_outage_and_ends_with_the_lease(self):
        profile = self.home / "cluster/worker1/profile.toml"
        user = self.enterContext(varve.Client.from_profile(profile, patience_s=PATIENCE_S))
        worker = self.enterContext(varve.Client.from_profile(profile, patience_s=0))
        self.assertEqual(list(worker.keep_lease({}, 8)), [])
        user.submit({"register": {"name": "worker1", "leaseMs": 8000}})
        renewals, end = worker.keep_lease({}, 8, every_s=0.5), time.monotonic() + 9
        while time.monotonic() < end:
            self.assertEqual(next(renewals).answer["jobs"], [])
        self.cluster.kill(*HOSTS)
        with ThreadPoolExecutor(1) as threads:
            renewal = threads.submit(next, renewals)
            self.cluster.start(*HOSTS)
        self.assertEqual(renewal.result().code, 0)
        user.submit({"register": {"name": "worker1", "leaseMs": 1}})
        self.assertTrue(all(reply.code == 0 for reply in renewals))
        self.assertEqual(user.call({}).code, 1)


class WithoutSchema(WithClient):
    program = PLAIN_SERVER

    def test_it_sends_and_gets_bytes(self):
        client, data = self.client(), bytes(range(256))
        answers = client.watch(b"")
        next(answers)
        self.assertEqual(client.submit(data).code, 256)
        self.assertEqual(next(answers).data, data)
        self.assertEqual(client.call("é").text, "é")
        self.assertEqual(client.submit(bytes(1_000_000)).code, 1_000_000)
        self.assertEqual(client.query("bytes 4000000").data, b"x" * 4_000_000)

    def runs_of(self, message):
        return sum((self.home / f"{host}.log").read_text().count(message) for host in HOSTS)

    def test_a_slow_query_or_call_runs_once_at_each_kind_of_replica(self):
        with ThreadPoolExecutor(2 * len(HOSTS)) as threads:
            asked = []
            for first in range(len(HOSTS)):
                client = self.client((2 * self.cluster.servers)[first:first + 3], attempt_s=2)
                asked += (threads.submit(ask, "sleep 4001") for ask in (client.query, client.call))
        for one in asked:
            one.result()
        self.assertEqual(self.runs_of("sleep 4001"), len(asked))

    def test_it_leaves_a_server_that_freezes_within_a_query(self):
        first = next(index for index, host in enumerate(HOSTS) if host != self.cluster.leader())
        client = self.client((2 * self.cluster.servers)[first:first + 3], attempt_s=2)
        frozen = self.cluster.processes[HOSTS[first]]
        self.addCleanup(frozen.send_signal, signal.SIGCONT)
        with ThreadPoolExecutor(1) as threads:
            asked = threads.submit(client.query, "sleep 3002")
            eventually(lambda: self.runs_of("sleep 3002"))
            frozen.send_signal(signal.SIGSTOP)
        asked.result()
        self.assertEqual(self.runs_of("sleep 3002"), 2)

    def test_heartbeats_do_not_prolong_the_patience(self):
        client = self.client(patience_s=1, attempt_s=2)
        self.assertRaises(varve.Unavailable, client.query, "sleep 6003")
        self.assertEqual(self.runs_of("sleep 6003"), 1)


class Version(unittest.TestCase):
    def test_the_package_has_the_version_of_the_project(self):
        version = re.search('VARVE_VERSION (".*")', (TOP / "include/varve/version.h").read_text())
        self.assertIn(f"\nversion = {version[1]}\n", (TOP / "python/pyproject.toml").read_text())


if __name__ == "__main__":
    main(sys.argv[5:])
