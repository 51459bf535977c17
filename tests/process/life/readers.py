"""What each command that only reads must print, as text, as JSON and as XML."""
import csv
import dataclasses
import re
from collections.abc import Callable
from pathlib import Path

import formats
from checks import PATIENCE_S, expect, expect_equal
from formats import matches
from ledger import ACCOUNTS, FOUNDER


@dataclasses.dataclass
class Reader:
    check: Callable  # gets the Survey, and a function that runs the command and parses its output
    text: Callable | None  # parses the form for people; without it only the exit status counts
    of_the_present: bool  # the answer may lag behind the event, so the check is repeated


READERS = {}


def reads(command, text=None, of_the_present=False):
    def register(check):
        READERS[command] = Reader(check, text, of_the_present)
        return check
    return register


# The present. These commands wait most, so they begin first.

@reads("doctor", matches(r"^(?P<verdict>[a-z]+) +(?P<check>\S+( \S+)?)  "), of_the_present=True)
def doctor(now, ask):
    findings = ask(status=(0, 1))
    problems = {one["check"] for one in findings if one["verdict"] == "problem"}
    expect_equal(ask.status, int(bool(problems)), f"the exit status with the problems {problems}")
    problems -= {"sync", "space", "round trip"}  # those of the machine
    if now.condition == "degraded":
        expect_equal(problems, set() if now.cluster.store else {"node"}, "the problems")
    else:
        expect(findings and bool(problems) == (now.condition == "stopped"), findings)


@reads("ha safe-to-stop", of_the_present=True)
def safe_to_stop(now, ask):
    name, safe = now.cluster.running()[0].name, now.condition == "whole"
    [verdict] = ask(name, "--timeout", PATIENCE_S // 2 if safe else 1, status=int(not safe))
    expect_equal((verdict["safe"], verdict["replicas"]), (safe, [name]), "the verdict")
    expect(verdict["untried"] == [] and bool(verdict["reason"]) != safe, verdict)


def replica_table(text):
    row = r"^(?P<name>\S+) +(?P<role>active|standby|unfit) +\S+ +(?P<applied_txid>\d+) "
    return [{"replicas": matches(row)(text)}]


@reads("ha status", replica_table, of_the_present=True)
def ha_status(now, ask):
    [status] = ask(status=int(now.condition == "stopped"))
    names = [host.name for host in now.cluster.running()]
    roles = ["unfit" if now.condition == "stopped" else "standby" for _ in names]
    if now.condition != "stopped":
        roles[0] = "active"
    expect_equal(sorted(one["name"] for one in status["replicas"]), names, "the replicas")
    expect_equal(sorted(one["role"] for one in status["replicas"]), roles, "the roles")
    expect(all(one["applied_txid"] >= now.txid for one in status["replicas"]), status)
    if ask.form == "--json":
        for one, host in zip(sorted(status["replicas"], key=lambda one: one["name"]),
                             now.cluster.running(), strict=True):
            expect_equal((one["program_version"], one["program_newest"]),
                         (2 if now.ledger.upgrade_txid else 1, host.version), "the versions")


@reads("ha wait-active", matches(r"^(?P<leader>\S+) \S+$"), of_the_present=True)
def wait_active(now, ask):
    if now.condition == "stopped":
        expect_equal(ask("--timeout", 1, status=1), [], "the leaders")
    else:
        [answer] = ask()
        expect(answer["leader"] in [host.name for host in now.cluster.running()], answer)


@reads("journal status", of_the_present=True)
def journal_status(now, ask):
    [status] = ask()
    expect(status["can_serve_writer"], status)
    if now.cluster.store:
        expect(status["committed_txid"] >= now.txid, status)
        return
    expect_equal({node["address"]: node["reachable"] and node["state"] for node in status["nodes"]},
                 {host.node: bool(host.process) and "healthy" for host in now.cluster.hosts},
                 "the nodes")
    expect(all(node["committed_txid"] >= now.txid for node in status["nodes"] if node["reachable"]),
           status)
    if now.condition != "stopped":
        expect_equal(status["survives_failure"], now.condition == "whole", "survives_failure")


@reads("query", matches(r"^txid (?P<txid>\d+) code \d+ (?P<data>.*)"))
def query(now, ask):
    if now.condition == "stopped":
        ask("--timeout", 1, *now.bank.question(FOUNDER), status=1)
        return
    [answer] = ask("--timeout", PATIENCE_S, *now.bank.question(FOUNDER))
    expect(answer["txid"] >= now.txid, f"the answer is from before txid {now.txid}: {answer}")
    expect_equal(int(answer["data"]), now.ledger.balances(answer["txid"])[FOUNDER], "the balance")


def of_live_state(now, ask, *arguments):
    """The bank in Java is a plain state machine, and has no maps."""
    if now.condition == "stopped" or not now.bank.has_schema:
        ask("--timeout", 1, *arguments, status=1, fails_early=True)
    return ask("--timeout", PATIENCE_S, *arguments)


@reads("state list")
def state_list(now, ask):
    [listed] = of_live_state(now, ask)
    expect_equal({one["name"]: one["records"] for one in listed["maps"]}["accounts"],
                 len(now.ledger.balances(listed["txid"])), "the number of accounts")


@reads("state get", formats.json_lines)
def state_get(now, ask):
    [record] = of_live_state(now, ask, "accounts", FOUNDER)
    expect_equal(record["name"], FOUNDER, "the account")


@reads("state cat", formats.json_lines)
def state_cat(now, ask):
    keys = [one["key"] for one in of_live_state(now, ask, "accounts")]
    expect(keys == sorted(keys) and set(keys) >= now.ledger.balances(now.txid).keys(), keys)


# The log.

def check_log(now, entries, first):
    """The entries are the log from that txid on, without a gap."""
    expect_equal(dict(enumerate((one["txid"] for one in entries), first)),
                 {txid: txid for txid in range(first, now.txid + 1)}, "the txids")
    check_transactions(now, entries, first)
    upgrades = [one["txid"] for one in entries if one["kind"] == "program_version"]
    known = now.ledger.upgrade_txid or 0
    expect_equal(upgrades, [known] if first <= known else [], "the upgrades")


def check_transactions(now, entries, first):
    found = {one["txid"]: now.bank.read_transaction(one["transaction"])
             for one in entries if one["kind"] == "data"}
    expect_equal(found, now.ledger.transactions(first, now.txid), "the transactions")


@reads("log cat", formats.transaction_table)
def log_cat(now, ask):
    check_log(now, ask(*now.span), now.first)


@reads("log follow", formats.transaction_table)
@reads("journal follow", formats.transaction_table)
def follow(now, ask):
    check_log(now, ask("--from", now.recent, "--to", now.txid), now.recent)


@reads("log grep", formats.transaction_table)
def log_grep(now, ask):
    word = FOUNDER if now.bank.has_schema else FOUNDER.encode().hex()
    expect_equal([one["txid"] for one in ask(word, *now.span)],
                 sorted(txid for txid, one in now.ledger.transactions(now.first, now.txid).items()
                        if one[0] == FOUNDER), "the operator's deposits")


@reads("log stat")
def log_stat(now, ask):
    kinds = {one["kind"]: one["transactions"]
             for one in ask(*now.span) if one.get("table") == "kinds"}
    expect_equal((kinds["data"], sum(kinds.values())),
                 (len(now.ledger.transactions(now.first, now.txid)), now.txid - now.first + 1),
                 "the transactions")


@reads("log verify")
def log_verify(now, ask):
    # A node that is down cannot be verified.
    is_whole = now.cluster.store or now.condition != "degraded"
    summary = ask(status=int(not is_whole))[-1]
    expect(summary["damage"] == 0 and summary["transactions"] > now.txid - now.first, summary)


@reads("log export", formats.json_lines)
def log_export(now, ask):
    entries = []
    for one in ask("--secrets", "--to", now.txid):
        if "frame" in one:
            kind = one["frame"]
        elif "txid" in one:
            entries.append({"txid": one["txid"], "kind": kind,
                            "transaction": one.get("record", one.get("bytes"))})
    check_log(now, [one for one in entries if now.first <= one["txid"] <= now.txid], now.first)


@reads("log import")
def log_import(now, ask):
    ask(now.log_export, ask.output)
    check_log(now, now.log_at(ask.output), now.first)


@reads("log diff", matches(r"txid (?P<same_to>\d+)"))
def log_diff(now, ask):
    [verdict] = ask(now.cluster.journal, now.backup)
    expect(verdict["same_to"] >= now.txid, verdict)


@reads("journal fetch")
def journal_fetch(now, ask):
    [copy] = ask(now.cluster.journal, ask.output)
    expect(copy["last_txid"] >= now.txid, copy)
    check_log(now, now.log_at(ask.output), now.first)


@reads("backup", matches(r"txids (?P<first_txid>\d+) to (?P<last_txid>\d+)"))
def backup_verify(now, ask):
    span = ask("--verify", now.cluster.journal, now.backup)[0]
    expect(span["first_txid"] <= now.image_txid and span["last_txid"] >= now.txid, span)


# The images. Before the first checkpoint each of these commands fails.

def check_accounts(now, records, txid):
    expect_equal(sorted(map(now.bank.read_record, records)),
                 sorted(now.ledger.balances(txid).items()), f"the accounts at txid {txid}")


def accounts_in(now, entries):
    return [one["record"] for one in entries if one["section"] == now.bank.section]


@reads("image cat", formats.record_table)
def image_cat(now, ask):
    check_accounts(now, accounts_in(now, ask.of_image()), now.image_txid)


@reads("image stat")
def image_stat(now, ask):
    newest = ask.of_image()[-1]
    records = {one["name"]: one["records"] for one in newest["sections"]}
    expect_equal((newest["txid"], records[now.bank.section]),
                 (now.image_txid, len(now.ledger.balances(now.image_txid))), "txid and accounts")


@reads("image verify")
def image_verify(now, ask):
    *images, summary = ask.of_image()
    expect(images and all(one["good"] for one in images), images)
    expect_equal((summary["images"], summary["damaged"]), (len(images), 0), "the summary")


@reads("image get", lambda text: [{"record": formats.json_value(text)}])
def image_get(now, ask):
    [found] = ask.of_image(f"{now.bank.section}/{FOUNDER}", needs_schema=True)
    expect_equal(now.bank.read_record(found["record"]),
                 (FOUNDER, now.ledger.balances(now.image_txid)[FOUNDER]), "the record")


@reads("image check")
def image_check(now, ask):
    if not now.bank.has_schema:
        expect_equal(ask.of_image(), [], "the findings")
        return
    findings = ask.of_image("--rule", "accounts: never balance > 0", status=1)
    expect_equal(len(findings), len(now.ledger.balances(now.image_txid)), "the findings")


@reads("image delimited", lambda text: list(csv.DictReader(text.splitlines(), delimiter="\t")))
def image_delimited(now, ask):
    check_accounts(now, ask.of_image(now.bank.section, needs_schema=True), now.image_txid)


@reads("image distribution")
def image_distribution(now, ask):
    expect_equal(sum(one["count"] for one in ask.of_image(now.bank.section)),
                 len(now.ledger.balances(now.image_txid)), "the accounts")


@reads("image export", formats.json_lines)
def image_export(now, ask):
    head, *entries = ask.of_image("--secrets")
    records = []
    for one in entries:
        if "chunk" in one:
            section = one["section"]
        elif "end" not in one:
            records.append({"section": section, "record": one.get("record", one.get("bytes"))})
    expect_equal(head["txid"], now.image_txid, "the txid")
    check_accounts(now, accounts_in(now, records), now.image_txid)


@reads("image import")
def image_import(now, ask):
    if now.image_txid:
        ask(now.image_export, ask.output)
        check_accounts(now, accounts_in(now, now.image_at(ask.output)), now.image_txid)


@reads("image diff")
def image_diff(now, ask):
    """With the first image of the life."""
    if not now.image_txid:
        return
    first, first_txid = now.first_image
    entries = ask(first, now.cluster.journal, status=int(first_txid != now.image_txid))
    before = set(now.ledger.balances(first_txid).items())
    after = set(now.ledger.balances(now.image_txid).items())
    for change, expected in (("added", after - before), ("removed", before - after)):
        records = accounts_in(now, [one for one in entries if one["change"] == change])
        expect_equal(set(map(now.bank.read_record, records)), expected, f"the {change} records")


# The past. Only the program in C++ has `explain` and `replay` for its state.

def story_table(text):
    change = (r"^txid (?P<txid>\d+) .*\n  (?P<key>\S+) is (?P<change>\w+).*\n(    name .*\n)?"
              r"    balance +(\d+ -> )?(?P<balance>\d+)$")
    return [one | {"key": formats.json_value(f'"{one["key"]}"'), "record": one}
            for one in matches(change)(text)]


def check_story(now, changes, accounts):
    found = {(one["txid"], one["key"]): one["record"]["balance"] for one in changes}
    # After a purge the story begins with the records that are present in the oldest image.
    is_purged = now.first > 1 and changes[0]["change"] in ("present", "there")
    oldest = changes[0]["txid"] if is_purged else 0
    story = [(oldest, account, balance) for account, balance in now.ledger.balances(oldest).items()]
    story += [change for change in now.ledger.history(now.txid) if change[0] > oldest]
    expected = {(txid, f"accounts/{account}"): balance
                for txid, account, balance in story if account in accounts}
    expect_equal(found, expected, "the balance after each change")
    expect_equal(len(changes), len(expected), "the number of changes")


@reads("explain", story_table)
def explain(now, ask):
    accounts = [FOUNDER, ACCOUNTS["desk"]]
    keys = ",".join(f"accounts/{account}" for account in accounts)
    check_story(now, ask.of_history(keys, "--to", now.txid), accounts)


@reads("replay")
def replay(now, ask):
    [image] = ask.of_history("--to", now.txid, "--output", ask.output)
    expect_equal(image["txid"], now.txid, "the txid")
    check_accounts(now, accounts_in(now, now.image_at(ask.output)), now.txid)


def check_report(now, report):
    expect(report["verified"] or now.condition == "degraded", report["findings"])
    first, last = report["epochs"][0]["first_txid"], report["epochs"][-1]["last_txid"]
    expect(last >= now.txid, f"the report ends at txid {last}, before {now.txid}")
    expect_equal(max((one["txid"] for one in report["images"]), default=0), now.image_txid,
                 "the newest image")
    if now.condition != "stopped":
        now.cluster.wait_for_clients(last)
        expect_equal(sum(one["transactions"] for one in report["epochs"]),
                     len(now.ledger.transactions(first, last)), "the transactions")


@reads("report")
def report(now, ask):
    is_whole = now.cluster.store or now.condition != "degraded"
    page = Path(f"{ask.output}.html")
    ask("--output", page, status=int(not is_whole))
    [embedded] = re.findall(r"startReport\((\{.*)\);", page.read_text())
    check_report(now, formats.json_value(embedded))
    now.show(page.resolve().as_uri(), "Epochs")


# The manual.

@reads("manual")
def manual(now, ask):
    expect(any(one["step"] == "doctor" for one in ask("--list")), "the list lacks `doctor`")


@reads("completion")
def completion(now, ask):
    expect(ask("bash"), "there is no completion")
