"""Measures what new segments cost a quorum: in steady state, and in bursts."""
import glob
import os
import statistics
import sys
import time

import turns

SEGMENT = 64 << 20
STOCK = 3
IN_FLIGHT = 1000
PURGE = 4 * SEGMENT
# A node keeps the log behind two images. So a journal has written this much into new files before
# it lives on the files that it has purged.
START = 4 * PURGE
ONE_SEGMENT = 3 << 29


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


def rolling_passes(one, rolling, seconds, is_over):
    """In each pass the rolling cluster works for `seconds`, and the other one for one turn."""
    passes = []
    while not is_over(passes):
        if not one.has_room():
            sys.exit("bench/run: a segment is too small for this disk; raise ONE_SEGMENT")
        passes.append({"rolling": rolling.turn(IN_FLIGHT, seconds)})
        with rolling.stopped():
            passes[-1]["one"] = one.turn(IN_FLIGHT)
    return passes


def mean_rates(passes):
    """Means, and no medians: the turns with a roll or a stall must count."""
    return {name: {"rate": statistics.mean(each[name]["rate"] for each in passes)}
            for name in ("rolling", "one")}


def has_written(size, seconds):
    return lambda passes: seconds * sum(each["rolling"]["bytes_per_s"] for each in passes) >= size


def burst(players, order, size):
    """Both clusters are stopped between their turns, since a stop costs a little.

    The turns alternate strictly. After two turns of rest the nodes would refill their stock.
    """
    passes = []
    while not has_written(size, turns.TURN_S)(passes):
        passes.append({})
        for name, other in (order, reversed(order)):
            with players[other].stopped():
                passes[-1][name] = players[name].turn(IN_FLIGHT)
    return mean_rates(passes)


def bursts(bench, size):
    """Each cluster begins half of the bursts: the first turn meets a machine that was idle."""
    with turns.InOneSegment(bench, "cluster") as one, rolling_cluster(bench) as rolling:
        rolling.turn(IN_FLIGHT, 0.2)
        for order in [("rolling", "one"), ("one", "rolling")] * (1 if bench.quick else 2):
            if not one.has_room(2 * size):
                break
            wait_for_idle_nodes(bench, "rolling")
            turns.rest(bench, 3 * size)  # each node has filled its stock again
            yield burst({"rolling": rolling, "one": one}, order, size)


def measure_bursts(bench, short):
    # The last file of the stock would be replaced at once. The last turn and the warm-up of each
    # turn write some more.
    size = 0.8 * (STOCK - 1) * SEGMENT
    measured = [each for _ in range(bench.pairs) for each in bursts(bench, size)]
    bench.row(f"a burst of {short(size)}B, with a stock of {STOCK} segments",
              f"{short(turns.medians(measured, 'rolling')['rate'])}/s",
              f"{short(turns.medians(measured, 'one')['rate'])}/s (within one segment)",
              turns.ratio(measured, "rolling", "one"), lambda ratio: ratio >= 0.95)


def measure_rolling(bench, short, what, *flags):
    seconds = 10 if bench.quick else 60
    with turns.InOneSegment(bench, "cluster", segment=ONE_SEGMENT) as one, \
            rolling_cluster(bench, "--purge-bytes", PURGE, *flags) as rolling:
        start = rolling_passes(one, rolling, 1, has_written(START, 1))
        steady = rolling_passes(one, rolling, 1, lambda passes: len(passes) == seconds)
    for title, passes, wanted in (
            (f"the first {len(start)} s of a new journal", start, None),
            (f"the next {seconds} s, with rolls and purges", steady, lambda ratio: ratio >= 0.7)):
        means = mean_rates(passes)
        rate, within = means["rolling"]["rate"], means["one"]["rate"]
        bench.row(f"{what}: {title}", f"{short(rate)}/s", f"{short(within)}/s (within one segment)",
                  rate / within, wanted)


def measure_steady_state(bench, short):
    measure_rolling(bench, short, "distinct transactions", "--distinct")
    # The worst case: nearly every frame repeats old sectors of a reused file (decision 7).
    measure_rolling(bench, short, "identical transactions")
