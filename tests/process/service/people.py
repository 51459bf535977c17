#!/usr/bin/env -S python3 -B
"""People behind a proxy: docs/operating/proxy.md. MANAGER is the example resource manager."""
import base64
import concurrent.futures
import hashlib
import http.client
import json
import os
import re
import shutil
import ssl
from pathlib import Path

from checks import PATIENCE_S, eventually, expect
from deployment import configure, setting
from stage import ADMIN, HOSTS, Output, Stage, connect, file_of, main, profile_of

MANUAL = Path(__file__).resolve().parents[3] / "docs/operating/proxy.md"
PAGE = "https://jobs.example.com"
PROXY_PORT = 8515  # tests/manual/own_ports keeps it free


def job_of(user):
    return {"submit": {"user": user}}


def post(connection, route, body, *headers):
    data = json.dumps(body).encode()
    connection.putrequest("POST", f"/v1/{route}")
    for name, value in (("Content-Length", len(data)), *headers):
        connection.putheader(name, str(value).encode())
    connection.endheaders(data)
    response = connection.getresponse()
    text = response.read().decode()
    return response.status, json.loads(text) if text.startswith("{") else text


class People(Stage):
    def setUp(self):
        super().setUp()
        self.init()
        self.varve("cluster client", "--read", "--write", "--proxy-for", "users", "gate")
        self.varve("cluster client", "--read", "--proxy-for", "guests.users", "lobby")
        self.varve("cluster renew", "--balancer", "varve.example.com")
        for host in HOSTS:
            names = '"anna", "robot.users", "below:fleet.users"'  # `varve cluster` refuses these
            file_of(host).write_text(file_of(host).read_text().replace('"anna"', names))
            configure(file_of(host), f'origins = ["{PAGE}"]')
        self.leader_host = self.begin()
        self.standby = next(host for host in HOSTS if host != self.leader_host)

    def submitters(self):
        return [(one["submitter"], one["transaction"]["submit"]["user"])
                for one in self.varve("log cat", *ADMIN).entries if "submitter" in one]


class Rules(People):
    def ask(self, client, route, body, *headers):
        connection = connect(client, self.standby)
        self.addCleanup(connection.close)
        return post(connection, route, body, *headers)

    def test_one_connection_carries_many_people(self):
        gate = connect("gate", self.standby)
        self.addCleanup(gate.close)
        logins = ["ann", "Ann", "Ann.Lee@example.com", "ann.lee@example.com", "zoë", "ann."]
        replies = [post(gate, "submit", job_of(f"{login}.users"), ("Varve-User", login), *once)
                   for once in ([("Idempotency-Key", "same")],
                                [("Varve-Client", "same"), ("Varve-Number", 1)])
                   for login in logins * 2]
        self.assertEqual([reply["data"] for _, reply in replies],
                         list("123456" * 2) + ["7", "8", "9", "10", "11", "12"] * 2)
        self.assertEqual(post(gate, "submit", job_of("ann.users"), ("Varve-User", "bob"))[0], 422)
        self.assertEqual(post(gate, "submit", job_of("ann.users"))[0], 403)
        expected = [(f"{login}.users",) * 2 for login in logins] * 2
        eventually(lambda: expect(self.submitters() == expected, self.submitters()))

    def test_each_refusal(self):
        ann, read = ("Varve-User", "ann"), {"job": 1}
        for client, route, headers, cause in (
                ("anna", "query", [ann], "only a proxy"),
                ("gate", "query", [], "must name the person"),
                *(("gate", "query", [("Varve-User", login)], "expected one login")
                  for login in ("", "a b", "ann,bob", "a\u202eb", "a" * 250)),
                *(("gate", "query", [("Varve-User", login)], "other clients")
                  for login in ("robot", "Robot", "x.fleet", "x.guests")),
                *(("gate", route, [ann], "--read-log") for route in ("maps", "records", "changes")),
                ("lobby", "submit", [ann], "`writers`"),
                ("gate", "query", [ann, ("Origin", "https://other.example.com")], "origins"),
                ("gate", "query", [ann, ("Origin", "null")], "origins"),
                ("anna", "query", [("Origin", PAGE)], "web page")):
            with self.subTest(client=client, route=route, headers=headers):
                status, error = self.ask(client, route, read, *headers)
                self.assertEqual(status, 403)
                self.assertIn(cause, error["text"])
        self.assertEqual(self.ask("gate", "query", read, ann, ("varve-user", "bob"))[0], 400)
        self.assertEqual(self.ask("gate", "query", read, ann, ("Origin", PAGE))[0], 200)
        self.assertEqual(self.ask("lobby", "query", read, ann)[0], 200)
        for command, *words in ("submit", job_of("gate")), ("state list",), ("log cat",):
            self.varve(command, *profile_of("gate"), *words, status=1)
        self.assertEqual(self.submitters(), [])

        for words in ("ann.users", "--below users w.users", "--proxy-for localhost g"):
            said = self.varve("cluster client", "--write", *words.split(), status=2).errors
            self.assertIn("a domain of their own", said)
        self.varve("cluster remove", "gate")
        self.assertNotIn("gate", file_of(self.standby).read_text())


class Nginx(People):
    def start_nginx(self, logins):
        nginx = shutil.which("nginx", path=f"{os.environ['PATH']}:{Path.home()}/.cache/varve/bin")
        self.assertTrue(nginx, "there is no nginx: scripts/setup --long installs it")
        [recipe] = re.findall(r"```nginx\n(.*?)```", MANUAL.read_text(), re.DOTALL)
        for number, host in enumerate(HOSTS, 1):
            port = setting(file_of(host), "api").rsplit(":", 1)[1]
            recipe = recipe.replace(f"j{number}.example.com:8487", f"127.0.0.1:{port}")
        recipe = recipe.replace("listen 443", f"listen 127.0.0.1:{PROXY_PORT}")
        recipe = recipe.replace("/etc/nginx", str(Path.cwd()))
        Path("gate").symlink_to("cluster/gate")
        folders = "".join(f"{use}_temp_path temp;"
                          for use in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
        Path("nginx.conf").write_text(
            "daemon off; master_process off; user root; pid nginx.pid; events {}\n"
            f"http {{ access_log off; {folders}\n{recipe}}}")
        secret = base64.b64encode(hashlib.sha1(b"secret").digest()).decode()
        Path("logins").write_text("".join(f"{login}:{{SHA}}{secret}\n" for login in logins))
        Output(["openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=site",
                "-addext", "subjectAltName=IP:127.0.0.1", "-keyout", "site.key",
                "-out", "site.pem"])
        self.processes.start("nginx", nginx, "-p", Path.cwd(), "-c", "nginx.conf", "-e", "stderr")
        eventually(lambda: expect(Path("nginx.pid").exists(), Path("nginx.log").read_text()))

    def ask(self, login, route, body, *headers, password="secret"):
        connection = http.client.HTTPSConnection(
            "127.0.0.1", PROXY_PORT, timeout=PATIENCE_S,
            context=ssl.create_default_context(cafile="site.pem"))
        basic = base64.b64encode(f"{login}:{password}".encode()).decode()
        try:
            return post(connection, route, body, ("Authorization", f"Basic {basic}"), *headers)
        finally:
            connection.close()

    def test_200_people_act_only_as_themselves(self):
        logins = [f"Person.{number}@example.com" for number in range(200)]
        twins = [f"{logins[0]} ", f"\t{logins[0]}"]
        self.start_nginx(logins + twins)

        def act(login, other):
            forged = ("Varve-User", other)
            self.assertEqual(self.ask(login, "submit", job_of(f"{other}.users"), forged)[0], 422)
            for _ in range(2):
                status, reply = self.ask(login, "submit", job_of(f"{login}.users"), forged,
                                         ("Idempotency-Key", "same"), ("Origin", PAGE))
                self.assertEqual(status, 200, reply)
            [job] = self.ask(login, "query", {"job": int(reply["data"])})[1]["answer"]["jobs"]
            self.assertEqual(job["user"], f"{login}.users")

        with concurrent.futures.ThreadPoolExecutor(20) as pool:
            list(pool.map(act, logins[:100], logins[1:]))
            self.kill(self.leader_host)
            self.leader()
            list(pool.map(act, logins[100:], logins))
        own = job_of(f"{logins[0]}.users")
        self.assertEqual(self.ask(logins[0], "submit", own, password="wrong")[0], 401)
        self.assertEqual(self.ask(logins[0], "submit", own, ("Origin", "null"))[0], 403)
        self.assertEqual([self.ask(twin, "submit", own)[0] for twin in twins], [403, 403])
        self.assertEqual(self.ask(logins[0], "maps", {})[0], 403)
        expected = sorted((f"{login}.users",) * 2 for login in logins)
        eventually(lambda: expect(sorted(self.submitters()) == expected, self.submitters()))


if __name__ == "__main__":
    main()
