"""The fixture of the quick tests. Their arguments: BIN MANAGER MANAGER_HISTORY [TEST]..."""
import contextlib
import http.client
import json
import socket
import ssl
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

import formats
from checks import PATIENCE_S, eventually, expect
from deployment import HOSTS, PROFILE, SMALL_LOG, Deployment, append, file_of, get, port_of
from programs import Processes, prepare_this_process

ADMIN = ["--profile", str(PROFILE)]


class Output:
    """Of a command that has ended with `status`. A dict among the words stands for its JSON."""

    def __init__(self, words, status=0):
        words = [json.dumps(word) if isinstance(word, dict) else str(word) for word in words]
        done = subprocess.run(words, input="", capture_output=True, text=True, timeout=PATIENCE_S)
        self.text, self.errors = done.stdout, done.stderr
        expect(done.returncode in (status if isinstance(status, tuple) else (status,)),
               f"{words[1:]} ended with {done.returncode}: {self.errors or self.text}")

    @property
    def entries(self):
        return formats.json_lines(self.text)


def profile_of(client):
    return ["--profile", f"cluster/{client}/profile.toml"]


def connect(client, host, timeout_s=PATIENCE_S):
    """To the HTTP interface of a replica."""
    context = ssl.create_default_context(cafile=f"cluster/{client}/ca.pem")
    context.load_cert_chain(f"cluster/{client}/client.pem", f"cluster/{client}/client.key")
    connection = http.client.HTTPConnection(host)
    plain = socket.create_connection(("127.0.0.1", port_of(file_of(host), "api")), timeout_s)
    connection.sock = context.wrap_socket(plain, server_hostname=host)
    return connection


def request(client, host, route, body, timeout_s=PATIENCE_S):
    """Returns the status, the headers and the text of the response."""
    with contextlib.closing(connect(client, host, timeout_s)) as connection:
        connection.request("GET" if body is None else "POST", f"/v1/{route}", body)
        response = connection.getresponse()
        return response.status, response.headers, response.read().decode()


def page_of(host, path):
    code, body = get(port_of(file_of(host), "http"), path)
    expect(code == 200, f"{path} of {host}: {code} {body}")
    return body


def metrics_of(host):
    return {one["name"]: one["value"] for one in formats.metrics(page_of(host, "/metrics"))}


def printed_entries(name, count):
    """Waits until the process of Stage.follow() has printed this many lines."""
    def read():
        lines = Path(f"{name}.out").read_text().split("\n")[:-1]
        expect(len(lines) >= count, f"{lines} {Path(f'{name}.log').read_text()}")
        return [formats.json_value(line) for line in lines]
    return eventually(read)


class Stage(unittest.TestCase):
    """Each test has an empty working directory, and its processes end with it."""
    bin = manager = history = None

    def setUp(self):
        home = self.enterContext(tempfile.TemporaryDirectory(prefix="varve-service-"))
        self.enterContext(contextlib.chdir(home))
        self.addCleanup(self.print_logs)
        self.processes = self.enterContext(contextlib.closing(Processes()))
        self.deployment = Deployment(self.bin / "varve", self.processes)
        self.hosts = self.deployment.running

    def run(self, result=None):
        try:
            return super().run(result)
        finally:
            self.doCleanups()  # unittest omits them after an interrupt

    def print_logs(self):
        """unittest shows this output only after a failure."""
        for log in sorted(Path().glob("*.log")):
            print(f"== the end of {log}", *log.read_text().splitlines()[-5:], sep="\n")

    def varve(self, command, *words, status=0):
        return Output([self.bin / "varve", *command.split(), "--json", *words], status)

    def follow(self, name, command, *words, **options):
        with open(f"{name}.out", "w") as out:
            return self.processes.start(name, self.bin / "varve", *command.split(), "--json",
                                        *words, stdout=out, **options)

    def init(self, *options, hosts=HOSTS):
        self.varve("cluster init", *options, *hosts)
        self.varve("cluster client", "--read", "--write", "anna", "worker1", "worker2")
        for host in hosts:
            append(file_of(host), SMALL_LOG)

    def start(self, *hosts):
        for host in hosts:
            self.deployment.start(host, self.manager, file_of(host))

    def kill(self, *hosts):
        self.deployment.kill(*hosts)

    def begin(self, hosts=HOSTS):
        self.start(*hosts)
        self.varve("journal format", *ADMIN, "--timeout", PATIENCE_S)
        return self.leader()

    def leader(self):
        """Waits until each other host that runs can take over."""
        return self.deployment.leader(self.hosts)

    def submit(self, client, transaction, *options):
        [reply] = self.varve("submit", *profile_of(client), *options, transaction).entries
        self.assertEqual(reply["code"], 0)
        return reply


def main():
    Stage.bin, Stage.manager, Stage.history = (Path(word).resolve() for word in sys.argv[1:4])
    prepare_this_process()
    unittest.main(argv=sys.argv[:1] + sys.argv[4:], verbosity=2, buffer=True)
