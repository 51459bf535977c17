"""The table of `bench/run --only http`. bench/README.md has the methods."""
import base64
import json
import os
import signal
import statistics
from collections.abc import Callable
from typing import Any

from comparison import Comparison, running
from hosts import Figures, HostsFailed
from peers.clusters import HOST, MEMBERS, Etcd
from service import TITLES, keys_of
from service_cluster import VarveService, wait_until_idle

CONNECTIONS = 64

Post = tuple[str, object, str]  # the path, the body, and a part of the right response


class HttpService(VarveService):
    def command(self, member: int | None) -> list[object]:
        api = [] if member is None else ["--api-port", self.api_ports[member]]
        return [*super().command(member), *api]


def varve_post(verb: str, key: str, value: str) -> Post:
    if verb == "read":
        return "/v1/query", {"key": key}, value
    return "/v1/submit", {"entries": [{"key": key, "value": value.encode().hex()}]}, "txid"


def etcd_post(verb: str, key: str, value: str) -> Post:
    key, value = (base64.b64encode(text.encode()).decode() for text in (key, value))
    if verb == "read":
        return "/v3/kv/range", {"key": key}, value
    return "/v3/kv/put", {"key": key, "value": value}, "revision"


def prepare(bench: Any, tls: str, post: Callable[[str, str, str], Post], verb: str) -> list[object]:
    """Writes a request for each key beside the certificates. Returns arguments for peer_http."""
    with open(os.path.join(tls, "requests"), "w", encoding="utf-8") as file:
        for key in map("{:016x}".format, range(keys_of(bench))):
            path, body, expected = post(verb, key, key * (bench.payload // len(key)))
            print(json.dumps(body, separators=(",", ":")), expected, sep="\t", file=file)
    return [tls, path, file.name, CONNECTIONS]


def rates(bench: Any, tls: str, post: Callable[[str, str, str], Post], port: int) -> Figures:
    return {verb: bench.run("peer_http", *prepare(bench, tls, post, verb), 1 if bench.quick else 8,
                            port)["ops_per_s"] for verb in TITLES}


def varve_http(bench: Any, tls: str) -> Figures:
    with HttpService(bench, keys_of(bench), tls) as varve:
        varve.fill()
        wait_until_idle(varve.pids())
        terms = sum(varve.terms())
        turn = rates(bench, tls, varve_post, varve.api_ports[varve.leader()])
        turn["elections"] = sum(varve.terms()) - terms
        command = [os.path.join(bench.build, "bin", "peer_http"),
                   *prepare(bench, tls, varve_post, "write"), 0]
        idle_ms, loaded_ms = [], []
        for _ in range(1 if bench.quick else 5):
            idle_ms.append(varve.fail_over(signal.SIGKILL))
            varve.settle()
            standbys = set(range(MEMBERS)) - {varve.leader()}
            terms = sum(varve.terms()[member] for member in standbys)
            with running("peer_http", *command, *(varve.api_ports[i] for i in standbys)) as load:
                loaded_ms.append(varve.fail_over(signal.SIGKILL))
                if load.process.poll() is not None:
                    raise HostsFailed("peer_http has ended during a failover")
            turn["elections"] += sum(varve.terms()) - terms - 1
    return {**turn, "idle": statistics.median(idle_ms), "loaded": statistics.median(loaded_ms)}


def etcd_http(bench: Any, tls: str) -> Figures:
    with Etcd(bench.dir, tls=tls) as etcd:
        port = etcd.client_ports[etcd.leader]
        bench.run("peer_etcd", "--tls", tls, "--keys", keys_of(bench), "--calls", "fill",
                  f"{HOST}:{port}", 1000, 0)
        wait_until_idle([member.pid for member in etcd.members])
        turn = {"version": etcd.version, **rates(bench, tls, etcd_post, port)}
    return {f"etcd {key}": value for key, value in turn.items()}


def http(bench: Any) -> None:
    table = Comparison(bench, (varve_http,), etcd_http, "peer_etcd", "peer_http")
    for verb, title in TITLES.items():
        table.ratio(f"{title}/s, {CONNECTIONS} connections", verb, table.etcd, f"etcd {verb}",
                    "at least 3")
    table.ratio("SIGKILL to the next write under that load, ms", "loaded", "without load", "idle",
                "at most 1.1")
    table.worst("elections that no kill has caused", "elections", 0)
    table.finish()
