"""The rows of `bench/run --only width` for the routes of a service, on three hosts with TLS."""
import contextlib
import functools
import http.client
import json
import os
import ssl
import time
import tomllib
from collections.abc import Callable, Iterator
from typing import Any
from unittest import mock

from width_commands import elsewhere
from width_sheet import Cost, Sheet, processor_time

HOSTS = ("a.localhost", "b.localhost", "c.localhost")
PROFILE = "cluster/profile.toml"
ROUTES = ("submit", "query", "call", "watch")
ASK, RETRY = {"id": 1}, {"retry": 1}
# The usual bytes of job 1. At ten times the size its JSON is below the limit of a request.
SHAPES = {"small": 0, "text": 90_000, "blob": 45_000, "tasks": 60_000, "samples": 90_000}


def own_seconds(times: int, work: Callable[[], object]) -> float:
    began = time.process_time()
    for _ in range(times):
        work()
    return time.process_time() - began


class Routes:
    """Each interface sends a request `times` times, and returns its own processor time."""

    def __init__(self, sheet: Sheet, package: Any, api: str, shape: str) -> None:
        self.sheet, self.package, self.api, self.shape = sheet, package, api, shape
        self.size = sheet.size(SHAPES[shape])
        self.times = 40 if self.size else sheet.size(100)
        sheet.run("width_service", "send", PROFILE, "submit", shape, self.size, 1)
        self.put = {"put": package.query(ASK).answer}

    def in_cpp(self, route: str) -> float:
        return float(self.sheet.run("width_service", "send", PROFILE, route, self.shape, self.size,
                                    self.times).output)

    def in_java(self, route: str) -> float:
        for name in (route, "retry"):
            self.sheet.run("width_service", "message", name, self.shape, self.size, to=name)
        return float(self.sheet.run(*self.sheet.java, "send", PROFILE, route, self.times, route,
                                    "retry").output)

    def in_python(self, route: str) -> float:
        if route != "watch":
            request = self.put if route == "submit" else ASK
            return own_seconds(self.times, lambda: getattr(self.package, route)(request))
        answers = self.package.watch(ASK)
        next(answers)
        return own_seconds(self.times, lambda: (self.package.submit(RETRY), next(answers)))

    def by_http(self, route: str) -> float:
        """Only the servers count, because any program can be the client."""
        folder = f"{self.sheet.home}/cluster"
        tls = ssl.create_default_context(cafile=f"{folder}/authorities.pem")
        tls.load_cert_chain(f"{folder}/operator.pem", f"{folder}/operator.key")
        host, port = self.api.split(":")
        connection = http.client.HTTPConnection(host)
        plain = http.client.HTTPConnection("127.0.0.1", int(port))
        plain.connect()
        connection.sock = tls.wrap_socket(plain.sock, server_hostname=host)

        def post(path: str, body: bytes) -> str:
            connection.request("POST", f"/v1/{path}", body)
            response = connection.getresponse()
            answer = response.read()
            if response.status != 200:
                raise RuntimeError(answer)
            return answer.partition(b'"tag":"')[2][:16].decode()

        body = json.dumps(self.put if route == "submit" else ASK, separators=(",", ":")).encode()
        tag = "f" * 16
        for _ in range(self.times):
            if route == "watch":
                post("submit", json.dumps(RETRY).encode())
            tag = post(f"query?tag={tag}" if route == "watch" else route, body)
        connection.close()
        return 0

    def by_tool(self, route: str) -> float:
        if route != "watch":
            with open(f"{self.sheet.home}/requests", "w", encoding="utf-8") as requests:
                requests.write((json.dumps(self.put if route == "submit" else ASK) + "\n") *
                               self.times)
            return self.sheet.run("varve", route, source="requests").seconds
        with self.sheet.running("varve", "query", "--watch", json.dumps(ASK)) as tool:
            assert tool.stdout is not None
            for _ in range(self.times):
                tool.stdout.readline()
                self.package.submit(RETRY)
            tool.stdout.readline()
            return processor_time(tool.pid)

    def note_all(self, pids: list[int]) -> None:
        def with_servers(client: Callable[[], float]) -> Cost:
            began = sum(map(processor_time, pids))
            return Cost(client() + sum(map(processor_time, pids)) - began)

        for route in ROUTES:
            name = f"{route}, {self.shape}"
            own = with_servers(functools.partial(self.in_cpp, route))
            self.sheet.note(f"C++: {name}", own, "itself", own.seconds)
            for interface, send in (("Java", self.in_java), ("Python", self.in_python),
                                    ("HTTP", self.by_http), ("tool", self.by_tool)):
                cost = with_servers(functools.partial(send, route))
                self.sheet.note(f"{interface}: {name}", cost, f"C++: {name}")


@contextlib.contextmanager
def cluster(sheet: Sheet) -> Iterator[list[int]]:
    """Gives the ids of the processes. Each command has the cluster's profile meanwhile."""
    sheet.run("varve", "cluster", "init", *HOSTS)
    with contextlib.ExitStack() as running:
        running.enter_context(mock.patch.dict(os.environ, VARVE_PROFILE=f"{sheet.home}/{PROFILE}"))
        pids = [running.enter_context(sheet.running(
            "width_service", "serve", f"cluster/{host}/journalnode.toml")).pid for host in HOSTS]
        sheet.run("varve", "journal", "format", "--timeout", "1m")
        sheet.run("varve", "ha", "wait-active", "--timeout", "1m")
        yield pids


def on_a_cluster(sheet: Sheet) -> None:
    import varve  # width() has put the package on the path

    def settings(path: str) -> dict[str, Any]:
        with open(f"{sheet.home}/{path}", "rb") as file:
            return tomllib.load(file)

    with cluster(sheet) as pids:
        elsewhere(sheet, "quorum", settings(PROFILE)["journal"], PROFILE, sheet.size(30_000))
        start = sheet.run("varve", "--version").seconds
        for words in (("ha", "status"), ("journal", "status"), ("ha", "checkpoint"),
                      ("ha", "safe-to-stop", HOSTS[0])):
            sheet.note(" ".join(words[:2]), sheet.run("varve", *words), "varve --version", start)
        leader = json.loads(sheet.run("varve", "ha", "status", "--json").output)["leader"]
        api = settings(f"cluster/{leader}/journalnode.toml")["replica"]["api"]
        with varve.Client.from_profile(f"{sheet.home}/{PROFILE}", [api]) as package:
            for shape in SHAPES:
                Routes(sheet, package, api, shape).note_all(pids)
