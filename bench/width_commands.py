"""The rows of `bench/run --only width` for the commands that read a journal."""
import datetime
import glob
import os
import shutil
import time
import urllib.request

from peers.clusters import HOST, ZooKeeper
from width_sheet import Cost, Sheet, processor_time

# The jobs of a usual journal, and their bytes. Ten times the size has more small jobs, or larger
# ones.
SHAPES = {"small": (50_000, 0), "tasks": (20, 100_000), "blob": (20, 100_000)}


def jobs_of(sheet: Sheet, shape: str) -> tuple[int, int]:
    count, size = SHAPES[shape]
    return (count, sheet.size(size)) if size else (sheet.size(count), 0)


def readers(journal: str, count: int, late: str) -> dict[str, tuple[str, tuple[object, ...]]]:
    """By its name each command, with the name of its baseline. These read any kind of journal."""
    def log(*words: object) -> tuple[str, tuple[object, ...]]:
        return "log cat", ("varve", "log", *words, journal)

    def image(*words: object) -> tuple[str, tuple[object, ...]]:
        return "image cat", ("varve", "image", *words, journal)

    def history(*words: object) -> tuple[str, tuple[object, ...]]:
        return "log cat", ("width_service", *words, journal)

    return {
        "log cat": log("cat", "--json"),
        "log cat --xml": log("cat", "--xml"),
        "log cat --where": log("cat", "--where", "id = 7"),
        "log cat --from TXID": log("cat", "--from", count),
        "log cat --from TIME": log("cat", "--from", late),
        "log grep": log("grep", '"id":7,.*owner'),
        "log stat": log("stat"),
        "log verify": log("verify"),
        "log diff": log("diff", journal),
        "log export": log("export", "--secrets"),
        "image cat": image("cat", "--json"),
        "image stat": image("stat"),
        "image verify": image("verify"),
        "image get": image("get", "jobs/7"),
        "image check": image("check"),
        "image delimited": image("delimited", "jobs"),
        "image distribution": image("distribution", "jobs"),
        "image export": image("export", "--secrets"),
        "explain": history("explain", "jobs/7"),
        "replay": history("replay", "--to", count // 2, "--output", "new"),
        "report": ("log cat", ("varve", "report", "--output", "report.html", journal)),
        "backup": ("log cat", ("varve", "backup", journal, "new")),
    }


def fill(sheet: Sheet, place: str, first: int, count: int, shape: str = "small") -> Cost:
    """`place` is a profile, or the address of a journal. A count of 0 makes an image."""
    return sheet.run("width_service", "fill", place, first, count, shape, jobs_of(sheet, shape)[1],
                     64)


def now() -> str:
    time.sleep(0.01)
    return datetime.datetime.now(datetime.UTC).strftime("%Y-%m-%dT%H:%M:%S.%f")


def run_afresh(sheet: Sheet, words: tuple[object, ...]) -> Cost:
    """A command may write into the directory `new`."""
    shutil.rmtree(f"{sheet.home}/new", ignore_errors=True)
    os.mkdir(f"{sheet.home}/new")
    return sheet.run(*words)


def pages(sheet: Sheet, journal: str, shape: str) -> None:
    direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    with sheet.running("width_service", "serve", journal) as server:
        assert server.stdout is not None
        root = server.stdout.readline().decode().strip()
        for page in ("report", "log?from=1", "records?section=jobs", "explain?key=jobs/7"):
            began = processor_time(server.pid)
            direct.open(root + page).read()
            sheet.note(f"serve: {page.partition('?')[0]}, {shape}",
                       Cost(processor_time(server.pid) - began), f"log cat, {shape}")


def on_files(sheet: Sheet, shape: str) -> None:
    count, _ = jobs_of(sheet, shape)
    home = f"{sheet.home}/{shape}"
    journal = f"file://{home}/journal"
    os.makedirs(home)
    added = max(count // 100, 1)
    fill(sheet, journal, 1, count - added, shape)
    fill(sheet, journal, 0, 0)
    shutil.copytree(f"{home}/images", f"{home}/old")
    late = now()
    fill(sheet, journal, count - added + 1, added, shape)
    fill(sheet, journal, 0, 0)

    def note(name: str, baseline: str, *words: object) -> None:
        sheet.note(f"{name}, {shape}", run_afresh(sheet, words), f"{baseline}, {shape}")

    commands = readers(journal, count, late)
    for name in ("log cat", "image cat"):
        cost = sheet.run(*commands.pop(name)[1], to="printed")
        sheet.note(f"{name}, {shape}", cost, "sha256sum of its output",
                   sheet.run("sha256sum", "printed").seconds)
    for name, (baseline, words) in commands.items():
        note(name, baseline, *words)
    shutil.move(f"{sheet.home}/new", f"{home}/backup")
    note("backup --verify", "log cat", "varve", "backup", "--verify", f"{home}/backup")
    note("restore", "log cat", "varve", "restore", f"{home}/backup", f"{sheet.home}/new/journal")
    note("recover --dry-run", "log cat", "varve", "recover", "--dry-run", journal)
    note("journal fetch", "log cat", "varve", "journal", "fetch", journal, "new")
    note("LogReader", "log cat", "width_service", "read", journal, 0, count)
    note("LogReader from the end", "log cat", "width_service", "read", journal, count, 1)
    note("Java: LogReader", "LogReader", *sheet.java, "read", journal, count)
    for kind in ("log", "image"):
        sheet.run(*commands[f"{kind} export"][1], to="exported")
        note(f"{kind} import", f"{kind} cat", "varve", kind, "import", "exported", "new")
    images = [max(glob.glob(f"{home}/{folder}/fsimage_*[0-9]")) for folder in ("old", "images")]
    sheet.note(f"image diff, {shape}", sheet.run("varve", "image", "diff", *images, status=1),
               "image verify of both", sheet.run("varve", "image", "verify", *images).seconds)
    pages(sheet, journal, shape)
    shutil.rmtree(home)


def readers_of(sheet: Sheet, journal: str, place: str, count: int) -> dict[str, Cost]:
    """Fills an empty journal through `place`, and runs each reader."""
    costs = {"writes": fill(sheet, place, 1, count - count // 100)}
    late = now()
    fill(sheet, place, count - count // 100 + 1, count // 100)
    commands = readers(journal, count, late)
    # A store drops its log behind an image, so the commands for the log come first.
    for name in sorted(commands, key=lambda name: name.startswith("image")):
        if name == "image cat" and place == journal:
            fill(sheet, place, 0, 0)
        elif name == "image cat":
            sheet.run("varve", "ha", "checkpoint", journal)
        costs[name] = run_afresh(sheet, commands[name][1])
    return costs


def elsewhere(sheet: Sheet, kind: str, journal: str, place: str, count: int) -> None:
    os.mkdir(f"{sheet.home}/{kind}")
    local = f"file://{sheet.home}/{kind}/journal"
    beside = readers_of(sheet, local, local, count)
    for name, cost in readers_of(sheet, journal, place, count).items():
        sheet.note(f"{name}, {kind}", cost, "the same on files", beside[name].seconds)


def on_zookeeper(sheet: Sheet) -> None:
    with ZooKeeper(sheet.home) as ensemble:
        servers = ",".join(f"{HOST}:{port}" for port in ensemble.client_ports)
        journal = f"zk://{servers}/width?open=yes"
        # A longer log would cause a checkpoint.
        elsewhere(sheet, "ZooKeeper", journal, journal, sheet.size(10_000))
