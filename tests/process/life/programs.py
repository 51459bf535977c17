"""The programs under test: the tools of Varve, and the bank in C++ or in Java."""
import json
import os
import resource
import shlex
import shutil
import signal
import subprocess
import tempfile
from pathlib import Path

import formats
from checks import PATIENCE_S, Failure, Skip, expect


def prepare_this_process():
    """SIGTERM runs the clean-up. No child writes a core file, or gets the user's settings."""
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    resource.setrlimit(resource.RLIMIT_CORE, (0, 0))
    for name in [name for name in os.environ if name.startswith("VARVE_")]:
        del os.environ[name]


def run(*words, status=0):
    """Returns the standard output and the exit status, which must be `status` or among it."""
    words = [str(word) for word in words]
    line = shlex.join([Path(words[0]).name, *words[1:]])
    try:
        done = subprocess.run(words, stdin=subprocess.DEVNULL, capture_output=True,
                              timeout=PATIENCE_S)
    except subprocess.TimeoutExpired:
        raise Failure(f"`{line}` has not ended within {PATIENCE_S} s") from None
    said = done.stderr.decode(errors="replace")
    if done.returncode not in (0, 1):
        raise Failure(f"`{line}` ended with {done.returncode}: {said.splitlines()[:1]}")
    output = done.stdout.decode()
    expect(done.returncode in (status if isinstance(status, tuple) else (status,)),
           f"`{line}` ended with {done.returncode}, not {status}: {said or output}")
    return output, done.returncode


def find_promtool():
    found = shutil.which("promtool", path=f"{os.environ['PATH']}:{Path.home()}/.cache/varve/bin")
    if not found:
        raise Skip("there is no promtool: scripts/setup --long installs it")
    return found


class Processes:
    """Starts the processes that run in the background, and ends all of them."""

    def __init__(self):
        self.started = []

    def start(self, log, *words, **options):
        with open(f"{log}.log", "a") as file:
            options = {"stdin": subprocess.DEVNULL, "stdout": file, "stderr": file} | options
            process = subprocess.Popen([str(word) for word in words], **options)
        self.started.append(process)
        return process

    def close(self):
        for process in self.started:
            process.kill()
            process.wait()


class Varve:
    """Runs a command of `varve` with --json, and records what it prints."""

    def __init__(self, directory, record):
        self.path = directory / "varve"
        self.journalnode = directory / "journalnode"
        self.record = record
        self.used = set()

    def __call__(self, command, *arguments, status=0):
        self.used.add(command)
        output, _ = run(self.path, *command.split(), "--json", *arguments, status=status)
        entries = formats.json_lines(output)
        self.record.json(f"{command} --json", entries)
        return entries

    def poll(self, command, *arguments):
        """For waits. The answers depend on timing, so they are not recorded."""
        return formats.json_lines(run(self.path, *command.split(), "--json", *arguments)[0])


class CppBank:
    """bank.cc. The viewers know its schema."""
    has_schema = True
    section = "accounts"
    poison = ['{"poison":"arsenic"}']

    def __init__(self, path):
        self.words = [path]

    def deposit(self, account, amount):
        return [json.dumps({"deposit": {"account": account, "amount": amount}})]

    def question(self, account):
        return [json.dumps({"account": account})]

    def read_transaction(self, printed):
        if "poison" in printed:
            return "poison"
        return printed["deposit"]["account"], printed["deposit"]["amount"]

    def read_record(self, printed):
        return printed["name"], int(printed["balance"])


class JavaBank:
    """Bank.java. Its transactions and records are texts, which --json has in hex."""
    has_schema = False
    section = "records"
    poison = ["--text", "poison"]

    def __init__(self, class_path):
        if not all(Path(jar).is_file() for jar in class_path.split(":")):
            raise Skip(f"a jar of {class_path} is missing: java/build makes varve.jar")
        classes = tempfile.mkdtemp(prefix="classes-", dir=".")
        run("javac", "-encoding", "UTF-8", "-Xlint", "-Werror", "-cp", class_path, "-d", classes,
            Path(__file__).with_name("Bank.java"))
        self.words = ["java", "-Xmx128m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1",
                      "-XX:-UsePerfData", "-cp", f"{classes}:{class_path}", "Bank"]

    def deposit(self, account, amount):
        return ["--text", f"{account} {amount}"]

    def question(self, account):
        return ["--text", account]

    def read_transaction(self, printed):
        return "poison" if self.text_of(printed) == "poison" else self.read_record(printed)

    @staticmethod
    def text_of(printed):
        if isinstance(printed, dict):
            return printed["text"]
        return bytes.fromhex(str(printed)).decode()

    def read_record(self, printed):
        account, amount = self.text_of(printed).split()
        return account, int(amount)
