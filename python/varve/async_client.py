"""The client for asyncio."""
import asyncio
import contextlib
import time
from collections.abc import AsyncIterator, Sequence
from typing import Any, Self

from varve import state_reads
from varve.changes import Batch
from varve.forks import this_process
from varve.operations import Message, Operations
from varve.reply import Reply
from varve.steps import Items, Steps, Wait, as_items


class AsyncClient(Operations):
    """The methods of Client, for any number of tasks. A cancelled task ends its request at once."""

    async def submit(self, transaction: Message) -> Reply:
        """After a cancel the transaction may still take effect, at most once."""
        return await self._run(self._submit(transaction))

    async def query(self, question: Message, at_least: int | None = None) -> Reply:
        return await self._run(self._query(question, at_least))

    async def call(self, message: Message) -> Reply:
        return await self._run(self._call(message))

    def watch(self, question: Message) -> AsyncIterator[Reply]:
        return self._iterate(self._watch(question))

    def keep_lease(self, heartbeat: Message, lease_s: float, *,
                   every_s: float | None = None) -> AsyncIterator[Reply]:
        return self._iterate(self._keep_lease(heartbeat, lease_s, every_s))

    async def maps(self) -> dict[str, int]:
        return await self._run(state_reads.list_maps(self._sender))

    async def get(self, map_name: str, key: object = "", *, secrets: bool = False) -> Any:
        return await self._run(state_reads.get_record(self._sender, map_name, key, secrets))

    def records(self, map_name: str, *, after: object = None,
                secrets: bool = False) -> AsyncIterator[tuple[Any, Any]]:
        return self._iterate(state_reads.list_records(self._sender, map_name, after, secrets))

    def changes(self, cursor: str | None = None, *, maps: Sequence[str] = (),
                secrets: bool = False) -> AsyncIterator[Batch]:
        return self._iterate(state_reads.follow_changes(self._sender, cursor, maps, secrets))

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *_: object) -> None:
        self.close()

    async def _run[T](self, steps: Steps[T]) -> T:
        return [item async for item in self._iterate(as_items(steps))][0]

    async def _iterate[T](self, items: Items[T]) -> AsyncIterator[T]:
        with contextlib.closing(items):
            for item in items:
                if isinstance(item, Wait):
                    await self._wait(item)
                else:
                    yield item

    async def _wait(self, wait: Wait) -> None:
        loop, is_over = asyncio.get_running_loop(), asyncio.Event()

        def wake() -> None:
            with contextlib.suppress(RuntimeError):  # the loop has ended
                loop.call_soon_threadsafe(is_over.set)

        with contextlib.ExitStack() as at_end:
            at_end.callback(loop.call_later(wait.until - time.monotonic(), is_over.set).cancel)
            if wait.stream:
                add, remove = ((loop.add_writer, loop.remove_writer) if wait.to_write
                               else (loop.add_reader, loop.remove_reader))
                add(wait.stream.fileno(), is_over.set)
                at_end.callback(remove, wait.stream.fileno())
            self._wakers[key := (this_process(), is_over)] = wake
            at_end.callback(self._wakers.pop, key, None)
            if not self._connections.is_closed:
                await is_over.wait()
