"""A client of the service `api`, which writes all the time and remembers what was acknowledged."""
import http.client
import itertools
import json
import socket
import ssl
import threading
import time

from checks import Mismatch, eventually, expect, expect_equal

API_NAME = "api.varve.svc"


def connect(address):
    tls = ssl.create_default_context(cafile="ca.crt")
    tls.load_cert_chain("example-client.crt", "example-client.key")
    return tls.wrap_socket(socket.create_connection((address, 8487), timeout=1),
                           server_hostname=API_NAME)


class Client:
    """Keeps a connection to one of the pods to which the service `api` leads."""

    def __init__(self, api):
        self.api, self.connection, self.turns = api, None, itertools.count()
        self.acknowledged = []  # the time of each write; its number is the key
        self.stops, self.turn = False, threading.Lock()  # a holder of `turn` pauses the writes

    def post(self, route, body, key=None):
        try:
            if not self.connection:
                ready = self.api.endpoints("varve", "api")
                expect(ready, "no pod is ready")
                self.connection = http.client.HTTPConnection(API_NAME, 8487)
                self.connection.auto_open = False
                self.connection.sock = connect(ready[next(self.turns) % len(ready)]["addresses"][0])
                self.connection.sock.settimeout(5)
            self.connection.request("POST", f"/v1/{route}", json.dumps(body).encode(),
                                    {"Idempotency-Key": key} if key else {})
            response = self.connection.getresponse()
            return response.status, json.loads(response.read())
        except (OSError, http.client.HTTPException) as error:
            self.drop()
            raise Mismatch(repr(error)) from None

    def drop(self):
        if self.connection:
            self.connection.close()
        self.connection = None

    def must(self, *request):
        status, answer = self.post(*request)
        if status != 200:
            self.drop()
        expect(status == 200, answer)
        return answer

    def write_all(self):
        while not self.stops:
            key = f"{len(self.acknowledged):07}"
            with self.turn:
                eventually(self.must, "submit", {"put": {"key": key, "value": key}}, key)
                self.acknowledged.append(time.monotonic())
            time.sleep(0.01)

    def longest_pause(self, since):
        times = [since, *(one for one in self.acknowledged if one > since), time.monotonic()]
        return max(later - earlier for earlier, later in itertools.pairwise(times))

    def expect_keys(self, count):
        for hundred in range((count + 99) // 100):
            pairs = eventually(self.must, "query", {"list": f"{hundred:05}"})["data"].split()
            keys = range(100 * hundred, min(100 * hundred + 100, count))
            expect_equal(pairs[:len(keys)], [f"{key:07}={key:07}" for key in keys], "the writes")
