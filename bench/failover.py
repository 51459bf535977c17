"""Measures how long nobody can write after the member that leads was killed: Varve, etcd, ZooKeeper.

All have three members on loopback. Of etcd and ZooKeeper the leader dies, of Varve the active
resource manager. The time ends with the first write that a survivor has answered.
"""
import contextlib
import http.client
import itertools
import socket
import statistics
import struct
import threading
import time

from peers.clusters import HOST, MEMBERS, ClusterFailed, Etcd, ZooKeeper

KILLS = 20
QUIET_S = 1.5  # between a restart and the next kill
PAUSE_S = 0.001  # between two attempts
# Of one attempt. A write that a member takes while nobody leads is lost, and etcd would answer it
# only after seven seconds.
ATTEMPT_S = 0.1
PATIENCE_S = 30


class EtcdWriter:
    """Puts a key through etcd's gateway for JSON, over one connection."""

    def __init__(self, port, timeout=ATTEMPT_S):
        self.connection = http.client.HTTPConnection(HOST, port, timeout=timeout)

    def write(self):
        self.connection.request("POST", "/v3/kv/put", '{"key": "a2V5", "value": "dmFsdWU="}')
        answer = self.connection.getresponse()
        answer.read()
        return answer.status == 200

    def close(self):
        self.connection.close()


class ZooKeeperWriter:
    """Speaks as much of ZooKeeper's protocol as a write needs: the C client would wait before it
    connects again."""

    SET_DATA = 5
    ANY_VERSION = -1

    def __init__(self, port, timeout=ATTEMPT_S):
        self.socket = socket.create_connection((HOST, port), timeout=timeout)
        self.numbers = itertools.count(1)
        self.send(struct.pack(">iqiqi", 0, 0, 30_000, 0, 16) + bytes(16))
        self.receive()

    def send(self, message):
        self.socket.sendall(struct.pack(">i", len(message)) + message)

    def read(self, count):
        data = b""
        while len(data) < count:
            more = self.socket.recv(count - len(data))
            if not more:
                raise OSError("the member closed the connection")
            data += more
        return data

    def receive(self):
        return self.read(struct.unpack(">i", self.read(4))[0])

    def write(self):
        path, value = b"/", b"value"
        self.send(
            struct.pack(">ii", next(self.numbers), self.SET_DATA) +
            struct.pack(">i", len(path)) + path + struct.pack(">i", len(value)) + value +
            struct.pack(">i", self.ANY_VERSION))
        _, _, error = struct.unpack(">iqi", self.receive()[:16])
        return error == 0

    def close(self):
        self.socket.close()


WRITERS = {Etcd: EtcdWriter, ZooKeeper: ZooKeeperWriter}


class Survivor(threading.Thread):
    """Writes through one member again and again, until one write is answered."""

    def __init__(self, make_writer, port, killed, done):
        super().__init__(daemon=True)
        self.make_writer, self.port, self.killed, self.done = make_writer, port, killed, done
        self.seconds = None

    def run(self):
        while not self.done.is_set():
            # An answer to a write from before the kill would prove nothing.
            with contextlib.suppress(OSError, http.client.HTTPException):
                with contextlib.closing(self.make_writer(self.port)) as writer:
                    while not self.done.is_set():
                        if writer.write():
                            self.seconds = time.monotonic() - self.killed
                            self.done.set()
                            return
                        time.sleep(PAUSE_S)
            time.sleep(PAUSE_S)


def measure_kill(cluster):
    dead = cluster.leader
    member = cluster.members[dead]
    killed = time.monotonic()
    member.kill()
    member.wait()
    done = threading.Event()
    survivors = [
        Survivor(WRITERS[type(cluster)], cluster.client_ports[number], killed, done)
        for number in range(MEMBERS) if number != dead
    ]
    for survivor in survivors:
        survivor.start()
    if not done.wait(PATIENCE_S):
        raise ClusterFailed(f"{cluster.name} took no write for {PATIENCE_S} s")
    time.sleep(0.01)
    cluster.start(dead)
    cluster.leader = cluster.wait_for_leader()
    time.sleep(QUIET_S)
    return min(s.seconds for s in survivors if s.seconds is not None)


def measure_peer(bench, kind, kills):
    with kind(bench.dir) as cluster:
        time.sleep(QUIET_S)
        times = sorted(1000 * measure_kill(cluster) for _ in range(kills))
        version = cluster.version
    bench.runs.append({"command": ["failover", kind.name], "figures": {"times_ms": times}})
    return f"{kind.title} {version}", statistics.median(times), times[-1]


def measure_varve(bench, nodes, kills):
    figures = bench.varve("failover", "--dir", bench.fresh("failover"), "--nodes", nodes, "--kills",
                          kills)
    bench.drop("failover")
    return figures


def compare(bench, with_peers):
    """The titles and rows of the table, and the lines below it."""
    kills = 3 if bench.quick else KILLS
    rows, lines = [], []
    with bench.alone():
        for nodes, title in (("embedded", "Varve, nodes in the replicas' processes"),
                             ("apart", "Varve, nodes apart")):
            figures = measure_varve(bench, nodes, kills)
            rows.append((title, figures["median_ms"], figures["p99_ms"]))
            steps = ", ".join(f"{name[3:-3].replace('_', ' ')} {value:.1f}"
                              for name, value in figures.items() if name.startswith("to_"))
            lines.append(f"{title}: one commit takes {figures['commit_ms']:.1f} ms; the steps in ms, "
                         f"each named by its end: {steps}.")
        for kind in (Etcd, ZooKeeper) if with_peers else ():
            rows.append(measure_peer(bench, kind, kills))
    fastest = rows[0][1]
    titles = ("killed", "median ms", "worst ms", "median / Varve's")
    shown = [(title, f"{median:.0f}", f"{worst:.0f}", f"{median / fastest:.1f}")
             for title, median, worst in rows]
    return titles, shown, lines
