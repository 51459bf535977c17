"""What the tests of the HTTP interface share. Their clusters need tests/manual/own_ports."""
import dataclasses
import http.client
import json
import os
import shutil
import signal
import socket
import ssl
import sys
import tempfile
import time
import unittest
from pathlib import Path

TOP = Path(__file__).resolve().parents[3]
EXAMPLE = TOP / "examples/resource_manager"
os.environ["PYTHONPATH"] = str(TOP / "build/python")  # of python/setup, for the workers
sys.path += [str(EXAMPLE), os.environ["PYTHONPATH"]]

from local_cluster import HOSTS, LocalCluster  # noqa: E402

PATIENCE_S = 120  # only a failure takes that long


def eventually(attempt):
    """Repeats the call until its result is true, and returns that."""
    end = time.monotonic() + PATIENCE_S
    while not (result := attempt()):
        if time.monotonic() > end:
            raise AssertionError(f"still false after {PATIENCE_S} s")
        time.sleep(0.1)
    return result


@dataclasses.dataclass
class Response:
    status: int
    headers: http.client.HTTPMessage = dataclasses.field(repr=False)
    body: bytes

    def __getitem__(self, key):
        return json.loads(self.body)[key]


def head(route, *lines, method="POST", version="1.1"):
    return "\r\n".join([f"{method} /v1/{route} HTTP/{version}", "Host: localhost", *lines, "",
                        ""]).encode("latin-1")


class Link:
    """One connection. It never retries, and never connects again."""

    def __init__(self, stream):
        self.socket = stream

    def send(self, route, body, *lines, **options):
        data = body if isinstance(body, bytes) else json.dumps(body).encode()
        return self.write(head(route, f"Content-Length: {len(data)}", *lines, **options) + data)

    def write(self, data):
        self.socket.sendall(data)
        return self

    def receive(self):
        with http.client.HTTPResponse(self.socket) as response:
            response.begin()
            return Response(response.status, response.headers, response.read())

    def ask(self, *request, **options):
        return self.send(*request, **options).receive()

    def ends(self):
        """Waits. True: the server has closed the connection without a further byte."""
        try:
            return self.socket.recv(1) == b""
        except OSError as error:
            return not isinstance(error, TimeoutError)


class ClusterTest(unittest.TestCase):
    """The cases of a class share three servers."""

    @classmethod
    def prepare(cls, varve, server, names, *init_options):
        cls.home = Path(tempfile.mkdtemp(prefix="varve-http-"))
        cls.addClassCleanup(shutil.rmtree, cls.home)
        cls.cluster = LocalCluster(varve, server, cls.home, names, *init_options)
        cls.addClassCleanup(cls.cluster.close)
        # One host serves its connections on the loop, and the others on two threads.
        for host, threads in zip(HOSTS, (2, 0, 2), strict=True):
            file = cls.cluster.file_of(host)
            file.write_text(
                file.read_text().replace("[replica]\n", f"[replica]\nio_threads = {threads}\n"))

    @classmethod
    def begin(cls):
        cls.cluster.begin("--election-timeout", "10s")  # a busy machine must cause no election

    @classmethod
    def tearDownClass(cls):
        cls.stop(*HOSTS)

    @classmethod
    def stop(cls, *hosts):
        """A finding of a sanitizer changes the exit status."""
        for host in hosts:
            cls.cluster.processes[host].terminate()
        for host in hosts:
            status = cls.cluster.processes[host].wait(PATIENCE_S)
            del cls.cluster.processes[host]
            if status != 0:
                log = (cls.home / f"{host}.log").read_text(errors="replace")
                raise AssertionError(f"{host} has ended with {status}:\n{log[-10_000:]}")

    def tls(self, name):
        folder = self.home / "cluster" / name
        context = ssl.create_default_context(cafile=folder / "authorities.pem")
        context.load_cert_chain(folder / "client.pem", folder / "client.key")
        return context

    def link(self, name="ann", host=HOSTS[0]):
        port = int(self.cluster.servers[HOSTS.index(host)].split(":")[1])
        plain = socket.create_connection(("127.0.0.1", port), PATIENCE_S)
        plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        return Link(self.enterContext(self.tls(name).wrap_socket(plain, server_hostname=host)))

    def ok(self, response):
        self.assertEqual(response.status, 200, response)
        return response

    def refused(self, response, status, text, is_in_doubt=False):
        self.assertEqual(response.status, status, response)
        self.assertEqual(response.headers["Content-Type"], "application/json")
        self.assertIn(text, response["text"])
        self.assertTrue(response["error"])
        self.assertIs(response["may_have_taken_effect"], is_in_doubt or status == 410)


def main(cases):
    """After a signal the current case ends first, so that no server is left."""
    signal.signal(signal.SIGTERM, lambda *_: signal.raise_signal(signal.SIGINT))
    unittest.main(argv=[sys.argv[0], *cases], verbosity=2, catchbreak=True)
