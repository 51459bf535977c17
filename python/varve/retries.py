"""Sends one request to one server after the other, until a server of the journal answers."""
import contextlib
import dataclasses
import json
import math
import random
import time
from collections.abc import Mapping, Sequence
from typing import cast

import h11

from varve.connections import Connections
from varve.errors import Closed, Error, JournalChanged, Refused, Unavailable
from varve.link import Limits, Response, TooLarge
from varve.steps import Steps, Wait
from varve.writers import Writer

HEARTBEATS_MAX = 98  # even an endless patience leaves a server that never ends a request
NO_SUCH_ROUTE, CURSOR_EXPIRED, OTHER_JOURNAL = 404, 410, 412
CURSOR_SEARCH_S = 5
TIMEOUTS = (408, 499)
IDENTITY = ("varve-journal", "varve-lineage")


@dataclasses.dataclass(frozen=True, slots=True)
class Request:
    path: str
    body: bytes | None = None  # None: a GET
    has_effect: bool = False
    writer: Writer | None = None  # its number makes a repeat harmless
    wait_s: int = 0  # for which the server may hold the request
    reads_state: bool = False  # a server of 0.9.0 lacks the route, and a cursor can expire
    lease_s: float | None = None  # the request renews this lease: it hurries, and never gives up


def error_of_response(status: int, body: bytes) -> Error:
    try:
        fields = json.loads(body)
        return Error(fields["text"], fields["may_have_taken_effect"], status, fields["error"],
                     fields.get("skipped", False))
    except (ValueError, LookupError, TypeError):
        # A proxy has answered. Only its statuses 4xx say that it has passed nothing on.
        is_refusal = 400 <= status < 500 and status not in TIMEOUTS
        return Error(f"status {status}: {body[:200]!r}", not is_refusal, status)


def is_final(error: Error) -> bool:
    """After 412 another server may still have the right journal."""
    return (error.status is not None and 300 <= error.status < 500
            and error.status not in (*TIMEOUTS, OTHER_JOURNAL, 429))


class Sender:
    """For any thread."""

    def __init__(self, servers: Sequence[str], connections: Connections, patience_s: float,
                 attempt_s: float, response_bytes_max: int) -> None:
        self._servers, self._connections = servers, connections
        self._patience_s, self._attempt_s = patience_s, attempt_s
        self._response_bytes_max = response_bytes_max
        self._server = 0  # that has answered last
        self._identity: Mapping[str, str] = {}  # of the first response; each request demands it

    def for_any_journal(self) -> Sender:
        """The result shares the connections, and keeps to the journal of its own first response."""
        return Sender(self._servers, self._connections, self._patience_s, self._attempt_s,
                      self._response_bytes_max)

    def send(self, request: Request) -> Steps[Response]:
        """Returns a response with the status 200, or raises an Error."""
        patience_s, attempt_s = self._patience_s, self._attempt_s
        if request.lease_s:
            patience_s, attempt_s = math.inf, min(attempt_s, request.lease_s / 4)
        end = time.monotonic() + patience_s + request.wait_s
        server, silence_s, pause_s = self._server, attempt_s, 0.02
        is_in_doubt = False
        of_other_journal = set()
        search_end = math.inf  # for a server that can continue the cursor
        while True:
            if request.writer:
                count, headers = 0, request.writer.headers(is_in_doubt)
            else:  # a server that runs the request is not silent, until the patience is over
                left_s = max(0, end - request.wait_s - time.monotonic())
                count = math.ceil(min(2 * left_s / attempt_s, HEARTBEATS_MAX))
                headers = {"Connection": "Varve-Heartbeats",
                           "Varve-Heartbeats": f"{math.ceil(500 * attempt_s)},{count}"}
            limits = Limits(silence_s, request.wait_s, count, end, self._response_bytes_max)
            try:
                response = yield from self._attempt(server, request, headers, attempt_s, limits)
                self._server = server
                return response
            except Error as failure:
                error = failure
            is_sent = error.may_have_taken_effect
            if isinstance(error.__cause__, TimeoutError) and is_sent and not request.has_effect:
                silence_s *= 1.5  # behind an HTTP proxy a slow query has no heartbeats
            if error.status == OTHER_JOURNAL:  # its doubt is only about earlier attempts
                of_other_journal.add(server)
            elif error.skipped:  # the leader has decided about the number
                is_in_doubt = False
            elif is_sent and request.has_effect:
                is_in_doubt = True
            facts = (f"{self._servers[server]}: {error}", is_in_doubt, error.status, error.code,
                     error.skipped)
            self._check_open(is_in_doubt)
            if request.reads_state and error.status == CURSOR_EXPIRED:
                search_end = min(search_end, time.monotonic() + min(CURSOR_SEARCH_S, patience_s))
                if time.monotonic() >= search_end:
                    raise Refused(*facts)
            elif ((is_final(error) or isinstance(error.__cause__, TooLarge))
                  and not (request.reads_state and error.status == NO_SUCH_ROUTE)):
                raise Refused(*facts)
            if 2 * len(of_other_journal) > len(self._servers):
                raise JournalChanged(*facts)
            server = (server + 1) % len(self._servers)
            # A fleet that retries at once, and in step, keeps an overloaded server busy.
            yield from self.sleep(min(time.monotonic() + pause_s * random.uniform(0.5, 1), end),
                                  is_in_doubt)
            if time.monotonic() >= end:
                raise Unavailable(*facts)
            pause_s = min(1.5 * pause_s, attempt_s / 2, 5)

    def sleep(self, until: float, is_in_doubt: bool = False) -> Steps[None]:
        while time.monotonic() < until:
            yield Wait(until)
            self._check_open(is_in_doubt)

    def _check_open(self, is_in_doubt: bool) -> None:
        if self._connections.is_closed:
            raise Closed("the client is closed", is_in_doubt)

    def _while_open[T](self, steps: Steps[T], is_sent: bool) -> Steps[T]:
        """Each failure becomes an Error."""
        self._check_open(False)
        with contextlib.closing(steps):
            while True:
                try:
                    wait = next(steps)
                except StopIteration as end:
                    return cast(T, end.value)
                except OSError as failure:
                    raise Error(str(failure), is_sent) from failure
                yield wait
                self._check_open(is_sent)

    def _attempt(self, server: int, request: Request, headers: dict[str, str], connect_s: float,
                 limits: Limits) -> Steps[Response]:
        if request.body is not None:
            headers["Content-Length"] = str(len(request.body))
        head = h11.Request(method="GET" if request.body is None else "POST", target=request.path,
                           headers=[("Host", self._connections.host_headers[server]),
                                    *self._identity.items(), *headers.items()])
        link = yield from self._while_open(self._connections.take(server, connect_s), False)
        try:
            response = yield from self._while_open(link.exchange(head, request.body or b"", limits),
                                                   True)
        except BaseException:  # also a cancellation
            link.close()
            raise
        self._connections.give_back(server, link)
        if response.status != 200:
            raise error_of_response(response.status, response.body)
        if not all(name in response.headers for name in IDENTITY):
            raise Error("the response is not from Varve 0.9.0 or newer", True, response.status)
        self._identity = self._identity or {name: response.headers[name] for name in IDENTITY}
        return response
