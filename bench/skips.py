"""The table of `bench/run --only skips`. bench/README.md has the method."""
import contextlib
import os
import statistics
import subprocess
from collections.abc import Callable, Iterator
from typing import Any

from service import Row, measuring, verdict

HOSTS = ("a.localhost", "b.localhost", "c.localhost")
EVERY = 100


@contextlib.contextmanager
def cluster(bench: Any) -> Iterator[str]:
    """Three hosts with TLS. Gives the profile of a client."""
    directory = bench.fresh("skips_cluster")
    os.makedirs(directory)

    def varve(*words: str) -> None:
        subprocess.run([f"{bench.build}/bin/varve", *words], cwd=directory, check=True,
                       capture_output=True)

    varve("cluster", "init", *HOSTS)
    with contextlib.ExitStack() as running:
        for host in HOSTS:
            log = running.enter_context(open(f"{directory}/{host}.log", "wb"))
            process = running.enter_context(subprocess.Popen(
                [f"{bench.build}/bin/skips_bench", "serve", f"cluster/{host}/journalnode.toml"],
                cwd=directory, stderr=log))
            running.callback(process.kill)
        varve("journal", "format", "--profile", "cluster/profile.toml", "--timeout", "1m")
        yield f"{directory}/cluster/profile.toml"
    bench.drop("skips_cluster")


def skips(bench: Any) -> None:
    count = 50_000 if bench.quick else 1_000_000
    rows: list[Row] = []

    def compare(what: str, words: Callable[[], tuple[object, ...]], last: int,
                is_met: Callable[[float], bool]) -> None:
        """The last argument of the program is 0 and `last` by turns."""
        pairs = [[bench.run("skips_bench", *words(), one)["figure"] for one in (0, last)]
                 for _ in range(bench.pairs)]
        ratio = statistics.median(pair[1] / pair[0] for pair in pairs)
        figures = (f"{statistics.median(column):.4g}" for column in zip(*pairs, strict=True))
        rows.append((what, *figures, verdict(f"{ratio:.2f}", is_met(ratio))))

    with measuring(bench):
        with cluster(bench) as profile:
            def compare_writes(in_flight: int) -> None:
                compare(f"other writes a second, {in_flight} in flight",
                        lambda: ("write", profile, in_flight, bench.seconds), EVERY,
                        lambda ratio: ratio >= 0.5)
            for in_flight in (1, 16, 64, 1000):
                compare_writes(in_flight)
        compare(f"seconds of a replay of {count} transactions",
                lambda: ("replay", bench.fresh("skips"), count), EVERY, lambda ratio: ratio <= 2)
        compare("bytes of log for a value of 256 bytes, without and with names",
                lambda: ("bytes", bench.fresh("skips"), count // 5), 16, lambda ratio: ratio <= 1.1)
    bench.drop("skips")
    bench.tables.append((("what", "without", "with", "ratio"), rows,
                         [f"With skips, one transaction in {EVERY} throws."]))
