"""What the tables of timers, watches and HTTP have in common."""
import contextlib
import functools
import operator
import os
import statistics
from collections import ChainMap
from collections.abc import Callable, Iterator, Sequence
from typing import Any

from hosts import Child, Figures
from peers.clusters import Etcd
from service import Row, in_turns, measuring, require, verdict
from service_cluster import PatientChild, VarveService, allow_many_files, certificates, span

Part = Callable[[Any, str], Figures]  # gets the bench and the directory of the certificates
RELATIONS = {"at least": operator.ge, "at most": operator.le, "below": operator.lt}


def shown(value: float) -> str:
    return f"{value:,.0f}" if value >= 100 else f"{value:.3g}"


@contextlib.contextmanager
def running(name: str, *command: object) -> Iterator[Child]:
    child = PatientChild(name, *command)
    try:
        yield child
    finally:
        child.kill()


@contextlib.contextmanager
def etcd_with_workers(bench: Any, tls: str) -> Iterator[tuple[Etcd, Child]]:
    with Etcd(bench.dir, tls=tls) as etcd, running(
            "the clients of etcd", os.path.join(bench.build, "bin", "peer_etcd_workers"), tls,
            etcd.client_ports[etcd.leader]) as clients:
        yield etcd, clients


def state_size(bench: Any) -> int:
    return 20_000 if bench.quick else 1_000_000


def cost_of(bench: Any, what: str) -> Figures:
    """The figures of bench/load/state_costs.h, from a new process."""
    varve = VarveService(bench, 1, None)
    os.makedirs(varve.directory)
    with running(f"the engine with {what}", *varve.program(), "--journal", "unused", "--keys", 1,
                 "--directory", varve.directory) as engine:
        figures = engine.order(f"cost {what} {state_size(bench) // 1000}")
    bench.drop(varve.name)
    return figures


class Comparison:
    """Runs each part once in each turn. Rows name the parts' figures by their keys."""

    def __init__(self, bench: Any, own: Sequence[Part], of_etcd: Part, *programs: str) -> None:
        require(bench, "etcd", *(os.path.join(bench.build, "bin", name) for name in programs))
        allow_many_files()
        parts = [*own, of_etcd] if bench.with_peers else own
        with measuring(bench), certificates(bench) as tls:
            figures = in_turns([functools.partial(part, bench, tls) for part in parts], bench.pairs)
        self.turns = [dict(ChainMap(*turn)) for turn in zip(*figures, strict=True)]
        self.etcd = f"etcd {self.turns[0].get('etcd version', '')}"
        self.bench = bench
        self.rows: list[Row] = []
        bench.runs.append({"command": [part.__name__ for part in parts], "figures": self.turns})

    def values(self, key: str) -> list[float]:
        return [turn[key] for turn in self.turns if key in turn]

    def ratio(self, what: str, key: str, beside: str, its_key: str, goal: str) -> None:
        """A row of medians. `goal` bounds the ratio, such as "at least 3"."""
        ours, theirs = self.values(key), self.values(its_key)
        cells: Row = ("", "", "", "", "not compared")
        if theirs:
            ratios = [own / other for own, other in zip(ours, theirs, strict=True)]
            ratio = statistics.median(ratios)
            relation, _, bound = goal.rpartition(" ")
            cells = (beside, shown(statistics.median(theirs)), shown(ratio), span(ratios, shown),
                     verdict(goal, RELATIONS[relation](ratio, float(bound))))
        self.rows.append((what, shown(statistics.median(ours)), *cells))

    def worst(self, what: str, key: str, most: float) -> None:
        """A row for a bound that each turn must keep."""
        value = max(self.values(key))
        goal = verdict(f"at most {most:g}" if most else "none", value <= most)
        self.rows.append((what, shown(value), "", "", "", "", goal))

    def finish(self) -> None:
        """Prints the table. Call it after the last row."""
        titles = ("what", "Varve", "beside", "its figure", "ratio", "spread", "goal")
        self.bench.add_table(titles, self.rows, [f"Turns: {self.bench.pairs}."])
