"""The table of `bench/run --only width`. bench/README.md has the method."""
import os
import subprocess
import sys
from typing import Any

import width_commands
import width_routes
import width_yarn
from service import Row, measuring
from width_sheet import Figure, Sheet

HERE = os.path.dirname(os.path.abspath(__file__))
ROOT = os.path.dirname(HERE)
FACTOR = 10
# Ten times the input no longer fits the processor's caches, which costs up to this much more.
CACHE_FACTOR = 4


def prepare(bench: Any) -> list[str]:
    """Returns the command of the program in Java."""
    if not bench.jar:
        for script in ("java/build", "hadoop/build"):
            subprocess.run([f"{ROOT}/{script}"], check=True)
    subprocess.run([f"{ROOT}/python/setup"], check=True)
    sys.path.append(f"{ROOT}/build/python")
    jar = os.path.abspath(bench.jar or f"{ROOT}/build/java/varve.jar")
    libraries = subprocess.check_output([f"{ROOT}/java/classpath"], text=True).strip()
    classes = bench.fresh("width_classes")
    subprocess.run(["javac", "-proc:none", "-cp", jar, "-d", classes,
                    f"{HERE}/java/varve/bench/Width.java"], check=True)
    return ["java", "-XX:+UseSerialGC", "-cp", f"{classes}:{jar}:{libraries}", "varve.bench.Width"]


def measure(bench: Any, scale: int, java: list[str]) -> dict[str, Figure]:
    sheet = Sheet(bench, scale, bench.fresh("width"), java)
    os.makedirs(sheet.home)
    records = sheet.size(100_000)
    sheet.note_lines("C++", sheet.run("width_maps", records, max(sheet.size(100_000), 20_000)))
    sheet.note_lines("Java", sheet.run(*java, "maps", records // 2))
    for shape in width_commands.SHAPES:
        width_commands.on_files(sheet, shape)
    width_routes.on_a_cluster(sheet)
    if bench.with_peers:
        width_commands.on_zookeeper(sheet)
        width_yarn.moves(sheet)
    bench.drop("width")
    return sheet.figures


def ratio_of(figure: Figure) -> float:
    return figure.cost.seconds / max(figure.baseline_s, 1e-6)


def growth(large: float, usual: float, limit: float) -> str:
    if usual == 0:
        return ""
    return f"{large / usual:.1f}" + (" ✗" if large / usual > limit else "")


def row_of(name: str, usual: Figure, large: Figure) -> Row:
    return (name, f"{large.cost.seconds * 1000:,.1f}", large.baseline, f"{ratio_of(usual):.2f}",
            f"{ratio_of(large):.2f}",
            growth(large.cost.seconds, usual.cost.seconds, FACTOR * CACHE_FACTOR),
            f"{large.cost.peak_mib:.0f}" if large.cost.peak_mib else "",
            growth(large.cost.peak_mib, usual.cost.peak_mib, FACTOR))


def width(bench: Any) -> None:
    java = prepare(bench)
    with measuring(bench):
        usual, large = (measure(bench, scale, java) for scale in (1, FACTOR))
    bench.drop("width_classes")
    worst_first = sorted(large, key=lambda name: -ratio_of(large[name]))
    bench.add_table(
        ("what", "ms", "baseline", "ratio, usual size", "ratio", "growth", "MiB", "growth"),
        [row_of(name, usual[name], large[name]) for name in worst_first],
        [f"Times are processor time at {FACTOR} times the usual size."])
