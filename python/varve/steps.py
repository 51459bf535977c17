"""Each operation is a generator that never blocks. It yields a Wait, and its client waits."""
import dataclasses
import socket
from collections.abc import Generator


@dataclasses.dataclass(frozen=True, slots=True)
class Wait:
    """A wait may end early, so the operation checks why it goes on."""
    until: float  # by time.monotonic()
    stream: socket.socket | None = None  # the wait ends when this socket is ready
    to_write: bool = False


type Steps[Result] = Generator[Wait, None, Result]
type Items[Item] = Generator[Wait | Item]  # of an iterator; its caller gets each Item


def as_items[Result](steps: Steps[Result]) -> Items[Result]:
    yield (yield from steps)
