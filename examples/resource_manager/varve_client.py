"""A client for the HTTP interface of any Varve service. It needs only the standard library.

It retries at each server in turn, gives each write a key, and waits for changes. You may copy it.
"""
import base64
import contextlib
import http.client
import json
import random
import re
import socket
import ssl
import time
import uuid
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any

Json = dict[str, Any]
RETRY_WRITE_S = 300  # half of the time for which a service keeps an Idempotency-Key


class Refused(Exception):
    """Asking again would not help."""

    def __init__(self, status: int, error: Json) -> None:
        super().__init__(error["text"])
        self.status, self.error = status, error


def parts(der: bytes, tag: int = 0x30) -> list[bytes]:
    """The contents of the DER values with this tag. The default is that of a sequence."""
    found, at = [], 0
    while at < len(der):
        begin, size = at + 2, der[at + 1]
        if size > 0x80:
            begin += size - 0x80
            size = int.from_bytes(der[at + 2:begin], "big")
        if der[at] == tag:
            found.append(der[begin:begin + size])
        at = begin + size
    return found


def revoked_in(authorities: bytes) -> set[tuple[bytes, bytes]]:
    """Issuers and serial numbers. VERIFY_CRL_CHECK_LEAF would refuse each CA that has no list."""
    revoked = set()
    for text in re.findall(rb"-----BEGIN X509 CRL-----([^-]+)-----END", authorities):
        _, issuer, *entries = parts(parts(parts(base64.b64decode(text))[0])[0])
        revoked |= {(issuer, parts(entry, 2)[0]) for entry in parts(b"".join(entries))}
    return revoked


class Client:
    """For one thread. A request raises TimeoutError when no server answers within `patience_s`."""

    def __init__(self, servers: Sequence[str], folder: Path, patience_s: float = 60,
                 attempt_s: float = 5) -> None:
        """`servers` are HOST:PORT, and `folder` is from `varve cluster client`."""
        self.servers, self.patience_s, self.attempt_s = list(servers), patience_s, attempt_s
        self.tls = ssl.create_default_context(cafile=folder / "authorities.pem")
        self.tls.load_cert_chain(folder / "client.pem", folder / "client.key")
        self.authorities, self.read_at = folder / "authorities.pem", 0
        self.revoked: set[tuple[bytes, bytes]] = set()
        self.connection: http.client.HTTPConnection | None = None
        self.journal: dict[str, str] = {}  # of the first reply; each later request demands it
        self.read_revocations()

    def submit(self, transaction: Json) -> Json:
        """It takes effect once, however often it is sent."""
        return self.post("submit", transaction, {"Idempotency-Key": uuid.uuid4().hex})

    def query(self, question: Json) -> Json:
        return self.post("query", question, {})

    def call(self, message: Json) -> Json:
        return self.post("call", message, {})

    def watch(self, question: Json, wait_s: int = 20) -> Iterator[Json]:
        """The answer now, and again whenever it changes."""
        last = self.query(question)
        yield last
        while True:
            reply = self.post(f"query?tag={last['tag']}&wait={wait_s}", question, {}, wait_s)
            if reply["tag"] != last["tag"]:
                yield reply
            last = reply

    def post(self, route: str, body: Json, headers: dict[str, str], wait_s: int = 0) -> Json:
        patience_s = min(self.patience_s, RETRY_WRITE_S) if route == "submit" else self.patience_s
        end = time.monotonic() + patience_s + wait_s
        pause_s = 0.1
        while True:
            try:
                connection = self.connect()
                connection.sock.settimeout(self.attempt_s + wait_s)
                connection.request("POST", f"/v1/{route}", json.dumps(body).encode(),
                                   headers | self.journal)
                response = connection.getresponse()
                reply: Json = json.load(response)
                if response.status == 200:
                    if journal := response.getheader("Varve-Journal"):
                        self.journal = {"Varve-Journal": journal}
                    return reply
                # After 412 another server may still have the right journal.
                if response.status < 500 and response.status not in (408, 412, 429):
                    raise Refused(response.status, reply)
                problem = reply["text"]
            except (OSError, http.client.HTTPException) as error:
                problem = repr(error)
            self.close()
            if time.monotonic() > end:
                raise TimeoutError(f"{self.servers[0]}: {problem}")
            self.servers.append(self.servers.pop(0))
            # A fleet that retries at once, and in step, keeps an overloaded server busy.
            time.sleep(pause_s * random.uniform(0.5, 1))
            pause_s = min(1.5 * pause_s, self.attempt_s / 2, 5)

    def connect(self) -> http.client.HTTPConnection:
        self.read_revocations()
        if self.connection is None or self.connection.sock is None:
            host, port = self.servers[0].rsplit(":", 1)
            # Not each resolver knows the names below localhost.
            address = "127.0.0.1" if host.endswith(".localhost") else host
            plain = socket.create_connection((address, int(port)), self.attempt_s)
            plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            self.connection = http.client.HTTPConnection(host, int(port))
            self.connection.sock = self.tls.wrap_socket(plain, server_hostname=host)
            fields = parts(parts(self.connection.sock.getpeercert(binary_form=True) or b"")[0])[0]
            if (parts(fields)[1], parts(fields, 2)[0]) in self.revoked:
                self.close()
                raise ssl.SSLCertVerificationError(f"the certificate of {host} is revoked")
        return self.connection

    def read_revocations(self) -> None:
        """A new list also ends the open connection. The old one stays while the file is missing."""
        with contextlib.suppress(FileNotFoundError):
            if (changed_at := self.authorities.stat().st_ctime_ns) != self.read_at:
                self.revoked, self.read_at = revoked_in(self.authorities.read_bytes()), changed_at
                self.close()

    def close(self) -> None:
        if self.connection:
            self.connection.close()
