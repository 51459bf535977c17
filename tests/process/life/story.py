"""The events of a life. Each one follows a page of docs/operating/ or docs/programming/."""
import os
import socket
import ssl
from pathlib import Path

import formats
import keys
from checks import PATIENCE_S, Failure, Mismatch, eventually, expect, expect_equal
from deployment import HOSTS, PROFILE, point_at
from ledger import ACCOUNTS
from programs import run


def start(cluster):
    varve = cluster.varve
    names = HOSTS[:cluster.size]
    cluster.founding_varve("cluster init", "--program", "bank", *names)
    cluster.founding_varve("cluster client", "--read", "--write", *ACCOUNTS)
    os.environ["VARVE_PROFILE"] = str(PROFILE.resolve())
    for name in names:
        cluster.install(name)
    if cluster.store:
        point_at(f"{cluster.store}/main")
    cluster.start_stopped_hosts()
    if cluster.store:
        varve("journal format")
    else:
        # A busy machine must cause no election. The failover after a kill takes no longer.
        varve("journal format", "--election-timeout", "10s", "--timeout", PATIENCE_S)
    cluster.start_clients()
    cluster.leader()
    cluster.deposit_as_operator(1)


def checkpoint(cluster):
    before = cluster.wait_for_deposits()
    cluster.varve("ha checkpoint")
    cluster.newest_image(at_least=before)


def kill(cluster):
    """The leader stays down until the next event."""
    leader = cluster.leader()
    leader.kill()
    cluster.varve("ha wait-active", "--not", leader.name, "--timeout", PATIENCE_S)


def transfer(cluster):
    leader = cluster.leader()
    heir = next(host for host in cluster.hosts if host is not leader)
    [answer] = eventually(cluster.varve, "ha transfer", "--to", heir.name)
    expect_equal(answer["leader"], heir.name, "the leader that the transfer names")
    expect_equal(cluster.leader().name, heir.name, "the leader after the transfer")


def restart(cluster, host):
    if cluster.leader() is host:
        transfer(cluster)
    cluster.varve("ha safe-to-stop", "--timeout", PATIENCE_S, host.name)
    host.stop()
    cluster.start(host)


def restart_all(cluster):
    for host in cluster.hosts:
        restart(cluster, host)
    keys.expect_refusals(cluster)


def upgrade(cluster):
    """The leader gets version 2 last."""
    leader = cluster.leader()
    for host in cluster.hosts:
        if host is not leader:
            host.version = 2
            restart(cluster, host)
    if cluster.leader() is leader:
        with cluster.failures.going_on("ha finalize-upgrade refuses while the leader is older"):
            cluster.varve("ha finalize-upgrade", status=1)
    leader.version = 2
    restart(cluster, leader)


def txid_of_kind(cluster, kind):
    """Waits for the one record of that kind in the log."""
    def find():
        output, _ = run(cluster.varve.path, "log", "cat", "--where", f"kind = {kind}")
        found = formats.transaction_table(output)
        expect_equal(len(found), 1, f"the records of the kind {kind}")
        return found[0]["txid"]
    return eventually(find)


def finalize(cluster):
    cluster.leader()
    cluster.varve("ha finalize-upgrade")
    cluster.ledger.upgrade_txid = txid_of_kind(cluster, "program_version")
    cluster.newest_image(at_least=cluster.ledger.upgrade_txid)


def poison(cluster):
    """Every replica throws at one transaction. The clients wait until it is skipped."""
    cluster.varve("ha pause", "--for", "1h")  # or the next leader would skip the transaction
    before = cluster.settle()
    submit = cluster.processes.start("poison", cluster.varve.path, "submit", "--timeout", "1h",
                                     *cluster.bank.poison)

    def all_have_stopped():
        [status] = formats.json_lines(
            run(cluster.varve.path, "ha", "status", "--json", status=1)[0])
        expect_equal([one["role"] for one in status["replicas"]], ["unfit"] * len(cluster.hosts),
                     "the roles")
        output, _ = run(cluster.varve.path, "log", "cat", "--from", before.txid)
        txids = [one["txid"] for one in formats.transaction_table(output) if one["kind"] == "data"
                 and cluster.bank.read_transaction(one["transaction"]) == "poison"]
        expect_equal(len(txids), 1, "the poison transactions in the log")
        return txids[0]
    cluster.ledger.poison_txid = eventually(all_have_stopped)
    submit.kill()
    cluster.stopped_at = before


def skip(cluster):
    cluster.varve("ha skip", "--yes", cluster.ledger.poison_txid)
    eventually(lambda: cluster.varve("ha transfer", "--to", next(iter(cluster.hosts)).name))
    cluster.varve("ha resume")
    cluster.stopped_at = None
    cluster.newest_image(at_least=txid_of_kind(cluster, "skip"))  # the next leader makes one


def renew(cluster):
    """Running processes take the new certificates."""
    cluster.varve("cluster renew", "--valid-for", "400d")
    operator = ssl.create_default_context(cafile="cluster/authorities.pem")
    operator.load_cert_chain("cluster/operator.pem", "cluster/operator.key")

    def shows_new_certificate(address):
        name, port = address.split(":")
        try:
            with (socket.create_connection(("127.0.0.1", int(port)), PATIENCE_S) as plain,
                  operator.wrap_socket(plain, server_hostname=name) as link):
                shown = link.getpeercert(binary_form=True)
        except OSError as error:
            raise Mismatch(f"connecting to {address}: {error}") from None
        renewed = ssl.PEM_cert_to_DER_cert(Path("cluster", name, "node.pem").read_text())
        expect(shown == renewed, f"{address} shows its old certificate")

    for address in keys.servers(cluster):
        eventually(shows_new_certificate, address)


def lose_client_key(cluster):
    """That client takes its new key while it runs."""
    if not cluster.store:  # a process follows the log with that key
        cluster.varve("cluster client", "--read", "--write", "--read-log", "shop")
        eventually(lambda: cluster.varve.poll("log stat", "--profile", "cluster/shop/profile.toml"))
    keys.replace_key(cluster, "shop", "shop/client", lagging=cluster.hosts[1])


def lose_host_key(cluster):
    """It is the one that leads."""
    name = cluster.leader().name
    keys.replace_key(cluster, name, f"{name}/node")


def lose_operator_key(cluster):
    keys.replace_key(cluster, "operator", "operator")


def add_host(cluster):
    journal = cluster.journal
    cluster.varve("cluster add", "--program", "bank", "d.localhost")
    host = cluster.install("d.localhost")
    host.version = cluster.hosts[0].version
    cluster.start(host)
    if cluster.store:
        expect_equal(cluster.journal, journal, "the address of a journal without nodes")
    else:
        cluster.wait_for_pages()
        eventually(cluster.varve, "journal add", host.node)  # the others follow their files soon


def remove_host(cluster):
    """It is the one that leads."""
    host = cluster.leader()
    cluster.varve("cluster remove", "--program", "bank", host.name)
    if not cluster.store:
        eventually(cluster.varve, "journal remove", host.node)  # its revoked key causes a failover
    host.stop()
    cluster.hosts.remove(host)
    keys.wait_for_doctor(cluster)


def back_up(cluster):
    acknowledged = cluster.settle().txid
    cluster.varve("backup", cluster.journal, "backup")
    reached = cluster.varve("backup", "--verify", cluster.journal, "backup")[0]["last_txid"]
    expect(reached >= acknowledged, f"the backup ends at txid {reached}, before {acknowledged}")
    cluster.backup = reached


def fill_journal(cluster, *commands):
    """Runs commands that fill the journal which the configurations name. No host runs yet."""
    commands = list(commands)

    def run_remaining_commands():
        cluster.wait_for_pages()
        while commands:
            cluster.varve(*commands[0])
            del commands[0]

    if cluster.store:  # a replica would make an empty journal there
        run_remaining_commands()
        return
    check = f"services wait while `varve {commands[0][0]}` writes to their nodes"
    cluster.start_stopped_hosts()
    try:
        run_remaining_commands()
        cluster.leader()
    except Failure as failure:
        cluster.failures.add(check, str(failure))
        # The life goes on, with daemons in place of the services until the commands have ended.
        for host in cluster.hosts:
            host.kill()
            cluster.deployment.start(host.name, cluster.varve.journalnode, "--config", host.config)
        run_remaining_commands()
        for host in cluster.hosts:
            host.stop()


def resume(cluster):
    cluster.start_stopped_hosts()
    cluster.start_clients()
    checkpoint(cluster)  # or else a replica might bring an image while the readers run


def restore(cluster):
    """All disks are lost, and with them the deposits since the backup."""
    cluster.wait_for_deposits()
    cluster.stop_clients()
    for host in cluster.hosts:
        host.kill()
        host.lose_disk()
    cluster.ledger.forget_after(cluster.backup)
    if cluster.store:
        point_at(f"{cluster.store}/restored")
    fill_journal(cluster, ("restore", "backup", cluster.journal))
    resume(cluster)


def move(cluster):
    """The journal moves into a directory, and from there back to the hosts, with another name."""
    cluster.leader()
    cluster.stop_clients()
    for host in cluster.hosts:
        host.stop()
    old, between = cluster.journal, Path("between/journal").resolve()
    between.parent.mkdir()
    point_at(old.rsplit("/", 1)[0] + "/moved")
    fill_journal(cluster, ("journal format", "--from", old, f"file://{between}"),
                 ("journal format", "--from", f"file://{between}", cluster.journal))
    resume(cluster)


EVENTS = {event.__name__: event for event in (
    start, checkpoint, kill, transfer, upgrade, finalize, poison, skip, renew, lose_client_key,
    lose_host_key, lose_operator_key, restart_all, add_host, remove_host, back_up, restore, move)}

# All readers run after each comma, and at the end.
WHOLE = ",".join(EVENTS)
SHORT = "start+checkpoint+upgrade+finalize+kill,poison+skip+back_up+restore"
KEYS = "start+renew+lose_client_key+lose_host_key+lose_operator_key+restart_all"
