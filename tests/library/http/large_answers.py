#!/usr/bin/env -S python3 -B
"""Answers of all sizes, and slow readers, at one server: large_answers.py PLAIN_SERVER [CASE]..."""
import random
import re
import select
import os
import socket
import subprocess
import sys
import tempfile
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from harness import PATIENCE_S, Link, eventually, main

PLAIN_SERVER = Path(sys.argv[1]).resolve()
MIB = 1 << 20


class LargeAnswers(unittest.TestCase):
    def start(self, answer_bytes_max: int) -> None:
        home = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="varve-answers-")))
        with socket.create_server(("127.0.0.1", 0)) as free:
            self.address = free.getsockname()
        (home / "server.toml").write_text(
            f'journal = "file://{home}/journal"\n'
            f"[log]\nsegment_bytes = {MIB}\ndisk_reserve_bytes = {MIB}\n"
            f'[replica]\nlisten = "127.0.0.1:0"\napi = "127.0.0.1:{self.address[1]}"\n'
            f"answer_bytes_max = {answer_bytes_max}\ncreate_if_missing = true\n"
            f"io_threads = {os.environ.get('VARVE_TEST_IO_THREADS', 0)}\n")
        self.server = self.enterContext(subprocess.Popen([PLAIN_SERVER, home / "server.toml"]))
        self.addCleanup(self.server.terminate)
        eventually(self.serves)

    def serves(self) -> bool:
        self.assertIsNone(self.server.poll())
        try:
            return bool(self.ask(0).receive().status == 200)
        except ConnectionRefusedError:
            return False

    def ask(self, size: int) -> Link:
        """The small buffer keeps most of a large answer in the server until it is read."""
        link = Link(self.enterContext(socket.socket()))
        link.socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 64 << 10)
        link.socket.settimeout(PATIENCE_S)
        link.socket.connect(self.address)
        link.send("query", b"bytes %d" % size)
        return link

    def ask_and_stall(self, size: int) -> Link:
        link = self.ask(size)
        self.assertEqual(link.socket.recv(12, socket.MSG_PEEK), b"HTTP/1.1 200")
        return link

    def read(self, link: Link, size: int) -> None:
        response = link.receive()
        self.assertEqual((response.status, len(response.body)), (200, size), response.body[:200])
        link.socket.close()

    def peak_bytes(self) -> int:
        status = Path(f"/proc/{self.server.pid}/status").read_text()
        return int(re.findall(r"VmHWM:\s*(\d+)", status)[0]) << 10

    def test_an_unread_answer_of_the_largest_size_keeps_no_other_reader_waiting(self) -> None:
        self.start(40 * MIB)
        stalled = self.ask_and_stall(40 * MIB)
        for size in (5000, 9 * MIB, 40 * MIB):
            self.read(self.ask(size), size)
        self.read(stalled, 40 * MIB)

    def test_a_query_waits_for_room_while_smaller_ones_pass(self) -> None:
        self.start(9 * MIB)
        stalled = [self.ask_and_stall(9 * MIB) for _ in range(5)]
        waiting = self.ask(9 * MIB)
        for size in (0, 5000, MIB):
            self.read(self.ask(size), size)
        self.assertEqual(select.select([waiting.socket], [], [], 0.3)[0], [])
        for link in (stalled[0], waiting, *stalled[1:]):
            self.read(link, 9 * MIB)

    def test_a_query_gets_429_after_ten_seconds_without_room(self) -> None:
        self.start(9 * MIB)
        stalled = [self.ask_and_stall(9 * MIB) for _ in range(5)]
        began = time.monotonic()
        self.assertEqual(self.ask(9 * MIB).receive().status, 429)
        self.assertGreaterEqual(time.monotonic() - began, 10)
        for link in stalled:
            link.socket.close()
        self.read(self.ask(9 * MIB), 9 * MIB)

    def test_slow_readers_of_all_sizes_get_each_answer_in_bounded_memory(self) -> None:
        def fetch(reader: int) -> None:
            chance = random.Random(reader)
            for _ in range(5):
                size = 4 * MIB if reader % 2 == 0 else int(2 ** chance.uniform(10, 22))
                link = self.ask_and_stall(size)
                time.sleep(chance.uniform(0, 0.2))
                self.read(link, size)

        self.start(4 * MIB)
        before = self.peak_bytes()
        with ThreadPoolExecutor(48) as readers:
            list(readers.map(fetch, range(48)))
        if "san.so" not in Path(f"/proc/{self.server.pid}/maps").read_text():
            self.assertLess(self.peak_bytes() - before, 100 * MIB)  # a sanitizer keeps freed memory


if __name__ == "__main__":
    main(sys.argv[2:])
