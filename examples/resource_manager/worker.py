#!/usr/bin/env -S python3 -B
"""A worker of the scheduler. It runs its jobs as child processes, also while no server answers."""
import argparse
import math
import os
import signal
import subprocess
import sys
import time
from pathlib import Path

from varve import Client, Error, Json

Running = dict[tuple[int, int], "subprocess.Popen[bytes] | None"]  # by job and attempt
CANNOT_START = 127


def start(job: Json) -> "subprocess.Popen[bytes] | None":
    print(f"job {job['id']} attempt {job['attempt']}", flush=True)
    try:
        return subprocess.Popen(job["command"], stdin=subprocess.DEVNULL, stdout=sys.stderr)
    except (OSError, LookupError, ValueError) as error:
        print(f"job {job['id']} cannot start: {error}", file=sys.stderr)
        return None


def work(client: Client, name: str, lease_s: float, running: Running) -> None:
    """Returns when the worker has lost its lease."""
    for reply in client.keep_lease({}, lease_s, every_s=lease_s / 20):
        for job in reply.answer["jobs"]:
            if (job["id"], job["attempt"]) not in running:
                running[job["id"], job["attempt"]] = start(job)
        reports_end = time.monotonic() + lease_s / 20  # many reports must not delay a heartbeat
        for (number, attempt), process in list(running.items()):
            status = process.poll() if process else CANNOT_START
            if status is not None and time.monotonic() < reports_end:
                client.submit({"finish": {"id": number, "attempt": attempt, "worker": name,
                                          "exitStatus": status}})
                del running[number, attempt]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("servers", help="HOST:PORT,...")
    parser.add_argument("folder", type=Path, help="of `varve cluster client --write worker1`")
    parser.add_argument("--cores", type=int, default=os.cpu_count())
    parser.add_argument("--memory-mib", type=int, default=1024)
    parser.add_argument("--lease-s", type=float, default=10)
    options = parser.parse_args()
    name = options.folder.resolve().name
    client = Client.from_profile(options.folder / "profile.toml", options.servers.split(","),
                                 patience_s=math.inf, attempt_s=options.lease_s / 4)
    signal.signal(signal.SIGTERM, lambda *_: sys.exit())
    while True:
        running: Running = {}
        try:
            client.submit({"register": {"name": name, "cores": options.cores,
                                        "memoryMib": options.memory_mib,
                                        "leaseMs": int(options.lease_s * 1000)}})
            work(client, name, options.lease_s, running)
        except Error as error:
            sys.exit(f"worker.py: {error}")
        finally:  # other workers get these jobs
            for process in filter(None, running.values()):
                process.kill()
                process.wait()


if __name__ == "__main__":
    main()
