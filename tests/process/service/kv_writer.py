"""Writes to `varve-kv` over HTTP twice a second, and checks at the end that nothing is lost."""
import threading
from concurrent.futures import ThreadPoolExecutor

from checks import PATIENCE_S, eventually, expect, expect_equal
from varve import Client


class KvWriter:
    """It writes during a `with` block. `folder` is from `varve cluster client`."""

    def __init__(self, servers, folder):
        self.servers, self.profile = servers, folder / "profile.toml"
        self.acknowledged, self.is_over = 0, threading.Event()

    def __enter__(self):
        self.writing = ThreadPoolExecutor(1).submit(self.write)
        return self

    def __exit__(self, failure, *_):
        self.is_over.set()
        if failure:
            return
        self.writing.result()
        for server in self.servers:
            reader = Client.from_profile(self.profile, [server], patience_s=PATIENCE_S)
            for key in map(str, range(self.acknowledged)):
                expect_equal(reader.query({"get": key}).text, f"é{key}", f"{key} at {server}")
            reader.close()
        print(f"each host has all {self.acknowledged} acknowledged writes", flush=True)

    def write(self):
        client = Client.from_profile(self.profile, self.servers, patience_s=PATIENCE_S)
        while not self.is_over.wait(0.5):
            key = str(self.acknowledged)
            client.submit({"put": {"key": key, "value": f"é{key}"}})
            self.acknowledged += 1
        client.close()

    def goes_on(self):
        wanted = self.acknowledged + 3
        eventually(lambda: expect(self.acknowledged >= wanted or self.writing.done(), "no write"))
        if self.writing.done():
            self.writing.result()
