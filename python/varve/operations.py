"""The operations of a service, as steps. Client and AsyncClient only wait for these steps."""
import json
import math
import os
import time
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path
from typing import Any, Self

from varve.connections import Connections
from varve.errors import Error, Refused
from varve.forks import this_process
from varve.integers import QUOTED_NUMBER, Types
from varve.profile import read_profile, servers_of
from varve.reply import Reply, read_reply
from varve.retries import Request, Sender
from varve.steps import Items, Steps
from varve.tls import Tls
from varve.writers import Writer, Writers

# An object of the program's schema; or the bytes, or the text, for a program without a schema.
Message = Mapping[str, Any] | bytes | str
WATCH_WAIT_S = 20
# With an older txid, the servers may be unable to prove that a write in doubt has had no effect.
APPLIED_AGE_MAX_S = 10
OUT_OF_ORDER = 409
RESPONSE_BYTES_MAX = 256 << 20


def encoded(message: Message) -> bytes:
    if isinstance(message, bytes):
        return message
    if isinstance(message, str):
        return message.encode()
    # dict() would also take a list, and make another message of it.
    if not isinstance(message, Mapping):
        raise TypeError(f"expected one message: a mapping, bytes or a str; "
                        f"found {type(message).__name__}")
    return json.dumps(dict(message)).encode()


class Operations:
    """The base of both clients. A request retries at each server in turn, and raises an Error."""

    def __init__(self, servers: Sequence[str], tls: Tls | None = None, *, patience_s: float = 60,
                 attempt_s: float = 5, response_bytes_max: int = RESPONSE_BYTES_MAX) -> None:
        """`servers` are HOST:PORT of `replica.api`. A silent server is left after `attempt_s`."""
        if isinstance(servers, str) or not servers:
            raise ValueError("servers: expected a list of HOST:PORT")
        if not (patience_s >= 0 and 0 < attempt_s <= 86_400):
            raise ValueError("expected patience_s from 0, and attempt_s above 0 and up to a day")
        if not response_bytes_max > 0:
            raise ValueError("expected response_bytes_max above 0")
        self._connections = Connections(servers, tls)
        self._sender = Sender(list(servers), self._connections, patience_s, attempt_s,
                              response_bytes_max)
        self._types: Types | None = None
        self._writers = Writers()
        # They end the waits. A key begins with the process, so a child never wakes its parent.
        self._wakers: dict[tuple[object, ...], Callable[[], None]] = {}

    @classmethod
    def from_profile(cls, path: str | os.PathLike[str] | None = None,
                     servers: Sequence[str] | None = None, *, patience_s: float = 60,
                     attempt_s: float = 5, response_bytes_max: int = RESPONSE_BYTES_MAX) -> Self:
        """The default path is $VARVE_PROFILE. The default servers are those of `cluster init`."""
        path = path or os.environ.get("VARVE_PROFILE")
        if not path:
            raise ValueError("give the path of a profile, or set VARVE_PROFILE")
        journal, tls = read_profile(Path(path))
        return cls(servers or servers_of(journal), tls, patience_s=patience_s, attempt_s=attempt_s,
                   response_bytes_max=response_bytes_max)

    def close(self) -> None:
        """Each open or later request raises Closed. For any thread, and for a signal handler."""
        self._connections.close()
        for key in self._wakers.copy():
            if (wake := self._wakers.pop(key, None)) and key[0] == this_process():
                wake()

    def _submit(self, transaction: Message) -> Steps[Reply]:
        body, writer = encoded(transaction), self._writers.take()
        is_new = writer.number == 1
        try:
            return (yield from self._submit_as(writer, body))
        except Refused as refusal:
            if refusal.status != OUT_OF_ORDER or is_new:
                raise
        # The servers have forgotten the name, and have proved that no attempt has taken effect.
        return (yield from self._submit_as(Writer(), body))

    def _query(self, question: Message, at_least: int | None = None) -> Steps[Reply]:
        bound = "" if at_least is None else f"?at_least={at_least:d}"
        return self._ask("query", Request(f"/v1/query{bound}", encoded(question)))

    def _call(self, message: Message) -> Steps[Reply]:
        return self._ask("call", Request("/v1/call", encoded(message), has_effect=True))

    def _watch(self, question: Message) -> Items[Reply]:
        body = encoded(question)  # a wrong argument fails before the first next()

        def answers() -> Items[Reply]:
            last = yield from self._query(body)
            yield last
            while True:
                path = f"/v1/query?tag={last.tag}&wait={WATCH_WAIT_S}"
                reply = yield from self._ask("query", Request(path, body, wait_s=WATCH_WAIT_S))
                if reply.tag != last.tag:
                    yield reply
                last = reply
        return answers()

    def _keep_lease(self, heartbeat: Message, lease_s: float,
                    every_s: float | None) -> Items[Reply]:
        request = Request("/v1/call", encoded(heartbeat), has_effect=True, lease_s=lease_s)
        interval_s = lease_s / 3 if every_s is None else every_s
        if not 0 < interval_s < lease_s < math.inf:
            raise ValueError("expected every_s above 0, and a finite lease_s above every_s")

        def renewals() -> Items[Reply]:
            while True:
                sent_at = time.monotonic()
                if (reply := (yield from self._ask("call", request))).code != 0:
                    return
                yield reply
                yield from self._sender.sleep(sent_at + interval_s)
        return renewals()

    def _submit_as(self, writer: Writer, transaction: bytes) -> Steps[Reply]:
        """Nobody uses the writer again if an attempt may still take effect, as after a cancel."""
        if time.monotonic() > writer.heard_at + APPLIED_AGE_MAX_S:
            yield from self._fetch_types(writer=writer)
        try:
            reply = yield from self._ask("submit", Request("/v1/submit", transaction, True, writer))
        except Refused as refusal:
            if not refusal.may_have_taken_effect and refusal.status != OUT_OF_ORDER:
                writer.number += refusal.skipped
                self._writers.give_back(writer)
            raise
        writer.number += 1
        self._writers.give_back(writer)
        return reply

    def _ask(self, route: str, request: Request) -> Steps[Reply]:
        # The first request has no effect, so the client knows its journal before any write.
        types = self._types or (yield from self._fetch_types(request.lease_s))
        response = yield from self._sender.send(request)
        if request.writer:
            request.writer.hear(response.headers)
        try:
            reply = read_reply(response.headers, response.body)
        except (ValueError, LookupError, TypeError, RecursionError) as error:
            raise Error(f"reading the reply: {error!r}", request.has_effect, 200) from None
        if (reply.fields and QUOTED_NUMBER.search(response.body)
                and not types.unquote(route, reply.fields)):
            try:  # the program has been upgraded
                (yield from self._fetch_types(request.lease_s)).unquote(route, reply.fields)
            except Error as error:
                error.may_have_taken_effect = request.has_effect
                raise
        return reply

    def _fetch_types(self, lease_s: float | None = None, *,
                     writer: Writer | None = None) -> Steps[Types]:
        response = yield from self._sender.send(Request("/v1/openapi.json", lease_s=lease_s))
        if writer:
            writer.hear(response.headers)
        self._types = Types(response.json())
        return self._types
