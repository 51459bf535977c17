"""Single writes to etcd and ZooKeeper, by which service.py finds the end of a failover."""
import http.client
import itertools
import socket
import struct

from peers.clusters import HOST, Etcd, ZooKeeper


class EtcdWriter:
    """Puts a key through etcd's gateway for JSON, over one connection."""

    def __init__(self, port, timeout):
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

    def __init__(self, port, timeout):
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
