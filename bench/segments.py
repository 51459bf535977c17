"""Measures what new segments cost a quorum: in steady state, in bursts, and at a takeover."""
import glob
import os
import random
import statistics
import subprocess
import time

import turns
from quorum import sequential_speed

SEGMENT = 64 << 20
STOCK = 3
IN_FLIGHT = 1000


def wait_for_idle_nodes(bench, name):
    """The nodes have filled their stock when none of their files changes any more."""

    def look():
        files = glob.glob(f"{bench.dir}/{name}/node*/*/*")
        try:
            return [os.stat(file).st_mtime_ns for file in files]
        except FileNotFoundError:
            return time.monotonic()

    before = None
    while (now := look()) != before:
        before = now
        time.sleep(0.5)


def rolling_cluster(bench, *arguments):
    return turns.Varve(bench, "rolling", "--segment-bytes", SEGMENT, "--prepared-segments", STOCK,
                       *arguments)


def burst_passes(bench, size):
    """As many pairs of bursts as fit into the one segment."""
    passes = []
    with turns.InOneSegment(bench, "cluster") as one, rolling_cluster(bench) as rolling:
        rolling.turn(IN_FLIGHT, 0.2)
        speed = one.turn(IN_FLIGHT)["bytes_per_s"]
        while len(passes) < 2 * bench.pairs and one.has_room():
            seconds = 0.9 * size / speed
            passes.append({})
            # Both begin on a disk that has rested, and neither is always the first.
            for name, player in random.sample([("one", one), ("rolling", rolling)], 2):
                wait_for_idle_nodes(bench, "rolling")
                turns.rest(bench, size)
                passes[-1][name] = player.turn(IN_FLIGHT, seconds)
            speed = passes[-1]["one"]["bytes_per_s"]
    return passes


def measure_bursts(bench, short):
    size = (STOCK - 1) * SEGMENT  # the last file of the stock would be replaced at once
    passes = [each for _ in range(min(bench.pairs, 2)) for each in burst_passes(bench, size)]
    bench.row(f"a burst of {short(0.9 * size)}B, with a stock of {STOCK} segments",
              f"{short(turns.medians(passes, 'rolling')['rate'])}/s",
              f"{short(turns.medians(passes, 'one')['rate'])}/s (within one segment)",
              turns.ratio(passes, "rolling", "one"), lambda ratio: ratio >= 0.95)


def disk_speed(bench, fill_file):
    """Bytes per second that the disk takes in large writes, into space that was written before."""
    file = os.path.join(bench.dir, "limit")
    fill_file(file, 4 * SEGMENT)
    speed = sequential_speed(bench, file, 5 * bench.seconds)
    os.remove(file)
    return speed


def measure_steady_state(bench, short, fill_file):
    """Not by turns: the nodes would do their work of the background in the other's turn."""
    seconds = 10 if bench.quick else 60
    with turns.InOneSegment(bench, "cluster") as one:
        before = turns.take_turns({"one": one}, IN_FLIGHT, 15)
        with rolling_cluster(bench, "--purge-bytes", 4 * SEGMENT) as rolling:
            figures = rolling.turn(IN_FLIGHT, seconds)
            left = int(subprocess.run(["du", "-sb", f"{bench.dir}/rolling/node1"],
                                      capture_output=True).stdout.split()[0])
        os.sync()
        after = turns.take_turns({"one": one}, IN_FLIGHT, 15)
    # The faster one counts. A disk that stalls for one of these seconds would flatter Varve.
    within = max(statistics.mean(each["one"]["rate"] for each in passes)
                 for passes in (before, after))
    bench.row(f"{seconds} s with rolls and purges",
              f"{short(figures['rate'])}/s, a node keeps {short(left)}B of "
              f"{short(figures['bytes_per_s'] * seconds)}B",
              f"{short(within)}/s (within one segment)", figures["rate"] / within,
              lambda ratio: ratio >= 0.7)
    # Each of three nodes writes each byte twice: the pattern, and then the frame.
    written, most = 3 * 2 * figures["bytes_per_s"], disk_speed(bench, fill_file)
    bench.row("what the three nodes write in that time", f"{short(written)}B/s",
              f"{short(most)}B/s (one durable file, MiB by MiB)", written / most, None)


def measure_takeovers(bench):
    for segment, kills in ((SEGMENT, 3 * bench.pairs), (1 << 30, 2 * bench.pairs)):
        for when, flags in (("", ()), (", right after a roll", ("--after-roll",))):
            figures = bench.varve("takeover", "--dir", bench.fresh("takeover"), "--kills", kills,
                                  "--segment-bytes", segment, *flags)
            bench.row(f"first commit of a new process, segments of {segment >> 20} MiB{when}",
                      f"{figures['median_ms']:.1f} ms, worst {figures['worst_ms']:.1f}; one commit "
                      f"{figures['commit_ms']:.2f}", "10 ms (wanted)", figures["median_ms"] / 10,
                      lambda ratio: ratio <= 1)
    bench.drop("takeover")
