"""The figures of `bench/run --only width` for one size of the inputs."""
import contextlib
import os
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import Any

from peers.clusters import end_with_parent


@dataclass
class Cost:
    seconds: float  # of processor time
    peak_mib: float = 0  # 0: not measured
    output: str = ""  # the beginning of what the command has printed


@dataclass
class Figure:
    cost: Cost
    baseline: str
    baseline_s: float


def processor_time(pid: int) -> float:
    """Reads the clock that clock_getcpuclockid() names."""
    return time.clock_gettime(~pid << 3 | 2)


@dataclass
class Sheet:
    bench: Any
    scale: int  # 1 for the usual size
    home: str  # an empty directory
    java: list[str]  # the command of Width.java
    figures: dict[str, Figure] = field(default_factory=dict)

    def size(self, usual: int) -> int:
        return usual * self.scale // (10 if self.bench.quick else 1)

    def command(self, words: tuple[object, ...]) -> list[str]:
        own = os.path.join(self.bench.build, "bin", str(words[0]))
        return [own if os.path.exists(own) else str(words[0]), *map(str, words[1:])]

    def run(self, *words: object, source: str = os.devnull, to: str = "output",
            status: int = 0) -> Cost:
        """Runs a program in `home`, where the files `source` and `to` are."""
        with open(os.path.join(self.home, source), "rb") as text, \
                open(os.path.join(self.home, to), "w+b") as output, \
                tempfile.NamedTemporaryFile("r") as peak:
            # A child of this process would begin with the peak of this process.
            timed = ["/usr/bin/time", "-qf", "%M", "-o", peak.name, *self.command(words)]
            child = subprocess.Popen(timed, cwd=self.home, stdin=text, stdout=output,
                                     stderr=subprocess.PIPE, text=True)
            assert child.stderr is not None
            said = child.stderr.read()
            _, ended, usage = os.wait4(child.pid, 0)
            child.returncode = os.waitstatus_to_exitcode(ended)
            if child.returncode != status:
                sys.exit(f"bench/run: {' '.join(map(str, words))[:200]}: {said[-2000:]}")
            output.seek(0)
            return Cost(usage.ru_utime + usage.ru_stime, int(peak.read()) / 1024,
                        output.read(1 << 16).decode(errors="replace"))

    @contextlib.contextmanager
    def running(self, *words: object) -> Iterator["subprocess.Popen[bytes]"]:
        with open(os.path.join(self.home, "servers.log"), "ab") as log, \
                subprocess.Popen(self.command(words), cwd=self.home, stdout=subprocess.PIPE,
                                 stderr=log, preexec_fn=end_with_parent) as process:
            try:
                yield process
            finally:
                process.kill()

    def note(self, name: str, cost: Cost, baseline: str, baseline_s: float | None = None) -> None:
        """Without `baseline_s`, the baseline is an earlier row."""
        if baseline_s is None:
            baseline_s = self.figures[baseline].cost.seconds
        self.figures[name] = Figure(cost, baseline, baseline_s)

    def note_lines(self, interface: str, printed: Cost) -> None:
        for line in printed.output.splitlines():
            name, seconds, baseline, baseline_s = line.split("\t")
            self.note(f"{interface}: {name}", Cost(float(seconds)), baseline, float(baseline_s))
