"""The columns of faults.py: the tools that tell of health, and what each tool must show."""
import contextlib
import dataclasses
import enum
import functools
import json
import re
import subprocess
import tempfile
from collections.abc import Callable
from pathlib import Path
from typing import Any

import formats
from checks import PATIENCE_S, Failure, Mismatch, expect
from deployment import get
from programs import find_promtool, run
from ward import File, Host, Ward

SCRAPE_TIMEOUT_S = 10  # the default of Prometheus
RULES = Path(__file__).resolve().parents[3] / "packaging/varve-alerts.yml"
# These rules compare a txid with its past. A single scrape of a busy journal would fire them.
RULES_OF_PROGRESS = {"VarveCommitsStandStill", "VarveStandbyBehind"}


class Harm(enum.Flag):
    """What a fault does. Each column names the harms that it must show."""
    NONE = 0
    OWN = enum.auto()  # the victim's node knows that it takes no appends
    NODE = enum.auto()  # the others cannot count on that node
    REPLICA = enum.auto()  # the victim's replica cannot lead
    WRITES = enum.auto()  # the journal takes no writes
    STORE = enum.auto()  # nobody can read the journal
    PORT = enum.auto()  # a client is not served at the victim
    SHARE = enum.auto()  # the victim's node stores, and the journal could not rely on it alone
    HANG = enum.auto()  # only a restart can help the victim
    # The journal and all its hosts still work with these:
    SPACE = enum.auto()
    MEMORY = enum.auto()
    CHECKPOINT = enum.auto()
    ARBITER = enum.auto()


OUTAGES = Harm.OWN | Harm.NODE | Harm.REPLICA | Harm.WRITES | Harm.STORE | Harm.PORT | Harm.SHARE


@dataclasses.dataclass
class Column:
    name: str
    shows: Harm
    is_content: Callable[[Any], object]  # gets the tool's answer


@dataclasses.dataclass
class Tool:
    """One answer of the tool serves all its columns."""
    ask: Callable[[], Any]
    columns: list[Column]

    def objections(self) -> dict[str, Any]:
        """The columns that are not content, each with the answer."""
        answer = self.ask()
        return {one.name: answer for one in self.columns if not one.is_content(answer)}


@dataclasses.dataclass
class Said:
    """What a command has printed with --json."""
    entries: list[Any]
    has_succeeded: bool

    def get(self, key: str) -> Any:
        """Of the only entry. A command that reaches nothing may print no entry."""
        return self.entries[0].get(key) if self.entries else None


def command(ward: Ward, words: str) -> Said:
    output, status = run(ward.bin / "varve", *words.split(), "--json", status=(0, 1))
    return Said(formats.json_lines(output), status == 0)


def page(port: int, path: str) -> str | None:
    """The body, or None unless the status is 200."""
    with contextlib.suppress(Mismatch):
        code, body = get(port, path, SCRAPE_TIMEOUT_S)
        return body if code == 200 else None
    return None


def metric(port: int, name: str) -> float:
    samples = formats.metrics(page(port, "/metrics") or "")
    return next((one["value"] for one in samples if one["name"] == name), 0)


def journal_on_page(host: Host) -> Any:
    body = page(host.node_page, "/status")
    expect(body, f"{host.name} has no status")
    journals = formats.json_value(body)["journals"]
    expect(journals, f"{host.name} has no journal")
    return journals[0]


def scrape(ward: Ward) -> dict[str, str | None]:
    """The metrics of each target that monitoring.md names."""
    ports = {port for host in ward.hosts for port in (host.node_page, host.replica_page)}
    targets = {str(port): page(port, "/metrics") for port in ports}
    if not ward.has_nodes and not isinstance(ward, File):
        targets["textfile"], _ = run(ward.bin / "varve", "ha", "status", "--metrics", status=(0, 1))
    return targets


def alerts(ward: Ward) -> set[str]:
    """The alerts that fire when the metrics stay for an hour as they are now."""
    targets = scrape(ward)
    series = []
    for instance, text in targets.items():
        for sample in formats.metrics(text or ""):
            labels = sample["labels"] | {"job": "varve", "instance": instance}
            pairs = ",".join(f'{key}="{value}"' for key, value in labels.items())
            series.append({"series": f"{sample['name']}{{{pairs}}}",
                           "values": " ".join([repr(sample["value"])] * 13)})
    # promtool only tests expectations. It is told to expect no alert, and prints those that fire.
    question = {"expr": 'count by (alertname) (ALERTS{alertstate="firing"})', "eval_time": "1h"}
    test = {"interval": "5m", "input_series": series, "promql_expr_test": [question]}
    with tempfile.NamedTemporaryFile("w", dir=".") as file:
        json.dump({"rule_files": [str(RULES)], "evaluation_interval": "5m", "tests": [test]}, file)
        file.flush()
        done = subprocess.run([find_promtool(), "test", "rules", file.name], text=True,
                              capture_output=True, timeout=PATIENCE_S)
    firing = set(re.findall(r'alertname="(\w+)"', done.stdout + done.stderr))
    if done.returncode != 0 and not firing:
        raise Failure(f"promtool has failed: {done.stdout}{done.stderr}")
    # The manual asks for an alert on Prometheus's own `up` too.
    return firing - RULES_OF_PROGRESS | ({"up"} if None in targets.values() else set())


def can_lead(replicas: list[Any] | None, name: str) -> bool:
    return any(one["name"] == name and (one.get("active") or one.get("role") == "active"
                                        or one["can_take_over"]) for one in replicas or [])


def pages(ward: Ward, victim: Host, witness: Host) -> list[Tool]:
    def answer(name: str, shows: Harm, ask: Callable[..., object], *arguments: object) -> Tool:
        return Tool(functools.partial(ask, *arguments), [Column(name, shows, bool)])

    of_replica, of_node = Harm.REPLICA | Harm.WRITES | Harm.PORT, Harm.OWN | Harm.SHARE
    tools = [
        answer("/healthz", Harm.HANG, page, victim.replica_page, "/healthz"),
        answer("/readyz of the replica", of_replica, page, victim.replica_page, "/readyz"),
        answer("replica_ready", of_replica, metric, victim.replica_page, "varve_replica_ready")]
    if not ward.has_nodes:
        return tools
    return tools + [
        answer("/readyz of the node", of_node, page, victim.node_page, "/readyz"),
        answer("node_ready", of_node, metric, victim.node_page, "varve_journal_node_ready"),
        answer("survives_failure", Harm.NODE | Harm.ARBITER, metric, witness.node_page,
               "varve_journal_survives_failure"),
        Tool(lambda: journal_on_page(witness), [
            Column("/status on the node", Harm.NODE | Harm.ARBITER,
                   lambda journal: journal["survives_failure"]),
            Column("/status on the replica", Harm.REPLICA,
                   lambda journal: can_lead(journal["replicas"], victim.name))])]


def journal_status(ward: Ward, victim: Host) -> Tool:
    columns = [Column("journal status", Harm.STORE, lambda said: said.has_succeeded)]
    if ward.has_nodes:
        columns += [
            Column("journal status on the node", Harm.NODE, lambda said: any(
                node["address"] == victim.node and node["state"] == "healthy"
                for node in said.get("nodes"))),
            Column("journal status on a failure", Harm.NODE | Harm.ARBITER,
                   lambda said: said.get("survives_failure"))]
    return Tool(lambda: command(ward, "journal status"), columns)


def ha_status(ward: Ward, victim: Host) -> Tool:
    def lacks(word: str) -> Callable[[Said], bool]:
        return lambda said: not any(word in problem for one in said.get("replicas") or []
                                    for problem in one["health"]["problems"])

    def takes_writes(said: Said) -> bool:
        return (said.has_succeeded and lacks("writes_refused")(said)
                and not any(one["problem"] for one in said.get("replicas")))

    columns = [
        Column("ha status", Harm.WRITES, takes_writes),
        Column("ha status on the port", Harm.PORT, lacks("not_reached")),
        Column("ha status on space", Harm.SPACE, lacks("disk")),
        Column("ha status on memory", Harm.MEMORY, lacks("memory")),
        Column("ha status on the replica", Harm.REPLICA,
               lambda said: can_lead(said.get("replicas"), victim.name)),
        Column("ha status on checkpoints", Harm.CHECKPOINT, lambda said: (
            said.has_succeeded and said.get("background")["checkpoint"]["state"] != "failing"))]
    if ward.has_nodes:
        columns.append(Column("ha status on the node", Harm.NODE | Harm.ARBITER,
                              lambda said: said.get("survives_failure")))
    return Tool(lambda: command(ward, "ha status"), columns)


def doctor(ward: Ward, victim: Host) -> Tool:
    def approves(check: str, subject: str) -> Callable[[Said], bool]:
        return lambda said: {one["verdict"] for one in said.entries
                             if one["check"] == check and one["subject"] == subject} == {"ok"}

    def has_no_warning(check: str) -> Callable[[Said], bool]:
        return lambda said: not any(one["check"] == check and one["verdict"] != "ok"
                                    for one in said.entries)

    columns = [
        Column("doctor", Harm.WRITES, lambda said: said.has_succeeded),
        Column("doctor on the replica", Harm.REPLICA, approves("replica", victim.name)),
        Column("doctor on the port", Harm.PORT, has_no_warning("client")),
        Column("doctor on space", Harm.SPACE, has_no_warning("space")),
        Column("doctor on memory", Harm.MEMORY, has_no_warning("memory")),
        Column("doctor on checkpoints", Harm.CHECKPOINT, has_no_warning("checkpoint")),
        Column("doctor on the arbiter", Harm.ARBITER, has_no_warning("arbiter"))]
    if ward.has_nodes:
        columns.append(Column("doctor on the node", Harm.NODE | Harm.SHARE,
                              approves("node", victim.node)))
    return Tool(lambda: command(ward, "doctor"), columns)


def alert_rules(ward: Ward) -> Tool:
    def lacks(word: str) -> Callable[[set[str]], bool]:
        return lambda firing: not any(word in name for name in firing)

    columns = [
        Column("alerts", OUTAGES, lambda firing: not firing),
        Column("alerts on the hang", Harm.HANG, lacks("Hangs")),
        Column("alerts on space", Harm.SPACE, lacks("Disk")),
        Column("alerts on memory", Harm.MEMORY, lacks("Memory")),
        Column("alerts on checkpoints", Harm.CHECKPOINT, lacks("BackgroundWork")),
        Column("alerts on the arbiter", Harm.ARBITER, lacks("NoFailureSurvived"))]
    if ward.size == 2:
        columns.append(Column("alerts on the standby", Harm.REPLICA, lacks("NoStandby")))
    return Tool(lambda: alerts(ward), columns)


def tools(ward: Ward, victim: Host, witness: Host) -> list[Tool]:
    """All tools of this kind of journal. The witness is a host without the fault."""
    found = [*pages(ward, victim, witness), ha_status(ward, victim), doctor(ward, victim),
             alert_rules(ward)]
    # `journal status` refuses file://, and names `log stat`, which says nothing of health.
    return found if isinstance(ward, File) else [*found, journal_status(ward, victim)]
