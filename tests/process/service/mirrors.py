#!/usr/bin/env -S python3 -B
"""The example's mirror follows a state under load, through each fault.

    mirrors.py BIN YARD unused [--records N] [--rate N] [--ring BYTES] [--java JARS]

Triggers in the mirror's database note a sum over all records at each cursor. Each write's reply has
the state's own sum. After each fault all records are compared too: with `replay` at the mirror's
txid, or for Java, which has no `replay`, with an image while the load pauses.
"""
import argparse
import contextlib
import json
import os
import random
import shutil
import signal
import sqlite3
import subprocess
import sys
import threading
import time
from pathlib import Path

import stage
from checks import PATIENCE_S, eventually, expect, expect_equal
from deployment import configure, setting
from programs import run
from stage import ADMIN, HOSTS, Output, Stage, file_of, metrics_of, printed_entries, profile_of
from varve import Client, Error

HERE = Path(__file__).resolve().parent
MIRROR = HERE.parents[2] / "examples/resource_manager/mirror.py"
OPTIONS = argparse.Namespace()
TERM = """cast({0}.key ->> '$' as integer) * coalesce({0}.record ->> 'rank', {0}.record ->> '$')"""
AUDIT = f"""
    create table records (map, key, record, primary key (map, key)) without rowid;
    create table position as select '' as cursor, 0 as txid, false as is_exact;
    create table total as select 0 as sum;
    create table history (txid, is_exact, sum);
    create trigger on_put before insert on records begin
      update total set sum = sum + {TERM.format("new")} - coalesce((select {TERM.format("one")}
        from records one where map = new.map and key = new.key), 0);
    end;
    create trigger on_erase after delete on records begin
      update total set sum = sum - {TERM.format("old")};
    end;
    create trigger on_cursor after update on position begin
      insert into history select new.txid, new.is_exact, sum from total;
    end;
"""


def request(verb, key, rank):
    if OPTIONS.java:
        return f"{verb} {key} {rank}"
    return json.dumps({"verb": verb, "item": {"key": str(key), "rank": rank}})


def select(statement, *values, file="mirror.db"):
    with contextlib.closing(sqlite3.connect(file, timeout=PATIENCE_S)) as database:
        return database.execute(statement, values).fetchall()


def records_of_image(text):
    """By the map and the key, as the mirror has them."""
    found = {}
    for line in map(json.loads, text.splitlines()):
        record = line["record"]
        if line["section"] in ("jobs", "workers"):
            found[line["section"], record["key"]] = record["rank"]
        elif line["section"] == "records":  # of Java: a head with the sizes, the map, key and value
            data = bytes.fromhex(record)
            name, key = data[10:10 + data[1]].decode(), data[10 + data[1]:-8].decode()
            if name in ("jobs", "workers"):
                found[name, key] = int.from_bytes(data[-8:]) - (1 << 63)
    return found


class Load:
    """Writes at a steady rate through `varve submit`. Each second one more write throws."""

    def __init__(self, test):
        self.test, self.is_over, self.thrown = test, threading.Event(), 0
        self.submit = test.follow("load", "submit", *profile_of("anna"), *test.form, "--timeout",
                                  PATIENCE_S, stdin=subprocess.PIPE, text=True)
        self.threads = [threading.Thread(target=one, daemon=True)
                        for one in (self.feed, self.throw)]
        self.began = time.monotonic()
        for thread in self.threads:
            thread.start()

    def feed(self):
        chance, sent = random.Random(1), 0
        while not self.is_over.wait(0.02):
            due = min(int((time.monotonic() - self.began) * OPTIONS.rate) - sent, OPTIONS.rate)
            for verb in chance.choices(("put", "erase", "rollback", "lease"), (88, 5, 5, 2), k=due):
                # As in a scheduler, most writes go to a few jobs. SQLite could not follow 5,000
                # changes of random pages a second on a small machine.
                keys = OPTIONS.records if chance.random() < 0.05 else 20_000
                key = chance.randrange(1, 1000 if verb == "lease" else keys)
                rank = 0 if verb == "erase" else chance.randrange(1, 1000)
                self.submit.stdin.write(request(verb, key, rank) + "\n")
            self.submit.stdin.flush()
            sent += due

    def throw(self):
        with Client.from_profile(profile_of("anna")[1], patience_s=PATIENCE_S) as client:
            while not self.is_over.wait(1):
                try:
                    client.submit(request("throw", 1, 1001))
                except Error as error:
                    self.thrown += error.skipped

    def end(self):
        """Returns the state's sum by the txid."""
        self.is_over.set()
        for thread in self.threads:
            thread.join()
        self.submit.stdin.close()
        expect_equal(self.submit.wait(PATIENCE_S), 0, "the exit status of the load")
        replies = list(map(json.loads, Path("load.out").read_text().splitlines()))
        print(f"{len(replies) / (time.monotonic() - self.began):.0f} writes a second, and "
              f"{self.thrown} exceptions", file=sys.__stdout__, flush=True)
        return {one["txid"]: int(one["data"]) for one in replies if one["code"] == 0}


class Mirrors(Stage):
    def start(self, *hosts):
        for host in hosts:
            self.deployment.start(host, *self.program, file_of(host))

    def start_mirror(self, first_host):
        hosts = sorted(HOSTS, key=lambda host: host != first_host)
        self.mirror = self.processes.start(
            "mirror", sys.executable, "-B", MIRROR,
            ",".join(setting(file_of(host), "api") for host in hosts), profile_of("mirror")[1],
            "mirror.db")

    def fill(self, rank):
        lines = "".join(request("fill", key, rank) + "\n"
                        for key in range(0, OPTIONS.records, 1000))
        subprocess.run([self.bin / "varve", "submit", *profile_of("anna"), *self.form, "--timeout",
                        str(PATIENCE_S)], input=lines, text=True, stdout=subprocess.DEVNULL,
                       check=True)

    def wait_for_mirror(self):
        txid = self.varve("state list", *ADMIN).entries[0]["txid"]

        def cursors_after(row):
            self.assertIsNone(self.mirror.poll())
            found = select("select rowid, is_exact and txid >= ? from history where rowid > ?",
                           txid, row)
            expect(found, "the mirror stands still")
            return found

        # A copy may take long on a slow machine, so each new cursor renews the patience.
        rows = [(self.rows_checked, False)]
        while not any(has_followed for _, has_followed in rows):
            rows = eventually(cursors_after, rows[-1][0])

    def compare_records(self):
        [(txid, is_exact)] = select("select txid, is_exact from position", file="snapshot.db")
        found = {(name, key): rank for name, key, rank in select(
            "select map, key ->> '$', coalesce(record ->> 'rank', record ->> '$') from records",
            file="snapshot.db")}
        os.remove("snapshot.db")
        self.assertTrue(is_exact)
        if OPTIONS.java:
            self.varve("ha checkpoint", *ADMIN)
            image = ADMIN
        else:
            shutil.rmtree("replayed", ignore_errors=True)
            Output([self.manager, "replay", *ADMIN, "--to", txid, "--output", "replayed"])
            image = ["replayed"]
        expect_equal(found, records_of_image(self.varve("image cat", *image).text), "the mirror")

    @contextlib.contextmanager
    def under_load(self, name, makes_a_copy):
        print(name, file=sys.__stdout__, flush=True)
        [(self.rows_checked,)] = select("select count(*) from history")
        load = Load(self)
        time.sleep(1.5)
        yield
        self.wait_for_mirror()
        time.sleep(1)
        if not OPTIONS.java:
            select("vacuum into 'snapshot.db'")  # the comparison itself would slow the load
        sums = load.end()
        if OPTIONS.java:
            eventually(lambda: expect(self.varve("state cat", *ADMIN, "workers").text == "", name))
            self.wait_for_mirror()
            select("vacuum into 'snapshot.db'")
        self.compare_records()
        rows = select("select * from history where rowid > ?", self.rows_checked)
        checked = [(txid, total) for txid, is_exact, total in rows if is_exact and txid in sums]
        print(f"{len(checked)} of {len(rows)} cursors have a reply", file=sys.__stdout__)
        self.assertTrue(checked)
        self.assertEqual(checked, [(txid, sums[txid]) for txid, _ in checked])
        self.assertEqual(any(not is_exact for _, is_exact, _ in rows), makes_a_copy)

    def test_the_mirror_is_exact_through_each_fault(self):
        self.program, self.form = [self.manager], []
        if OPTIONS.java:
            run("javac", "-Xlint", "-Werror", "-cp", OPTIONS.java, "-d", "classes",
                HERE / "Yard.java")
            self.program = ["java", "-Xmx1g", "-XX:+UseSerialGC", "-XX:-UsePerfData", "-cp",
                            f"classes:{OPTIONS.java}", "--enable-native-access=ALL-UNNAMED", "Yard"]
            self.form = ["--text"]
        self.init()
        self.varve("cluster client", "--read", "--read-log", "mirror")
        for host in HOSTS:
            configure(file_of(host), f'changes_bytes_max = "{OPTIONS.ring}"')
        leader = self.begin()
        self.fill(1)
        with contextlib.closing(sqlite3.connect("mirror.db")) as database:
            database.executescript(AUDIT)

        with self.under_load("the first copy, with a kill of the mirror", makes_a_copy=True):
            self.start_mirror(leader)
            eventually(lambda: expect(select("select 1 from history"), "no page has come"))
            self.mirror.kill()
            self.start_mirror(standby := next(host for host in HOSTS if host != leader))
        with self.under_load("kills", makes_a_copy=False):
            for host in (standby, leader):  # the mirror asks that standby first
                self.kill(host)
                self.wait_for_mirror()
                self.start(host)
                self.leader()
            self.mirror.kill()
            self.start_mirror(leader)
        self.varve("backup", *ADMIN, "backup")
        with self.under_load("a rolling restart", makes_a_copy=False):
            for host in HOSTS:
                self.hosts[host].terminate()
                self.assertEqual(self.hosts[host].wait(PATIENCE_S), 143 if OPTIONS.java else 0)
                self.start(host)
                self.leader()
        with self.under_load("a pause that is longer than the ring", makes_a_copy=True):
            self.mirror.send_signal(signal.SIGSTOP)
            self.fill(2)
            self.fill(3)
            self.mirror.send_signal(signal.SIGCONT)

        self.follow("tool", "state follow", *ADMIN, "--timeout", 3600, "sum")
        printed_entries("tool", 3)
        self.kill(*HOSTS)
        for host in HOSTS:
            shutil.rmtree(file_of(host).with_name("data"))
        self.mirror.send_signal(signal.SIGSTOP)  # until the load runs
        self.start(*HOSTS)
        eventually(lambda: list(map(metrics_of, HOSTS)))
        self.varve("restore", *ADMIN, "backup", setting(file_of(HOSTS[0]), "journal"))
        self.leader()
        with self.under_load("a restore", makes_a_copy=True):
            self.mirror.send_signal(signal.SIGCONT)
            copied = ("select rowid - 1 from history where rowid > ? and not is_exact",
                      self.rows_checked)
            eventually(lambda: expect(select(*copied), "no new copy has begun"))
            self.rows_checked = select(*copied)[0][0]  # earlier rows are of the old journal
        eventually(lambda: expect(Path("tool.out").read_text().count("starts_over") == 2,
                                  "`state follow` has not started over"))


if __name__ == "__main__":
    parser = argparse.ArgumentParser(usage=__doc__)
    parser.add_argument("--records", type=int, default=1_000_000)
    parser.add_argument("--rate", type=int, default=5000)
    parser.add_argument("--ring", default="32MiB")
    parser.add_argument("--java", type=lambda jars: ":".join(map(os.path.abspath, jars.split(":"))))
    sys.argv[1:] = parser.parse_known_args(namespace=OPTIONS)[1]
    stage.main()
