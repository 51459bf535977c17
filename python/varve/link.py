"""One connection to a server, with HTTP/1.1 on a socket that never blocks."""
import contextlib
import dataclasses
import functools
import json
import os
import socket
import ssl
import time
from collections.abc import Callable, Mapping
from typing import Any

import h11

from varve import forks
from varve.errors import Error
from varve.steps import Steps, Wait
from varve.tls import RevokingContext

HEAD_BYTES_MAX = 64 << 10
READ_BYTES = 64 << 10  # above a record of TLS, so no decrypted bytes stay behind in OpenSSL
SECONDS_PER_BYTE = 10 / (1 << 20)  # a server demands the same pace of its clients
WOULD_BLOCK = (BlockingIOError, ssl.SSLWantReadError, ssl.SSLWantWriteError)


@dataclasses.dataclass(frozen=True, slots=True)
class Response:
    status: int
    headers: Mapping[str, str]  # the names are in lower case
    body: bytes

    def json(self) -> Any:
        """For a request that has no effect."""
        try:
            return json.loads(self.body)
        except (ValueError, RecursionError) as error:
            raise Error(f"reading the response: {error!r}", False, self.status) from None


@dataclasses.dataclass(frozen=True, slots=True)
class Limits:
    """Of one exchange."""
    silence_s: float
    wait_s: float  # for which the server may hold the request, before the silence counts
    heartbeats: int  # each of these ends a silence
    end: float  # of the client's patience; no response may take more than one silence longer
    response_bytes_max: int


class TooLarge(OSError):
    """A server of Varve has a response above the limit."""


class Link:
    """For one request at a time. Each failure is an OSError, after which only close() is left."""

    def __init__(self, family: int, context: RevokingContext | None) -> None:
        self.context, self.process = context, forks.this_process()
        self._stream = socket.socket(family)
        self._http = h11.Connection(h11.CLIENT, HEAD_BYTES_MAX)

    def connect(self, address: Any, host: str, timeout_s: float) -> Steps[None]:
        self._stream.setblocking(False)
        self._stream.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        until = time.monotonic() + timeout_s
        with contextlib.suppress(BlockingIOError):
            self._stream.connect(address)
        yield from self._when_ready(self._check_connected, until, "connecting")
        if self.context:
            with forks.tls_lock:
                self._stream = self.context.wrap_socket(self._stream, server_hostname=host,
                                                        do_handshake_on_connect=False)
            yield from self._when_ready(self._shake_hands, time.monotonic() + timeout_s,
                                        "in the TLS handshake")

    def exchange(self, head: h11.Request, body: bytes, limits: Limits) -> Steps[Response]:
        data = memoryview(b"".join(self._http.send(event) or b""
                                   for event in (head, h11.Data(body), h11.EndOfMessage())))
        until = time.monotonic() + limits.silence_s
        # A server that refuses a large body may answer and disconnect before it has read that body.
        with contextlib.suppress(ConnectionError, ssl.SSLEOFError):
            while data:
                send = functools.partial(self._stream.send, data)
                data = data[(yield from self._when_ready(send, until, "sending the request")):]
        try:
            return (yield from self._receive(limits))
        except h11.RemoteProtocolError as error:
            is_cut = self._http.trailing_data[1]
            raise OSError("the server has closed the connection" if is_cut
                          else f"the response is not HTTP: {error}") from None

    def is_reusable(self) -> bool:
        return self._http.their_state is h11.DONE and not self._http.trailing_data[0]

    def begin_next(self) -> bool:
        """False: the server has ended the connection, or has sent bytes that nobody asked for."""
        try:
            self._stream.recv(1)
        except WOULD_BLOCK:
            self._http.start_next_cycle()
            return True
        except OSError:
            pass
        return False

    def close(self) -> None:
        """The opener ends the connection, though a child has a copy. A child sends nothing."""
        if self.process == forks.this_process():
            with contextlib.suppress(OSError):
                self._stream.shutdown(socket.SHUT_RDWR)
        self._stream.close()

    def _receive(self, limits: Limits) -> Steps[Response]:
        """Only a heartbeat, the whole head, and a body that keeps the pace gain time."""
        until = time.monotonic() + limits.wait_s + limits.silence_s
        end = max(until, limits.end + limits.silence_s)
        status, size, heartbeats, body = 0, 0, 0, bytearray()
        headers: dict[str, str] = {}
        while max(size, len(body)) <= limits.response_bytes_max:
            event, now = self._http.next_event(), time.monotonic()
            if event is h11.NEED_DATA:
                if now >= (due := min(until, end)):
                    raise TimeoutError("timed out waiting for the whole response")
                yield Wait(due, self._stream)
                with contextlib.suppress(*WOULD_BLOCK):
                    self._http.receive_data(self._stream.recv(READ_BYTES))
            elif isinstance(event, h11.InformationalResponse):
                if (heartbeats := heartbeats + 1) <= limits.heartbeats:
                    until = max(until, now + limits.silence_s)
            elif isinstance(event, h11.Response):
                status, until = event.status_code, now + limits.silence_s
                headers = {name.decode(): value.decode("latin-1") for name, value in event.headers}
                size = int(headers.get("content-length", 0))
            elif isinstance(event, h11.Data):
                body += event.data
                until = min(until + SECONDS_PER_BYTE * len(event.data), now + limits.silence_s)
            elif isinstance(event, h11.EndOfMessage):
                return Response(status, headers, bytes(body))
            else:
                raise OSError("the server has closed the connection")
        kind = TooLarge if "varve-journal" in headers else OSError
        raise kind(f"the response is above response_bytes_max, {limits.response_bytes_max}")

    def _when_ready[T](self, action: Callable[[], T], until: float, doing: str) -> Steps[T]:
        while True:
            try:
                return action()
            except WOULD_BLOCK as reason:
                to_write = not isinstance(reason, ssl.SSLWantReadError)
            if time.monotonic() >= until:
                raise TimeoutError(f"timed out {doing}")
            yield Wait(until, self._stream, to_write)

    def _check_connected(self) -> None:
        try:
            self._stream.getpeername()
        except OSError:
            code = self._stream.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR)
            raise (OSError(code, os.strerror(code)) if code else BlockingIOError()) from None

    def _shake_hands(self) -> None:
        assert self.context and isinstance(self._stream, ssl.SSLSocket)
        with forks.tls_lock:
            self._stream.do_handshake()
            self.context.check_revocations(self._stream)
