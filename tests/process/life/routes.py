"""What each route must answer: those of a host, and those of `serve`."""
import os
import re
import subprocess
import urllib.parse

import formats
import readers
from checks import Failure, eventually, expect, expect_equal
from deployment import get
from ledger import FOUNDER


def check_list(port, root, known):
    """The answer for an unknown route lists all routes. Returns them."""
    code, body = get(port, root + "unknown")
    expect_equal(code, 404, "the status of an unknown route")
    routes = re.split(", | and ", body.strip().partition("the pages are ")[2])
    if unknown := set(routes) - set(known):
        raise Failure(f"routes.py has no check for the routes {unknown}")
    return routes


def fetch(now, port, path, source, code=200):
    found, body = get(port, path)
    expect_equal(found, code, f"the status of {path}, with the body {body[:200]!r}")
    now.record.exit_status(source, now.condition, found)
    return body


def host_page(now, host):
    fetch(now, host.http_port, "/", "/")
    if host is now.cluster.running()[0]:
        now.show(f"http://127.0.0.1:{host.http_port}/", host.node)


def healthz(now, host):
    expect_equal(fetch(now, host.http_port, "/healthz", "/healthz"), "ok\n", "the body")


def readyz(now, host):
    # While no replica can follow the log, either answer is true.
    if now.condition == "stopped":
        expect(get(host.http_port, "/readyz")[0] in (200, 503), "/readyz has another status")
    else:
        expect_equal(fetch(now, host.http_port, "/readyz", "/readyz"), "ok\n", "the body")


def active(now, host):
    leads = now.condition != "stopped"
    fetch(now, host.http_port, "/active", "/active", 200 if leads else 503)
    codes = [get(host.http_port, f"/active?replica={one.name}")[0] for one in now.cluster.hosts]
    expect_equal((codes.count(200), codes.count(503)), (leads, len(codes) - leads),
                 "the replicas that lead, and the others")


def status(now, host):
    node = formats.json_value(fetch(now, host.http_port, "/status", "/status"))
    [journal] = [one for one in node["journals"] if one["name"] == now.journal_name]
    expect(journal["committed"]["txid"] >= now.txid, journal["committed"])
    expect_equal((node["name"], journal["image_txid"], journal["damage"]),
                 (host.name, now.image_txid, []), "name, image and corruption")
    expect_equal(sorted(one["name"] for one in journal["replicas"]),
                 [one.name for one in now.cluster.running()], "the replicas")
    if not now.cluster.arbiter:
        expect_equal({one["address"] for one in journal["members"]},
                     {one.node for one in now.cluster.hosts}, "the members")
    now.record.json("/status", [node])


def check_metrics(now, source, text):
    samples = formats.metrics(text)
    if now.promtool:
        linted = subprocess.run([now.promtool, "check", "metrics"], input=text, text=True,
                                capture_output=True)
        if linted.returncode != 0:
            raise Failure(f"promtool: {linted.stdout}{linted.stderr}")
    now.record.metrics(source, samples)
    return samples


def metrics(now, host):
    samples = check_metrics(now, "/metrics", fetch(now, host.http_port, "/metrics", "/metrics"))
    values = {one["name"]: one["value"] for one in samples
              if one["labels"] in ({}, {"journal": now.journal_name})}
    names = ["varve_replica_applied_txid"]
    if not now.cluster.store:
        names.append("varve_journal_committed_txid")
        expect_equal(values["varve_journal_image_txid"], now.image_txid, "the image")
    for name in names:
        expect(values.get(name, 0) >= now.txid, f"{name} is {values.get(name)}, below {now.txid}")


HOST_ROUTES = {"/": host_page, "/healthz": healthz, "/readyz": readyz, "/active": active,
               "/status": status, "/metrics": metrics}


def check_hosts(now):
    for host in now.cluster.running():
        for route in check_list(host.http_port, "/", HOST_ROUTES):
            with now.failures.going_on(f"the route {route}"):
                eventually(HOST_ROUTES[route], now, host)


def served_report(now, ask):
    readers.check_report(now, ask()[0])


def served_log(now, ask):
    rows = now.txid - now.recent + 1
    readers.check_log(now, ask(**{"from": now.recent, "rows": rows}), now.recent)


def served_records(now, ask):
    [page] = ask(section="accounts", at=now.txid, rows=50)
    readers.check_accounts(now, page["records"], now.txid)


def served_explain(now, ask):
    readers.check_story(now, ask(key=f"accounts/{FOUNDER}", at=now.txid, rows=500), [FOUNDER])


SERVE_ROUTES = {"report": served_report, "log": served_log, "records": served_records,
                "explain": served_explain}


def check_serve(now, place, variables):
    """`serve` of the program in C++. For that in Java `varve serve` shows all but the state."""
    server = now.cluster.processes.start("serve", *now.history, "serve", place, text=True,
                                         stdout=subprocess.PIPE, env=os.environ | variables)
    try:
        address = server.stdout.readline().strip()
        url = urllib.parse.urlsplit(address)
        expect(url.port, f"serve has printed {address!r}; see serve.log")
        for route in check_list(url.port, url.path, SERVE_ROUTES):
            def ask(route=route, **values):
                path = f"{url.path}{route}?{urllib.parse.urlencode(values)}"
                entries = formats.json_lines(fetch(now, url.port, path, f"serve /{route}"))
                now.record.json(f"serve /{route}", entries)
                return entries
            if now.bank.has_schema or route in ("report", "log"):
                with now.failures.going_on(f"the route /{route} of serve"):
                    SERVE_ROUTES[route](now, ask)
        views = {"view=overview": "Epochs", "view=log": "Written"}
        if now.bank.has_schema:
            views |= {"view=records&section=accounts": FOUNDER,
                      f"view=explain&key=accounts/{FOUNDER}": "How it came to be"}
        for view, text in views.items():
            with now.failures.going_on(f"the page #{view} of serve"):
                now.show(f"{address}#{view}&at={now.txid}", text)
    finally:
        server.kill()
        server.communicate()
