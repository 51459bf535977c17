#!/usr/bin/env -S python3 -B
"""A table: its rows are faults of one host, and its columns are the tools that tell of health."""
import argparse
import concurrent.futures
import contextlib
import itertools
import os
import re
import resource
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from pathlib import Path

import formats
import ward as wards
from checks import Failures, Mismatch, eventually, expect
from cluster import get
from programs import Processes, run

AGREE_S = 10  # a look that begins this long after the fault must show it

# What each fault harms: the node in its own eyes, the node in those of others, or the replica.
OWN, NODE, REPLICA = "own", "node", "replica"
FAULTS = {
    wards.disk_hangs: {OWN, NODE},
    wards.disk_is_full: {OWN, NODE},
    wards.disk_is_read_only: {OWN, NODE},
    wards.disk_fails: {OWN, NODE},
    wards.disk_is_an_old_copy: {OWN, NODE},
    wards.certificate_expires: {OWN, NODE, REPLICA},
    wards.host_is_cut_off: {NODE, REPLICA},
    wards.replica_loads: {REPLICA},
    wards.apply_hangs: {REPLICA},
    wards.replica_is_outdated: {REPLICA},
    wards.state_is_wrong: {REPLICA},
}
ROWS = {f"{fault.__name__}/{work}/{role}/{hosting}": (fault, work, role, hosting)
        for fault, work, role, hosting in itertools.product(
            FAULTS, ("idle", "load"), ("leader", "standby"), ("service", "daemons"))
        if (fault, role) != (wards.disk_is_an_old_copy, "leader")}


def page(port, path):
    """The body, or None unless the status is 200."""
    with contextlib.suppress(Mismatch):
        code, body = get(port, path)
        return body if code == 200 else None
    return None


def metric(port, name):
    samples = formats.metrics(page(port, "/metrics") or "")
    return next((one["value"] for one in samples if one["name"] == name), 0)


def journal_on_page(host):
    body = page(host.node_page, "/status")
    expect(body, f"{host.name} has no status")
    journals = formats.json_value(body)["journals"]
    expect(journals, f"{host.name} has no journal")
    return journals[0]


def can_lead(replicas, name):
    return any(one["name"] == name and (one.get("active") or one.get("role") == "active"
                                        or one["can_take_over"]) for one in replicas)


def columns(ward, victim, witness):
    """For each tool: what it judges, and a function that says whether it is content."""
    def tool(command):
        return ward.varve(command, status=(0, 1))

    def doctor(checks, subject):
        found = [one["verdict"] for one in tool("doctor")
                 if one["check"] in checks and one["subject"] == subject]
        return bool(found) and set(found) == {"ok"}

    def node_is_healthy():
        return any(node["address"] == victim.node and node["state"] == "healthy"
                   for node in tool("journal status")[0]["nodes"])

    return {
        "/readyz of the node": (OWN, lambda: page(victim.node_page, "/readyz")),
        "node_ready": (OWN, lambda: metric(victim.node_page, "varve_journal_node_ready")),
        "survives_failure": (NODE, lambda: metric(witness.node_page,
                                                  "varve_journal_survives_failure")),
        "/status on the node": (NODE, lambda: journal_on_page(witness)["survives_failure"]),
        "journal status": (NODE, node_is_healthy),
        "ha status on the node": (NODE, lambda: tool("ha status")[0]["survives_failure"]),
        "doctor on the node": (NODE, lambda: doctor({"node"}, victim.node)),
        "/readyz of the replica": (REPLICA, lambda: page(victim.replica_page, "/readyz")),
        "replica_ready": (REPLICA, lambda: metric(victim.replica_page, "varve_replica_ready")),
        "/status on the replica": (REPLICA, lambda: can_lead(journal_on_page(witness)["replicas"],
                                                             victim.name)),
        "ha status on the replica": (REPLICA, lambda: can_lead(tool("ha status")[0]["replicas"],
                                                               victim.name)),
        "doctor on the replica": (REPLICA, lambda: doctor({"replica"}, victim.name)),
    }


def shows_fault(is_content, deadline):
    while True:
        is_last_look = time.monotonic() >= deadline
        if not is_content():
            return True
        if is_last_look:
            return False
        time.sleep(0.5)


def discontent(table):
    with concurrent.futures.ThreadPoolExecutor(len(table)) as threads:
        answers = {name: threads.submit(is_content) for name, (_, is_content) in table.items()}
    return [name for name, answer in answers.items() if not answer.result()]


def is_safe_to_stop(ward, host):
    [verdict] = ward.varve("ha safe-to-stop", host.name, status=(0, 1))
    expect(verdict["untried"] == [], verdict)
    return verdict["safe"]


def stop_and_write(ward, host):
    """The writes fill three segments."""
    host.kill()
    ward.write(count=60, size=50_000)
    host.start()


def try_row(ward, fault, work, role):
    for host in ward.hosts:
        host.make_disk()
    ward.start()
    leader = ward.leader()
    standbys = [host for host in ward.hosts if host is not leader]
    victim, witness = (leader if role == "leader" else standbys[0]), standbys[1]
    table = columns(ward, victim, witness)

    def all_are_content():
        objecting = discontent(table)
        expect(not objecting, f"these are not content: {objecting}")
    eventually(all_are_content)
    if work == "load":
        ward.load(lines=5, pause_s=0.01)
    else:
        time.sleep(3)  # the nodes mark the ends of their logs, and then leave their disks alone

    with fault(ward, victim):
        deadline = time.monotonic() + AGREE_S
        harmed = {name: look for name, (part, look) in table.items() if part in FAULTS[fault]}
        if REPLICA in FAULTS[fault]:
            harmed["/active"] = lambda: page(victim.node_page, f"/active?replica={victim.name}")
        with concurrent.futures.ThreadPoolExecutor(len(harmed) + 1) as threads:
            safe = threads.submit(is_safe_to_stop, ward, witness)
            shown = {name: threads.submit(shows_fault, look, deadline)
                     for name, look in harmed.items()}
        blind = [name for name, answer in shown.items() if not answer.result()]
        expect(not blind, f"after {AGREE_S} s these do not show the fault: {blind}")
        if safe.result():
            expect(NODE not in FAULTS[fault], "safe-to-stop counts on the node with the fault")
            stop_and_write(ward, witness)
    victim.start()  # a process may have ended at its failed disk
    eventually(all_are_content)
    eventually(lambda: expect(is_safe_to_stop(ward, witness), "safe-to-stop is not content"))
    stop_and_write(ward, witness)


def stay_calm(ward, seconds):
    """Under full load, with checkpoints and a backup, no tool may object even once."""
    ward.backup = [f"file://{Path('backup').resolve()}"]
    ward.start()
    tables = [columns(ward, host, ward.hosts[i - 1]) for i, host in enumerate(ward.hosts)]
    eventually(lambda: expect(not any(map(discontent, tables)), "the tools are not content"))
    client = ward.load(lines=1000, pause_s=0)
    end = time.monotonic() + seconds
    for number in itertools.count():
        if time.monotonic() >= end:
            return
        ward.varve("ha checkpoint")
        objecting = discontent(tables[number % 3])
        expect(not objecting, f"a false alarm of {objecting} about {ward.hosts[number % 3].name}")
        expect(is_safe_to_stop(ward, ward.hosts[number % 3]), "a false alarm of safe-to-stop")
        expect(client.poll() is None, "the client has ended")


def in_new_cluster(arguments, name, has_daemons, failures, test, *words, kind=wards.Ward):
    began, processes = time.monotonic(), Processes()
    directory = Path(tempfile.mkdtemp(prefix="varve-faults-"))
    os.chdir(directory)
    os.environ.pop("VARVE_PROFILE", None)
    failures.event = name
    try:
        with failures.going_on(name):
            test(kind(arguments, processes, has_daemons), *words)
    finally:
        processes.close()
        for data in directory.glob("cluster/*/data"):
            subprocess.run(["umount", "--quiet", data])
    has_failed = name in failures.found
    print(f"{time.monotonic() - began:4.0f} s  {'FAILED' if has_failed else 'ok':6}  {name}")
    for _, text in failures.found.get(name, []):
        print(text)
    for log in sorted(directory.glob("*.log")) if has_failed else []:
        print(f"== the end of {log.name}", *log.read_text().splitlines()[-6:], sep="\n")
    sys.stdout.flush()
    os.chdir("/")
    if arguments.keep:
        print(f"the files are in {directory}")
    else:
        shutil.rmtree(directory)


def parser_of_programs(description):
    def path(word):
        return Path(word).resolve()
    parser = argparse.ArgumentParser(description=description)
    parser.add_argument("bin", type=path, help="the directory of varve and journalnode")
    parser.add_argument("program", type=path, help="of the replicas, such as that of faulty.cc")
    parser.add_argument("--keep", action="store_true", help="keep the files and the logs")
    parser.add_argument("--inside", action="store_true", help=argparse.SUPPRESS)
    return parser


def parse_arguments():
    parser = parser_of_programs(__doc__)
    parser.add_argument("--rows", default="", help="only those whose names match this pattern")
    parser.add_argument("--list", action="store_true", help="print the names of the rows")
    parser.add_argument("--calm", type=int, metavar="SECONDS",
                        help="no rows: look for false alarms under full load for this long")
    arguments = parser.parse_args()
    arguments.rows = [name for name in ROWS if re.search(arguments.rows, name)]
    if not arguments.rows:
        parser.error("--rows matches no row")
    return arguments


def isolate(is_inside):
    """Runs the script again with --inside, and with its own mounts, ports and firewall."""
    if not is_inside:
        tools = all(map(shutil.which, ("unshare", "ip", "nft", "fsfreeze", "mkfs.ext4")))
        if os.geteuid() != 0 or not tools or not Path("/dev/loop-control").exists():
            print("Skipped\nit needs root, loop devices, iproute2, nftables and e2fsprogs")
            sys.exit(77)
        os.execvp("unshare", ["unshare", "-mn", sys.executable, "-B", *sys.argv, "--inside"])
    run("ip", "link", "set", "lo", "up")
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    resource.setrlimit(resource.RLIMIT_CORE, (0, 0))
    for name in [name for name in os.environ if name.startswith("VARVE_")]:
        del os.environ[name]


def main():
    arguments = parse_arguments()
    if arguments.list:
        print(*arguments.rows, sep="\n")
        return 0
    isolate(arguments.inside)
    failures = Failures()
    if arguments.calm:
        in_new_cluster(arguments, "calm", False, failures, stay_calm, arguments.calm)
    for name in [] if arguments.calm else arguments.rows:
        fault, work, role, hosting = ROWS[name]
        in_new_cluster(arguments, name, hosting == "daemons", failures, try_row, fault, work, role)
    failures.print()
    print(f"{len(failures.found)} rows have failed")
    return 1 if failures.found else 0


if __name__ == "__main__":
    sys.exit(main())
