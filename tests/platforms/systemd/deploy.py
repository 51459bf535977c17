#!/usr/bin/env -S python3 -B
"""Follows deploy.md on three hosts with systemd, and then disturbs their units under writes."""
import contextlib
import os
import re
import shlex
import shutil
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import formats
from checks import eventually, expect, expect_equal
from emulated import Host, make_network
from kv_writer import KvWriter
from programs import Processes, run
from stage import Output

PAGE = (Path(__file__).parents[3] / "docs/operating/deploy.md").read_text()
UNIT_HAS_FAILED = "d9b373ed55a64feb8242e02dbe79a49c"  # systemd's MESSAGE_ID


def from_page(pattern):
    [found] = re.findall(pattern, PAGE, re.MULTILINE)
    return found


INIT = from_page(r"^ +(varve cluster init .*)")
INSTALL = "yes | " + from_page(r"^ +(sudo apt install .*)")
UNIT = from_page(r"```ini\n([^`]*)```")


def on_all(hosts, script):
    with ThreadPoolExecutor() as pool:
        list(pool.map(lambda host: host(script), hosts))


def leader_when_healthy(hosts):
    def look():
        [status] = Output(["varve", "ha", "status", "--json"]).entries
        standbys = sum(one["can_take_over"] for one in status["replicas"])
        expect(standbys == 2 and status["survives_failure"], status)
        return next(host for host in hosts if host.name == status["leader"])
    return eventually(look)


def journal_of(host, unit):
    return formats.json_lines(host(f"journalctl -u {unit} -o json"))


def failures_of(host, unit):
    return [one["UNIT_RESULT"] for one in journal_of(host, unit)
            if one.get("MESSAGE_ID") == UNIT_HAS_FAILED]


def reload(host, unit, _writer):
    def reloads():
        return sum(bool(re.search(r"\breloaded\b", one["MESSAGE"]))
                   for one in journal_of(host, unit))
    before, count = host.unit(unit), reloads()
    host(f"systemctl reload {unit}")
    eventually(lambda: expect(reloads() > count, "the log names no reload"))
    expect_equal(host.unit(unit), before, "the unit")


def restart(host, unit, _writer):
    before, failures = host.unit(unit), failures_of(host, unit)
    host(f"systemctl restart {unit}")
    expect(host.unit(unit)["MainPID"] not in ("0", before["MainPID"]), "no new process")
    expect_equal(failures_of(host, unit), failures, "the failures")


def kill(host, unit, _writer):
    before = host.unit(unit)["MainPID"]
    host(f"kill -9 {before}")
    eventually(lambda: expect(host.unit(unit)["MainPID"] not in ("0", before), "no new process"))


def memory_max(host, unit, writer):
    before = failures_of(host, unit).count("oom-kill")
    host(f"systemctl set-property --runtime {unit} MemoryMax=1M")
    eventually(lambda: expect(failures_of(host, unit).count("oom-kill") >= before + 2,
                              "the kernel has not killed it twice"))
    writer.goes_on()
    host(f"systemctl set-property --runtime {unit} MemoryMax=infinity")


def upgrade(hosts, units, writer):
    before = [host.unit(unit) for host in hosts for unit in units]
    on_all(hosts, f"cd next; {INSTALL}")
    expect_equal([host.unit(unit) for host in hosts for unit in units], before, "the units")
    for host, successor in zip(hosts, hosts[1:] + hosts[:1], strict=True):
        expect(host("dpkg-query -Wf '${Version}' varve").endswith("+1"), "the old version")
        if leader_when_healthy(hosts) is host:
            # An emulated successor may need more than its half second, and another replica wins.
            run("varve", "ha", "transfer", "--to", successor.name, status=(0, 1))
        run("varve", "ha", "safe-to-stop", "--timeout", "2m", host.name)
        host(f"systemctl restart {' '.join(units)}")
        writer.goes_on()


def reboot(hosts):
    before = [host.boot_id() for host in hosts]
    for host in hosts:
        host("systemctl reboot", status=(0, 255))
    for host, boot_id in zip(hosts, before, strict=True):
        eventually(lambda one, old: expect(one.boot_id() != old, "no reboot"), host, boot_id)


def deploy(hosts, has_daemon):
    on_all(hosts, f"{INSTALL}; echo {shlex.quote(UNIT)} >/etc/systemd/system/kv.service")
    steps, _ = run("bash", "-c", INIT if has_daemon else f"{INIT} --program kv")
    run("varve", "cluster", "client", "--read", "--write", "anna")
    run("bash", "-euo", "pipefail", "-c", steps)
    if has_daemon:
        on_all(hosts, "sed -i 's/^node = true/node = false/' /etc/varve/journalnode.toml; "
                      "systemctl enable --now kv")
    leader_when_healthy(hosts)("cd /; " + from_page(r"^ +(sudo -u varve varve doctor)"))


def remove(hosts):
    on_all(hosts, "systemctl disable --now kv; apt-get -y purge varve 'libvarve0*'")
    for host in hosts:
        expect_equal(host.unit("journalnode")["MainPID"], "0", "the node after the removal")
    on_all(hosts, "rm -r /var/lib/varve/main /var/lib/varve /etc/varve/*")  # a purge leaves them
    shutil.rmtree("cluster")


def live(hosts, units):
    print(f"== the units {units}", flush=True)
    deploy(hosts, "journalnode" in units)
    with KvWriter([f"{host.name}:8487" for host in hosts], Path("cluster/anna")) as writer:
        def recovered_from(event):
            leader_when_healthy(hosts)
            writer.goes_on()
            print(f"{event}: {writer.acknowledged} writes", flush=True)

        for event in (reload, restart, kill, memory_max):
            event(leader_when_healthy(hosts), units[0], writer)
            recovered_from(event.__name__)
        upgrade(hosts, units, writer)
        recovered_from("upgrade")
        reboot([leader_when_healthy(hosts)] if "journalnode" in units else hosts)
        recovered_from("reboot")
    remove(hosts)


def main():
    make_network()
    os.environ["VARVE_PROFILE"] = str(Path("cluster/profile.toml").resolve())
    with contextlib.closing(Processes()) as processes:
        hosts = [Host(number, processes) for number in (1, 2, 3)]
        try:
            for host in hosts:
                host.boot_id()
            live(hosts, ["journalnode", "kv"])
            live(hosts, ["kv"])
        except Exception:
            for host in hosts:
                print(Path(f"{host.name}.log").read_text(errors="replace")[-500:],
                      host("journalctl | grep -v ': txid ' | tail -n 30", status=(0, 255)))
            raise


if __name__ == "__main__":
    main()
