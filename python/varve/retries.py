"""Sends one request to one server after the other, until a server of the journal answers."""
import dataclasses
import json
import math
import random
import ssl
import time
from collections.abc import Mapping, Sequence

import urllib3
from urllib3 import exceptions

from varve.connections import Connections
from varve.errors import Error, JournalChanged, Refused, Unavailable
from varve.writers import Writer

HEARTBEATS_MAX = 98  # http.client refuses a response after 100 interim responses
OTHER_JOURNAL = 412
TIMEOUTS = (408, 499)
IDENTITY = ("Varve-Journal", "Varve-Lineage")


@dataclasses.dataclass(frozen=True, slots=True)
class Request:
    path: str
    body: bytes | None = None  # None: a GET
    has_effect: bool = False
    writer: Writer | None = None  # its number makes a repeat harmless
    wait_s: int = 0  # for which the server may hold the request


def error_of_response(status: int, body: bytes) -> Error:
    try:
        fields = json.loads(body)
        return Error(fields["text"], fields["may_have_taken_effect"], status, fields["error"],
                     fields.get("skipped", False))
    except (ValueError, LookupError, TypeError):
        # A proxy has answered. Only its statuses 4xx say that it has passed nothing on.
        is_refusal = 400 <= status < 500 and status not in TIMEOUTS
        return Error(f"status {status}: {body[:200]!r}", not is_refusal, status)


def error_of_failure(failure: exceptions.HTTPError) -> Error:
    is_unsent = (isinstance(failure, exceptions.ConnectTimeoutError | exceptions.ClosedPoolError)
                 or any(isinstance(one, ssl.SSLCertVerificationError) for one in failure.args))
    return Error(str(failure), not is_unsent)


def is_final(error: Error) -> bool:
    """After 412 another server may still have the right journal."""
    return (error.status is not None and 300 <= error.status < 500
            and error.status not in (*TIMEOUTS, OTHER_JOURNAL, 429))


def heartbeat_headers(attempt_s: float, left_s: float) -> dict[str, str]:
    """A server that runs the request is then not silent, until the client's patience is over."""
    interval_s = attempt_s / 2
    count = math.ceil(min(max(0, left_s) / interval_s, HEARTBEATS_MAX))
    return {"Connection": "Varve-Heartbeats",
            "Varve-Heartbeats": f"{math.ceil(1000 * interval_s)},{count}"}


class Sender:
    """For any thread."""

    def __init__(self, servers: Sequence[str], connections: Connections, patience_s: float,
                 attempt_s: float) -> None:
        self._servers, self._connections = servers, connections
        self._patience_s, self._attempt_s = patience_s, attempt_s
        self._server = 0  # that has answered last
        self._identity: Mapping[str, str] = {}  # of the first response; each request demands it

    def send(self, request: Request) -> tuple[Mapping[str, str], bytes]:
        """Returns the headers and the body."""
        end = time.monotonic() + self._patience_s + request.wait_s
        server, attempt_s, pause_s = self._server, self._attempt_s, 0.02
        is_in_doubt = False
        of_other_journal = set()
        while True:
            if request.writer:
                headers = request.writer.headers(is_in_doubt)
            else:
                headers = heartbeat_headers(self._attempt_s,
                                            end - request.wait_s - time.monotonic())
            try:
                answer = self._attempt(server, request, headers, attempt_s)
                self._server = server
                return answer
            except exceptions.HTTPError as failure:
                error = error_of_failure(failure)
                if isinstance(failure, exceptions.ReadTimeoutError) and not request.has_effect:
                    attempt_s *= 1.5  # behind an HTTP proxy a slow query has no heartbeats
            except Error as refusal:
                error = refusal
            if error.status == OTHER_JOURNAL:  # its doubt is only about earlier attempts
                of_other_journal.add(server)
            elif error.skipped:  # the leader has decided about the number
                is_in_doubt = False
            elif error.may_have_taken_effect and request.has_effect:
                is_in_doubt = True
            facts = (f"{self._servers[server]}: {error}", is_in_doubt, error.status, error.code,
                     error.skipped)
            if is_final(error):
                raise Refused(*facts)
            if 2 * len(of_other_journal) > len(self._servers):
                raise JournalChanged(*facts)
            # A fleet that retries at once, and in step, keeps an overloaded server busy.
            time.sleep(max(0, min(pause_s * random.uniform(0.5, 1), end - time.monotonic())))
            if time.monotonic() >= end:
                raise Unavailable(*facts)
            server = (server + 1) % len(self._servers)
            pause_s = min(1.5 * pause_s, self._attempt_s / 2, 5)

    def _attempt(self, server: int, request: Request, headers: dict[str, str],
                 attempt_s: float) -> tuple[Mapping[str, str], bytes]:
        response = self._connections.pool(server).urlopen(
            "GET" if request.body is None else "POST", request.path, request.body,
            {**self._identity, **headers}, retries=False, redirect=False, assert_same_host=False,
            timeout=urllib3.Timeout(connect=self._attempt_s, read=attempt_s + request.wait_s))
        if response.status != 200:
            raise error_of_response(response.status, response.data)
        if not all(name in response.headers for name in IDENTITY):
            raise Error("the response is not from Varve 0.9.0 or newer", True, response.status)
        self._identity = self._identity or {name: response.headers[name] for name in IDENTITY}
        return response.headers, response.data
