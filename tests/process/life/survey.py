"""Runs every command that only reads, in each of its forms, and asks every route."""
import concurrent.futures
import dataclasses
import json
import re
import shutil
from pathlib import Path

import formats
import routes
from checks import eventually, expect_equal
from programs import run
from readers import READERS

# A command is in READERS, or is `serve`, or stands in one of these two lists.
IN_THE_STORY = {
    "cluster init", "cluster client", "cluster renew", "cluster add", "cluster remove", "submit",
    "journal format", "journal add", "journal remove", "ha checkpoint", "ha transfer",
    "ha finalize-upgrade", "ha skip", "restore", "cluster revoke"}
# These change a cluster too, or make one of their own. Other tests run them.
NOT_IN_THE_STORY = {
    "cluster change-ca", "cluster edit", "journal fence", "journal replace", "journal check",
    "ha pause", "ha resume", "ha set", "recover", "rm", "demo", "bench", "call",
    "journal close",
    "state follow"}  # it only reads, but never ends

PARSERS = {"--json": formats.json_lines, "--xml": formats.xml_entries}


def commands_of_help(varve, words=()):
    """Yields each command with its forms: "" for text, "--json" and "--xml"."""
    if " ".join(words) in IN_THE_STORY | NOT_IN_THE_STORY:
        yield " ".join(words), []
        return
    text, _ = run(varve.path, *words, "--help")
    if not re.search(r"^Usage: .*SUBCOMMAND", text, re.MULTILINE):
        offered = [form for form in PARSERS if re.search(rf"^  {form}\b", text, re.MULTILINE)]
        yield " ".join(words), ["", *offered]
        return
    for word in re.findall(r"^  ([a-z][a-z-]*)  ", text, re.MULTILINE):
        yield from commands_of_help(varve, (*words, word))


class NothingToCompare(Exception):
    """The command has ended as it must, and its output has no entries for the check."""


class Question:
    """One command in one form. A call runs it, and returns the entries of its output."""

    def __init__(self, survey, command, form):
        self.survey, self.command, self.form = survey, command, form
        self.name = f"{command} {form}".strip()
        self.output = survey.scratch / self.name.replace(" ", "_")  # for a file that it writes
        self.status = None

    def __call__(self, *arguments, status=0, program=None, fails_early=False):
        survey = self.survey
        words = [*(program or [survey.varve.path]), *self.command.split(), *self.form.split()]
        output, self.status = run(*words, *arguments, status=status)
        survey.record.exit_status(self.command, survey.condition, self.status)
        parse = PARSERS.get(self.form, READERS[self.command].text)
        if not parse or fails_early and not output:
            raise NothingToCompare
        if self.form == "--json":  # the lines before a malformed one are recorded too
            survey.record.json(self.name, map(formats.json_value, formats.lines_of(output)))
        entries = parse(output)
        if fails_early:
            raise NothingToCompare
        return entries

    def of_image(self, *arguments, status=0, needs_schema=False):
        if self.survey.image_txid and (self.survey.bank.has_schema or not needs_schema):
            return self(*arguments, status=status)
        return self(*arguments, status=1, fails_early=True)

    def of_history(self, *arguments):
        if self.survey.bank.has_schema:
            return self(*arguments, program=self.survey.history)
        return self(*arguments, status=1, fails_early=True)


class Survey:
    """The readers get it as `now`: it has the fields of the Moment after the last event."""

    def __init__(self, cluster, browser, promtool):
        self.cluster, self.browser, self.promtool = cluster, browser, promtool
        self.varve, self.bank, self.ledger = cluster.varve, cluster.bank, cluster.ledger
        self.record, self.failures = cluster.varve.record, cluster.failures
        self.history = [*self.bank.words, "history"] if self.bank.has_schema else [self.varve.path]
        self.scratch = Path("scratch")
        self.backup = self.scratch / "backup"
        self.log_export = self.scratch / "log.json"
        self.image_export = self.scratch / "image.json"
        self.first_image = None  # its directory and its txid
        self.forms = dict(commands_of_help(self.varve))
        with self.failures.going_on("the test knows each command of --help"):
            known = READERS.keys() | IN_THE_STORY | NOT_IN_THE_STORY | {"serve"}
            expect_equal(sorted(self.forms.keys() - known), [], "commands that survey.py lacks")
            expect_equal(sorted(known - self.forms.keys() - {"demo", "bench"}), [],
                         "commands that --help lacks")

    def log_at(self, place):
        output, _ = run(self.varve.path, "log", "cat", *self.span, place)
        return formats.transaction_table(output)

    def image_at(self, place):
        return formats.record_table(run(self.varve.path, "image", "cat", place)[0])

    def show(self, url, text):
        if self.browser:
            self.browser.show(url, text)

    def make_copies(self):
        """Some readers need a second place, or an export."""
        varve = self.varve
        varve("backup", self.cluster.journal, self.backup)
        run(varve.path, "log", "export", "--secrets", "--output", self.log_export, self.backup)
        if not self.image_txid:
            return
        run(varve.path, "image", "export", "--secrets", "--output", self.image_export, self.backup)
        if not self.first_image:
            self.first_image = shutil.copytree(self.backup, "first"), self.image_txid

    def read(self, command, form):
        reader, question = READERS[command], Question(self, command, form)
        try:
            if reader.of_the_present:
                eventually(reader.check, self, question)
            else:
                reader.check(self, question)
        except NothingToCompare:
            pass

    def read_metrics_of_ha_status(self):
        output, _ = run(self.varve.path, "ha", "status", "--metrics")
        samples = routes.check_metrics(self, "ha status --metrics", output)
        expect_equal([one["value"] for one in samples
                      if one["name"] == "varve_journal_writer_connected"],
                     [self.condition != "stopped"], "varve_journal_writer_connected")
        if self.condition != "stopped":
            output, _ = run(self.varve.path, "ha", "status", "--json", status=(0, 1))
            status = json.loads(output)
            expect_equal({one["labels"]["replica"]: one["value"] for one in samples
                          if one["name"] == "varve_journal_replica_fit"},
                         {one["name"]: int(one["role"] != "unfit") for one in status["replicas"]},
                         "varve_journal_replica_fit")

    def run(self, moment, with_xml):
        self.first, self.txid, self.image_txid, self.condition = dataclasses.astuple(moment)
        self.span = ["--from", self.first, "--to", self.txid]
        self.recent = max(self.first, self.txid - 49)
        self.journal_name = self.cluster.journal.rsplit("/", 1)[1]
        self.scratch.mkdir()
        with self.failures.going_on("a backup and its exports"):
            self.make_copies()

        def check(name, function, *arguments):
            with self.failures.going_on(name):
                function(*arguments)

        with concurrent.futures.ThreadPoolExecutor(4) as pool:
            checks = [(f"varve {command} {form}".strip(), self.read, command, form)
                      for command in READERS for form in self.forms.get(command, [])
                      if with_xml or form != "--xml"]
            checks += [("varve ha status --metrics", eventually, self.read_metrics_of_ha_status),
                       ("the routes of a host", routes.check_hosts, self),
                       ("varve serve", routes.check_serve, self, self.cluster.journal, {}),
                       ("varve serve of a backup, without TLS", routes.check_serve, self,
                        self.backup, {"VARVE_PROFILE": ""})]
            list(pool.map(lambda one: check(*one), checks))
        shutil.rmtree(self.scratch)
        self.cluster.check_processes()
