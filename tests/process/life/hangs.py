#!/usr/bin/env -S python3 -B
"""Hangs end by /healthz, and stops end in time. The program is faulty.cc, or else Faulty.java with
the class path in $FAULTY_CLASS_PATH."""
import contextlib
import os
import re
import signal
import socket
import subprocess
import sys
import time
from pathlib import Path
from unittest import mock

from checks import PATIENCE_S, Mismatch, Skip, eventually, expect
from deployment import configure, get, point_at, setting, start_zookeeper
from stage import ADMIN, HOSTS, Stage, file_of, main, metrics_of, printed_entries

HANG_TIME_S = 3
STOP_S = 10
QUICK = f"""hang_time_ms = {HANG_TIME_S}000
election_timeout_ms = 1000
query_time_ms = 1000
query_threads = 1
io_threads = 2"""


def fault(host: str, name: str) -> Path:
    return file_of(host).with_name(name)


def page(host: str, path: str) -> tuple[int, str]:
    found = re.findall(r'(?m)^http = ".*:(\d+)"', file_of(host).read_text())
    return get(int(found[-1]), path)  # the replica's own port is named last


def expect_page(host: str, path: str, status: int, words: str = "") -> None:
    code, body = page(host, path)
    expect(code == status and words in body, f"{path} of {host}: {code} {body}")


class FaultyStage(Stage):
    backup: tuple[str, ...] = ()

    def start(self, *hosts: str) -> None:
        program: list[object] = [self.manager]
        if class_path := os.environ.get("FAULTY_CLASS_PATH"):
            program = ["java", "-Xmx128m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1",
                       "--enable-native-access=ALL-UNNAMED", "-cp", class_path,
                       Path(__file__).with_name("Faulty.java")]
        for host in hosts:
            self.deployment.start(host, *program, file_of(host), file_of(host).parent, 1,
                                  *self.backup)

    def begin_on(self, kind: str, lines: str = "", hosts: list[str] = HOSTS) -> str:
        """Starts the hosts on that kind of journal, and returns the leader."""
        self.init(hosts=hosts)
        if kind == "shared":
            point_at(f"shared://{Path.cwd()}/shared?elect=yes")
        elif kind == "file":
            point_at(f"file://{Path.cwd()}/journal")
            lines += "\ncreate_if_missing = true"
        elif kind == "zk":
            try:
                point_at(f"{start_zookeeper(self.processes)}/main")
            except Skip as skip:
                self.skipTest(str(skip))
            self.zookeeper = self.processes.started[-1]
        for number, host in enumerate(hosts):
            configure(file_of(host), lines)
            if kind == "daemons":
                self.processes.start(f"{host}.node", self.bin / "journalnode", "--config",
                                     file_of(host))
                eventually(expect_page, host, "/healthz", 200)
                file_of(host).write_text(re.sub(r"(?m)^node = .*\n", "", file_of(host).read_text()))
                configure(file_of(host),
                          f'node = false\nhttp = "127.0.0.1:{8482 + 10 * number}"')
        self.daemons = self.processes.started[-len(hosts):]
        self.start(*hosts)
        if kind == "file":
            eventually(expect_page, hosts[0], "/readyz", 200)
            return hosts[0]
        self.varve("journal format", *ADMIN, "--timeout", PATIENCE_S)
        self.write()
        return self.leader()

    def write(self) -> None:
        self.varve("submit", *ADMIN, "--text", "x")

    def send(self, command: str, text: str = "x") -> subprocess.Popen:
        """A request that may never get its answer."""
        return self.follow(command, command, *ADMIN, "--timeout", "1h", "--text", text)

    def stick_queries(self, *hosts: str) -> None:
        """A query goes to the leader, unless a standby answers the client's greeting first. If the
        thread of that host is taken, the query goes to the next host."""
        for host in hosts:
            fault(host, "query").touch()
            eventually(lambda: self.varve("query", *ADMIN, "--text", "x", status=1))


class OneHost(FaultyStage):
    def test_a_hang_fails_healthz_and_triggers_the_watchdog_and_sigterm_ends_it(self) -> None:
        systemd = self.enterContext(socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM))
        systemd.bind("notify")
        systemd.settimeout(PATIENCE_S)
        with mock.patch.dict(os.environ, NOTIFY_SOCKET="notify", WATCHDOG_USEC="60000000"):
            host = self.begin_on("file", QUICK, HOSTS[:1])
        self.assertEqual(systemd.recv(1000), b"WATCHDOG=1\n")
        fault(host, "hang").touch()
        replica = re.search(r"replica at port (\d+)", Path(f"{host}.log").read_text())
        self.follow("submit", "submit", *ADMIN, "--replica", f"{host}:{replica[1]}", "--text", "x")
        while b"WATCHDOG=trigger" not in systemd.recv(1000):
            pass
        expect_page(host, "/healthz", 503, "apply() hangs at transaction")
        self.hosts[host].terminate()
        self.assertNotEqual(self.hosts[host].wait(PATIENCE_S), 0)

    def test_a_node_without_a_journal_asks_for_a_restart_when_its_volume_comes(self) -> None:
        [host] = HOSTS[:1]
        self.init(hosts=[host])
        configure(file_of(host), QUICK)
        self.processes.start(host, self.bin / "journalnode", "--config", file_of(host))
        eventually(expect_page, host, "/healthz", 200)
        directory = Path(setting(file_of(host), "dir"))
        directory.rename("hidden")
        directory.mkdir()
        eventually(expect_page, host, "/healthz", 503, "was mounted or replaced")


class Hangs(FaultyStage):
    def failing(self) -> list[str]:
        found = []
        for host in HOSTS:
            with contextlib.suppress(Mismatch):  # it starts
                found += [host] * (page(host, "/healthz")[0] != 200)
        self.assertLessEqual(len(found), 1, "a majority asks for a restart")
        return found

    def watch_turns(self) -> None:
        """Without a supervisor each host has its turn."""
        seen: set[str] = set()
        eventually(lambda: expect(seen.update(self.failing()) or len(seen) == len(HOSTS), seen))

    def restart_failing(self, *mended_faults: str) -> None:
        for host in self.failing():
            self.kill(host)
            for name in mended_faults:
                fault(host, name).unlink()
            self.start(host)

    def expect_restart_heals(self, host: str, name: str, words: str) -> None:
        eventually(expect_page, host, "/healthz", 503, words)
        expect_page(host, "/readyz", 503)
        self.assertIn("only a restart can help", Path(f"{host}.log").read_text())
        self.assertEqual(self.failing(), [host])
        self.restart_failing(name)
        self.leader()
        self.write()

    def test_a_leader_with_stuck_queries_gives_way_and_each_tool_tells(self) -> None:
        leader = self.begin_on("quorum", QUICK)
        self.stick_queries(leader)
        eventually(expect_page, leader, "/healthz", 503, "threads for queries are stuck")
        [status] = self.varve("ha status", *ADMIN).entries
        self.assertNotEqual(status["leader"], leader)
        self.assertIn("are stuck", str(status["replicas"]))
        self.assertIn("are stuck", self.varve("doctor", *ADMIN, status=1).text)
        self.assertEqual(metrics_of(leader)["varve_replica_hangs"], 1)
        self.expect_restart_heals(leader, "query", "are stuck")

    def test_a_leader_with_stuck_calls_gives_way(self) -> None:
        leader = self.begin_on("quorum", QUICK)
        fault(leader, "call").touch()
        self.varve("call", *ADMIN, "--text", "x", status=1)
        eventually(self.varve, "call", *ADMIN, "--text", "x")
        self.expect_restart_heals(leader, "call", "threads for calls are stuck")

    def test_a_hang_that_ends_needs_no_restart(self) -> None:
        leader = self.begin_on("quorum", QUICK)
        self.stick_queries(leader)
        eventually(expect_page, leader, "/healthz", 503)
        fault(leader, "query").unlink()
        eventually(expect_page, leader, "/healthz", 200)
        self.leader()

    def test_a_standby_function_that_never_returns(self) -> None:
        leader = self.begin_on("daemons", QUICK)
        fault(leader, "standby").touch()
        self.varve("ha transfer", *ADMIN, "--to", min(set(HOSTS) - {leader}))
        self.expect_restart_heals(leader, "standby", "standby() has not returned")

    def test_a_loop_that_hangs_outside_of_apply(self) -> None:
        leader = self.begin_on("shared", QUICK)
        fault(leader, "freeze").touch()
        self.follow("checkpoint", "ha checkpoint", *ADMIN)
        self.expect_restart_heals(leader, "freeze", "event loop of the replica")

    def test_a_validate_that_never_returns(self) -> None:
        leader = self.begin_on("quorum", QUICK)
        fault(leader, "validate").touch()
        for _ in range(8):  # the loop keeps the first connections for itself
            self.send("submit")
        self.expect_restart_heals(leader, "validate", "does not run")

    def test_a_long_load_is_no_hang(self) -> None:
        leader = self.begin_on("quorum", QUICK)
        self.varve("ha checkpoint", *ADMIN)
        self.kill(leader)
        fault(leader, "load").touch()
        self.start(leader)
        eventually(expect_page, leader, "/readyz", 503, "load")
        for _ in range(3 * HANG_TIME_S):
            time.sleep(1)
            expect_page(leader, "/healthz", 200)

    def stuck_queries_restart_the_hosts_in_turn(self, kind: str) -> None:
        self.begin_on(kind, QUICK)
        self.stick_queries(*HOSTS)
        self.watch_turns()
        self.write()

        def supervise() -> None:
            self.restart_failing("query")
            expect(not any(fault(host, "query").exists() for host in HOSTS), "a host still hangs")
        eventually(supervise)
        self.leader()
        self.varve("query", *ADMIN, "--text", "x")

    def test_stuck_queries_everywhere_with_nodes(self) -> None:
        self.stuck_queries_restart_the_hosts_in_turn("quorum")

    def test_stuck_queries_everywhere_beside_daemons(self) -> None:
        self.stuck_queries_restart_the_hosts_in_turn("daemons")

    def test_stuck_queries_everywhere_without_nodes(self) -> None:
        self.stuck_queries_restart_the_hosts_in_turn("shared")

    def apply_that_hangs_at_each_start_is_skipped(self, kind: str) -> None:
        self.begin_on(kind, QUICK)
        for host in HOSTS:
            fault(host, "poison").touch()
        client = self.send("submit", "xx")
        self.watch_turns()

        def supervise() -> None:
            self.restart_failing()
            for host in HOSTS:
                expect_page(host, "/readyz", 200)
        eventually(supervise)
        self.assertEqual(client.wait(PATIENCE_S), 1)
        self.write()

    def test_an_apply_that_hangs_at_each_start_of_one_host_stays_in_sight(self) -> None:
        host = min(set(HOSTS) - {self.begin_on("quorum", QUICK)})
        fault(host, "poison").touch()
        self.varve("submit", *ADMIN, "--text", "xx")

        def supervise() -> None:
            self.restart_failing()
            expect_page(host, "/readyz", 503, "has ended there twice")
        eventually(supervise)
        self.assertEqual(self.failing(), [])
        self.write()

    def test_an_apply_that_hangs_everywhere_with_nodes(self) -> None:
        self.apply_that_hangs_at_each_start_is_skipped("quorum")

    def test_an_apply_that_hangs_everywhere_without_nodes(self) -> None:
        self.apply_that_hangs_at_each_start_is_skipped("shared")


class Stops(FaultyStage):
    def stop(self, what: str, process: subprocess.Popen, status: int = 0) -> None:
        began = time.monotonic()
        process.terminate()
        with contextlib.suppress(subprocess.TimeoutExpired):
            process.wait(6 * STOP_S)
        taken = time.monotonic() - began
        print(f"{taken:4.1f} s, status {process.returncode}: {what}", file=sys.__stdout__,
              flush=True)
        self.assertLess(taken, STOP_S, what)
        self.assertEqual(process.returncode, status, what)

    def expect_last_image(self, host: str) -> None:
        self.assertTrue(list(file_of(host).parent.glob("data/**/fsimage_*")), "no last image")

    def frozen_s3(self) -> str:
        """The kernel accepts each connection, and nobody reads it."""
        server = self.enterContext(socket.create_server(("127.0.0.1", 0), backlog=256))
        self.enterContext(mock.patch.dict(os.environ, AWS_ACCESS_KEY_ID="dummy",
                                          AWS_SECRET_ACCESS_KEY="dummy", AWS_REGION="us-east-1"))
        return f"s3://bucket/backup?endpoint=http://127.0.0.1:{server.getsockname()[1]}&open=yes"

    def test_three_hosts_one_after_the_other(self) -> None:
        leader = self.begin_on("quorum")
        order = sorted(HOSTS, key=lambda host: host == leader)
        for number, host in enumerate(order, 1):
            self.stop(f"host {number} of three", self.hosts[host])

    def test_three_hosts_with_the_leader_first(self) -> None:
        leader = self.begin_on("quorum")
        for number, host in enumerate(sorted(HOSTS, key=lambda host: host != leader), 1):
            self.stop(f"host {number} of three, the leader first", self.hosts[host])
            self.send("submit")
            time.sleep(3)

    def test_the_last_standby_beside_silent_hosts(self) -> None:
        leader = self.begin_on("quorum")
        [last, *others] = sorted(HOSTS, key=lambda host: host == leader)
        for host in others:
            self.hosts[host].send_signal(signal.SIGSTOP)
        time.sleep(3)
        self.stop("a standby beside two frozen hosts", self.hosts[last])

    def test_the_last_host_while_a_client_writes(self) -> None:
        leader = self.begin_on("quorum", "election_timeout_ms = 20000")
        client = self.follow("client", "submit", *ADMIN, "--text", stdin=subprocess.PIPE, bufsize=0)
        with client.stdin:
            client.stdin.write(b"x\n")
            printed_entries("client", 1)
            for host in set(HOSTS) - {leader}:
                self.stop("a standby before the last host", self.hosts[host])
            client.stdin.write(b"x\n")
            time.sleep(0.5)
            self.stop("the last of three hosts, with a write", self.hosts[leader])

    def test_daemons_before_their_replicas(self) -> None:
        leader = self.begin_on("daemons")
        for number, daemon in enumerate(self.daemons, 1):
            self.stop(f"journalnode {number} of three", daemon)
        self.send("submit")
        time.sleep(0.5)
        self.stop("the leader after all nodes, with a write", self.hosts[leader])
        self.expect_last_image(leader)

    def test_beside_a_frozen_store(self) -> None:
        leader = self.begin_on("zk")
        self.zookeeper.send_signal(signal.SIGSTOP)
        for host in sorted(HOSTS, key=lambda host: host != leader)[:2]:
            self.stop(f"a {'leader' if host == leader else 'standby'} on a frozen ZooKeeper",
                      self.hosts[host])
            self.expect_last_image(host)

    def test_beside_a_frozen_backup(self) -> None:
        self.backup = (self.frozen_s3(),)
        leader = self.begin_on("quorum")
        follower = self.follow("backup", "backup", *ADMIN, "--follow", f"{self.backup[0]}")
        time.sleep(2)
        self.stop("varve backup --follow to a frozen store", follower, -signal.SIGTERM)
        self.stop("a leader with a frozen backup", self.hosts.pop(leader))
        leader = self.leader()
        self.kill(*set(self.hosts) - {leader})
        self.stop("the last host with a frozen backup", self.hosts[leader])

    def test_a_backup_as_the_first_process_of_a_container(self) -> None:
        if subprocess.run(["unshare", "-pf", "true"], capture_output=True).returncode != 0:
            self.skipTest("it needs a namespace of process ids")
        self.begin_on("quorum")
        parent = self.processes.start("backup", "unshare", "-pf", "--kill-child",
                                      self.bin / "varve", "backup", *ADMIN, "--follow", "target")
        eventually(lambda: expect("has the state" in Path("backup.log").read_text(), "no round"))
        os.kill(int(Path(f"/proc/{parent.pid}/task/{parent.pid}/children").read_text()),
                signal.SIGTERM)
        self.assertEqual(parent.wait(STOP_S), 128 + signal.SIGTERM)

    def test_beside_stuck_queries(self) -> None:
        leader = self.begin_on("quorum", "query_time_ms = 1000")
        self.stick_queries(leader)
        self.stop("a leader with a stuck query", self.hosts[leader])

    def test_beside_a_standby_function_that_never_returns(self) -> None:
        leader = self.begin_on("quorum")
        fault(leader, "standby").touch()
        self.stop("a leader whose standby() hangs", self.hosts[leader])

    def test_beside_an_apply_that_hangs(self) -> None:
        leader = self.begin_on("quorum")
        fault(leader, "hang").touch()
        self.write()
        self.stop("a leader whose apply() hangs", self.hosts[leader], 1)


if __name__ == "__main__":
    main()
