#!/usr/bin/env python3
"""Proves the table of permissions in docs/operating/tls.md. MANAGER is the program `tenants`.

Ann puts a marker into records, keys, timers and exceptions. Bob, another tenant, and a stranger
then use each command, route and page at each host, and must never see the marker.
"""
import concurrent.futures
import json
import os
import re
import subprocess
from pathlib import Path

from checks import PATIENCE_S, eventually, expect
from deployment import SMALL_LOG, get, setting
from stage import ADMIN, HOSTS, Output, Stage, file_of, main, profile_of, request

MARKER = "takeover-plan"
ANN, BOB = "ann.users", "bob.users"
# Its quote and its line feed must not end the withheld part of a text.
SECRET = f'{ANN}/"\n{MARKER}'
CARELESS = '{"careless":true}'
NOTE_OF_BOB = json.dumps({"put": {"key": f"{BOB}/note", "text": "of-bob"}})
PAGES = ("/", "/status", "/metrics", "/active", "/healthz", "/readyz")
QUICK = ("--timeout", "2")
# These commands reach no cluster, or read only local files.
LOCAL = ("cluster", "rm", "demo", "bench", "manual", "completion", "recover", "restore",
         "log import", "image import", "journal check")
# J stands for the journal, and OUT for a new file or directory.
ARGUMENTS = {
    "log diff": ["J", "J"], "log grep": [".", "J"], "image diff": ["J", "J"],
    "image get": ["notes/" + SECRET, "J"], "image delimited": ["notes", "J"],
    "image distribution": ["notes", "J", "--by", "text"],
    "explain": ["application_1_1", "J"], "replay": ["J", "--to", "end", "--output", "OUT"],
    "report": ["J", "--output", "OUT"], "backup": ["J", "OUT"], "journal fetch": ["J", "OUT"],
    "journal add": ["J", "localhost:1"], "journal remove": ["J", "a.localhost:8485"],
    "journal replace": ["J", "a.localhost:8485", "localhost:1"], "journal format": ["J", *QUICK],
    "ha transfer": ["J", "--to", "a.localhost"], "ha set": ["J", "--election-timeout", "3s"],
    "ha wait-active": ["J", *QUICK], "ha safe-to-stop": ["J", "a.localhost"],
    "ha skip": ["J", "1"], "submit": ["J", NOTE_OF_BOB, *QUICK],
    "state get": ["J", "notes", SECRET], "state cat": ["J", "notes"],
    "query": ["J", CARELESS, *QUICK], "call": ["J", CARELESS, *QUICK],
}


def port_of(host, key):
    return int(setting(file_of(host), key).rsplit(":", 1)[1])


def response_text(client, host, route, body):
    try:
        return "{} {} {}".format(*request(client, host, route, body, timeout_s=3))
    except TimeoutError:  # without a leader a write or a call waits for half a minute
        return "no answer"


class Tenants(Stage):
    def subcommands(self, *words):
        text = Output([self.bin / "varve", *words, "--help"]).text
        names = re.findall(r"^  ([a-z][a-z-]*) {3,}[A-Z]", text, re.MULTILINE)
        if words and not re.search(r"^Usage: .* SUBCOMMAND$", text, re.MULTILINE):
            return [" ".join(words)]
        return [command for name in names if " ".join((*words, name)) not in LOCAL
                for command in self.subcommands(*words, name)]

    def run_as_bob(self, command, *more):
        """All that the command prints or writes."""
        out = Path("-".join(("out", *command.split(), *more, str(self.sweeps))))
        journal = setting(Path("cluster/profile.toml"), "journal")
        words = [{"J": journal, "OUT": out}.get(word, word)
                 for word in ARGUMENTS.get(command, ["J"])]
        timeout_s = 3 if command == "serve" else PATIENCE_S  # that command runs until it is killed
        try:
            done = subprocess.run([self.bin / "varve", *command.split(), *words, *more],
                                  env={**os.environ, "VARVE_PROFILE": profile_of(BOB)[1]},
                                  input=b"", capture_output=True, timeout=timeout_s)
        except subprocess.TimeoutExpired as late:
            done = late
        else:
            if not more and b"--help" in done.stderr:
                self.wrong_usages.append(done.stderr)
        files = [file for file in (out, *out.rglob("*")) if file.is_file()]
        parts = (done.stdout, done.stderr, *map(Path.read_bytes, files))
        return b"".join(filter(None, parts)).decode(errors="replace")

    def sweep(self):
        """Returns all that Bob and the stranger have got."""
        self.sweeps += 1
        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            got = {(command, *more): pool.submit(self.run_as_bob, command, *more)
                   for command in self.commands for more in ((), ("--json",))}
            got["watch"] = pool.submit(self.run_as_bob, "query", "--watch")
            wait = "query?tag=0000000000000001&wait=1"
            for host in self.hosts:
                for route, body in (("submit", NOTE_OF_BOB), ("openapi.json", None), ("maps", "{}"),
                                    ("records", '{"map":"notes"}'), ("changes", "{}"),
                                    *((route, body) for route in ("query", wait, "call")
                                      for body in ("{}", CARELESS))):
                    got[host, route, body] = pool.submit(response_text, BOB, host, route, body)
                for port in (port_of(host, "http"), port_of(host, "http") + 1):
                    got.update({(port, path): pool.submit(get, port, path) for path in PAGES})
        texts = {way: str(future.result()) for way, future in got.items()}
        self.assertEqual(self.wrong_usages, [])
        self.assertEqual([way for way, text in texts.items() if MARKER in text], [])
        return texts

    def operator_sees_marker(self, command, *words, after=""):
        def sees():
            said = self.varve(command, *ADMIN, *words, status=(0, 1))
            found = re.search(f"{after}.*{MARKER}", said.text + said.errors)
            expect(found, said.text + said.errors)
            return found
        return eventually(sees)

    def logs(self):
        return "".join(Path(f"{host}.log").read_text() for host in HOSTS)

    def open_cluster(self):
        self.varve("cluster init", *HOSTS)
        self.varve("cluster client", "--read", "--write", "--below", "users", ANN)
        self.varve("cluster client", "--read", "--write", BOB)  # the domain holds without the flag
        for host in HOSTS:
            pages = f'[replica]\nhttp = "127.0.0.1:{port_of(host, "http") + 1}"\n'
            text = file_of(host).read_text().replace("[replica]\n", pages)
            file_of(host).write_text(text + SMALL_LOG)
        self.commands, self.sweeps, self.wrong_usages = self.subcommands(), 0, []
        self.assertLessEqual(set(ARGUMENTS), set(self.commands))
        return self.begin()

    def poison(self, transaction):
        """Returns when `ha skip` has mended the cluster."""
        self.varve("submit", *profile_of(ANN), *QUICK, transaction, status=(0, 1))
        txid = self.operator_sees_marker("ha status", after=r"applied transaction (\d+)")[1]
        cause = f"threw while it applied transaction {txid}: [withheld"
        pages = port_of(HOSTS[0], "http")
        eventually(lambda: expect(cause in get(pages, "/readyz")[1], get(pages, "/readyz")))
        self.operator_sees_marker("query", *QUICK, "{}")
        self.varve("submit", *ADMIN, '{"unknown":1}', status=2)  # the log has the schema too
        texts = self.sweep()
        for way in (("ha status",), ("query",), (HOSTS[0], "query", "{}"), (pages, "/status")):
            self.assertIn(cause, texts[way], way)
        self.varve("ha skip", *ADMIN, "--yes", txid)
        self.leader()

    def test_no_way_shows_the_marker(self):
        leader = self.open_cluster()
        self.submit(ANN, {"put": {"key": SECRET, "text": MARKER}})
        self.varve("ha checkpoint", *ADMIN)
        self.assertIn(MARKER, self.varve("query", *profile_of(ANN), "{}").text)
        self.operator_sees_marker("log cat")
        self.operator_sees_marker("query", CARELESS)
        self.submit(ANN, {"spoilImages": True})
        self.operator_sees_marker("ha checkpoint")
        self.operator_sees_marker("ha status")
        refusal = self.varve("submit", *profile_of(BOB), {"bug": SECRET}, status=1)
        self.assertIn("[withheld", refusal.text + refusal.errors)
        self.operator_sees_marker("ha status", after="is skipped")
        self.submit(BOB, NOTE_OF_BOB)
        texts = self.sweep()
        for host in HOSTS:
            self.assertIn("of-bob", texts[host, "query", "{}"])
            self.assertIn("refuses the call: [withheld", texts[host, "call", CARELESS])
        self.assertIn("not allowed to read", texts["log cat",])
        self.assertRegex(self.logs(), rf"a peer was refused: .*; it is {BOB} at 127\.0\.0\.1\n")
        self.submit(ANN, {"spoilImages": False})

        self.kill(leader)
        self.assertNotIn("waiting until", self.sweep()["log follow",])
        self.start(leader)
        self.leader()

        self.poison({"timer": SECRET})
        self.varve("submit", *profile_of(ANN), {"poison": SECRET}, status=1)  # a successor skips it
        self.leader()
        self.sweep()
        self.assertIn(MARKER, self.logs())
        self.assertNotIn("a query has no name", self.logs())

    def test_each_port_logs_who_is_refused(self):
        self.varve("cluster init", HOSTS[0])
        self.varve("cluster client", "--read", "--below", "readers", "rita.readers")
        self.varve("cluster client", "--write", "walt.writers")
        file_of(HOSTS[0]).write_text(file_of(HOSTS[0]).read_text() + SMALL_LOG)
        self.begin(HOSTS[:1])
        self.submit("walt.writers", NOTE_OF_BOB)
        self.varve("query", *profile_of("walt.writers"), *QUICK, "{}", status=1)
        self.varve("log cat", *profile_of("walt.writers"), status=1)
        self.assertIn("403", response_text("rita.readers", HOSTS[0], "submit", NOTE_OF_BOB))
        log = Path(f"{HOSTS[0]}.log").read_text()
        for why, who in (("may query", "walt.writers"), ("not allowed to read", "walt.writers"),
                         ("not among the replica's `writers`", "rita.readers")):
            self.assertRegex(log, rf"a peer was refused: .*{why}.*; it is {who} at 127\.0\.0\.1\n")


if __name__ == "__main__":
    main()
