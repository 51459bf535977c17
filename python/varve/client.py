"""The four operations of a service."""
import json
import os
import time
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from typing import Any, Self

from varve.connections import Connections
from varve.errors import Error, Refused
from varve.integers import QUOTED_NUMBER, Types
from varve.profile import read_profile, servers_of
from varve.reply import Reply, read_reply
from varve.retries import Request, Sender
from varve.tls import Tls
from varve.writers import Writer, Writers

# An object of the program's schema; or the bytes, or the text, for a program without a schema.
Message = Mapping[str, Any] | bytes | str
WATCH_WAIT_S = 20
# With an older txid, the servers may be unable to prove that a write in doubt has had no effect.
APPLIED_AGE_MAX_S = 10
OUT_OF_ORDER = 409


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


class Client:
    """For any number of threads. A request retries at each server in turn, and raises an Error."""

    def __init__(self, servers: Sequence[str], tls: Tls | None = None, *, patience_s: float = 60,
                 attempt_s: float = 5) -> None:
        """`servers` are HOST:PORT of `replica.api`. A silent server is left after `attempt_s`."""
        if isinstance(servers, str) or not servers:
            raise ValueError("servers: expected a list of HOST:PORT")
        if not (patience_s >= 0 and 0 < attempt_s <= 86_400):
            raise ValueError("expected patience_s from 0, and attempt_s above 0 and up to a day")
        self._connections = Connections(servers, tls)
        self._sender = Sender(list(servers), self._connections, patience_s, attempt_s)
        self._types: Types | None = None
        self._writers = Writers()

    @classmethod
    def from_profile(cls, path: str | os.PathLike[str] | None = None,
                     servers: Sequence[str] | None = None, *, patience_s: float = 60,
                     attempt_s: float = 5) -> Self:
        """The default path is $VARVE_PROFILE. The default servers are those of `cluster init`."""
        path = path or os.environ.get("VARVE_PROFILE")
        if not path:
            raise ValueError("give the path of a profile, or set VARVE_PROFILE")
        journal, tls = read_profile(Path(path))
        return cls(servers or servers_of(journal), tls, patience_s=patience_s, attempt_s=attempt_s)

    def submit(self, transaction: Message) -> Reply:
        """The transaction takes effect once, however often it is sent."""
        body, writer = encoded(transaction), self._writers.take()
        is_new = writer.number == 1
        try:
            return self._submit_as(writer, body)
        except Refused as refusal:
            if refusal.status != OUT_OF_ORDER or is_new:
                raise
        # The servers have forgotten the name, and have proved that no attempt has taken effect.
        return self._submit_as(Writer(), body)

    def query(self, question: Message, at_least: int | None = None) -> Reply:
        """The answer shows each acknowledged write; or at least the write with that txid."""
        bound = "" if at_least is None else f"?at_least={at_least:d}"
        return self._ask("query", Request(f"/v1/query{bound}", encoded(question)))

    def call(self, message: Message) -> Reply:
        """The leader answers, and logs nothing. A call may run twice after a failure."""
        return self._ask("call", Request("/v1/call", encoded(message), has_effect=True))

    def watch(self, question: Message) -> Iterator[Reply]:
        """The answer now, and again whenever it changes. A watch may skip a state."""
        return self._changes_of(encoded(question))

    def close(self) -> None:
        """Ends the idle connections."""
        self._connections.close()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def _changes_of(self, question: bytes) -> Iterator[Reply]:
        last = self.query(question)
        yield last
        while True:
            path = f"/v1/query?tag={last.tag}&wait={WATCH_WAIT_S}"
            reply = self._ask("query", Request(path, question, wait_s=WATCH_WAIT_S))
            if reply.tag != last.tag:
                yield reply
            last = reply

    def _submit_as(self, writer: Writer, transaction: bytes) -> Reply:
        """Nobody uses the writer again if an attempt may still take effect."""
        if time.monotonic() > writer.heard_at + APPLIED_AGE_MAX_S:
            self._fetch_types(writer)
        try:
            reply = self._ask("submit", Request("/v1/submit", transaction, True, writer))
        except Refused as refusal:
            if not refusal.may_have_taken_effect and refusal.status != OUT_OF_ORDER:
                writer.number += refusal.skipped
                self._writers.give_back(writer)
            raise
        writer.number += 1
        self._writers.give_back(writer)
        return reply

    def _ask(self, route: str, request: Request) -> Reply:
        # The first request has no effect, so the client knows its journal before any write.
        types = self._types or self._fetch_types()
        headers, body = self._sender.send(request)
        if request.writer:
            request.writer.hear(headers)
        try:
            reply = read_reply(headers, body)
        except (ValueError, LookupError, TypeError, RecursionError) as error:
            raise Error(f"reading the reply: {error!r}", request.has_effect, 200) from None
        if reply.fields and QUOTED_NUMBER.search(body) and not types.unquote(route, reply.fields):
            try:  # the program has been upgraded
                self._fetch_types().unquote(route, reply.fields)
            except Error as error:
                error.may_have_taken_effect = request.has_effect
                raise
        return reply

    def _fetch_types(self, writer: Writer | None = None) -> Types:
        headers, body = self._sender.send(Request("/v1/openapi.json"))
        if writer:
            writer.hear(headers)
        self._types = Types(json.loads(body))
        return self._types
