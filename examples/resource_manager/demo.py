#!/usr/bin/env -S python3 -B
"""Runs jobs on three servers and four workers, kills the leader and a worker, and checks it all."""
import argparse
import collections
import contextlib
import csv
import itertools
import math
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from pathlib import Path

import jobs
from local_cluster import HOSTS, LocalCluster
from varve import Client

TOP = Path(__file__).resolve().parents[2]
WORKERS = [f"worker{number}" for number in range(1, 5)]
CORES, MEMORY_MIB, LEASE_S = 128, 1 << 20, 6
Task = tuple[int, int, float]  # cores, MiB, seconds


def task_of(row: dict[str, str], line: int) -> Task:
    """An hour of a trace takes a second, and no task takes more than two."""
    def number(column: str, least: float = 0) -> float:
        text = row.get(column, "")
        with contextlib.suppress(ValueError):
            if least <= float(text) < math.inf:
                return float(text)
        raise ValueError(f"line {line}: {column}: expected a number from {least:.0f}, not {text!r}")

    if row.get("name", "").lower() == "total":
        raise ValueError(f"line {line}: expected a task, not a total")
    created = number("creation_time")
    return (min(CORES, math.ceil(number("cpu_milli") / 1000)),
            min(MEMORY_MIB, math.ceil(number("memory_mib"))),
            min(2, (number("deletion_time", created) - created) / 3600))


def tasks_of(trace: Path | None, count: int) -> list[Task]:
    if trace is None:
        return [(16 * (1 + i % 3), 1024, 0.2 * (i % 5)) for i in range(count)]
    with open(trace, newline="", encoding="utf-8-sig") as lines:
        header = lines.readline()
        rows = csv.reader(itertools.chain([header], lines), delimiter=max(",;\t", key=header.count))
        names = [name.strip().lower() for name in next(rows)]
        if missing := {"cpu_milli", "memory_mib", "creation_time", "deletion_time"} - set(names):
            raise ValueError(f"line 1: expected the columns {', '.join(sorted(missing))}")
        filled = (dict(zip(names, row, strict=False)) for row in rows if "".join(row).strip())
        return [task_of(row, rows.line_num) for row in itertools.islice(filled, count)]


def started_twice(cluster: LocalCluster, workers: list[str]) -> set[str]:
    lines = "".join((cluster.home / f"{name}.out").read_text() for name in workers).splitlines()
    starts = collections.Counter(line.split()[1] for line in lines)
    return {job for job, count in starts.items() if count > 1}


def show(cluster: LocalCluster, tasks: list[Task], failovers: int, outage_s: float,
         pause_s: float) -> int:
    """Returns the number of a job that has moved to another worker."""
    cluster.begin()
    for name in WORKERS:
        cluster.start_worker(name, "--cores", CORES, "--memory-mib", MEMORY_MIB,
                             "--lease-s", LEASE_S)
    print(f"three servers and {len(WORKERS)} workers run in {cluster.home}")
    ann = Client.from_profile(cluster.home / "cluster/ann/profile.toml")
    moved = jobs.submit(ann, "ann", ["sh", "-c", "until [ -e go ]; do sleep 1; done"], 1, 0)
    for turn in range(failovers):
        for cores, memory_mib, seconds in tasks[turn::failovers]:
            last = jobs.submit(ann, "ann", ["sleep", f"{seconds:.3f}"], cores, memory_mib)
            time.sleep(pause_s)
        leader = cluster.leader()
        print(f"{last} jobs are submitted; kill -9 of the leader {leader}")
        cluster.kill(leader)
        ann.query({"job": last})
        cluster.start(leader)
    if outage_s:
        print(f"all servers stop for {outage_s:g} s")
        cluster.kill(*HOSTS)
        time.sleep(outage_s)
        cluster.start(*HOSTS)

    states = (reply.answer["jobs"][0] for reply in ann.watch({"job": moved}))
    victim = next(job["worker"] for job in states if job["state"] == "running")
    print(f"kill -9 of {victim}, whose lease lasts {LEASE_S} s")
    twice = started_twice(cluster, WORKERS)
    cluster.kill(victim)
    (cluster.home / "go").touch()
    for number in range(moved, last + 1):
        jobs.wait(ann, number)

    finished = [job["exitStatus"] for job in jobs.listed(ann, "ann", "finished")]
    twice |= started_twice(cluster, [name for name in WORKERS if name != victim])
    print(f"{finished.count(0)} of {len(tasks) + 1} jobs have finished with status 0; "
          f"live workers ran {len(twice)} of them twice")
    if finished != [0] * (len(tasks) + 1) or twice:
        sys.exit("demo.py: that is wrong")
    return moved


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--build", type=Path, help="take the programs of this build of Varve")
    parser.add_argument("--java", metavar="CLASS_PATH", help="run Manager.java as the server")
    parser.add_argument("--jobs", type=int, default=40)
    parser.add_argument("--trace", type=Path, help="a CSV file, as `varve demo --trace` takes it")
    parser.add_argument("--failovers", type=int, default=1)
    parser.add_argument("--outage-s", type=float, default=0, help="also stop all servers")
    parser.add_argument("--pause-s", type=float, default=0, help="between two submissions")
    parser.add_argument("--report", type=Path, help="write the page of `varve report` there")
    options = parser.parse_args()
    try:
        tasks = tasks_of(options.trace, options.jobs)
    except (OSError, ValueError, csv.Error) as error:
        parser.error(f"--trace: {error}")
    if not 1 <= options.failovers <= len(tasks):
        parser.error("expected at least one failover, and a job for each")
    if min(options.outage_s, options.pause_s) < 0:
        parser.error("expected no negative time")
    build = (options.build or TOP / "build/release").resolve()
    if not options.build:
        for step in ("scripts/setup", "cmake --preset release --log-level=WARNING",
                     "cmake --build build/release --target varve manager manager-history"):
            subprocess.run(step.split(), cwd=TOP, check=True)
    programs = build / "examples/resource_manager"
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    home = Path(tempfile.mkdtemp(prefix="varve-manager-"))
    cluster = LocalCluster(build / "bin/varve", programs / "manager", home, ["ann", *WORKERS])
    if options.java:
        cluster.class_path = ":".join(str(Path(one).resolve()) for one in options.java.split(":"))
    with contextlib.closing(cluster):
        moved = show(cluster, tasks, options.failovers, options.outage_s, options.pause_s)
        if not options.java:
            print(f"\n$ manager-history explain jobs/{moved}")
            print(cluster.run(programs / "manager-history", "explain", f"jobs/{moved}"), end="")
        if options.report:
            cluster.varve("report", "--output", options.report.resolve())
    shutil.rmtree(home)


if __name__ == "__main__":
    main()
