"""The connections to the servers. New TLS files end all connections."""
import ipaddress
import logging
import os
import ssl
import threading
from collections.abc import Sequence
from urllib.parse import urlsplit

import urllib3

from varve import tls

IDLE_CONNECTIONS_MAX = 64  # for each server
log = logging.getLogger("varve")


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


class Connections:
    """For any thread."""

    def __init__(self, servers: Sequence[str], files: tls.Tls | None) -> None:
        self._servers = [host_and_port(server) for server in servers]
        self._files = files and tls.absolute(files)
        if not files and not all(is_loopback(host) for host, _ in self._servers):
            raise ValueError("without `tls` each server must be on loopback")
        self._lock = threading.Lock()
        self._version = self._files and tls.version_of(self._files)
        self._context = tls.load(self._files) if self._files else None
        self._pools: dict[int, urllib3.HTTPConnectionPool] = {}
        self._process = os.getpid()

    def pool(self, server: int) -> urllib3.HTTPConnectionPool:
        with self._lock:
            # After a fork two processes would read each other's responses.
            if self._follow_files() or self._process != os.getpid():
                self._close_pools()
            if server not in self._pools:
                self._pools[server] = new_pool(*self._servers[server], self._context)
            return self._pools[server]

    def close(self) -> None:
        with self._lock:
            self._close_pools()

    def _close_pools(self) -> None:
        for pool in self._pools.values():
            pool.close()
        self._pools, self._process = {}, os.getpid()

    def _follow_files(self) -> bool:
        """The old files count while the new files are missing or do not fit together."""
        try:
            if not self._files or (version := tls.version_of(self._files)) == self._version:
                return False
            self._version = version
            self._context = tls.load(self._files)
            return True
        except OSError:
            return False
        except ValueError as error:
            log.warning("keeping the old certificate: %s", error)
            return False


def new_pool(host: str, port: int, context: ssl.SSLContext | None) -> urllib3.HTTPConnectionPool:
    address = "127.0.0.1" if host.endswith(".localhost") else host  # not each resolver knows these
    if context is None:
        return urllib3.HTTPConnectionPool(address, port, maxsize=IDLE_CONNECTIONS_MAX)
    # Without ca_certs=None, Debian's urllib3 adds all authorities of the system to the context.
    return urllib3.HTTPSConnectionPool(address, port, maxsize=IDLE_CONNECTIONS_MAX, ca_certs=None,
                                       ssl_context=context, server_hostname=host)
