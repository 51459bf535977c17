"""The connections to the servers. New TLS files end all connections."""
import concurrent.futures
import contextlib
import ipaddress
import logging
import socket
import ssl
import threading
import time
import weakref
from collections.abc import Sequence
from typing import Any
from urllib.parse import urlsplit

from varve import forks, tls
from varve.link import Link
from varve.steps import Steps, Wait

IDLE_CONNECTIONS_MAX = 64  # for each server
log = logging.getLogger("varve")
# By process, host and port. All clients share a lookup, so a dead name server costs few threads.
_lookups: dict[object, concurrent.futures.Future[Sequence[Any]]] = {}


def host_and_port(address: str) -> tuple[str, int]:
    try:
        parts = urlsplit(f"//{address}")
        if parts.hostname and parts.port and parts.netloc == address:
            return parts.hostname, parts.port
    except ValueError:
        pass
    raise ValueError(f"expected HOST:PORT, found {address!r}")


def is_loopback(host: str) -> bool:
    try:
        return ipaddress.ip_address(host).is_loopback
    except ValueError:
        return f".{host}".endswith(".localhost")


def address_of(host: str) -> str:
    return "127.0.0.1" if host.endswith(".localhost") else host  # not each resolver knows these


def resolve(host: str, port: int, timeout_s: float) -> Steps[Sequence[Any]]:
    """Nothing can interrupt getaddrinfo(), so a thread calls it. No exit waits for that thread."""
    with contextlib.suppress(socket.gaierror):
        return socket.getaddrinfo(host, port, type=socket.SOCK_STREAM, flags=socket.AI_NUMERICHOST)

    def look_up() -> None:
        try:
            lookup.set_result(socket.getaddrinfo(host, port, type=socket.SOCK_STREAM))
        except OSError as error:
            lookup.set_exception(error)
        finally:
            del _lookups[key]

    key, began = (forks.this_process(), host, port), time.monotonic()
    new = concurrent.futures.Future[Sequence[Any]]()
    if (lookup := _lookups.setdefault(key, new)) is new:
        try:
            threading.Thread(target=look_up, name="varve-lookup", daemon=True).start()
        except RuntimeError:  # the process is at its limit of threads, or exits
            look_up()
    while not lookup.done():
        if (waited_s := time.monotonic() - began) >= timeout_s:
            raise TimeoutError(f"timed out resolving {host}")
        yield Wait(time.monotonic() + min(waited_s, 0.05))
    return lookup.result()


def close_all(idle: list[list[Link]]) -> None:
    for links in idle:
        with contextlib.suppress(IndexError):
            while True:
                links.pop().close()


class Connections:
    """For any thread. A link belongs to the thread that has popped it, so no lock is needed."""

    def __init__(self, servers: Sequence[str], files: tls.Tls | None) -> None:
        self._servers = [host_and_port(server) for server in servers]
        self._files = files and tls.absolute(files)
        if not files and not all(is_loopback(host) for host, _ in self._servers):
            raise ValueError("without `tls` each server must be on loopback")
        with forks.tls_lock:
            self._version = self._files and tls.version_of(self._files)
            self._context = tls.load(self._files) if self._files else None
        self.host_headers = [f"[{host}]:{port}" if ":" in host
                             else f"{address_of(host).rstrip('.').encode('idna').decode()}:{port}"
                             for host, port in self._servers]
        self.is_closed = False
        self._idle: list[list[Link]] = [[] for _ in servers]
        weakref.finalize(self, close_all, self._idle)

    def take(self, server: int, timeout_s: float) -> Steps[Link]:
        """Raises OSError. The caller closes the link, or gives it back."""
        self._follow_files()
        with contextlib.suppress(IndexError):
            while link := self._idle[server].pop():
                # After a fork two processes would read each other's responses.
                if (link.process == forks.this_process() and link.context is self._context
                        and link.begin_next()):
                    return link
                link.close()
        host, port = self._servers[server]
        failure = OSError(f"{host} has no address")
        for family, *_, address in (yield from resolve(address_of(host), port, timeout_s)):
            try:
                with contextlib.ExitStack() as on_failure:
                    link = Link(family, self._context)
                    on_failure.callback(link.close)
                    yield from link.connect(address, host.rstrip("."), timeout_s)
                    on_failure.pop_all()
                    return link
            except OSError as error:
                # An address that has answered tells more than a later one that has not.
                failure = failure if isinstance(failure, ssl.SSLError) else error
        raise failure

    def give_back(self, server: int, link: Link) -> None:
        if not link.is_reusable() or len(self._idle[server]) >= IDLE_CONNECTIONS_MAX:
            link.close()
            return
        self._idle[server].append(link)
        if self.is_closed:
            close_all(self._idle)

    def close(self) -> None:
        self.is_closed = True
        close_all(self._idle)

    def _follow_files(self) -> None:
        """The old files count while the new files are missing or do not fit together."""
        with contextlib.suppress(OSError):
            if not self._files or tls.version_of(self._files) == self._version:
                return
            with forks.tls_lock:
                if (version := tls.version_of(self._files)) == self._version:
                    return
                try:
                    self._context = tls.load(self._files)
                    close_all(self._idle)
                    return
                except ValueError as error:
                    problem = str(error)
                finally:
                    self._version = version
            log.warning("keeping the old certificate: %s", problem)
