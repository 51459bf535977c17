#!/usr/bin/env -S python3 -B
"""200 workers keep their leases through each fault of the leader. It needs root.

With --java the program is a class path that has Manager.java.
Five further workers die with each fault. Each of them expires once, and neither early nor late.
A leader that lacks the processor time for the handshakes prolongs the leases, so run this alone.
"""
import collections
import contextlib
import datetime
import resource
import signal
import sys
import threading
import time
from pathlib import Path

import injections
import ward as wards
from checks import PATIENCE_S, Failures, eventually, expect, expect_equal
from cluster import setting
from faults import in_new_cluster, isolate, parser_of_programs
from varve import Client

DEATHS_PER_FAULT = 5
LEASE_S, HEARTBEAT_S = 10, 2
if "--java" in sys.argv:  # one process of Python cannot send the heartbeats of 2,000 more often
    LEASE_S, HEARTBEAT_S = 30, 8
ELECTION_TIMEOUT_S = 2  # the default
COMMIT_S = 0.1  # a healthy leader commits a due timer within this time
PROBE = "worker-probe"
NO_CHANGE = {"finish": {"worker": PROBE}}


class Managers(wards.Ward):
    def __init__(self, arguments, *more):
        super().__init__(arguments, *more)
        self.survivors, self.is_java = arguments.workers, arguments.java

    def replica_command(self, host):
        java = ["java", "-Xmx512m", "-XX:+UseSerialGC", "-cp", self.program, "Manager"]
        return [*(java if self.is_java else [self.program]), host.replica_config]

    def start(self):
        self.varve("cluster client", "--write", PROBE)
        super().start()

    def write(self):
        with self.client(PROBE, 0) as probe:
            probe.submit(NO_CHANGE)

    def client(self, name, first_host):
        servers = [setting(host.config, "api") for host in self.hosts]
        return Client.from_profile(Path("cluster", name, "profile.toml"),
                                   servers[first_host:] + servers[:first_host],
                                   patience_s=PATIENCE_S, attempt_s=LEASE_S / 4)


class Worker(threading.Thread):
    """The thread ends when the worker dies, or has lost its lease."""

    def __init__(self, ward, number):
        super().__init__(name=f"worker{number}", daemon=True)
        self.client = ward.client(self.name, number % 3)
        self.dies = threading.Event()
        self.renewed_at = 0  # when it sent the last renewal that was acknowledged
        self.client.submit({"register": {"name": self.name, "leaseMs": LEASE_S * 1000}})
        self.start()

    def run(self):
        while not self.dies.wait(HEARTBEAT_S):
            sent_at = time.time()
            if self.client.call({}).code != 0:
                return
            self.renewed_at = sent_at


def keep_writing(client):
    """These writes show in the log when writes resume."""
    while True:
        client.submit(NO_CHANGE)
        time.sleep(0.2)


@contextlib.contextmanager
def leader_is_killed(_ward, host):
    host.kill()
    yield


@contextlib.contextmanager
def leader_is_frozen(_ward, host):
    host.replica.send_signal(signal.SIGSTOP)
    time.sleep(LEASE_S + 20)
    host.replica.send_signal(signal.SIGCONT)
    yield


@contextlib.contextmanager
def all_hosts_stop(ward, _host):
    for host in ward.hosts:
        host.kill()
    time.sleep(60)
    for host in ward.hosts:
        host.start()
    yield


FAULTS = [leader_is_killed, leader_is_frozen, injections.host_is_cut_off, injections.disk_hangs,
          all_hosts_stop]
if "--java" in sys.argv:
    FAULTS = [leader_is_killed, leader_is_frozen, all_hosts_stop]


def written_at(entry):
    return datetime.datetime.fromisoformat(entry["time"]).timestamp()


def expiries_in(log):
    return [(timer["key"], entry) for entry in log if entry["kind"] == "expiry"
            for timer in entry["transaction"]["timers"]]


def wait_for_renewals(workers):
    now = time.time()
    eventually(lambda: expect(all(one.renewed_at > now or not one.is_alive() for one in workers),
                              "a worker gets no answer"))
    expect_equal([one.name for one in workers if not one.is_alive()], [], "the lost workers")


def check_times(log, victims, fault_at):
    expiries, delays = dict(expiries_in(log)), []
    for victim in victims:
        expiry = expiries[victim.name]
        expect(written_at(expiry) >= victim.renewed_at + LEASE_S, f"too early: {expiry}")
        resumed_at = min(written_at(one) for one in log if one["kind"] == "data"
                         and one["epoch"] == expiry["epoch"] and written_at(one) > fault_at)
        delays.append(written_at(expiry) - resumed_at)
    print(f"  writes resumed after {resumed_at - fault_at:.2f} s, and the dead workers had expired "
          f"{max(delays):.2f} s later", flush=True)
    expect(max(delays) <= LEASE_S + ELECTION_TIMEOUT_S + COMMIT_S, f"too late: {delays}")


def try_faults(ward, failures):
    numbers = range(ward.survivors + DEATHS_PER_FAULT * len(FAULTS))
    ward.varve("cluster client", "--write", *(f"worker{i}" for i in numbers))
    for host in ward.hosts:
        host.make_disk()
    ward.start()
    living, dead = [Worker(ward, number) for number in numbers], []
    for first_host in range(3):
        probe = ward.client(PROBE, first_host)
        threading.Thread(target=keep_writing, args=[probe], daemon=True).start()
    wait_for_renewals(living)

    for fault in FAULTS:
        print(fault.__name__, flush=True)
        failures.event = fault.__name__
        leader = ward.leader()
        victims = [living.pop() for _ in range(DEATHS_PER_FAULT)]
        for victim in victims:
            victim.dies.set()
            victim.join()
            dead.append(victim.name)
        fault_at = time.time()
        with fault(ward, leader):
            wait_for_renewals(living)
            time.sleep(LEASE_S + 2 * ELECTION_TIMEOUT_S)
        leader.start()
        ward.leader()
        wait_for_renewals(living)
        log = ward.varve("log cat")
        expect_equal(sorted(key for key, _ in expiries_in(log)), sorted(dead), "the expired")
        with failures.going_on("workers"):
            check_times(log, victims, fault_at)
    writes = collections.Counter(one.get("submitter") for one in log if one["kind"] == "data")
    expect_equal({writes[name] for name in dead}, {1}, "the writes of each dead worker")
    expect_equal({writes[one.name] for one in living}, {1}, "the writes of each living worker")


def main():
    parser = parser_of_programs(__doc__)
    parser.add_argument("--workers", type=int, default=200, help="that survive")
    parser.add_argument("--java", action="store_true")
    arguments = parser.parse_args()
    resource.setrlimit(resource.RLIMIT_NOFILE, [resource.getrlimit(resource.RLIMIT_NOFILE)[1]] * 2)
    isolate(arguments.inside)
    failures = Failures()
    in_new_cluster(arguments, "workers", False, failures, try_faults, failures, kind=Managers)
    failures.print()
    return 1 if failures.found else 0


if __name__ == "__main__":
    sys.exit(main())
