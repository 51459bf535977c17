#!/usr/bin/env -S python3 -B
"""waits_test.py [CASE]...: both clients against servers that hang, trickle or say too much."""
import asyncio
import contextlib
import http.server
import itertools
import math
import os
import queue
import signal
import socket
import sys
import threading
import unittest
import warnings
from concurrent.futures import Future
from unittest import mock

from harness import PATIENCE_S, main  # it finds the package

import varve

LONG_S = 10 * PATIENCE_S  # a case fails before any timeout of this length
HEAD = b"HTTP/1.1 200 OK\r\nVarve-Journal: j\r\nVarve-Lineage: 0\r\n"
CONTINUE = b"HTTP/1.1 100 Continue\r\n\r\n"


def whole(body=b'{"txid":1,"code":0,"tag":"t"}', head=HEAD):
    return [head + b"Content-Length: %d\r\n\r\n" % len(body) + body]


def refusal(status):
    return whole(b'{"error":"e","text":"no","may_have_taken_effect":false}',
                 b"HTTP/1.1 %d No\r\n" % status)


def endless(start, piece):
    return itertools.chain([start], itertools.repeat(piece))


def in_thread(function, *arguments):
    """The thread is a daemon, so a function that hangs fails only its own case."""
    def run():
        try:
            result.set_result(function(*arguments))
        except BaseException as error:
            result.set_exception(error)
    result = Future()
    threading.Thread(target=run, daemon=True).start()
    return result


class Server(http.server.ThreadingHTTPServer):
    """Sends the pieces of the next of `responses`. After the last response it is silent."""

    class Handler(http.server.BaseHTTPRequestHandler):
        protocol_version = "HTTP/1.1"

        def respond(self):
            self.body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
            if self.path == "/v1/openapi.json":
                self.wfile.write(*whole(b"{}"))
                return
            self.server.requests.append(self)
            with contextlib.suppress(OSError):
                if not self.server.responses:
                    self.server.events.put("held")
                    self.rfile.read()
                    self.server.events.put("left")
                    return
                for piece in self.server.responses.pop(0):
                    self.wfile.write(piece)
                    if self.server.stops.wait(0.01):
                        return

        do_GET = do_POST = respond

    def __init__(self, responses):
        super().__init__(("127.0.0.1", 0), self.Handler)
        self.responses, self.requests = list(responses), []
        self.events, self.stops = queue.Queue(), threading.Event()
        self.address = f"127.0.0.1:{self.server_port}"
        threading.Thread(target=self.serve_forever, args=[0.02], daemon=True).start()

    def handle_error(self, *_):
        """A client may leave at any time."""


class WithServers(unittest.TestCase):
    def server(self, *responses):
        server = self.enterContext(Server(responses))
        self.addCleanup(server.shutdown)
        self.addCleanup(server.stops.set)
        return server

    def client(self, *servers, **options):
        options = {"patience_s": LONG_S, "attempt_s": LONG_S} | options
        client = self.kind([getattr(one, "address", one) for one in servers], **options)
        self.addCleanup(client.close)
        return client

    def expect(self, server, event):
        self.assertEqual(server.events.get(timeout=PATIENCE_S), event)

    def error_of(self, begun, kind):
        self.assertIsInstance(error := begun.exception(PATIENCE_S), kind)
        return error


class EachClient:
    """begin() starts a method, and follow() reads an iterator to its end. Both give a Future."""

    def test_close_ends_a_request_and_says_whether_it_may_have_taken_effect(self):
        for method, may in ("submit", True), ("call", True), ("query", False):
            client = self.client(server := self.server())
            begun = self.begin(getattr(client, method), {})
            self.expect(server, "held")
            client.close()
            self.assertIs(self.error_of(begun, varve.Closed).may_have_taken_effect, may)
            self.expect(server, "left")

    def test_close_ends_each_watch(self):
        client, watches = self.client(server := self.server()), []
        for _ in range(3):
            server.responses.append(whole())
            watches.append(self.follow(client.watch({})))
            self.expect(server, "held")
        client.close()
        for watch in watches:
            self.error_of(watch, varve.Closed)

    def test_close_ends_a_lookup_that_hangs(self):
        asked, answers = threading.Event(), threading.Event()
        self.addCleanup(answers.set)

        def getaddrinfo(*_, flags=0, **__):
            if not flags:
                asked.set()
                answers.wait()
            raise socket.gaierror("no such name")

        with mock.patch("socket.getaddrinfo", getaddrinfo):
            begun = self.begin((client := self.client("localhost:1")).submit, {})
            self.assertTrue(asked.wait(PATIENCE_S))
            client.close()
            self.assertFalse(self.error_of(begun, varve.Closed).may_have_taken_effect)
            answers.set()
            for thread in threading.enumerate():
                if thread.name == "varve-lookup":
                    thread.join()

    def test_close_is_final(self):
        client = self.client(server := self.server(whole(), whole()))
        self.begin(client.submit, {}).result(PATIENCE_S)
        client.close()
        client.close()
        for begun in self.begin(client.submit, {}), self.follow(client.watch({})):
            self.assertFalse(self.error_of(begun, varve.Closed).may_have_taken_effect)
        self.assertEqual(len(server.requests), 1)

    def test_it_resolves_a_name(self):
        client = self.client(f"localhost:{self.server(whole()).server_port}")
        self.assertEqual(self.begin(client.query, {}).result(PATIENCE_S).txid, 1)

    def test_it_leaves_a_response_that_trickles_for_the_next_server(self):
        trickles = (endless(b"HTTP/1.1 200 ", b"O"), endless(HEAD + b"Long: ", b"x"),
                    endless(HEAD + b"Content-Length: 1000000\r\n\r\n", b"x"),
                    endless(HEAD + b"Transfer-Encoding: chunked\r\n\r\n", b"1\r\nx\r\n"),
                    endless(b"", CONTINUE))
        clients = [self.client(self.server(one), self.server(whole()), attempt_s=2)
                   for one in trickles]
        for begun in [self.begin(client.submit, {}) for client in clients]:
            self.assertEqual(begun.result(PATIENCE_S).txid, 1)

    def test_a_body_that_keeps_the_pace_ends_with_the_patience(self):
        server = self.server(endless(HEAD + b"\r\n", bytes(4096)))
        begun = self.begin(self.client(server, patience_s=0, attempt_s=2).query, {})
        self.assertIn("timed out", str(self.error_of(begun, varve.Unavailable)))

    def test_it_refuses_a_response_above_its_limit(self):
        for response in ([HEAD + b"Content-Length: 100001\r\n\r\n"],
                         endless(HEAD + b"\r\n", bytes(30_000))):
            client = self.client(self.server(response), response_bytes_max=100_000)
            error = self.error_of(self.begin(client.submit, {}), varve.Refused)
            self.assertIn("response_bytes_max", str(error))
            self.assertTrue(error.may_have_taken_effect)

    def test_it_leaves_a_server_that_speaks_no_http_of_varve(self):
        for response in ([b"SSH-2.0\r\n\r\n"], endless(HEAD + b"Long: ", b"x" * 30_000),
                         [b"HTTP/1.1 200 OK\r\nContent-Length: 999999999999\r\n\r\n"]):
            client = self.client(self.server(response), self.server(whole()))
            self.assertEqual(self.begin(client.query, {}).result(PATIENCE_S).txid, 1)

    def test_it_takes_no_surplus_bytes_for_the_next_response(self):
        server = self.server([whole()[0] + whole(b'{"txid":2,"code":0}')[0]], whole())
        client = self.client(server)
        for _ in range(2):
            self.assertEqual(self.begin(client.query, {}).result(PATIENCE_S).txid, 1)

    def test_a_reader_of_changes_passes_an_old_server_and_an_expired_cursor(self):
        batch = b'{"starts_over":false,"transactions":[],"cursor":"b","txid":7,"exact":true}'
        servers = [self.server(refusal(410), refusal(410)), self.server(refusal(404), refusal(404)),
                   self.server(refusal(503), whole(batch))]
        changes = self.client(*servers).changes("a")
        self.assertEqual(self.begin(self.next, changes).result(PATIENCE_S).txid, 7)
        self.assertEqual([len(server.requests) for server in servers], [2, 2, 2])

    def test_keep_lease_has_no_end_of_patience_and_ends_at_another_code(self):
        server = self.server(whole(), refusal(503), refusal(503), whole(),
                             whole(b'{"txid":1,"code":1}'))
        renewals = self.client(server, patience_s=0).keep_lease({}, LONG_S, every_s=0.01)
        self.assertEqual([one.code for one in self.follow(renewals).result(PATIENCE_S)], [0, 0])

    def test_keep_lease_leaves_a_silent_server_within_the_lease(self):
        client = self.client(self.server(), self.server(whole(b'{"txid":1,"code":1}')))
        self.assertEqual(self.follow(client.keep_lease({}, 8)).result(PATIENCE_S), [])

    def test_close_ends_the_pause_of_keep_lease(self):
        client = self.client(self.server(whole()))
        renewals = client.keep_lease({}, 1e9)
        self.assertEqual(self.begin(self.next, renewals).result(PATIENCE_S).code, 0)
        pausing = self.follow(renewals)
        self.assertRaises(TimeoutError, pausing.result, 0.2)
        client.close()
        self.error_of(pausing, varve.Closed)

    def test_keep_lease_refuses_times_that_keep_no_lease(self):
        client = self.client(self.server())
        for lease_s, every_s in (0, None), (math.inf, 1), (math.nan, None), (1, 1), (1, 0):
            self.assertRaises(ValueError, client.keep_lease, {}, lease_s, every_s=every_s)

    def check_that_no_write_follows_under_the_name(self, server, client):
        self.expect(server, "left")
        server.responses.append(whole())
        self.begin(client.submit, "third").result(PATIENCE_S)
        first, second, third = ((one.headers["Varve-Client"], one.headers["Varve-Number"])
                                for one in server.requests)
        self.assertEqual((second, third[1]), ((first[0], "2"), "1"))
        self.assertNotEqual(third[0], first[0])


class Blocking(EachClient, WithServers):
    kind, next = varve.Client, staticmethod(next)
    begin = staticmethod(in_thread)

    def follow(self, items):
        return in_thread(list, items)

    def on_signal(self, server, handler):
        """The handler runs in this thread, once the server holds a request."""
        def send():
            self.expect(server, "held")
            while not handled.wait(0.1):  # a signal right before poll() would go unseen
                signal.pthread_kill(threading.main_thread().ident, signal.SIGUSR1)

        def handle(*_):
            if not handled.is_set():
                handled.set()
                handler()

        handled = threading.Event()
        signal.signal(signal.SIGUSR1, handle)
        in_thread(send)

    def test_close_ends_a_request_of_a_process_that_can_open_no_further_file(self):
        client = self.client(server := self.server())
        with mock.patch("socket.socketpair", side_effect=OSError("too many open files")):
            begun = self.begin(client.query, {})
            self.expect(server, "held")
            client.close()
            self.error_of(begun, varve.Closed)

    def test_a_signal_handler_may_close_it(self):
        client = self.client(server := self.server())
        self.on_signal(server, client.close)
        self.assertRaises(varve.Closed, client.query, {})

    def test_the_number_of_an_interrupted_write_gets_no_other_body(self):
        client = self.client(server := self.server(whole()))
        client.submit("first")
        self.on_signal(server, sys.exit)
        self.assertRaises(SystemExit, client.submit, "second")
        self.check_that_no_write_follows_under_the_name(server, client)

    def test_a_child_that_closes_it_leaves_the_parent_alone(self):
        client = self.client(server := self.server(whole(), whole(), whole()))
        client.query({})
        with warnings.catch_warnings(action="ignore", category=DeprecationWarning):
            child = os.fork()
        if child == 0:
            try:
                client.query({})
                client.close()
                os._exit(0)
            finally:
                os._exit(1)
        self.assertEqual(os.waitpid(child, 0)[1], 0)
        client.query({})
        before, of_child, after = (one.client_address for one in server.requests)
        self.assertEqual(before, after)
        self.assertNotEqual(before, of_child)


class OfAsyncio(EachClient, WithServers):
    next = staticmethod(anext)

    def setUp(self):
        self.kind, self.loop = varve.AsyncClient, asyncio.new_event_loop()
        running = in_thread(self.loop.run_forever)
        self.addCleanup(self.loop.close)
        self.addCleanup(running.result, PATIENCE_S)
        self.addCleanup(self.loop.call_soon_threadsafe, self.loop.stop)

    def begin(self, method, *arguments):
        async def run():
            return await method(*arguments)
        return asyncio.run_coroutine_threadsafe(run(), self.loop)

    def follow(self, items):
        async def read():
            return [one async for one in items]
        return self.begin(read)

    def test_the_number_of_a_cancelled_write_gets_no_other_body(self):
        client = self.client(server := self.server(whole()))
        self.begin(client.submit, "first").result(PATIENCE_S)
        begun = self.begin(client.submit, "second")
        self.expect(server, "held")
        begun.cancel()
        self.check_that_no_write_follows_under_the_name(server, client)

    def test_a_cancel_ends_a_watch_and_leaves_the_client_open(self):
        client = self.client(server := self.server(whole()))
        watch = self.follow(client.watch({}))
        self.expect(server, "held")
        watch.cancel()
        self.expect(server, "left")
        server.responses.append(whole())
        self.assertEqual(self.begin(client.query, {}).result(PATIENCE_S).txid, 1)


if __name__ == "__main__":
    main(sys.argv[1:])
