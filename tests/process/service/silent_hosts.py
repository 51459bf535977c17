#!/usr/bin/env -S python3 -B
"""What the tools say of hosts that hang or lose packets. It needs root."""
import sys
import time

import injections
from checks import Failures, eventually, expect, expect_equal
from columns import metric
from faults import in_new_cluster, isolate, parser_of_programs
from programs import run
from stage import Output
from workers import Managers


def first_scrape_after_a_pause(ward):
    ward.start()
    leader = ward.leader()

    def survives_failure():
        return metric(leader.node_page, "varve_journal_survives_failure")
    eventually(lambda: expect(survives_failure(), "the journal is not healthy"))
    with injections.host_is_cut_off(ward, next(one for one in ward.hosts if one is not leader)):
        time.sleep(10)
        expect_equal(survives_failure(), 0, "the first scrape")


def idle_leader_loses_large_packets(ward):
    run("ip", "link", "set", "lo", "mtu", 1500, "gso_max_segs", 1)
    ward.start()
    leader = ward.leader()
    ports = ", ".join(leader.ports)
    run("nft", f"""table inet mtu {{ chain out {{ type filter hook output priority 0;
        meta skgid {leader.group} tcp dport != {{ {ports} }} meta length > 600 drop;
        meta skgid != {leader.group} tcp dport {{ {ports} }} meta length > 600 drop; }}; }}""")
    try:
        ward.varve("ha wait-active", "--not", leader.name, "--timeout", "1m")
        ward.write()
        found = [one for one in ward.varve("doctor", status=(0, 1))
                 if one["check"] == "node" and one["subject"] == leader.node]
        expect(found and "MTU" in found[0]["advice"], found)
    finally:
        run("nft", "delete table inet mtu")


def two_disks_hang(ward):
    for host in ward.hosts:
        host.make_disk()
    ward.start()
    leader = ward.leader()
    with injections.disk_hangs(ward, leader), \
            injections.disk_hangs(ward, next(one for one in ward.hosts if one is not leader)):
        def look():
            said = Output([ward.bin / "varve", "ha", "status", "--json"], status=(0, 1))
            expect(not said.entries[0]["survives_failure"], said.text)
            return said.errors
        eventually(look)
        for _ in range(10):
            errors = look()
            expect("no active replica" not in errors, errors)
            time.sleep(1)


def main():
    arguments = parser_of_programs(__doc__).parse_args()
    isolate(arguments.inside)
    failures = Failures()
    for test in first_scrape_after_a_pause, two_disks_hang, idle_leader_loses_large_packets:
        in_new_cluster(arguments, test.__name__, False, failures, test, kind=Managers)
    return 1 if failures.found else 0


if __name__ == "__main__":
    sys.exit(main())
