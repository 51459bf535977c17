#!/usr/bin/env -S python3 -B
"""python_writes.py BUILD: serial writes of the Python package, beside a bare http.client.

Run python/setup first, and set PYTHONPATH=build/python:examples/resource_manager.
"""
import contextlib
import http.client
import itertools
import json
import secrets
import socket
import ssl
import statistics
import sys
import tempfile
import time
from collections.abc import Callable
from pathlib import Path

import varve
from local_cluster import HOSTS, LocalCluster

WRITES, ROUNDS = 1000, 7
Write = Callable[[varve.Json], object]


def bare_client(server: str, folder: Path) -> Write:
    """It has no retry, but the server does the same work."""
    host, port = server.split(":")
    tls = ssl.create_default_context(cafile=folder / "authorities.pem")
    tls.load_cert_chain(folder / "client.pem", folder / "client.key")
    plain = socket.create_connection(("127.0.0.1", int(port)))
    plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    connection = http.client.HTTPConnection(host)
    connection.sock = tls.wrap_socket(plain, server_hostname=host)
    name, numbers = secrets.token_hex(16), itertools.count(1)

    def write(transaction: varve.Json) -> object:
        connection.request("POST", "/v1/submit", json.dumps(transaction).encode(),
                           {"Varve-Client": name, "Varve-Number": str(next(numbers))})
        return json.load(connection.getresponse())["txid"]
    return write


def rate_of(write: Write) -> float:
    began = time.perf_counter()
    for number in range(WRITES):
        write({"put": {"key": f"key{number}", "value": "x" * 100}})
    return WRITES / (time.perf_counter() - began)


def main() -> None:
    programs = Path(sys.argv[1]).resolve() / "bin"
    with tempfile.TemporaryDirectory() as home, contextlib.ExitStack() as at_end:
        cluster = LocalCluster(programs / "varve", programs / "varve-kv", Path(home), ["ann"])
        at_end.callback(cluster.close)
        cluster.begin()
        server, folder = cluster.servers[HOSTS.index(cluster.leader())], Path(home, "cluster/ann")
        bare = bare_client(server, folder)
        with varve.Client.from_profile(folder / "profile.toml", [server]) as client:
            rates = [(rate_of(client.submit), rate_of(bare)) for _ in range(ROUNDS)]
    own, other = map(statistics.median, zip(*rates, strict=True))
    print(f"the package: {own:.0f} writes a second; http.client: {other:.0f}; "
          f"the ratio: {statistics.median(a / b for a, b in rates):.2f}")


if __name__ == "__main__":
    main()
