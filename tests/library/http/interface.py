#!/usr/bin/env -S python3 -B
"""docs/reference/http.md, with real servers: interface.py VARVE MANAGER PLAIN_SERVER [CASE]..."""
import contextlib
import importlib
import json
import os
import re
import select
import shlex
import shutil
import socket
import ssl
import subprocess
import sys
import tempfile
import time
import tomllib
import unittest
import urllib.request
import uuid
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from harness import EXAMPLE, HOSTS, PATIENCE_S, ClusterTest, Link, eventually, head, main

VARVE, MANAGER, PLAIN_SERVER = (Path(word).resolve() for word in sys.argv[1:4])
MIB = 1 << 20
NO_JOB = {"job": 0}


def job(user="ann", **fields):
    """No worker has room for it."""
    return {"submit": {"user": user, "cores": 1000} | fields}


def numbered(client, number):
    return f"Varve-Client: {client}", f"Varve-Number: {number}"


def chunks(*parts):
    return b"".join(b"%x\r\n%s\r\n" % (len(part), part) for part in (*parts, b""))


class WithSchema(ClusterTest):
    @classmethod
    def setUpClass(cls):
        cls.prepare(VARVE, MANAGER, ["ann", "bob", "eve", "lost", "demoted", "worker1", "worker2"],
                    "--balancer", "lb.test")
        cls.cluster.varve("cluster", "client", "--read", "reader")
        cls.cluster.varve("cluster", "client", "--write", "writer")
        cls.begin()

    def submit(self):
        return int(self.ok(self.link().ask("submit", job()))["data"])

    @contextlib.contextmanager
    def new_jobs(self, count):
        before = self.submit()
        yield
        self.assertEqual(self.submit() - before - 1, count)

    @contextlib.contextmanager
    def nothing_logged(self):
        before = self.ok(self.link().ask("query", NO_JOB))["txid"]
        yield
        after = self.ok(self.link().ask("query", NO_JOB))["txid"]
        if after > before:  # the leader logs its checksums after each write
            logged = self.cluster.varve("log", "cat", "--json", "--from", before + 1, "--to", after)
            kinds = {json.loads(line)["kind"] for line in logged.splitlines()}
            self.assertEqual(kinds, {"checksums"})

    def waiting(self, link, question):
        tag = self.ok(link.ask("query", question))["tag"]
        return link.send(f"query?tag={tag}&wait=300", question)

    def test_the_printed_curl_line_works(self):
        [line] = re.findall(r"(?m)^[# ]*(curl .*openapi.json)$", self.cluster.steps)
        document = json.loads(self.cluster.run(*shlex.split(line), "-sS", "--noproxy", "*"))
        self.assertEqual(set(document["paths"]), {"/v1/submit", "/v1/query", "/v1/call",
                                                  "/v1/maps", "/v1/records", "/v1/changes"})
        self.assertEqual(set(document["components"]["schemas"]["Operation"]["properties"]),
                         {"register", "submit", "finish", "submitGang"})

    def test_each_response_names_the_journal_and_a_request_can_demand_it(self):
        link = self.link()
        journal = self.ok(link.ask("query", NO_JOB)).headers["Varve-Journal"]
        self.assertIn(journal, self.cluster.varve("journal", "status", "--json"))
        for host in HOSTS:
            self.ok(self.link(host=host).ask("query", NO_JOB, f"Varve-Journal: {journal}",
                                             "Varve-Lineage: 0"))
        with self.nothing_logged():
            for demand, status in ((f"Varve-Journal: {'0' * 31}1", 412), ("Varve-Lineage: 1", 412),
                                   ("Varve-Journal: main", 400), ("Varve-Lineage: -1", 400)):
                for route, body in (("submit", job()), ("query", NO_JOB), ("call", {})):
                    response = link.ask(route, body, demand)
                    self.refused(response, status, "restored" if status == 412 else "Varve-")
                    self.assertEqual((response.headers["Varve-Journal"],
                                      response.headers["Varve-Lineage"]), (journal, "0"))

    def test_each_replica_takes_each_route(self):
        self.ok(self.link("worker1").ask(
            "submit", {"register": {"name": "worker1", "leaseMs": 3_600_000}}))
        links = [self.link(host=host) for host in HOSTS]
        for host, link in zip(HOSTS, links, strict=True):
            command = [host, 'zoë"\\\n\0😀']
            done = self.ok(link.ask("submit", job(command=command, cores=0)))
            for other in links:
                for route in ("query", f"query?at_least={done['txid']}"):
                    read = self.ok(other.ask(route, {"job": done["data"]}))  # 64 bits as a text
                    self.assertEqual(read["answer"]["jobs"][0]["command"], command)
                    self.assertGreaterEqual(read["txid"], done["txid"])
            with self.nothing_logged():
                orders = self.ok(self.link("worker1", host).ask("call", {}))
                self.assertEqual(orders["answer"]["jobs"][-1]["command"], command)
                self.assertEqual(self.ok(link.ask("call", {}))["code"], 1)  # ann has no lease
            self.assertEqual(link.ask("openapi.json", b"", method="GET")["openapi"], "3.1.0")
        printed = self.cluster.varve("call", "--json", "--profile", "cluster/worker1/profile.toml",
                                     "--timeout", PATIENCE_S, "{}")
        self.assertEqual(json.loads(printed)["answer"], orders["answer"])

    def test_a_numbered_write_takes_effect_once(self):
        client, links = uuid.uuid4(), [self.link(host=host) for host in HOSTS]
        with self.new_jobs(5):
            for number in (1, 2, 3, 4, 5, 2):
                for link in links:
                    link.send("submit", job(), *numbered(client, number))
                self.assertEqual(len({self.ok(link.receive()).body for link in links}), 1)

    def test_a_number_after_a_gap_or_a_forgotten_one_is_refused(self):
        client, link = uuid.uuid4(), self.link()
        with self.new_jobs(65):
            for number in range(1, 66):
                self.ok(link.ask("submit", job(), *numbered(client, number)))
            for link in (self.link(host=host) for host in HOSTS):
                self.refused(link.ask("submit", job(), *numbered(client, 67)), 409, "is 66")
                self.refused(link.ask("submit", job(), *numbered(client, 1)), 410, "number 1 ")

    def test_a_key_names_one_write_of_one_certificate(self):
        key = f"Idempotency-Key: {uuid.uuid4()}"
        with self.new_jobs(2):
            first = self.ok(self.link().ask("submit", job(), key))
            for link in (self.link(host=host) for host in HOSTS):
                self.assertEqual(self.ok(link.ask("submit", job(), key)).body, first.body)
                self.refused(link.ask("submit", job(cores=7), key), 422, "another request")
                self.refused(link.ask("submit", job(coers=7), key), 422, "coers", True)
                respelt = b'{ "submit": {"cores": 1000, "user": "\\u0061nn", "memoryMib": 0} }'
                self.assertEqual(self.ok(link.ask("submit", respelt, key)).body, first.body)
            self.ok(self.link("bob").ask("submit", job("bob"), key))
            self.refused(self.link().ask("submit", job(), key + "k" * 255), 400, "Idempotency-Key")

    def test_a_header_that_cannot_protect_a_write_is_refused(self):
        with self.new_jobs(0):
            for name in ("Idempotency-Key", "Varve-Client", "Varve-Journal", "Varve-Lineage"):
                self.refused(self.link().ask("submit", job(), f"{name.upper()}: "), 400, name)
            self.refused(self.link().ask("submit", job(), "Varve-Number:"), 400, "Varve-Client")
            both = ("Idempotency-Key: 1", *numbered(str(uuid.uuid4()), 1))
            self.refused(self.link().ask("submit", job(), *both), 400, "Idempotency-Key")
            self.refused(self.link().ask("submit", job(), "Varve-Since: 1"), 400, "Varve-Client")
            for since in ("", "-1", "then", 2**64 - 1):
                lines = (f"Varve-Since: {since}", *numbered(uuid.uuid4(), 1))
                self.refused(self.link().ask("submit", job(), *lines), 400, "Varve-Since")

    def test_a_doubled_header_or_parameter_is_refused(self):
        key, link = uuid.uuid4(), self.link()
        with self.new_jobs(0):
            for line in (f"Idempotency-Key: {key}", *numbered(key, 1), "Varve-Since: 1",
                         "Varve-Lineage: 0", "Varve-Journal: 0", "Varve-Heartbeats: 10,1"):
                name = line.partition(":")[0]
                may_be_retry = name in ("Idempotency-Key", "Varve-Number")
                for again in line, line.lower(), f"{name}: other", f"{name}:":
                    self.refused(link.ask("submit", job(), line, again), 400,
                                 f"{name}: expected this header only once", may_be_retry)
            joined = link.ask("submit", job(), f"Idempotency-Key: {key}, {key}")
            self.refused(joined, 400, "only once", True)
        self.refused(link.ask("query?at_least=1&at_least=2", NO_JOB), 400, "at_least: expected")
        lengths = head("call", "Content-Length: 2", "Content-Length: 3")
        self.refused(self.link().write(lengths + b"{} ").receive(), 400, "Content-Length")

    def test_each_certificate_has_its_own_numbers(self):
        with self.new_jobs(2):
            for name in ("ann", "bob"):
                self.ok(self.link(name).ask("submit", job(name), *numbered("same", 1)))

    def test_a_wait_ends_at_a_change_of_its_own_answer(self):
        number = self.submit() + 2
        links = [self.waiting(self.link(host=host), {"job": number}) for host in HOSTS]
        self.submit()
        self.assertEqual(select.select([link.socket for link in links], [], [], 0.2)[0], [])
        self.submit()
        for link in links:
            self.assertEqual(self.ok(link.receive())["answer"]["jobs"][0]["id"], number)

    def test_a_wait_without_a_change_gives_the_same_answer(self):
        link, question = self.link(), {"job": self.submit()}
        first = self.ok(self.link(host=HOSTS[1]).ask("query", question))
        tag = first["tag"]
        for parameters in (f"tag={tag}&wait=0", f"tag={tag}&wait=1", f"tag={'1' * 16}&wait=300"):
            again = link.ask(f"query?{parameters}", question)
            self.assertEqual((again["answer"], again["tag"]), (first["answer"], tag))

    def test_each_route_needs_its_right(self):
        with self.nothing_logged():
            for host in HOSTS:
                reader, writer = self.link("reader", host), self.link("writer", host)
                self.refused(reader.ask("submit", job("reader")), 403, "writers")
                self.refused(reader.ask("call", {}), 403, "writers")
                self.refused(writer.ask("query", NO_JOB), 403, "readers")
                self.ok(reader.ask("query", NO_JOB))
                self.ok(writer.ask("call", {}))

    def test_a_client_needs_a_certificate(self):
        tls = ssl.create_default_context(cafile=self.home / "cluster/authorities.pem")
        name, port = self.cluster.servers[0].split(":")
        plain = socket.create_connection(("127.0.0.1", int(port)), PATIENCE_S)
        with (self.assertRaisesRegex(ssl.SSLError, "CERTIFICATE_REQUIRED"),
              tls.wrap_socket(plain, server_hostname=name) as link):
            link.recv(1)

    def test_a_worker_cannot_act_as_another(self):
        with self.nothing_logged():
            for link in (self.link("worker2", host) for host in HOSTS):
                for operation in ({"register": {"name": "worker1"}}, job(), job("worker2"),
                                  {"register": {"name": "worker2\0"}},
                                  {"finish": {"id": 1, "worker": "worker1"}}):
                    for lines in ((), numbered("worker", 1)):
                        self.refused(link.ask("submit", operation, *lines), 422, "themselves")

    def test_a_lost_key_or_right_ends_open_connections(self):
        shutil.copytree(self.home / "cluster/lost", self.home / "cluster/old-key")
        question = {"job": self.submit() + 1}
        peers = [(name, host) for name in ("old-key", "demoted") for host in HOSTS]
        waiting = [self.waiting(self.link(*peer), question) for peer in peers]
        idle, innocent = [self.link(*peer) for peer in peers], self.link()
        for link in (*idle, innocent):
            self.ok(link.ask("query", question))
        self.cluster.varve("cluster", "revoke", "lost")
        self.cluster.varve("cluster", "client", "--write", "demoted")
        for link in idle:
            link.socket.settimeout(PATIENCE_S / 2)  # each idle connection ends after 120 s
            self.assertTrue(link.ends())
        self.ok(innocent.ask("submit", job()))
        for link in waiting:
            self.assertTrue(link.ends())
        with self.assertRaisesRegex(ssl.SSLError, "REVOKED"):
            self.link("old-key").socket.recv(1)
        self.refused(self.link("demoted").ask("query", question), 403, "readers")
        self.ok(self.link("lost").ask("query", question))

    def test_a_worker_below_a_domain_needs_no_change_on_the_hosts(self):
        def varve(*words):
            return subprocess.run([VARVE, *words], cwd=self.home, capture_output=True,
                                  timeout=PATIENCE_S).returncode

        name, make = "worker9.fleet", ("cluster", "client", "--write", "--below", "Fleet")
        self.cluster.varve(*make, "worker8.fleet")
        for host in HOSTS:
            eventually(lambda at=host: self.link("worker8.fleet", at).ask("call", {}).status == 200)
        files = [self.cluster.file_of(host).read_text() for host in HOSTS]
        self.cluster.varve(*make, name, *(f"w{i}.fleet" for i in range(60)))
        self.cluster.varve(*make, name)
        for bad in ((*make, "other"), (*make[:-1], "", name),
                    (*make[:2], "--read", *make[3:], name)):
            self.assertEqual(varve(*bad), 2, bad)
        self.assertEqual([self.cluster.file_of(host).read_text() for host in HOSTS], files)
        link, profile = self.link(name), ("--profile", f"cluster/{name}/profile.toml")
        self.ok(link.ask("submit", {"finish": {"worker": name}}))
        self.refused(link.ask("query", NO_JOB), 403, "readers")
        printed = self.cluster.varve("call", "--json", *profile, "{}")
        self.assertEqual(json.loads(printed)["code"], 1)
        self.assertEqual(varve("ha", "wait-active", *profile), 0)
        self.assertNotEqual(varve("log", "cat", *profile), 0)
        self.cluster.varve("cluster", "remove", name)
        link.socket.settimeout(PATIENCE_S / 2)
        self.assertTrue(link.ends())
        self.ok(self.link("w59.fleet").ask("call", {}))

    def test_a_bad_body_is_refused_by_its_field(self):
        link = self.link()
        with self.nothing_logged():
            for route, body, text in [
                *(("submit", job(cores=bad), "cores") for bad in (-1, 1 << 32, 1.5, "1", None, [])),
                *(("query", {"job": bad}, "job") for bad in (1 << 64, "", "1x", True, {})),
                ("submit", job(colour=1), "colour"),
                ("submit", job(user=7), "user"),
                ("submit", job(state="asleep"), "state"),
                ("submit", job(command="ls"), "command"),
                ("submit", job(command=["ls", 1]), "command: item 2"),
                ("submit", job() | {"finish": {}}, "finish"),
                ("submit", {}, "register, submit, finish"),
                ("submit", [], "object"),
                ("submit", {"a" + "é" * 200: 1}, "aéé"),
                ("submit", b'{"submit":{"user":"ann","user":"ann"}}', "user"),
                ("submit", b'{"submit":{"user":"\xff"}}', "UTF-8"),
                ("submit", b'{"submit":{"user":"ann"}}x', "character 26"),
                ("submit", b'{"submit":{"user":"ann"}}\0x', "character 26"),
                ("submit", b'{"submit":', "malformed"),
                ("submit", b"", "malformed"),
                ("submit", b"[" * MIB, "more than 100 levels"),
                ("query", {"list": {"limit": 256}}, "list: limit"),
                ("call", {"load": 1}, "load"),
            ]:
                with self.subTest(body=str(body)[:80]):
                    self.refused(link.ask(route, body), 400, text)

    def test_a_bad_head_is_refused_by_its_field(self):
        link = self.link()
        with self.nothing_logged():
            for pair in ("wait=301", "wait=-1", "wait", "tag=12", f"tag={'g' * 16}", "at_least=x",
                         "stale=1"):
                self.refused(link.ask(f"query?{pair}", NO_JOB), 400, pair.split("=")[0])
            for lines in (numbered("a", 0), numbered("a", "x"), numbered("a", 1)[:1]):
                self.refused(link.ask("submit", job(), *lines), 400, "Varve-Number")
            for lines in (numbered("", 1), numbered("a" * 129, 1), numbered("a", 1)[1:]):
                self.refused(link.ask("submit", job(), *lines), 400, "Varve-Client")
            self.refused(link.ask("query?\xff=1", NO_JOB), 400, "parameters")
            self.refused(link.ask(f"query?at_least={1 << 60}", NO_JOB), 409, "at_least")
            self.refused(link.ask("submit?wait=1", job()), 400, "wait")
            self.refused(link.ask("submit", job(), "Origin: null"), 403, "Origin")
            self.refused(link.ask("put", job()), 404, "path")
            wrong = link.ask("submit", job(), method="PUT")
            self.refused(wrong, 405, "method")
            self.assertEqual(wrong.headers["Allow"], "POST")

    def test_malformed_http_is_refused(self):
        with self.nothing_logged():
            for request, text in [
                (b"hello\r\n\r\n", "head"),
                (head("submit", "no colon"), "head"),
                (head("submit", "Content-Length: many"), "Content-Length"),
                (head("submit", "Transfer-Encoding: gzip"), "head"),
                (head("submit", "Transfer-Encoding: chunked") + b"zz\r\n", "body"),
                (head("submit", "Padding: " + "x" * 140_000), "head"),
            ]:
                with self.subTest(request=request[:80]):
                    self.refused(self.link().write(request).receive(), 400, text)

    def test_a_request_that_a_proxy_may_read_in_another_way_is_refused(self):
        length, chunked = "Content-Length: 2", "Transfer-Encoding: chunked"
        for request, text in [
            *((head("call", *lines) + b"{}", text) for *lines, text in [
                ("Note: a\r" + length, "CR"),
                ("Note: a\0b", length, "zero byte"),
                ("Content-Length : 2", "colon"),
                ("Content-Length:", " 2", "Content-Length"),
                ("Note: a", "\tb", length, "start of a line"),
                ("Content-Length: +2", "Content-Length"),
                ("Transfer-Encoding: identity", length, "Transfer-Encoding"),
                ("host: localhost", length, "Host")]),
            (head("call", length).replace(b"localhost", b"a b") + b"{}", "Host"),
            (head("call x", length) + b"{}", "first line"),
            (head("call", length, version="2.0") + b"{}", "first line"),
            (head("call", chunked, chunked) + chunks(b"{}"), "Transfer-Encoding"),
            (head("call", chunked, version="1.0") + chunks(b"{}"), "Transfer-Encoding"),
            *((head("call", chunked) + b"2\r\n{}\r\n0\r\n" + trailer + b"\r\n\r\n", "trailer")
              for trailer in (b"Sum : 1", b"Sum: 1\r\n 2", b"GET / HTTP/1.1")),
        ]:
            with self.subTest(request=request):
                link = self.link().write(request)
                self.refused(link.receive(), 400, text)
                self.assertTrue(link.ends())

    def test_a_request_names_only_a_host_of_this_replica(self):
        link = self.link()
        for route, method in (("call", "POST"), ("openapi.json", "GET")):
            request = head(route, "Content-Length: 2", method=method) + b"{}"
            for host in (HOSTS[0], "LB.test:443", "127.0.0.1:1", "[::1]", socket.gethostname()):
                self.ok(link.write(request.replace(b"localhost", host.encode())).receive())
            refusal = link.write(request.replace(b"localhost", b"other.example")).receive()
            self.refused(refusal, 403, "http_names")

    def test_a_request_needs_no_host(self):
        request = head("call", "Content-Length: 2").replace(b"Host: localhost\r\n", b"")
        self.ok(self.link().write(request + b"{}").receive())

    def test_a_body_has_at_most_one_mib(self):
        full = json.dumps(job()).encode().rjust(MIB)
        chunked = head("submit", "Transfer-Encoding: chunked")
        with self.new_jobs(2):
            self.ok(self.link().ask("submit", full))
            self.ok(self.link().write(chunked + chunks(full[:9], full[9:])).receive())
            for link in (self.link().send("submit", full + b" "),
                         self.link().send("submit", 8 * full, "Connection: close"),
                         self.link().write(chunked + chunks(full, b" ")),
                         self.link().write(head("submit", f"Content-Length: {1 << 40}"))):
                self.refused(link.receive(), 413, str(MIB))

    def test_the_last_request_of_a_connection_has_its_whole_body(self):
        body = json.dumps(NO_JOB).encode().rjust(100_000)
        for link in (self.link().send("query", body, "Connection: close"),
                     self.link().send("query", body, version="1.0")):
            self.ok(link.receive())
            link.socket.settimeout(PATIENCE_S / 2)
            self.assertTrue(link.ends())

    def test_a_connection_ends_with_a_header_and_then_with_tcp(self):
        for link in (self.link().send("query", NO_JOB, "Connection: close"),
                     self.link().send("query", NO_JOB, version="1.0"),
                     self.link().write(b"hello\r\n\r\n"),
                     self.link().write(head("submit", f"Content-Length: {1 << 40}")),
                     self.link().write(head("call", "Content-Length: 1",
                                            "Transfer-Encoding: chunked") + chunks(b"{}"))):
            self.assertEqual(link.receive().headers["Connection"], "close")
            self.assertTrue(link.ends())
            with socket.socket(fileno=os.dup(link.socket.fileno())) as plain:
                plain.settimeout(8)  # the server closes the socket after 10 s in any case
                self.assertEqual(plain.recv(1), b"")

    def test_each_form_of_a_request_gets_one_response(self):
        link, usual = self.link(), head("call", "Content-Length: 2") + b"{}"
        chunked = head("call", "Transfer-Encoding: Chunked ")
        for request in (usual.replace(b" /v1", b" https://localhost:1/v1"), usual + b"\r\n",
                        usual.replace(b"\r", b""), chunked + b'2 ;a="b"\r\n{}\r\n0;c\r\n\r\n',
                        chunked + b"2\r\n{}\r\n0\r\nSum: 1\r\nOrigin: x\r\n\r\n"):
            self.assertEqual(self.ok(link.write(request).receive())["code"], 1)
            for byte in request:
                link.write(bytes([byte]))
            self.assertEqual(self.ok(link.receive())["code"], 1)
        link.write(head("call", method="HEAD") + usual + head("call", "Connection: close"))
        with link.socket.makefile("rb") as responses:
            self.assertEqual(re.findall(rb"(?m)^HTTP/1.1 (\d+)", responses.read()),
                             [b"405", b"200", b"400"])

    def test_a_repeat_is_marked_and_another_body_is_refused(self):
        client = uuid.uuid4()
        with self.new_jobs(1):
            self.refused(self.link().ask("submit", b"{", *numbered(client, 1)), 400, "malformed")
            first = self.ok(self.link().ask("submit", job(), *numbered(client, 1)))
            self.assertIsNone(first.headers["Varve-Repeat"])
            self.refused(self.link().ask("submit", job(cores=7), *numbered(client, 1)), 409,
                         "another request")
            for host, body in zip(HOSTS, (job(), job(), b"{"), strict=True):
                again = self.link(host=host).ask("submit", body, *numbered(f"{client} ", "1 "))
                self.assertEqual((again.body, again.headers["Varve-Repeat"]), (first.body, "true"))

    def test_large_requests_share_a_bounded_memory(self):
        large = head("query", f"Content-Length: {MIB}", "Expect: 100-continue")
        links = [self.link() for _ in range(33)]
        for link in links[:32]:
            self.assertEqual(link.write(large).socket.recv(100), b"HTTP/1.1 100 Continue\r\n\r\n")
        self.refused(links[32].write(large).receive(), 429, "large requests")
        self.ok(self.link().ask("query", NO_JOB))
        self.ok(self.link().ask("submit", json.dumps(job()).encode().rjust(MIB)))
        for link in links:
            link.socket.close()
        eventually(lambda: self.link().ask("query", b'{"job":0}'.rjust(MIB)).status == 200)

    def test_metrics_count_requests(self):
        leader = self.cluster.leader()
        port = tomllib.loads(self.cluster.file_of(leader).read_text())["http"].split(":")[1]
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))

        def counts():
            with opener.open(f"http://127.0.0.1:{port}/metrics") as page:
                pairs = (line.rsplit(" ", 1) for line in page.read().decode().splitlines())
                return {name: float(value) for name, value in pairs if name[0] != "#"}

        def have_grown():
            now = counts()
            return all(now.get(name, 0) > before.get(name, 0) for name in names)

        names = [f"varve_replica_{name}" for name in (
            "calls_total", "queries_total", "watches_total", "http_refused_connections_total",
            'http_requests_total{route="/v1/call",status="200"}',
            'http_requests_total{route="other",status="404"}')]
        before, link = counts(), self.link(host=leader)
        link.ask("call", {}), link.ask("none", {}), self.waiting(link, NO_JOB)
        with socket.create_connection(link.socket.getpeername()) as plain:
            plain.sendall(head("call"))
            eventually(have_grown)

    def test_a_clients_ca_file_has_each_authority_and_no_list(self):
        copy = self.home / "copy"  # the servers hear nothing of it
        shutil.copytree(self.home / "cluster", copy, ignore=shutil.ignore_patterns("data"))
        self.cluster.varve("cluster", "revoke", "--dir", copy, HOSTS[0])
        self.cluster.varve("cluster", "change-ca", "--dir", copy)
        for name, lists in (("ca.pem", 0), ("authorities.pem", 1)):
            store = ssl.create_default_context(cafile=copy / "ann" / name).cert_store_stats()
            self.assertEqual((store["x509_ca"], store["crl"]), (2, lists))

    def test_a_client_may_ask_before_it_sends_the_body(self):
        link = self.link().write(head("call", "Content-Length: 2", "Expect: 100-continue"))
        self.assertEqual(link.socket.recv(100), b"HTTP/1.1 100 Continue\r\n\r\n")
        self.ok(link.write(b"{}").receive())

    def test_a_slow_request_ends_and_delays_no_other(self):
        body = json.dumps(job()).encode()
        unfinished = head("submit", f"Content-Length: {len(body) + 1}") + body
        with self.new_jobs(1):
            self.link().write(unfinished).socket.close()
            in_head, in_body = self.link().write(unfinished[:20]), self.link().write(unfinished)
            self.submit()
            self.refused(in_body.receive(), 408, "body: expected within 10 s")
            in_head.socket.settimeout(PATIENCE_S / 2)
            self.assertTrue(in_body.ends() and in_head.ends())

    def test_sigterm_answers_waiting_queries(self):
        leader, client = self.cluster.leader(), uuid.uuid4()
        first = self.ok(self.link().ask("submit", job(), *numbered(client, 1)))
        for host in (next(host for host in HOSTS if host != leader), leader):
            links = [self.waiting(self.link(host=host), NO_JOB) for _ in range(5)]
            self.ok(self.link(host=host).ask("query", NO_JOB))  # the waits have arrived by now
            self.stop(host)
            self.cluster.start(host)
            self.cluster.leader()
            for link in links:
                self.refused(link.receive(), 503, "")
        again = self.link(host=leader).ask("submit", job(), *numbered(client, 1))
        self.assertEqual(again.body, first.body)

    def test_the_users_command_submits_waits_and_lists(self):
        def jobs(*words, status=0):
            done = subprocess.run([sys.executable, "-B", EXAMPLE / "jobs.py",
                                   ",".join(self.cluster.servers), self.home / "cluster/eve",
                                   *words], capture_output=True, text=True, timeout=PATIENCE_S)
            self.assertEqual(done.returncode, status, done.stderr)
            return [json.loads(line) for line in done.stdout.splitlines()]

        link = self.link("eve")
        queued = [int(link.ask("submit", job("eve"))["data"]) for _ in range(101)]  # two pages
        self.assertEqual([one["id"] for one in jobs("list", "queued")], queued)
        [failing], [missing] = jobs("submit", "--", "sh", "-c", "exit 3"), jobs("submit", "./none")
        self.cluster.start_worker("worker2", "--cores", 2)
        jobs("wait", str(failing), status=3)
        jobs("wait", str(missing), status=127)
        jobs("wait", "0", status=1)
        self.cluster.kill("worker2")
        self.ok(self.link("worker2").ask(  # no lease may expire during another case
            "submit", {"register": {"name": "worker2", "leaseMs": 3_600_000}}))


class WithoutSchema(ClusterTest):
    """The second host takes 16 connections, and the third one has no key `api`."""

    @classmethod
    def setUpClass(cls):
        cls.prepare(VARVE, PLAIN_SERVER, ["ann", "bob"])
        small, closed = map(cls.cluster.file_of, HOSTS[1:])
        small.write_text(small.read_text().replace("[replica]", "[replica]\nconnections_max = 16"))
        closed.write_text(re.sub(r"(?m)^api = .*", "", closed.read_text()))
        cls.begin()

    def test_each_route_takes_and_gives_bytes(self):
        link, waiting = self.link(), self.link()
        for data in (bytes(range(256)), b"x" * (128 << 10), b"{"):
            tag = self.ok(link.ask("query", b"")).headers["Varve-Tag"]
            waiting.send(f"query?tag={tag}&wait=300", b"")
            done = self.ok(link.ask("submit", data))
            self.assertEqual(int(done.headers["Varve-Code"]), len(data))
            for read in (waiting.receive(), link.ask("query", b""), link.ask("call", data)):
                self.assertEqual(self.ok(read).body, data)
                self.assertEqual(read.headers["Content-Type"], "application/octet-stream")
                # The leader may have logged its checksums after the write.
                self.assertGreaterEqual(int(read.headers["Varve-Txid"]),
                                        int(done.headers["Varve-Txid"]))
        self.ok(link.ask("submit", bytes(MIB)))
        self.assertEqual(link.ask("query", b"").body, bytes(MIB))
        self.ok(link.ask("submit", b"short"))
        for route in ("query", "call"):
            self.refused(link.ask(route, bytes(MIB)), 413, str(128 << 10))
        paths = link.ask("openapi.json", b"", method="GET")["paths"]
        for route in ("submit", "query", "call"):
            self.assertEqual([*paths[f"/v1/{route}"]["post"]["requestBody"]["content"]],
                             ["application/octet-stream"])

    def test_waiters_share_a_large_answer_and_other_readers_wait_for_room(self):
        def peak():
            status = Path(f"/proc/{self.cluster.processes[HOSTS[0]].pid}/status").read_text()
            return int(re.search(r"VmHWM:\s*(\d+)", status)[1]) << 10

        link, links = self.link(), [self.link() for _ in range(150)]
        tag = self.ok(link.ask("query", b"")).headers["Varve-Tag"]
        before = peak()
        for one in links:
            one.send(f"query?tag={tag}&wait=300", b"")
        self.ok(link.ask("submit", b"w" * MIB))
        for one in links:
            self.assertEqual(self.ok(one.receive()).body, b"w" * MIB)
            one.send("query", b"")
        maps = Path(f"/proc/{self.cluster.processes[HOSTS[0]].pid}/maps").read_text()
        has_sanitizer = "san.so" in maps

        def answer(one):
            """Under a sanitizer so many queries may take all threads for a second."""
            response = one.receive()
            while has_sanitizer and response.status == 503 and b"query_threads" in response.body:
                response = one.ask("query", b"")
            return response

        with ThreadPoolExecutor(len(links)) as readers:  # the answers get room in any order
            for response in readers.map(answer, links):
                self.assertEqual(self.ok(response).body, b"w" * MIB)
        if not has_sanitizer:  # a sanitizer keeps freed memory
            self.assertLess(peak() - before, 100 * MIB)
        self.ok(link.ask("submit", b"short"))

    def test_a_retry_gets_its_first_reply_although_a_rule_refuses_it_now(self):
        client = uuid.uuid4()
        first = self.ok(self.link().ask("submit", b"first", *numbered(client, 1)))
        (self.home / "paused").touch()
        try:
            for link in (self.link(host=host) for host in HOSTS[:2]):
                again = self.ok(link.ask("submit", b"first", *numbered(client, 1)))
                self.assertEqual(again.headers["Varve-Txid"], first.headers["Varve-Txid"])
                self.refused(link.ask("submit", b"second", *numbered(client, 2)), 422, "paused")
        finally:
            (self.home / "paused").unlink()
        self.ok(self.link().ask("submit", b"third", *numbered(client, 2)))
        self.assertEqual(self.link().ask("query", b"").body, b"third")

    def test_a_waiting_query_is_not_idle(self):
        waiting = self.link("bob", HOSTS[1])
        tag = self.ok(waiting.ask("query", b"")).headers["Varve-Tag"]
        waiting.send(f"query?tag={tag}&wait=300", b"")
        for _ in range(11):
            self.ok(self.link("bob", HOSTS[1]).ask("query", b""))
        time.sleep(5)  # now the others are idle
        eventually(lambda: self.link("bob", HOSTS[1]).ask("submit", b"news").status == 200)
        self.assertEqual(self.ok(waiting.receive()).body, b"news")

    def test_a_write_without_a_majority_may_have_taken_effect(self):
        link, client = self.link(), uuid.uuid4()
        self.ok(link.ask("submit", b"first", *numbered(client, 1)))
        self.cluster.kill(*HOSTS[1:])
        unknown = link.ask("submit", b"second", *numbered(client, 2))
        refusal = (reader := self.link()).ask("query", b"")
        self.cluster.start(*HOSTS[1:])
        self.cluster.leader()
        self.assertEqual((refusal.status, refusal.headers["Connection"]), (503, "close"))
        self.assertTrue(reader.ends())
        self.assertNotIn("Varve-Applied", refusal.headers)
        self.assertEqual((unknown.status, unknown["may_have_taken_effect"]), (504, True))
        self.assertTrue(link.ends())
        self.ok(self.link().ask("submit", b"second", *numbered(client, 2)))
        self.assertEqual(self.link().ask("query", b"").body, b"second")

    def test_a_standby_that_stands_still_says_why_and_passes_no_write_on(self):
        leader = self.cluster.leader()
        standby, other = sorted(HOSTS[:2], key=lambda host: host == leader)

        def ask(host, route, body):
            with (link := self.link(host=host)).socket:
                return link.ask(route, body)

        # The header is also missing in the first second after a start.
        eventually(lambda: "Varve-Applied" in ask(standby, "nowhere", b"").headers)
        (broken := self.cluster.file_of(standby).with_name("broken")).touch()
        try:
            self.ok(ask(other, "submit", b"before"))
            eventually(lambda: "it is broken" in (self.home / f"{standby}.log").read_text())
            time.sleep(2)  # the standby tries an image, and the port hears of that a second later
            eventually(lambda: "Varve-Applied" not in ask(standby, "nowhere", b"").headers)
            self.refused(ask(standby, "submit", b"refused"), 503, "applies no transactions")
            self.assertEqual(ask(other, "query", b"").body, b"before")
        finally:
            broken.unlink()
            eventually(lambda: ask(standby, "submit", b"after").status == 200)

    def test_a_replica_that_the_leader_refuses_does_not_blame_its_client(self):
        leader = self.cluster.leader()
        standby, file = next(host for host in HOSTS if host != leader), self.cluster.file_of(leader)
        text = file.read_text()

        def ask(route):
            with (link := self.link(host=standby)).socket:
                return link.ask(route, b"x")

        node, title, replica = text.partition("[replica]")
        file.write_text(node + title + replica.replace(f'"{standby}", ', ""))
        try:
            eventually(lambda: ask("submit").status not in (200, 504))
            self.refused(ask("submit"), 503, "the leader refuses this replica")
            self.assertEqual(ask("call").status, 504)
        finally:
            file.write_text(text)
            eventually(lambda: ask("submit").status == 200)

    def test_only_a_direct_peer_gets_the_heartbeats_that_it_asks_for(self):
        def heartbeats(*lines):
            link = self.link().send("query", b"sleep 1000", *lines)
            return b"".join(iter(lambda: link.socket.recv(4096), b"")).count(b" 100 Continue")

        direct = "Connection: Varve-Heartbeats, close"
        self.assertEqual(heartbeats(direct, "Varve-Heartbeats: 10,2"), 2)
        self.assertEqual(heartbeats("Connection: close", "Varve-Heartbeats: 10,2"), 0)
        for value in ("10", "10,", "-1,2", "1,2,3"):
            self.refused(self.link().ask("query", b"", direct, f"Varve-Heartbeats: {value}"), 400,
                         "Varve-Heartbeats")

    def test_the_port_is_closed_without_the_key(self):
        self.assertRaises(ConnectionRefusedError, self.link, host=HOSTS[2])

    def test_too_many_connections_of_one_name_are_refused(self):
        def refusal():  # on a slow machine an idle connection makes room first
            response = self.link("bob", HOSTS[1]).ask("query", b"")
            return response if response.status != 200 else None

        for _ in range(12):
            self.assertIsNone(refusal())
        response = eventually(refusal)
        self.refused(response, 429, "connections: the limit is 16")
        self.assertEqual(response.headers["Retry-After"], "1")
        self.ok(self.link("ann", HOSTS[1]).ask("query", b""))

    def test_too_many_waits_are_refused_until_their_clients_leave(self):
        links = [self.link(host=HOSTS[1]) for _ in range(9)]
        [tag] = {self.ok(link.ask("query", b"")).headers["Varve-Tag"] for link in links}
        sockets = [link.send(f"query?tag={tag}&wait=300", b"").socket for link in links]
        [answered] = select.select(sockets, [], [], PATIENCE_S)[0]
        last = Link(answered)
        self.refused(last.receive(), 429, "wait: the limit is 8")
        self.ok(last.ask("query", b""))
        leaving = next(one for one in sockets if one is not answered)
        socket.socket.shutdown(leaving, socket.SHUT_WR)  # its own shutdown() would drop TLS
        self.refused(Link(leaving).receive(), 503, "connection closes")
        self.ok(last.ask(f"query?tag={tag}&wait=0", b""))


class TwoUsers(ClusterTest):
    @classmethod
    def setUpClass(cls):
        cls.prepare(VARVE, PLAIN_SERVER, ["ann", "bob"])
        cls.begin()

    def test_each_watches_only_their_own_records_through_a_failover(self):
        def printed():
            return re.findall(r"\w+:\d", (self.home / "watch.out").read_text())

        def change(number, host):
            waiting = self.link("ann", host)
            tag = self.ok(waiting.ask("query", b"mine")).headers["Varve-Tag"]
            waiting.send(f"query?tag={tag}&wait=300", b"mine")
            self.ok(self.link("bob", host).ask("submit", b"ann:%d\nbob:%d" % (number, number)))
            self.assertEqual(self.ok(waiting.receive()).body, b"ann:%d" % number)
            eventually(lambda: f"bob:{number}" in printed())
            with_her_tag = self.link("bob", host).ask(f"query?tag={tag}&wait=300", b"mine")
            self.assertEqual(self.ok(with_her_tag).body, b"bob:%d" % number)

        self.cluster.launch("watch", VARVE, "query", "--profile", "cluster/bob/profile.toml",
                            "--watch", "--text", "mine")
        leader = self.cluster.leader()
        standby = next(host for host in HOSTS if host != leader)
        change(1, leader)
        change(2, standby)
        self.cluster.kill(leader)
        self.cluster.start(leader)
        self.cluster.leader()
        change(3, standby)
        change(4, leader)
        self.assertEqual(printed(), ["bob:1", "bob:2", "bob:3", "bob:4"])


class ReusedKey(ClusterTest):
    @classmethod
    def setUpClass(cls):
        cls.prepare(VARVE, MANAGER, ["ann"])
        cls.cluster.begin()

    def test_another_body_gets_422_after_a_failover_and_after_a_start_from_an_image(self):
        key = f"Idempotency-Key: {uuid.uuid4()}"
        first = self.ok(self.link().ask("submit", job(), key))

        def check_each_host():
            self.cluster.leader()
            for link in (self.link(host=host) for host in HOSTS):
                other = link.ask("submit", job(cores=7), key)
                self.refused(other, 422, "another request")
                self.assertEqual(other["error"], "out_of_order")
                self.assertEqual(self.ok(link.ask("submit", job(), key)).body, first.body)

        leader = self.cluster.leader()
        self.cluster.kill(leader)
        self.cluster.start(leader)
        check_each_host()
        self.cluster.varve("ha", "checkpoint")
        self.stop(*HOSTS)
        self.cluster.start(*HOSTS)
        check_each_host()


class RecipeOfTheManual(unittest.TestCase):
    def test_its_certificates_pass_the_strict_check(self):
        page = (EXAMPLE / "../../docs/operating/tls.md").read_text()
        with tempfile.TemporaryDirectory() as folder:
            for line in (*re.findall(r"(?m)^    (openssl (?:req|x509) .*)", page),
                         "openssl verify -x509_strict -CAfile authorities.pem node.pem"):
                done = subprocess.run(shlex.split(line), cwd=folder, capture_output=True)
                self.assertEqual(done.returncode, 0, done)


class TraceOfTheDemo(unittest.TestCase):
    TEXT = "name,cpu_milli,memory_mib,creation_time,deletion_time\none,1500,64,100,1900\n"

    def read(self, text):
        with tempfile.NamedTemporaryFile("w", encoding="utf-8") as file:
            print(text, file=file, flush=True)
            return importlib.import_module("demo").tasks_of(Path(file.name), 10)

    def test_the_forms_of_spreadsheets_give_the_same_task(self):
        for old, new in ((",", ";"), (",", "\t"), (",", ", "), ("\n", "\r\n,,,,\r\n"),
                         ("1500", "1.5E+03"), ("cpu", "CPU")):
            self.assertEqual(self.read(self.TEXT.replace(old, new)), [(2, 64, 0.5)])

    def test_an_error_names_its_line_and_its_column(self):
        for old, new, text in (("cpu", "gpu", "1: .*cpu_milli"), ("64", "NaN", "2: memory_mib"),
                               ("1900", "9", "2: deletion_time"), ("one", "Total", "2: .*total")):
            self.assertRaisesRegex(ValueError, text, self.read, self.TEXT.replace(old, new))


if __name__ == "__main__":
    main(sys.argv[4:])
