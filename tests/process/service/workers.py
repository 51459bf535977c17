#!/usr/bin/env -S python3 -B
"""200 workers keep their leases through each fault of the leader. It needs root.

With --java the program is a class path that has Manager.java.
Five further workers die with each fault. Each of them expires once, and neither early nor late.
A leader that lacks the processor time for the handshakes prolongs the leases, so run this alone.
"""
import collections
import contextlib
import datetime
import multiprocessing
import os
import signal
import sys
import threading
import time
from pathlib import Path

import injections
import ward as wards
from checks import PATIENCE_S, Failures, eventually, expect, expect_equal
from deployment import setting
from faults import in_new_cluster, isolate, parser_of_programs
from varve import Client

IS_JAVA = "--java" in sys.argv
DEATHS_PER_FAULT = 5
LEASE_S, HEARTBEAT_S, POSTPONED_S = 10, 2, 0
if IS_JAVA:  # 2,000 workers in Python need most of a small machine
    # Their handshakes overload the hosts, so the manual lets a lease end two minutes late.
    LEASE_S, HEARTBEAT_S, POSTPONED_S = 30, 8, 120
ELECTION_TIMEOUT_S = 2  # the default
COMMIT_S = 0.1  # a healthy leader commits a due timer within this time
PROBE = "worker-probe"
NO_CHANGE = {"finish": {"worker": PROBE}}


class Managers(wards.Ward):
    def replica_command(self, host):
        java = ["java", "-Xmx512m", "-XX:+UseSerialGC", "-cp", self.program, "Manager"]
        return [*(java if IS_JAVA else [self.program]), host.replica_config]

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


class Worker:
    """A thread of another process. It ends when the worker dies, or has lost its lease."""

    def __init__(self, number):
        self.name, self.first_host = f"worker{number}", number % 3
        self.dies, self.has_ended = (multiprocessing.RawValue("b") for _ in range(2))
        self.last_renewal = multiprocessing.RawValue("d")

    @property
    def renewed_at(self):
        """When it sent the last renewal that was acknowledged."""
        return self.last_renewal.value

    def is_alive(self):
        return not self.has_ended.value

    def run(self, client):
        try:
            while not self.dies.value:
                sent_at = time.time()
                if client.call({}).code != 0:
                    return
                self.last_renewal.value = sent_at
                time.sleep(HEARTBEAT_S)
        finally:
            self.has_ended.value = True


def run_workers(ward, workers):
    # Real workers have machines of their own. Here their retries would starve a host that starts.
    os.sched_setscheduler(0, os.SCHED_IDLE, os.sched_param(0))
    for worker in workers:
        client = ward.client(worker.name, worker.first_host)
        client.submit({"register": {"name": worker.name, "leaseMs": LEASE_S * 1000}})
        threading.Thread(target=worker.run, args=[client]).start()


def start_workers(ward, numbers):
    """With more threads in a process, its handshakes would wait too long for Python's lock."""
    workers = [Worker(number) for number in numbers]
    for first in range(0, len(workers), 100):
        multiprocessing.get_context("fork").Process(
            target=run_workers, args=[ward, workers[first:first + 100]], daemon=True).start()
    return workers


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
if IS_JAVA:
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
    expect(max(delays) <= LEASE_S + ELECTION_TIMEOUT_S + COMMIT_S + POSTPONED_S,
           f"too late: {delays}")


def try_faults(ward, failures, survivors):
    numbers = range(survivors + DEATHS_PER_FAULT * len(FAULTS))
    ward.varve("cluster client", "--write", *(f"worker{i}" for i in numbers))
    for host in ward.hosts:
        host.make_disk()
    ward.start()
    living, dead = start_workers(ward, numbers), []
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
            victim.dies.value = True
            dead.append(victim.name)
        while any(victim.is_alive() for victim in victims):
            time.sleep(0.05)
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
    isolate(arguments.inside)
    failures = Failures()
    in_new_cluster(arguments, "workers", False, failures, try_faults, failures, arguments.workers,
                   kind=Managers)
    failures.print()
    return 1 if failures.found else 0


if __name__ == "__main__":
    sys.exit(main())
