#!/usr/bin/env -S python3 -B
"""Leaders die and builds change, while 64 clients retry requests that throw and a timer throws.

    throwing.py BIN TILL unused [TEST]... [--kills N] [--election-timeout SECONDS] [--java JARS]
                [--logs FOLDER]

Nobody runs `varve ha skip`. TILL is the program of till.cc. With --java, Till.java takes its place.
"""
import argparse
import itertools
import random
import re
import shlex
import shutil
import sys
import threading
import time
import tomllib
from collections.abc import Callable, Sequence
from pathlib import Path

import stage
from checks import PATIENCE_S, Failure, eventually, expect, expect_equal
from deployment import configure, start_zookeeper
from programs import run
from stage import ADMIN, HOSTS, Output, Stage, file_of
from varve import Client, Error, Message, Refused

CLIENTS = 64
TICK = "tick"  # the account that the timer changes
OPTIONS = argparse.Namespace()


def client_of(hosts: Sequence[str], patience_s: float = PATIENCE_S) -> Client:
    def address_of(host: str) -> str:
        api = tomllib.loads(file_of(host).read_text())["replica"]["api"]
        return f"{host}:{api.rsplit(':', 1)[1]}"
    return Client.from_profile("cluster/anna/profile.toml", [address_of(host) for host in hosts],
                               patience_s=patience_s)


def deposit(account: str, amount: int) -> Message:
    return f"{account} {amount}" if OPTIONS.java else {"item": {"key": account, "rank": amount}}


def question(verb: str) -> Message:
    return verb if OPTIONS.java else {"verb": verb}


def balances_in(text: str) -> dict[str, int]:
    return {account: int(balance) for account, balance in map(str.split, text.splitlines())}


class Load:
    """The writers, and three readers at each host. A writer has one account and one request at a
    time. Its amounts are random, so a refused write gives a balance that no acknowledged one gives.
    """

    def __init__(self, hosts: Sequence[str]) -> None:
        self.hosts = hosts
        self.balances = {f"c{number}": [0] for number in range(CLIENTS)}  # each acknowledged one
        self.acknowledged_at: list[float] = []
        self.refusals = 0
        self.odd_writes = 0  # that were acknowledged
        self.shown: dict[tuple[str, int], str] = {}  # each account and balance, with its reader
        self.reads: dict[str, int] = {}
        self.failures: list[str] = []
        self.ends = threading.Event()
        self.writers = [self.start(self.write, account, number)
                        for number, account in enumerate(self.balances)]
        for host, way in itertools.product(hosts, ("query", "stale query", "watch")):
            self.start(self.read, host, way)

    def start(self, work: Callable[..., None], *arguments: object) -> threading.Thread:
        def guarded() -> None:
            try:
                work(*arguments)
            except Exception as error:  # noqa: BLE001  (the main thread reports it)
                self.failures.append(f"{arguments}: {error!r}")
        thread = threading.Thread(target=guarded, daemon=True)  # a watch cannot be interrupted
        thread.start()
        return thread

    def write(self, account: str, number: int) -> None:
        first = number % len(self.hosts)  # standbys forward writes too
        with client_of([*self.hosts[first:], *self.hosts[:first]]) as client:
            while not self.ends.is_set():
                is_odd = random.random() < 0.75
                amount = 2 * random.getrandbits(32) + is_odd
                try:
                    balance = int(client.submit(deposit(account, amount)).text)
                except Refused as refusal:
                    if not (is_odd and refusal.skipped) or refusal.may_have_taken_effect:
                        raise
                    self.refusals += 1
                    continue
                expect_equal(balance, self.balances[account][-1] + amount, "the new balance")
                self.balances[account].append(balance)
                self.acknowledged_at.append(time.monotonic())
                self.odd_writes += is_odd

    def read(self, host: str, way: str) -> None:
        reader = f"a {way} at {host}"
        self.reads[reader] = 0
        with client_of([host], patience_s=0) as client:
            while not self.ends.wait(0.02):
                try:
                    replies = (client.watch(question("all")) if way == "watch" else
                               [client.query(question("all"), None if way == "query" else 0)])
                    for reply in replies:
                        self.reads[reader] += 1
                        self.shown |= dict.fromkeys(balances_in(reply.text).items(), reader)
                        if self.ends.is_set():
                            return
                except Refused:
                    raise
                except Error:
                    continue  # the host is down, or it has no state yet

    def check(self) -> None:
        if self.failures:
            raise Failure(f"{len(self.failures)} clients have failed: {self.failures[0]}")

    def wait_for(self, what: str, count: Callable[[], int]) -> None:
        """Waits until the count has grown by more than the requests that are under way now."""
        goal = count() + 2 * CLIENTS

        def is_reached() -> None:
            self.check()
            expect(count() >= goal, f"the clients get no {what}")
        eventually(is_reached)

    def wait_for_writes(self) -> None:
        self.wait_for("acknowledgements", lambda: len(self.acknowledged_at))

    def stop(self) -> None:
        self.ends.set()
        for writer in self.writers:
            writer.join()
        self.check()

    def longest_pause(self) -> tuple[float, float]:
        """Its length, and when it ended."""
        times = sorted(self.acknowledged_at)
        return max((later - earlier, later) for earlier, later in itertools.pairwise(times))


class Tills(Stage):
    """The hosts of a test, each with one of the two builds."""

    def setUp(self) -> None:
        super().setUp()
        if OPTIONS.logs:
            self.addCleanup(self.keep_logs)
        self.program: list[object] = [self.manager]
        if OPTIONS.java:
            run("javac", "-Xlint", "-Werror", "-cp", OPTIONS.java, "-d", "classes",
                Path(__file__).resolve().with_name("Till.java"))
            self.program = ["java", "-Xmx128m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1",
                            "-XX:-UsePerfData", "--enable-native-access=ALL-UNNAMED", "-cp",
                            f"classes:{OPTIONS.java}", "Till"]

    def keep_logs(self) -> None:
        for log in Path().glob("*.log"):
            shutil.copy(log, OPTIONS.logs)

    def start(self, *hosts: str, build: str = "flawed") -> None:
        for host in hosts:
            self.deployment.start(host, *self.program, "serve", file_of(host), build)

    def format(self, hosts: Sequence[str]) -> str:
        self.start(*hosts)
        self.varve("journal format", *ADMIN, "--timeout", PATIENCE_S,
                   "--election-timeout", f"{OPTIONS.election_timeout}s")
        return self.leader()


class Throwing(Tills):
    def note(self, event: str) -> None:
        self.events.append((time.monotonic(), event))
        print(time.strftime("%T", time.gmtime()), event)
        for host, process in self.hosts.items():
            expect(process.poll() is None, f"{host} has ended with {process.returncode}")

    def kill_leader(self, number: int) -> None:
        leader = self.leader()
        self.load.wait_for("refusals", lambda: self.load.refusals)
        reboots = number % 2 == 0
        self.note(f"kill {number} of {leader}{', with a reboot' if reboots else ''}")
        self.kill(leader)
        if reboots:
            # The host stays away for the whole failover, and loses the file that it never syncs.
            [page] = file_of(leader).parent.rglob("apply_notes")
            page.unlink()
            self.load.wait_for_writes()
        self.start(leader)
        self.load.wait_for_writes()

    def wait_for_report(self, host: str) -> None:
        """Waits until the host has ended its start, and reports to the other replicas."""
        def has_started() -> None:
            with client_of([host], patience_s=0) as client:
                try:
                    client.query(question("all"), 0)
                except Error as error:  # the port for HTTP opens at the end of the start
                    expect(error.status, error)
            entries = self.varve("ha status", *ADMIN, status=(0, 1)).entries
            expect(entries and host in [one["name"] for one in entries[0]["replicas"]], entries)
        eventually(has_started)

    def wait_for_nodes(self) -> None:
        """Waits until each node has what is committed now."""
        def committed() -> list[int]:
            entries = self.varve("journal status", *ADMIN, status=(0, 1)).entries
            expect(entries, "there is no status")
            return [node.get("committed_txid", 0) for node in entries[0]["nodes"]]
        goal = max(eventually(committed))
        eventually(lambda: expect(min(committed()) > goal, "a node is behind"))

    def roll_out(self, build: str, leader_first: bool) -> None:
        leader = self.leader()
        for host in sorted(self.hosts, key=lambda one: (one == leader) != leader_first):
            self.note(f"{host} gets the {build} build")
            self.deployment.stop(host)
            self.start(host, build=build)
            if build == "fixed":
                self.leader()
            else:  # a flawed standby cannot take over, as long as its leader takes odd amounts
                self.wait_for_report(host)
                self.wait_for_nodes()
            for _ in range(5):  # the two builds run side by side for a while
                self.load.wait_for_writes()
        self.leader()
        if build == "fixed":
            self.load.wait_for("odd writes", lambda: self.load.odd_writes)
        else:
            self.load.wait_for("refusals", lambda: self.load.refusals)

    def expect_only_acknowledged_writes(self) -> None:
        last = {account: balances[-1] for account, balances in self.load.balances.items()}
        shown = self.load.shown.copy()
        real = {(account, balance) for account, balances in self.load.balances.items()
                for balance in balances}
        for host in self.hosts:
            with client_of([host]) as client:
                balances = balances_in(client.query(question("all")).text)
                ticks = balances_in(client.query(question("ticks")).text)
            self.assertIn(balances.pop(TICK), ticks.values())
            expect_equal(balances, last, f"the balances at {host}")
            real |= {(TICK, balance) for balance in ticks.values()}
            self.assertNotRegex(Path(f"{host}.log").read_text(), "differs|not that of|passed over")
        self.assertEqual({write: shown[write] for write in shown.keys() - real}, {},
                         "readers have seen writes that were refused")
        self.assertNotIn(0, self.load.reads.values(), self.load.reads)

    def live(self, hosts: Sequence[str]) -> None:
        self.events: list[tuple[float, str]] = []
        self.format(hosts)
        self.load = Load(hosts)
        self.addCleanup(self.load.ends.set)
        self.load.wait_for_writes()
        self.note("the start")
        for number in range(1, OPTIONS.kills + 1):
            self.kill_leader(number)
        self.roll_out("fixed", leader_first=False)
        self.roll_out("flawed", leader_first=False)
        self.roll_out("fixed", leader_first=True)
        self.load.stop()
        self.note("the end")
        self.expect_only_acknowledged_writes()
        pause, ended = self.load.longest_pause()
        cause = max((event for event in self.events if event[0] < ended), default=(0, "none"))[1]
        print(f"{len(self.load.acknowledged_at)} writes, {self.load.refusals} refusals, "
              f"{sum(self.load.reads.values())} reads; the longest pause is {pause:.1f} s, "
              f"after: {cause}", file=sys.__stderr__)
        self.assertLessEqual(pause, 3 * OPTIONS.election_timeout)

    def test_quorum(self) -> None:
        self.init()
        self.live(HOSTS)

    def test_pair(self) -> None:
        self.init(hosts=HOSTS[:2])
        arbiter = start_zookeeper(self.processes) + "/arbiter"
        for host in HOSTS[:2]:
            configure(file_of(host), f'arbiter = "{arbiter}"')
        self.live(HOSTS[:2])


class Place(Tills):
    def test_the_log_leads_to_the_exception_and_the_client_learns_no_place(self) -> None:
        if not OPTIONS.java and not shutil.which("gdb"):
            self.skipTest("there is no gdb: scripts/setup --long installs it")
        self.init()
        leader = self.format(HOSTS)
        with client_of(HOSTS) as client, self.assertRaises(Refused) as refusal:
            client.submit(deposit("c0", 1))
        self.assertNotRegex(str(refusal.exception), "gdb|meetFlaw")

        def logged() -> str:
            found = re.search("so it is skipped.*", Path(f"{leader}.log").read_text())
            expect(found, "the leader logs no skip")
            return found[0]
        line = eventually(logged)
        if OPTIONS.java:
            self.assertRegex(line, r"at Till\.meetFlaw\(Till\.java:\d+\), at Till\.apply")
            return
        profile = tomllib.loads(Path(ADMIN[1]).read_text())
        command = re.search("gdb .* JOURNAL", line)[0].replace("gdb", "gdb -nx -batch", 1)
        command = command.replace("PROGRAM-history", f"{self.manager} history")
        words = shlex.split(command.replace("JOURNAL", profile["journal"]))
        self.assertRegex(Output([*words, *ADMIN]).text, r"#1 .*Till::meet_flaw")


def main() -> None:
    parser = argparse.ArgumentParser(usage=__doc__)
    parser.add_argument("--kills", type=int, default=50)
    parser.add_argument("--election-timeout", type=int, default=2)
    parser.add_argument("--logs", type=lambda folder: Path(folder).resolve())
    parser.add_argument("--java", type=lambda jars: ":".join(
        str(Path(jar).resolve()) for jar in jars.split(":")))
    sys.argv[1:] = parser.parse_known_args(namespace=OPTIONS)[1]
    stage.main()


if __name__ == "__main__":
    main()
