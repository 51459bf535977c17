#!/usr/bin/env python3
"""images_across_releases.py VARVE MANAGER OLD_VARVE OLD_MANAGER: three hosts with TLS are upgraded,
rolled back and upgraded again, one by one. Each start loads an image, and no image may become
corrupt."""
import json
import random
import subprocess
import sys
import tempfile
import time
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parents[3] / "examples/resource_manager"))
from local_cluster import HOSTS, LocalCluster  # noqa: E402


def images_of(hosts, host):
    return sorted(hosts.file_of(host).parent.rglob("fsimage_*"), key=lambda path: path.name)


def has_settled(hosts):
    names = [[path.name for path in images_of(hosts, host) if path.parent.name == "images"]
             for host in HOSTS]
    return len({tuple(each[-1:]) for each in names}) == 1 and not any(hosts.home.rglob("fs*.tmp"))


def wait_until(hosts, is_true):
    end = time.monotonic() + 90
    while not is_true():
        assert time.monotonic() < end, list(hosts.home.rglob("fsimage_*"))
        time.sleep(0.1)


def ask(hosts, verb, message):
    words = [hosts.varve_program, verb, "--json", "--profile", "cluster/ann/profile.toml"]
    return json.loads(subprocess.run(words, cwd=hosts.home, input=json.dumps(message), text=True,
                                     stdout=subprocess.PIPE, check=True).stdout)


def checkpoint(hosts, jobs):
    """An image has several MiB, because a purge shortens only such a file."""
    for _ in range(8):
        jobs.append(random.randbytes(200_000).hex())
        ask(hosts, "submit", {"submit": {"user": "ann", "command": [jobs[-1]]}})
    hosts.varve("ha", "checkpoint")
    wait_until(hosts, lambda: has_settled(hosts))
    for image in list(hosts.home.rglob("fsimage_*")):
        try:
            hosts.varve("image", "verify", image)
        except subprocess.CalledProcessError:
            assert not image.exists(), image  # a purge or a handover has just ended


def run(hosts, new, old):
    jobs = []
    for file in map(hosts.file_of, HOSTS):
        file.write_text(file.read_text().replace("[replica]\n",
                                                 "[replica]\nextra_transactions_kept = 0\n"))
    hosts.begin()
    for _ in range(4):
        checkpoint(hosts, jobs)
    for server in (new, old, new):
        hosts.server = server
        for host in HOSTS:
            hosts.kill(host)
            hosts.start(host)
            hosts.leader()
            checkpoint(hosts, jobs)
        for number, command in enumerate(jobs, 1):
            [job] = ask(hosts, "query", {"job": number})["answer"]["jobs"]
            assert job["command"] == [command], number
    checkpoint(hosts, jobs)
    wait_until(hosts, lambda: all([path.parent.name for path in images_of(hosts, host)]
                                  == ["images"] * 2 for host in HOSTS))


def main():
    varve, new, old_varve, old = (Path(word).resolve() for word in sys.argv[1:])
    with tempfile.TemporaryDirectory() as home:
        hosts = LocalCluster(old_varve, old, Path(home), ["ann"])
        hosts.varve_program = varve  # the last release has only written the hosts' files
        try:
            run(hosts, new, old)
        finally:
            hosts.close()
    print("each release starts from the images of the other, and a host keeps each one once")


main()
