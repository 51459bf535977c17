"""The rows of `bench/run --only width` for `varve rm`. hadoop/build makes the jar."""
import subprocess
from pathlib import Path

from width_sheet import Sheet

ROOT = Path(__file__).resolve().parent.parent
CLUSTER_TIME = 1_700_000_000_000


def varint(number: int) -> bytes:
    return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + varint(number >> 7)


def message(*fields: int | bytes) -> bytes:
    """A message of Protocol Buffers, whose fields have the numbers from 1 on."""
    return b"".join(varint(number << 3) + varint(value) if isinstance(value, int)
                    else varint(number << 3 | 2) + varint(len(value)) + value
                    for number, value in enumerate(fields, 1))


def write_store(root: Path, applications: int) -> None:
    """As Hadoop's FileSystemRMStateStore has it."""
    for folder in ("RMAppRoot", "RMDTSecretManagerRoot", "AMRMTokenSecretManagerRoot",
                   "ReservationSystemRoot", "ProxyCARoot"):
        (root / folder).mkdir(parents=True)
    (root / "RMVersionNode").write_bytes(message(1, 3))
    for number in range(1, applications + 1):
        name = f"application_{CLUSTER_TIME}_{number:04}"
        context = message(message(number, CLUSTER_TIME), b"nightly report", b"default")
        (root / "RMAppRoot" / name).mkdir()
        (root / "RMAppRoot" / name / name).write_bytes(
            message(CLUSTER_TIME, context, b"anna", CLUSTER_TIME))


def moves(sheet: Sheet) -> None:
    hadoop = subprocess.check_output([ROOT / "hadoop/classpath", "3.4.3", "test"], text=True)
    options = ("--classpath", f"{ROOT}/build/hadoop/varve-hadoop.jar:{hadoop.strip()}")
    seconds: dict[str, float] = {}
    for name, applications in (("one", 1), ("many", sheet.size(100))):
        home = Path(sheet.home, name)
        write_store(home / "from/FSRMStateRoot", applications)
        for verb, option, folder in (("import", "--from-fs", "from"), ("export", "--to-fs", "to")):
            cost = sheet.run("varve", "rm", verb, option, f"file://{home}/{folder}", "--journal",
                             f"file://{home}/journal", *options)
            if applications > 1:
                sheet.note(f"rm {verb}", cost, "one application", seconds[verb])
            seconds[verb] = cost.seconds
