"""The table of `bench/run --only pair`: two nodes and a ZooKeeper, beside a quorum of three."""
from typing import Any

import turns

TURNS = {1: 30, 64: 30, 1000: 10}  # by the number in flight
SEGMENT = 256 << 20
LEASE_MS = 2000
VICTIMS = {"": "active replica", "standby_": "standby"}  # by the start of their figures' names


def add_rates(bench: Any) -> None:
    with turns.InOneSegment(bench, "three", segment=SEGMENT) as three, \
            turns.InOneSegment(bench, "two", segment=SEGMENT,
                               more=("--nodes", 2, "--arbiter", "zk")) as two:
        for inflight, count in TURNS.items():
            passes = turns.take_turns({"two": two, "three": three}, inflight,
                                      3 if bench.quick else count)
            bench.row(f"two nodes, {inflight:,} in flight",
                      f"{turns.medians(passes, 'two')['rate']:,.0f}/s",
                      f"{turns.medians(passes, 'three')['rate']:,.0f}/s (three nodes)",
                      turns.ratio(passes, "two", "three"), lambda ratio: ratio >= 0.9)


def fail_over(bench: Any, by: str, times: int, *more: str) -> dict[str, float]:
    figures: dict[str, float] = bench.varve("failover", "--dir", bench.fresh("failover"), "--by",
                                            by, "--kills", 1 if bench.quick else times, *more)
    bench.drop("failover")
    return figures


def add_pauses(bench: Any, fault: str, figures: dict[str, float], limit: float, why: str) -> None:
    for key, victim in VICTIMS.items():
        median, worst = figures[key + "median_ms"], figures[key + "p99_ms"]
        bench.row(f"two nodes, the next write after {fault} of the {victim}",
                  f"{median:.1f} ms, at worst {worst:.0f} ms", f"{limit:.1f} ms ({why})",
                  median / limit, lambda ratio: ratio <= 1)


def pair(bench: Any) -> None:
    with bench.alone():
        add_rates(bench)
        three = fail_over(bench, "kill", 5)["median_ms"]
        killed = fail_over(bench, "kill", 5, "--arbiter", "zk")
        write = killed["arbiter_write_ms"]
        add_pauses(bench, "kill -9", killed, three + 3 * write,
                   f"three nodes: {three:.1f} ms; and 3 writes to ZooKeeper of {write:.2f} ms")
        three = fail_over(bench, "stop", 1)["median_ms"]
        add_pauses(bench, "SIGSTOP", fail_over(bench, "stop", 3, "--arbiter", "zk"), LEASE_MS + 200,
                   f"the lease and 200 ms; three nodes: {three:.0f} ms")
