"""How the test fails, waits, and goes on after a failure."""
import contextlib
import subprocess
import textwrap
import time

PATIENCE_S = 180  # for each command and each condition; only a failure takes that long


class Failure(Exception):
    """No wait can mend it."""


class Mismatch(Failure):
    """The cluster is not as expected. It may only be slow."""


class Skip(Exception):
    """This machine cannot run the test."""


def brief(value):
    text = str(value).strip()
    return text if len(text) <= 600 else f"{text[:400]} ... {text[-200:]}"


def expect(condition, complaint):
    if not condition:
        raise Mismatch(brief(complaint))


def expect_equal(found, expected, what):
    if isinstance(found, dict) and isinstance(expected, dict):  # only the differences
        keys = [key for key in found | expected if found.get(key) != expected.get(key)]
        found, expected = ({key: one.get(key) for key in keys} for one in (found, expected))
    expect(found == expected, f"{what}: expected {expected}, found {found}")


def eventually(attempt, *arguments):
    """Repeats the call while it raises Mismatch, and returns its result."""
    end = time.monotonic() + PATIENCE_S
    pause = 0.05
    while True:
        try:
            return attempt(*arguments)
        except Mismatch as mismatch:
            if time.monotonic() > end:
                raise Failure(f"still after {PATIENCE_S} s: {mismatch}") from None
        time.sleep(pause)
        pause = min(2 * pause, 0.5)


class Failures:
    """All failed checks of a life. Any thread may add one."""

    def __init__(self):
        self.event = "the beginning"
        self.found = {}  # for each check: the event and the text of each failure

    def add(self, check, text):
        self.found.setdefault(check, []).append((self.event, text))

    @contextlib.contextmanager
    def going_on(self, check):
        """A failure ends only this block. So does output that lacks a key or has a wrong type."""
        try:
            yield
        except (Failure, OSError, subprocess.TimeoutExpired) as failure:
            self.add(check, str(failure))
        except (LookupError, TypeError, ValueError) as error:
            self.add(check, f"the output has another shape: {error!r}")

    def print(self):
        for check, failures in self.found.items():
            events = ", ".join(dict.fromkeys(event for event, _ in failures))
            print(f"FAILED: {check}, at {events}\n{textwrap.indent(failures[0][1], '    ')}")
