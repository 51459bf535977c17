"""MinIO with one pool on four servers, behind a load balancer that checks no health."""
import contextlib
import ctypes
import hashlib
import hmac
import http.client
import itertools
import socket
import subprocess
import threading
import time

from ensemble import INSTALLED, Ensemble, NotInstalled, Server, need, wait_until

KEY_ID, SECRET = "dummy-id", "dummy-secret"
PEERS = "192.0.2.1"
CLONE_NEWNET = 0x40000000


def enter_a_network_of_its_own() -> None:
    """In a container MinIO takes no peer on 127.0.0.1. No other network is reached from here."""
    if ctypes.CDLL(None).unshare(CLONE_NEWNET) != 0:
        raise NotInstalled("four servers of MinIO need root, for a network namespace")
    for words in ("link set lo up", f"address add {PEERS}/32 dev lo"):
        subprocess.run(["ip", *words.split()], check=True)


def pump(source: socket.socket, sink: socket.socket) -> None:
    with contextlib.suppress(OSError):
        sink.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        while data := source.recv(1 << 16):
            sink.sendall(data)
    with contextlib.suppress(OSError):
        sink.shutdown(socket.SHUT_RDWR)


def balance(door: socket.socket, ports: list[int]) -> None:
    """Gives each connection to the next server that takes it. A frozen one does."""
    turns = itertools.cycle(ports)
    while True:
        client = door.accept()[0]
        for port in itertools.islice(turns, len(ports)):
            with contextlib.suppress(OSError):
                server = socket.create_connection(("127.0.0.1", port))
                for ends in ((client, server), (server, client)):
                    threading.Thread(target=pump, args=ends, daemon=True).start()
                break
        else:
            client.close()


def status_of(port: int, method: str, path: str) -> int:
    """Of a signed request without a body."""
    stamp, no_bytes = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime()), hashlib.sha256().hexdigest()
    headers = {"host": f"127.0.0.1:{port}", "x-amz-content-sha256": no_bytes, "x-amz-date": stamp}
    names, scope = ";".join(headers), f"{stamp[:8]}/us-east-1/s3/aws4_request"
    lines = "".join(f"{name}:{value}\n" for name, value in headers.items())
    request = hashlib.sha256(f"{method}\n{path}\n\n{lines}\n{names}\n{no_bytes}".encode())
    key = f"AWS4{SECRET}".encode()
    for part in (*scope.split("/"), f"AWS4-HMAC-SHA256\n{stamp}\n{scope}\n{request.hexdigest()}"):
        key = hmac.digest(key, part.encode(), "sha256")
    headers["authorization"] = (f"AWS4-HMAC-SHA256 Credential={KEY_ID}/{scope}, "
                                f"SignedHeaders={names}, Signature={key.hex()}")
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, timeout=60)) as link:
        link.request(method, path, headers=headers)
        return link.getresponse().status


class MinioEnsemble(Ensemble):
    submit_pause_s = 0.1
    # Beside a frozen peer, MinIO needs 30 s to read an object, and a commit waits for an audit.
    pause_s_max = 240.0

    def start(self) -> None:
        minio = need(INSTALLED / "minio/bin/minio")
        enter_a_network_of_its_own()
        self.environment |= {
            "MINIO_FS_OSYNC": "on",  # else it answers before an object is durable
            "MINIO_ROOT_USER": KEY_ID, "MINIO_ROOT_PASSWORD": SECRET, "MINIO_CI_CD": "1",
            "MINIO_UPDATE": "off", "MINIO_BROWSER": "off", "MINIO_CALLHOME_ENABLE": "off",
            "AWS_EC2_METADATA_DISABLED": "true",
            "AWS_ACCESS_KEY_ID": KEY_ID, "AWS_SECRET_ACCESS_KEY": SECRET}
        self.ports = [self.reserve_port() for _ in range(4)]
        drives = [f"http://{PEERS}:{port}{self.directory}/drive-{port}" for port in self.ports]
        for number, port in enumerate(self.ports, 1):
            self.add_server(f"m{number}",
                            [str(minio), "server", "--address", f":{port}", *drives])
        self.door = socket.create_server(("127.0.0.1", 0))
        threading.Thread(target=balance, args=(self.door, self.ports), daemon=True).start()
        wait_until(lambda: status_of(self.ports[0], "PUT", "/varve") in (200, 409), 400,
                   "MinIO makes a bucket")

    def address(self, name: str) -> str:
        return f"s3://varve/{name}?endpoint=http://127.0.0.1:{self.door.getsockname()[1]}"

    def role(self, server: Server) -> str:
        return "server"

    def may_cause_election(self, role: str, fault: str) -> bool:
        return fault == "frozen"

    def is_whole(self) -> bool:
        """Each server has a quorum, and takes a write."""
        for port in self.ports:
            with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, 60)) as link:
                link.request("GET", "/minio/health/cluster")
                if link.getresponse().status != 200:
                    return False
        return all(status_of(port, "PUT", "/varve/whole") == 200 for port in self.ports)
