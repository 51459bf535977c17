#!/usr/bin/env python3
"""Many clients write and read for a long time, while a backup runs.

Each round has a checkpoint, and kills the leader. The soak fails when a call fails, when the state
has not each acknowledged write once, when the backup falls behind, or when memory, threads,
descriptors or disk grow. The killed members begin anew, so one member is spared: it hands the lead
on before a kill, and shows what a process gathers in the whole time.
"""
import argparse
import os
import shutil
import signal
import statistics
import subprocess
import sys
import tempfile
import time

sys.dont_write_bytecode = True
from hosts import HostsFailed  # noqa: E402
from service_cluster import VarveService, certificates, disturb, process_status  # noqa: E402

KEYS = 10_000
SPARED = 0
GROWTH_MAX = 1.25  # from the second quarter of the rounds to the last one
# A step of these sizes is no growth: a member that leads has more of each.
NOISE = {"MiB": 32, "threads": 4, "descriptors": 32, "MiB of disk": 128}


class Place:
    """What a Service needs of a benchmark."""

    def __init__(self, build: str, directory: str) -> None:
        self.build, self.dir = os.path.abspath(build), directory
        self.runs: list[object] = []

    def fresh(self, name: str) -> str:
        return os.path.join(self.dir, name)

    def drop(self, name: str) -> None:
        shutil.rmtree(self.fresh(name), ignore_errors=True)


class SoakedService(VarveService):
    """The members lead in turns, so the soak has leaders with 2 threads and with none."""

    def command(self, member: int | None) -> list[object]:
        threads = [] if member is None else ["--io-threads", 0 if member == 1 else 2]
        return [*super().command(member), *threads]


def usage_of(varve: VarveService) -> dict[tuple[str, str], float]:
    assert varve.clients
    usage: dict[tuple[str, str], float] = {}
    for who, child in (("member", varve.members[SPARED]), ("clients", varve.clients)):
        pid = child.process.pid
        usage[who, "MiB"] = process_status(pid, "VmRSS") / 1024
        usage[who, "threads"] = process_status(pid, "Threads")
        usage[who, "descriptors"] = len(os.listdir(f"/proc/{pid}/fd"))
    # A file that is purged meanwhile makes du complain, and it still prints the sum.
    disk = subprocess.run(["du", "-sm", varve.directory_of(SPARED)], capture_output=True, text=True)
    usage["member", "MiB of disk"] = int(disk.stdout.split()[0])
    return usage


def kill_the_leader(varve: VarveService) -> None:
    while (leader := varve.leader()) == SPARED:
        varve.run("ha", "transfer", "--journal", varve.journal(), "--to",
                  f"localhost:{varve.client_ports[SPARED + 1]}")
    disturb(varve.members[leader].process, signal.SIGKILL)
    varve.members[leader].kill()
    varve.start(leader)


def grown(rounds: list[dict[tuple[str, str], float]]) -> list[str]:
    quarter = len(rounds) // 4
    if quarter == 0:
        raise HostsFailed("the soak needs at least four rounds")
    found = []
    for who, what in rounds[0]:
        early, late = (statistics.median(one[who, what] for one in part)
                       for part in (rounds[quarter:2 * quarter], rounds[-quarter:]))
        if late > max(GROWTH_MAX * early, early + NOISE[what]):
            found.append(f"{who}: from {early:.0f} to {late:.0f} {what}")
    return found


def soak(varve: VarveService, options: argparse.Namespace) -> None:
    assert varve.clients
    varve.fill()
    varve.load("write", options.clients, options.clients, 0)
    rounds = []
    acknowledged = backup_txid = 0
    for number in range(round(options.seconds / options.round)):
        half = time.monotonic() + options.round / 2
        varve.clients.order(f"begin {options.clients} {options.rate}")
        due = varve.members[varve.leader()].order("status")["applied"]
        varve.members[varve.leader()].order("checkpoint")
        time.sleep(max(0, half - time.monotonic()))
        kill_the_leader(varve)
        time.sleep(max(0, half + options.round / 2 - time.monotonic()))
        figures = varve.clients.order("end")
        acknowledged += figures["writes"]
        if (counted := varve.clients.order("count")["writes"]) != acknowledged:
            raise HostsFailed(f"{acknowledged} writes are acknowledged, and {counted} are applied")
        backup_txid = max(backup_txid, *(one["backup_txid"] for one in varve.statuses()))
        rounds.append(usage_of(varve))
        print(f"round {number + 1}: {acknowledged:.0f} writes, the slowest "
              f"{figures['max_us'] / 1000:.0f} ms",
              *(f"{who} {value:.0f} {what}" for (who, what), value in rounds[-1].items()),
              sep="; ", flush=True)
    if found := grown(rounds):
        raise HostsFailed("not level: " + "; ".join(found))
    if backup_txid < due:
        raise HostsFailed(f"the backup ends at txid {backup_txid}, before the last round")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("build", help="the build directory")
    parser.add_argument("seconds", type=float)
    parser.add_argument("--round", type=float, default=60, help="seconds between two failovers")
    parser.add_argument("--clients", type=int, default=300)
    parser.add_argument("--rate", type=int, default=1000, help="writes per second")
    options = parser.parse_args()
    place = Place(options.build, tempfile.mkdtemp(prefix="varve-soak-"))
    try:
        with certificates(place) as tls:
            varve = SoakedService(place, KEYS, tls)
            varve.member_options = ("--short-log", "--backup", place.fresh("backup"))
            with varve:
                soak(varve, options)
    except HostsFailed as failure:
        sys.exit(f"soak: {failure}; the logs are in {place.dir}")
    shutil.rmtree(place.dir)


if __name__ == "__main__":
    main()
