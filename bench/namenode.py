"""The tables of `bench/run --only namenode`. bench/README.md has the method."""
import os
import random
import subprocess
import time
import uuid
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any

from hosts import Figures, HostsFailed
from service import Row, measuring, verdict

FILES = 2_000_000
FILES_OF_GROWTH = (1_000_000, 10_000_000)
GROWTH_MAX = 12
SOURCE = Path(__file__).parent / "peers" / "namenode" / "FileTree.java"
TOOLS = "org.apache.hadoop.hdfs.tools"

# The key of a figure, its title, its unit's size, and its highest ratio to the NameNode's.
ROWS = (
    ("memory", "memory after a load, MiB", 1024, 1.1),
    ("replayed", "memory after a replay, MiB", 1024, None),
    ("load", "load of the image, s", 1000, 0.25),
    ("replay", "replay of the log, s", 1000, 0.25),
    ("save", "save of the image, s", 1000, 0.2),
    ("image", "image, MB", 1e6, None),
    ("image viewer", "the image as delimited text, s", 1000, 0.1),
    ("log viewer", "the log as XML, s", 1000, 0.2),
)


def paths(files: int) -> Iterator[str]:
    """Those of a warehouse. Each day a job writes 100 files into each of 100 tables."""
    dice = random.Random(1)
    yield "d /warehouse\n"
    yield from (f"d /warehouse/table_{table}\n" for table in range(100))
    for day in range(max(files // 10_000, 1)):
        for table in dice.sample(range(100), 100):
            folder = f"/warehouse/table_{table}/day={day}"
            job = uuid.UUID(int=dice.getrandbits(128))
            yield f"d {folder}\n"
            yield "".join(f"f {folder}/part-{part:05}-{job}.parquet\n"
                          for part in dice.sample(range(100), 100))


def run(command: Sequence[object], names: Path | None = None, keeps_output: bool = True) -> Figures:
    """The figures that the command prints, and its own time as "ms"."""
    began = time.monotonic()
    with open(names or os.devnull, "rb") as given:
        done = subprocess.run(list(map(str, command)), stdin=given, text=True,
                              stdout=subprocess.PIPE if keeps_output else subprocess.DEVNULL,
                              stderr=subprocess.PIPE)
    if done.returncode != 0:
        raise HostsFailed(f"{' '.join(map(str, command))}: {done.stderr[-2000:]}")
    figures: Figures = {"ms": 1000 * (time.monotonic() - began)}
    os.sync()
    for words in map(str.split, (done.stdout or "").splitlines()):
        if len(words) == 2 and words[1].isdigit():
            figures[words[0]] = int(words[1])
    return figures


def life(program: Sequence[object], names: Path) -> Figures:
    run([*program, "fill"], names)
    return {**run([*program, "save"]), **run([*program, "load"])}


def largest(folder: Path, pattern: str) -> Path:
    return max(folder.glob(pattern), key=lambda path: path.stat().st_size)


def of_varve(bench: Any, names: Path) -> Figures:
    directory, programs = Path(bench.fresh("file_tree")), Path(bench.build, "bin")
    directory.mkdir()
    figures = life([programs / "file_tree", directory], names)
    image = largest(directory, "images/fsimage*")
    figures["image"] = image.stat().st_size
    for key, words in (("image viewer", ("image", "delimited", "inodes", image)),
                       ("log viewer", ("log", "cat", "--xml", directory))):
        figures[key] = run([programs / "varve", *words], keeps_output=False)["ms"]
    bench.drop("file_tree")
    return figures


def java_with_hadoop(bench: Any) -> list[object]:
    jars = Path(os.environ.get("VARVE_STORES", Path.home() / ".cache/varve/stores"), "hdfs")
    if not jars.is_dir():
        raise HostsFailed(f"{jars} is missing: run scripts/setup --stores")
    classes = Path(bench.build, "namenode")
    for pages in ("hdfs", "static"):  # a NameNode does not start without these folders
        (classes / "webapps" / pages).mkdir(parents=True, exist_ok=True)
    run(["javac", "-proc:none", "-cp", jars / "*", "-d", classes, SOURCE])
    return ["java", "-Xms2g", "-Xmx2g", "-XX:+UseParallelGC", "-cp", f"{classes}:{jars}/*"]


def of_hdfs(bench: Any, names: Path) -> tuple[Figures, Figures]:
    """The figures with the default image, and those with a compressed one."""
    java, directory = java_with_hadoop(bench), Path(bench.fresh("hdfs"))
    program = [*java, "FileTree", directory]

    def newest_image() -> Path:
        return max(directory.glob("current/fsimage_" + "[0-9]" * 19))

    plain = life(program, names)
    plain["image"] = newest_image().stat().st_size
    for key, words in (
            ("image viewer", (f"{TOOLS}.offlineImageViewer.OfflineImageViewerPB", "-p", "Delimited",
                              "-i", newest_image())),
            ("log viewer", (f"{TOOLS}.offlineEditsViewer.OfflineEditsViewer",
                            "-i", largest(directory, "current/edits_*-*")))):
        plain[key] = run([*java, *words, "-o", os.devnull], keeps_output=False)["ms"]
    compressed = {"save": run([*program, "compress"])["save"],
                  "image": newest_image().stat().st_size, "load": run([*program, "load"])["load"]}
    bench.drop("hdfs")
    return plain, compressed


def namenode(bench: Any) -> None:
    def names_of(files: int) -> Path:
        with (names := Path(bench.dir, "names")).open("w", encoding="utf-8") as file:
            file.writelines(paths(files))
        return names

    def table(title: str, ours: Figures, beside: str, theirs: Figures, goals: Figures) -> None:
        rows: list[Row] = []
        for key, what, unit, _ in ROWS:
            if key in theirs:
                ratio, most = ours[key] / max(theirs[key], 1), goals.get(key)
                rows.append((what, f"{ours[key] / unit:,.2f}", f"{theirs[key] / unit:,.2f}",
                             f"{ratio:.2f}",
                             verdict(f"at most {most:g}", ratio <= most) if most else ""))
        bench.add_table(("what", title, beside, "ratio", "goal"), rows,
                        [f"Varve holds {ours['inodes']:,} inodes."])

    files = bench.records or (10_000 if bench.quick else FILES)
    with measuring(bench):
        if bench.with_peers:
            ours = of_varve(bench, names := names_of(files))
            plain, compressed = of_hdfs(bench, names)
            if ours["inodes"] != plain["inodes"]:
                raise HostsFailed("Varve and the NameNode hold different numbers of inodes")
            plain["replayed"] = plain["memory"]
            table("Varve", ours, "NameNode", plain, {key: most for key, _, _, most in ROWS})
            table("Varve", ours, "NameNode that compresses", compressed, {})
        if not (bench.records and bench.with_peers):
            sizes = (files, 10 * files) if bench.quick or bench.records else FILES_OF_GROWTH
            few, many = (of_varve(bench, names_of(size)) for size in sizes)
            table(f"{sizes[1]:,} files", many, f"{sizes[0]:,}", few, dict.fromkeys(few, GROWTH_MAX))
        os.remove(Path(bench.dir, "names"))
