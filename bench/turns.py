"""Measures running systems by turns of 60 ms.

A shared disk is twice as fast in one minute as in the next. Two turns that follow each other meet
nearly the same disk, so their ratio is good although their rates are not.
"""
import contextlib
import json
import os
import random
import signal
import statistics
import subprocess
import sys
import time

from peers.clusters import cpu_seconds, end_with_parent

TURN_S = 0.06
LARGE_SEGMENT = 1 << 30
# A virtual disk may stay slow for a while after the nodes have prepared their large files.
REST_S_PER_GIB = 20


def rest(bench, written):
    time.sleep(0 if bench.quick else REST_S_PER_GIB * written / (1 << 30))


class Player:
    """A load generator that measures once for each line of its input, and is idle otherwise."""
    keys = {}

    def __init__(self, bench, command):
        self.command = list(map(str, command))
        print("+", *self.command, file=sys.stderr, flush=True)
        self.turns = []
        bench.runs.append({"command": self.command, "figures": self.turns})
        self.process = subprocess.Popen(self.command, stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                        text=True, preexec_fn=end_with_parent)
        self.turn(1)  # returns when the system is ready

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.process.stdin.close()
        if self.process.wait() != 0:
            sys.exit(f"bench/run: {self.command[0]} ended with status {self.process.returncode}")

    def turn(self, inflight, seconds=TURN_S):
        print(inflight, seconds, file=self.process.stdin, flush=True)
        line = self.process.stdout.readline()
        if not line:
            sys.exit(f"bench/run: {self.command[0]} has ended in its turn")
        figures = json.loads(line)
        self.turns.append({"inflight": inflight, **figures})
        return {ours: figures[theirs] for ours, theirs in self.keys.items()}

    def has_room(self):
        return True


class Limit(Player):
    """As in Varve, a slot is free when two of three servers have answered."""
    keys = {"rate": "ops", "p50": "q50us", "p99": "q99us"}

    def __init__(self, bench, fanout, *arguments):
        super().__init__(bench, [os.path.join(bench.build, "bin", "limit_fanout"), "cli",
                                 fanout.ports, "--size", bench.payload, *arguments])


class Varve(Player):
    keys = {"rate": "ops_per_s", "p50": "p50_us", "p99": "p99_us", "bytes_per_s": "bytes_per_s"}

    def __init__(self, bench, name, *arguments):
        self.drop = lambda: bench.drop(name)
        super().__init__(bench, [os.path.join(bench.build, "bin", "varve"), "bench",
                                 "cluster", "--turns", "--dir", bench.fresh(name), "--payload",
                                 bench.payload, *arguments])

    def __exit__(self, *_):
        super().__exit__()
        self.drop()

    def nodes(self):
        pid = self.process.pid
        with open(f"/proc/{pid}/task/{pid}/children", encoding="utf-8") as children:
            return list(map(int, children.read().split()))

    def cpu_seconds(self):
        """Of the writer, and of all nodes."""
        return cpu_seconds(self.process.pid), sum(map(cpu_seconds, self.nodes()))

    @contextlib.contextmanager
    def stopped(self):
        """The nodes cannot put off their work of the background until another player's turn."""
        nodes = self.nodes()
        for node in nodes:
            os.kill(node, signal.SIGSTOP)
        try:
            yield
        finally:
            for node in nodes:
                os.kill(node, signal.SIGCONT)


class InOneSegment(Varve):
    """Nothing works in its background, where it would slow down the turns of the others."""

    def __init__(self, bench, name, segment=LARGE_SEGMENT, more=()):
        self.segment = segment
        super().__init__(bench, name, "--segment-bytes", segment, "--prepared-segments", 1, *more)
        rest(bench, segment)

    def has_room(self, more=0):
        return self.turns[-1]["log_bytes"] + more < 0.85 * self.segment


def take_turns(players, inflight, count):
    """Returns up to `count` passes. In each pass every player has one turn, in random order."""
    passes = []
    while len(passes) < count and all(player.has_room() for player in players.values()):
        order = random.sample(list(players), len(players))
        passes.append({name: players[name].turn(inflight) for name in order})
    if not passes:
        sys.exit("bench/run: a segment is too small for this disk; raise LARGE_SEGMENT in turns.py")
    return passes


def medians(passes, name):
    return {key: statistics.median(one[name][key] for one in passes) for key in passes[0][name]}


def ratio(passes, name, other, key="rate"):
    """The median of the ratios. A turn in which nothing was answered has no ratio."""
    return statistics.median(one[name][key] / one[other][key] for one in passes if one[other][key])
