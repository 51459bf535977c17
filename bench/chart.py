#!/usr/bin/env -S python3 -B
"""Draws the rates of `bench/run --only service` by the number of clients. It needs gnuplot."""
import argparse
import json
import statistics
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

from hosts import Figures
from service import CLIENTS, IN_FLIGHT, TITLES

FRAME = """set terminal pngcairo size 1100,430 font "sans,11"
set multiplot layout 1,2
set logscale xy
set border 3
set grid ytics
set key top right
set xlabel "clients"
set ylabel "calls a second"
set xrange [0.8:1250]
set ytics nomirror format "%.0s%c"
"""
STYLES = {"Varve": 'lc "#0b62a4" pt 7', "etcd": 'lc "#d9730d" pt 5',
          "bare": 'lc "#777777" pt 6 dt 2'}


def commands(systems: list[list[Figures]]) -> Iterator[str]:
    """Each system has the figures of its turns."""
    yield FRAME
    yield f"set xtics nomirror {CLIENTS}"
    names = [turns[0]["title"] for turns in systems]
    for verb, title in TITLES.items():
        yield f'set title "{title}"'
        yield "plot " + ", ".join(
            f'"-" title "{name}" with linespoints lw 2 {STYLES[name.split()[0]]}' for name in names)
        for turns in systems:
            for clients in CLIENTS:
                if (key := f"{verb} {clients, max(clients, IN_FLIGHT)}") in turns[0]:
                    yield f"{clients} {statistics.median(one[key]['ops_per_s'] for one in turns)}"
            yield "e"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("results", type=Path, help="the file of --out: build/bench/bench.json")
    parser.add_argument("picture", type=Path, help="the PNG file to write")
    options = parser.parse_args()
    try:
        runs = json.loads(options.results.read_bytes())["runs"]
        [systems] = (run["figures"] for run in runs if run["command"] == ["service"])
        drawn = subprocess.check_output("gnuplot", input="\n".join(commands(systems)).encode())
        options.picture.write_bytes(drawn)
    except (OSError, subprocess.CalledProcessError) as error:
        sys.exit(f"chart.py: {error}")
    except (ValueError, LookupError, TypeError):
        sys.exit(f"chart.py: {options.results} is no output of `bench/run --only service`")


if __name__ == "__main__":
    main()
