"""Shows pages in one headless Chromium, by its DevTools protocol on two pipes."""
import json
import os
import select
import shutil
import subprocess
import threading

from checks import PATIENCE_S, Failure, Skip, eventually, expect

FLAGS = ["--headless", "--no-sandbox", "--no-zygote", "--disable-gpu", "--no-first-run",
         "--disable-background-networking", "--disable-component-update", "--disable-sync",
         "--no-proxy-server", "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
         "--remote-debugging-pipe"]

# The pages catch most errors, and show them in place of their content.
CAUGHT_ERRORS = "[...document.querySelectorAll('.banner.warn:not(:has(p))')].map(e => e.innerText)"


class Browser:
    """Any thread may show a page."""

    def __init__(self, processes):
        if not shutil.which("chromium"):
            raise Skip("there is no chromium: scripts/setup --long installs it")
        home = os.path.abspath("browser")
        self.process = processes.start(
            "browser", "sh", "-c", 'exec chromium "$@" 3<&0 4>&1 </dev/null >&2', "sh", *FLAGS,
            f"--user-data-dir={home}", env=os.environ | {"HOME": home}, stdin=subprocess.PIPE,
            stdout=subprocess.PIPE, bufsize=0)
        self.turn = threading.Lock()
        self.received = b""
        self.calls = 0
        self.errors = []
        self.session = {}
        tab = self.call("Target.createTarget", url="about:blank")
        self.session = self.call("Target.attachToTarget", flatten=True, **tab)
        self.call("Runtime.enable")
        self.call("Log.enable")

    def receive(self):
        while b"\0" not in self.received:
            ready, _, _ = select.select([self.process.stdout], [], [], PATIENCE_S)
            more = self.process.stdout.read(1 << 16) if ready else b""
            if not more:
                raise Failure("the browser does not answer; see browser.log")
            self.received += more
        message, self.received = self.received.split(b"\0", 1)
        return json.loads(message)

    def call(self, method, **parameters):
        self.calls += 1
        request = {"id": self.calls, "method": method, "params": parameters} | self.session
        self.process.stdin.write(json.dumps(request).encode() + b"\0")
        while (message := self.receive()).get("id") != self.calls:
            event, details = message.get("method"), message.get("params")
            if event == "Runtime.exceptionThrown":
                self.errors.append(details["exceptionDetails"]["exception"]["description"])
            if event == "Log.entryAdded" and details["entry"]["level"] == "error":
                self.errors.append(details["entry"]["text"])
        expect("result" in message, f"{method}: {message}")
        return message["result"]

    def evaluate(self, script):
        return self.call("Runtime.evaluate", expression=script,
                         returnByValue=True)["result"].get("value")

    def show(self, url, text):
        """Waits until the page shows the text. Fails at its first error."""
        def is_shown():
            shown = self.evaluate("document.body?.innerText") or ""
            if errors := (self.evaluate(CAUGHT_ERRORS) or []) + self.errors:
                raise Failure(f"the browser has an error: {errors[0]}")
            expect(text.lower() in shown.lower(), f"the page lacks {text!r}: {shown}")

        with self.turn:
            self.errors = []
            try:
                self.call("Page.navigate", url=url)
                eventually(is_shown)
            finally:
                self.call("Page.navigate", url="about:blank")
                eventually(lambda: expect(self.evaluate("location.href") == "about:blank",
                                          "the browser stays at the page"))

    def close(self):
        self.session = {}
        self.call("Browser.close")
        self.process.wait(PATIENCE_S)
