#!/usr/bin/env -S python3 -B
"""A Service with TLS is restored to its own nodes, host by host, while a client writes. The drill
follows the steps that `varve restore` prints. The program is examples/kv."""
import json
import os
import re
import shlex
import shutil
import subprocess
import threading
import tomllib
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import formats
from checks import PATIENCE_S, eventually, expect
from deployment import configure
from stage import ADMIN, HOSTS, Stage, file_of, main, page_of, profile_of
from varve import Client, Error

RULES = Path(__file__).resolve().parents[3] / "packaging/varve-alerts.yml"
PROMTOOL = shutil.which("promtool", path=f"{os.environ['PATH']}:{Path.home()}/.cache/varve/bin")
CLIENT = Path("cluster/anna")


def settings_of(file: Path) -> dict[str, Any]:
    return tomllib.loads(file.read_text())


def set_key(file: Path, line: str) -> None:
    key = line.split()[0]
    text, count = re.subn(rf"(?m)^{key} = .*", line, file.read_text())
    expect(count == 1, f"{file} has no {key}")
    file.write_text(text)


def quoted_in(step: str, pattern: str) -> str:
    [found] = re.findall(pattern, step)
    return str(found)


def expect_alerts(alerts: str = "ALERTS", **counts: int) -> None:
    """Exactly these alerts fire, when the present metrics of all hosts stay for an hour."""
    series = []
    for host in HOSTS:
        for sample in formats.metrics(page_of(host, "/metrics")):
            labels = sample["labels"] | {"job": "varve", "instance": host}
            names = ",".join(f'{key}="{value}"' for key, value in labels.items())
            series.append({"series": f"{sample['name']}{{{names}}}",
                           "values": f"{sample['value']:f}+0x60"})
    firing = {"expr": f"count by (alertname, journal) ({alerts})", "eval_time": "60m",
              "exp_samples": [{"labels": f'{{alertname="{name}"}}', "value": count}
                              for name, count in counts.items()]}
    Path("alerts.json").write_text(json.dumps({"rule_files": [str(RULES)], "tests": [
        {"interval": "1m", "input_series": series, "promql_expr_test": [firing]}]}))
    done = subprocess.run([str(PROMTOOL), "test", "rules", "alerts.json"], text=True,
                          capture_output=True, check=False)
    expect(done.returncode == 0, done.stdout + done.stderr)


class Writer:
    """Tries each host in turn for each key, so a leader of either journal gets writes."""

    def __init__(self, servers: list[str]) -> None:
        self.servers = servers
        self.acknowledged: list[str] = []
        self.is_over = threading.Event()
        self.writing = ThreadPoolExecutor(1).submit(self.write)

    def write(self) -> None:
        number = 0
        while not self.is_over.wait(0.05):
            number += 1
            client = Client.from_profile(CLIENT / "profile.toml",
                                         [self.servers[number % len(self.servers)]],
                                         patience_s=0, attempt_s=1)
            try:
                client.submit({"put": {"key": f"key{number}", "value": "v"}})
                self.acknowledged.append(f"key{number}")
            except Error:
                pass
            client.close()

    def goes_on(self) -> None:
        wanted = len(self.acknowledged) + 3
        eventually(lambda: expect(len(self.acknowledged) >= wanted or self.writing.done(),
                                  "no write is acknowledged"))
        if self.writing.done():
            self.writing.result()


class SameNodes(Stage):
    def run_command_of(self, step: str, old: str, *more: str) -> None:
        words = shlex.split(quoted_in(step, "`varve (.*?)`").replace("OLD", old))
        self.varve(" ".join(words[:2]), *ADMIN, *words[2:], *more)

    def change_host(self, step: str, host: str) -> None:
        self.deployment.stop(host)
        set_key(file_of(host), quoted_in(step, 'journal = ".*?"'))
        images = Path(settings_of(file_of(host))["dir"], quoted_in(step, r"is (\S+) in its dir"))
        shutil.rmtree(images)
        self.assertIn("a new backup target", step)
        set_key(file_of(host), f'backup = "{Path.cwd()}/new-backup"')
        self.start(host)
        eventually(page_of, host, "/readyz")

    def test_no_write_after_the_first_step_is_lost_and_no_alert_stays(self) -> None:
        if not PROMTOOL:
            self.skipTest("there is no promtool: scripts/setup --long installs it")
        self.init()
        for file in map(file_of, HOSTS):
            configure(file, f'backup = "{Path.cwd()}/old-backup"')
        self.begin()
        old = settings_of(Path(ADMIN[1]))["journal"]
        servers = [settings_of(file_of(host))["replica"]["api"] for host in HOSTS]
        writer = Writer(servers)
        self.addCleanup(writer.is_over.set)
        writer.goes_on()
        self.varve("ha checkpoint", *ADMIN)
        in_backup = list(writer.acknowledged)
        self.varve("backup", *ADMIN, "by-hand")

        printed = self.varve("restore", *ADMIN, "by-hand", old + "2").entries
        close, hosts, profiles, follower, remove = (
            one["step"] for one in printed if re.match(r"\d\. ", one.get("step", "")))
        writer.goes_on()

        self.run_command_of(close, old)
        lost_on_purpose = len(writer.acknowledged)
        refusal = self.varve("submit", *profile_of("anna"), "--timeout", 5,
                             {"put": {"key": "late", "value": "v"}}, status=1)
        self.assertIn("is closed", refusal.errors + refusal.text)
        # The new journal has no leader yet, and its alert is right. So is the alert of each host
        # that still runs on the closed journal.
        eventually(lambda: expect_alerts('ALERTS{journal!="main2"}', VarveReplicaNotReady=3))

        for host in HOSTS:
            self.change_host(hosts, host)
            writer.goes_on()
        for profile in Path("cluster").glob("**/profile.toml"):
            set_key(profile, quoted_in(profiles, 'journal = ".*?"'))
        self.assertIn("backup --follow", follower)  # the replicas make this journal's backup
        self.leader()
        writer.is_over.set()
        writer.writing.result()
        eventually(expect_alerts)
        self.varve("backup", *ADMIN, old, "last-of-the-old")

        self.run_command_of(remove, old, "--yes")
        for host in HOSTS:
            directory = Path(settings_of(file_of(host))["dir"])
            left = (directory / old.rsplit("/", 1)[1]).rglob("*")
            self.assertEqual([path for path in left if path.is_file()], [])
        eventually(expect_alerts)
        reader = Client.from_profile(CLIENT / "profile.toml", servers, patience_s=PATIENCE_S)
        self.addCleanup(reader.close)
        for key in in_backup + writer.acknowledged[lost_on_purpose:]:
            self.assertEqual(reader.query({"get": key}).text, "v", key)
        self.varve("submit", *profile_of("anna"), {"put": {"key": "last", "value": "v"}})


main()
