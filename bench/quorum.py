"""Compares the quorum journal with the machine's limit, etcd, ZooKeeper and HDFS's QJM.

All do the same work: each has three members, and a write is durable on two of them.
"""
import contextlib
import functools
import operator
import os
import shutil
import statistics
import subprocess
import sys

import turns
from peers.clusters import ClusterFailed, Etcd, ZooKeeper
from peers.quorum_journal import Qjm

LIMIT, VARVE = "bare servers", "Varve"
LIMIT_TLS, VARVE_TLS = "bare servers with TLS", "Varve with TLS"
CLUSTERS = (Etcd, ZooKeeper, Qjm)
TURNS = {1: 40, 64: 40, 1000: 20, 16000: 10}  # in each round, by the number in flight
IN_FLIGHT = tuple(TURNS)
PEER_IN_FLIGHT = (1, 64, 1000)
ROUNDS = 3
ATTEMPTS = 3
WARMUP_S = 0.5
TITLES = ("in flight", "system", "writes/s", "spread", "p50 ms", "p99 ms", "Varve's rate / this",
          "spread", "Varve's p50 / this")
PROGRAMS = {"etcd": "etcd", "zookeeper": "java", "qjm": "mvn"}


def check_programs():
    missing = [
        PROGRAMS[kind.name] for kind in CLUSTERS if shutil.which(PROGRAMS[kind.name]) is None
    ]
    if missing:
        sys.exit(
            f"bench/run: {', '.join(missing)} not found; "
            "run scripts/setup --bench, or use --without-peers"
        )


def measure_by_turns(bench, start_fanout):
    """Varve and the limit. Varve's figures include all passes."""
    figures = {}
    with contextlib.closing(start_fanout(bench)) as fanout, \
            turns.Limit(bench, fanout) as limit, contextlib.ExitStack() as cluster:
        varve = None
        for inflight, count in TURNS.items():
            if varve is None or not varve.has_room():  # a fast disk fills the segment
                cluster.close()
                varve = cluster.enter_context(turns.InOneSegment(bench, "cluster"))
            before = varve.cpu_seconds()
            passes = turns.take_turns({LIMIT: limit, VARVE: varve}, inflight, count)
            load, members = ((now - then) / (len(passes) * turns.TURN_S)
                             for now, then in zip(varve.cpu_seconds(), before))
            figures[LIMIT, inflight] = turns.medians(passes, LIMIT)
            figures[VARVE, inflight] = {**turns.medians(passes, VARVE), "passes": passes,
                                        "load_cpu": load, "members_cpu": members}
    return figures


def measure_peer(bench, kind, payload):
    measured = {}
    with kind(bench.dir) as cluster:
        cluster.load(bench, max(PEER_IN_FLIGHT), 0.5, kind.warmup_s, payload)
        for inflight in PEER_IN_FLIGHT:
            figures = cluster.load(bench, inflight, bench.seconds, WARMUP_S, payload)
            measured[kind.name, inflight] = {
                "rate": figures["ops_per_s"],
                "p50": figures["p50_us"],
                "p99": figures["p99_us"],
                "load_cpu": figures["cpu_s"] / figures["seconds"],
                "members_cpu": figures["members_cpu_s"] / figures["wall_s"],
                "version": figures["version"]
            }
    return measured


def measure_peer_patiently(bench, kind, payload):
    """Measures again from the start when a cluster does not start or does not answer."""
    for _ in range(ATTEMPTS):
        try:
            return measure_peer(bench, kind, payload)
        except ClusterFailed as failure:
            print(f"bench/run: {failure}", file=sys.stderr)
    sys.exit(f"bench/run: {kind.title} could not be measured in {ATTEMPTS} attempts")


def measure_round(bench, start_fanout, payload, clusters):
    figures = measure_by_turns(bench, start_fanout)
    for kind in clusters:
        os.sync()  # the disk has finished earlier removals
        figures.update(measure_peer_patiently(bench, kind, payload))
    os.sync()
    return figures


class Comparison:
    """The medians of the rounds."""

    def __init__(self, rounds):
        self.rounds = rounds

    def has(self, system, inflight):
        return (system, inflight) in self.rounds[0]

    def middle(self, system, inflight):
        """The figures of the round with the median rate of this system."""
        return sorted((one[system, inflight] for one in self.rounds),
                      key=lambda figures: figures["rate"])[len(self.rounds) // 2]

    def ratio(self, system, inflight, key="rate"):
        """Varve's rate divided by the system's: the median of the ratios of turns, or of rounds."""
        if system == LIMIT:
            passes = [each for one in self.rounds for each in one[VARVE, inflight]["passes"]]
            return turns.ratio(passes, VARVE, LIMIT, key)
        return statistics.median(one[VARVE, inflight][key] / one[system, inflight][key]
                                 for one in self.rounds)


def milliseconds(microseconds):
    return f"{microseconds / 1000:.2f}" if microseconds < 10e3 else f"{microseconds / 1000:.0f}"


def span(values, show):
    return f"{show(min(values))} to {show(max(values))}"


def row_of(comparison, system, title, inflight, short):
    figures = comparison.middle(system, inflight)
    rounds = [Comparison([one]) for one in comparison.rounds]
    measured = (f"{inflight:,}", title, short(figures["rate"]),
                span([one.middle(system, inflight)["rate"] for one in rounds], short),
                milliseconds(figures["p50"]), milliseconds(figures["p99"]))
    if system == VARVE:
        return (*measured, "", "", "")
    show = "{:.2f}".format if system == LIMIT else "{:.1f}".format
    return (*measured, show(comparison.ratio(system, inflight)),
            span([one.ratio(system, inflight) for one in rounds], show),
            f"{comparison.ratio(system, inflight, 'p50'):.2f}")


def cpu_line(comparison, name, title):
    taken = [(inflight, comparison.middle(name, inflight)) for inflight in IN_FLIGHT
             if comparison.has(name, inflight)]
    shown = "; ".join(
        f"{inflight:,} in flight {figures['load_cpu']:.2f} + {figures['members_cpu']:.2f}"
        for inflight, figures in taken)
    return f"Cores taken by the load generator + the three members, {title}: {shown}."


def compare(bench, start_fanout, payload, short, with_peers):
    """The titles and rows of the table, and the lines below it."""
    clusters = CLUSTERS if with_peers else ()
    if with_peers:
        Qjm.build(bench.build)
    rounds = []
    for _ in range(min(bench.pairs, ROUNDS)):
        with bench.alone():
            rounds.append(measure_round(bench, start_fanout, payload, clusters))
    comparison = Comparison(rounds)
    titled = {
        kind.name: f"{kind.title} {comparison.middle(kind.name, 1)['version']}"
        for kind in clusters
    }
    rows = [row_of(comparison, name, title, inflight, short)
            for inflight in IN_FLIGHT
            for name, title in ((VARVE, VARVE), (LIMIT, LIMIT), *titled.items())
            if comparison.has(name, inflight)]
    lines = [cpu_line(comparison, name, title) for name, title in ((VARVE, VARVE), *titled.items())]
    return TITLES, rows, lines


def make_certificate(bench):
    """One file with a self-signed certificate for localhost and its key."""
    if shutil.which("openssl") is None:
        sys.exit("bench/run: openssl not found; run scripts/setup --bench")
    pem = os.path.join(bench.dir, "localhost.pem")
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt",
                    "ec_paramgen_curve:prime256v1", "-nodes", "-days", "365", "-subj", "/CN=bench",
                    "-addext", "subjectAltName=DNS:localhost", "-keyout", pem, "-out", pem],
                   check=True, capture_output=True)
    return pem


def measure_tls_round(bench, start_fanout, pem):
    """The passes of four systems, by the number in flight."""
    segment = turns.LARGE_SEGMENT // 2
    with contextlib.ExitStack() as stack:
        plain, secured = (
            stack.enter_context(contextlib.closing(start_fanout(bench, pem=file)))
            for file in (None, pem))
        players = {
            LIMIT: stack.enter_context(turns.Limit(bench, plain)),
            LIMIT_TLS: stack.enter_context(turns.Limit(bench, secured, "--tls", pem)),
            VARVE: stack.enter_context(turns.InOneSegment(bench, "plain", segment=segment)),
            VARVE_TLS: stack.enter_context(
                turns.InOneSegment(bench, "tls", segment=segment, more=("--tls", pem))),
        }
        return {inflight: turns.take_turns(players, inflight, TURNS[inflight])
                for inflight in (64, 1000)}


def measure_tls(bench, start_fanout, short):
    pem = make_certificate(bench)
    rounds = [measure_tls_round(bench, start_fanout, pem) for _ in range(min(bench.pairs, ROUNDS))]
    os.remove(pem)
    for inflight in rounds[0]:
        passes = [each for one in rounds for each in one[inflight]]
        for system, other, least in ((VARVE_TLS, LIMIT_TLS, 0.9), (VARVE_TLS, VARVE, 0.7),
                                     (LIMIT_TLS, LIMIT, None), (VARVE, LIMIT, None)):
            spread = span([turns.ratio(one[inflight], system, other) for one in rounds],
                          "{:.2f}".format)
            bench.row(f"{system}, {inflight:,} in flight",
                      f"{short(turns.medians(passes, system)['rate'])}/s",
                      f"{short(turns.medians(passes, other)['rate'])}/s ({other}; "
                      f"the rounds' ratios are {spread})", turns.ratio(passes, system, other),
                      least and functools.partial(operator.le, least))
