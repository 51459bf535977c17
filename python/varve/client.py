"""The client whose methods block."""
import contextlib
import selectors
import socket
import time
from collections.abc import Iterator, Sequence
from typing import Any, Self, cast

from varve import state_reads
from varve.changes import Batch
from varve.forks import this_process
from varve.operations import Message, Operations
from varve.reply import Reply
from varve.steps import Items, Steps, Wait, as_items

Selector = getattr(selectors, "PollSelector", selectors.SelectSelector)  # neither needs a file
WAIT_MAX_S = 86_400  # poll() takes no timeout above 24 days


class Bell:
    """A call ends the waits of all threads. The sockets stay open while a thread needs them."""

    def __init__(self) -> None:
        self.stream, self._other_end = socket.socketpair()

    def __call__(self) -> None:
        self._other_end.send(b"!")

    def __del__(self) -> None:
        for end in vars(self).values():
            end.close()


class Client(Operations):
    """For any number of threads, and for the children of a fork."""

    def submit(self, transaction: Message) -> Reply:
        """The transaction takes effect once, however often it is sent."""
        return self._run(self._submit(transaction))

    def query(self, question: Message, at_least: int | None = None) -> Reply:
        """The answer shows each acknowledged write; or at least the write with that txid."""
        return self._run(self._query(question, at_least))

    def call(self, message: Message) -> Reply:
        """The leader answers, and logs nothing. A call may run twice after a failure."""
        return self._run(self._call(message))

    def watch(self, question: Message) -> Iterator[Reply]:
        """The answer now, and again whenever it changes. A watch may skip a state."""
        return self._iterate(self._watch(question))

    def keep_lease(self, heartbeat: Message, lease_s: float, *,
                   every_s: float | None = None) -> Iterator[Reply]:
        """Calls thrice a lease, through any outage. It ends at a reply whose code is not 0."""
        return self._iterate(self._keep_lease(heartbeat, lease_s, every_s))

    def maps(self) -> dict[str, int]:
        """The number of records of each map. This and the next three methods need --read-log."""
        return self._run(state_reads.list_maps(self._sender))

    def get(self, map_name: str, key: object = "", *, secrets: bool = False) -> Any:
        """The record of a key, or None. A RecordValue needs no key."""
        return self._run(state_reads.get_record(self._sender, map_name, key, secrets))

    def records(self, map_name: str, *, after: object = None,
                secrets: bool = False) -> Iterator[tuple[Any, Any]]:
        """Each key with its record, in the order of the keys. The state may change meanwhile."""
        return self._iterate(state_reads.list_records(self._sender, map_name, after, secrets))

    def changes(self, cursor: str | None = None, *, maps: Sequence[str] = (),
                secrets: bool = False) -> Iterator[Batch]:
        """Each committed change behind the cursor. Without a cursor, all records come first."""
        return self._iterate(state_reads.follow_changes(self._sender, cursor, maps, secrets))

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def _run[T](self, steps: Steps[T]) -> T:
        return list(self._iterate(as_items(steps)))[0]

    def _iterate[T](self, items: Items[T]) -> Iterator[T]:
        with contextlib.closing(items):
            for item in items:
                if isinstance(item, Wait):
                    self._wait(item)
                else:
                    yield item

    def _wait(self, wait: Wait) -> None:
        with Selector() as selector:
            timeout_s = min(wait.until - time.monotonic(), WAIT_MAX_S)
            try:
                key = (this_process(),)
                bell = cast(Bell, self._wakers.get(key) or self._wakers.setdefault(key, Bell()))
                selector.register(bell.stream, selectors.EVENT_READ)
            except OSError:  # the process is at its limit of open files
                timeout_s = min(timeout_s, 0.1)
            if wait.stream:
                selector.register(wait.stream,
                                  selectors.EVENT_WRITE if wait.to_write else selectors.EVENT_READ)
            if not self._connections.is_closed:
                selector.select(timeout_s)
