#!/usr/bin/env -S python3 -B
"""An operator's slips, signals during the start, and a load balancer."""
import contextlib
import itertools
import json
import select
import shutil
import signal
import socket
import socketserver
import ssl
import subprocess
import threading
from pathlib import Path

import formats
from checks import PATIENCE_S, eventually, expect
from deployment import setting
from stage import (ADMIN, HOSTS, Output, Stage, file_of, main, metrics_of, page_of,
                   printed_entries, profile_of)

JOB = {"submit": {"user": "anna"}}
CLOSED_PORT = 8515  # tests/manual/own_ports keeps it free


class Relay(socketserver.BaseRequestHandler):
    def handle(self):
        with contextlib.suppress(OSError), \
                socket.create_connection(("127.0.0.1", next(self.server.ports))) as backend:
            other = {self.request: backend, backend: self.request}
            while True:
                for end in select.select(list(other), [], [])[0]:
                    if not (data := end.recv(1 << 16)):
                        return
                    other[end].sendall(data)


@contextlib.contextmanager
def round_robin(ports):
    """A load balancer in TCP mode. Yields its port."""
    with socketserver.ThreadingTCPServer(("127.0.0.1", 0), Relay) as server:
        server.ports, server.daemon_threads = itertools.cycle(ports), True
        threading.Thread(target=server.serve_forever, args=[0.05], daemon=True).start()
        try:
            yield server.server_address[1]
        finally:
            server.shutdown()


def names_in_certificate(host):
    tls = ssl.create_default_context(cafile="cluster/authorities.pem")
    tls.load_cert_chain("cluster/anna/client.pem", "cluster/anna/client.key")
    port = int(setting(file_of(host), "listen").split(":")[1])
    with tls.wrap_socket(socket.create_connection(("127.0.0.1", port), PATIENCE_S),
                         server_hostname=host) as link:
        return [name for _, name in link.getpeercert()["subjectAltName"]]


class Operators(Stage):
    def test_a_slip_gets_its_cause(self):
        self.init()
        self.begin()
        journal = setting(file_of(HOSTS[0]), "journal")
        for words, cause in ([journal], "--profile"), ([*ADMIN, f"{journal}x"], "mainx"):
            with self.subTest(cause):
                said = self.varve("ha status", *words, status=1).errors
                self.assertIn("cannot tell who leads", said)
                self.assertIn(cause, said)
                self.assertNotIn("nobody leads", said)

        with self.subTest("a client that no list names"):
            shutil.copytree("cluster", "other", ignore=shutil.ignore_patterns("data"))
            self.varve("cluster client", "--dir", "other", "--read", "late")
            [refusal] = self.varve("query", "--profile", "other/late/profile.toml", "--timeout",
                                   "1h", {"job": 1}, status=1).entries
            self.assertEqual(refusal["error"], "permission")

        with self.subTest("a typo in a nested field"):
            said = self.varve("submit", *ADMIN, {"register": {"nmae": "x"}}, status=2).errors
            self.assertIn("name, cores, memoryMib, leaseMs", said)
            self.assertNotIn("finish", said)

        with self.subTest("a time without a zone"):
            self.varve("backup", *ADMIN, "backup")
            said = self.varve("restore", "backup", "restored", "--to", "2100-01-01T08:00")
            self.assertRegex(said.text + said.errors, "2100-01-01T08:00.*without a zone is UTC")

    def test_a_request_is_not_taken_for_the_journal(self):
        for words in [JOB], ["--replica", f"127.0.0.1:{CLOSED_PORT}", "--hex", "00ff"]:
            for command in "submit", "query", "call":
                self.assertIn("no journal is named", self.varve(command, *words, status=2).errors)

    def test_a_failed_connection_is_said_once(self):
        journal = f"quorum://127.0.0.1:{CLOSED_PORT}/main"
        [status] = self.varve("journal status", journal, status=1).entries
        self.assertEqual(status["nodes"][0]["problem"].count("connecting to"), 1, status)

    def test_the_check_refuses_a_file_that_cannot_serve(self):
        self.init()
        file = file_of(HOSTS[0])
        good, check = file.read_text(), [self.bin / "journalnode", "--check", "--config", file]
        Output(check)
        for old, new, cause in [
                ("[replica]", "[replica]\ntransaction_bytes_max = 0", "refuses each write"),
                (':0"', ':8485"', "listen and replica.listen are both"),
                (':8487"', ':8485"', "listen and replica.api are both")]:
            file.write_text(good.replace(old, new))
            self.assertIn(cause, Output(check, status=2).errors)

    def test_a_short_name_stands_for_the_replica_too(self):
        self.init()
        leader = self.begin()
        successor = next(host for host in HOSTS if host != leader)
        eventually(self.varve, "ha transfer", *ADMIN, "--to", successor[0])
        self.assertEqual(self.leader(), successor)
        self.varve("ha pause", *ADMIN)
        said = self.varve("ha safe-to-stop", *ADMIN, successor[0], status=1)
        self.assertIn(f"{successor} leads, and elections are paused", said.entries[0]["reason"])

    def test_a_new_log_needs_no_finalize(self):
        self.init()
        self.begin()
        said = eventually(Output, [self.bin / "varve", "ha", "finalize-upgrade", *ADMIN]).text
        self.assertIn("nothing to finalize", said)

    def test_the_first_look_shows_a_dead_member(self):
        self.init()
        self.begin()
        self.kill(HOSTS[2])
        self.assertEqual(metrics_of(HOSTS[0])["varve_journal_survives_failure"], 0)
        status = formats.json_value(page_of(HOSTS[1], "/status"))
        self.assertFalse(status["journals"][0]["survives_failure"])
        silent = [one["address"] for one in status["others"] if not one["answers"]]
        self.assertIn(setting(file_of(HOSTS[2]), "listen"), silent + status["unchecked"])

    def test_a_service_takes_signals_while_it_waits_for_its_peers(self):
        self.init()
        self.start(*HOSTS[:2])
        for host, number in (HOSTS[0], signal.SIGHUP), (HOSTS[1], signal.SIGTERM):
            eventually(page_of, host, "/healthz")
            self.hosts[host].send_signal(number)
        self.assertEqual(self.hosts[HOSTS[1]].wait(PATIENCE_S), 0)
        self.begin(HOSTS[1:])
        self.assertIsNone(self.hosts[HOSTS[0]].poll())

    def test_adding_a_former_host_revokes_its_old_key(self):
        self.init()
        self.varve("cluster add", "d.localhost")
        self.varve("cluster remove", "d.localhost")
        shutil.move("cluster/d.localhost", "former")
        self.varve("cluster add", "d.localhost")
        verify = ["openssl", "verify", "-crl_check", "-CAfile",
                  "cluster/a.localhost/authorities.pem"]
        Output([*verify, "cluster/d.localhost/node.pem"])
        self.assertIn("certificate revoked", Output([*verify, "former/node.pem"], status=2).errors)

    def test_a_client_follows_the_leader_through_a_round_robin(self):
        self.init("--balancer", "lb.localhost")
        ports = [8486, 8496, 8506]
        for host, port in zip(HOSTS, ports, strict=True):  # only the balancer knows these ports
            hidden = f':{port}"\naddress = "{host}:{CLOSED_PORT}"'
            file_of(host).write_text(file_of(host).read_text().replace(':0"', hidden))
        # `ha status` soon fails here, because the replicas do not reach each other.
        self.start(*HOSTS)
        self.varve("journal format", *ADMIN, "--timeout", PATIENCE_S)
        eventually(self.varve, "ha wait-active", *ADMIN)
        eventually(lambda: self.varve("ha status", *ADMIN, status=1))
        balancer = ["--replica", f"lb.localhost:{self.enterContext(round_robin(ports))}"]
        client = self.follow("client", "submit", *profile_of("anna"), *balancer,
                             stdin=subprocess.PIPE, text=True)
        with client.stdin:
            for count, host in enumerate(HOSTS, 1):
                if self.varve("ha wait-active", *ADMIN).entries[0]["leader"] != host:
                    eventually(self.varve, "ha transfer", *ADMIN, "--to", host)
                print(json.dumps(JOB), file=client.stdin, flush=True)
                self.assertEqual(printed_entries("client", count)[-1].get("data"), str(count))
                [answer] = self.varve("call", *profile_of("worker1"), *balancer, {}).entries
                self.assertEqual(answer["code"], 1)
        self.assertEqual(client.wait(PATIENCE_S), 0)

    def test_later_certificates_keep_the_name_of_the_balancer(self):
        self.init()
        before = Path("cluster/a.localhost/node.pem").read_text()
        for name in "anna", HOSTS[1], "lb,DNS:admin":
            self.varve("cluster renew", "--balancer", name, status=2)
        expect(Path("cluster/a.localhost/node.pem").read_text() == before, "a refusal has written")
        self.varve("cluster renew", "--balancer", "lb.localhost")
        self.varve("cluster client", "--read", "lb.localhost", status=2)
        self.varve("cluster renew", HOSTS[1])
        self.varve("cluster add", "d.localhost")
        for host in *HOSTS[:2], "d.localhost":
            self.start(host)
            eventually(page_of, host, "/healthz")
            self.assertEqual(names_in_certificate(host), [host, "lb.localhost"])


if __name__ == "__main__":
    main()
