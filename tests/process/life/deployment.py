"""The cluster that all Python fixtures share: the folder that `varve cluster init` writes into the
working directory, and the processes that run from it. A host is its name."""
import http.client
import os
import re
import socket
from pathlib import Path

import formats
from checks import PATIENCE_S, Mismatch, Skip, eventually, expect, expect_equal
from programs import run

HOSTS = ["a.localhost", "b.localhost", "c.localhost"]
PROFILE = Path("cluster/profile.toml")
SMALL_LOG = '[log]\nsegment_bytes = "1MiB"\ndisk_reserve_bytes = "1MiB"\nprepared_segments = 1\n'


def file_of(host):
    return Path("cluster", host, "journalnode.toml")


def setting(file, key):
    return re.search(rf'^{key} = "(.*)"', file.read_text(), re.MULTILINE)[1]


def port_of(file, key):
    return int(setting(file, key).rsplit(":", 1)[1])


def append(file, text):
    file.write_text(file.read_text() + text)


def configure(file, lines):
    """Adds lines to [replica]. They count from the next start."""
    file.write_text(file.read_text().replace("[replica]\n", f"[replica]\n{lines}\n"))


def point_at(journal):
    """Writes the journal's address into each configuration and each profile."""
    for file in Path("cluster").glob("**/*.toml"):
        file.write_text(re.sub(r"(?m)^journal = .*", f'journal = "{journal}"', file.read_text()))


def get(port, path, timeout_s=PATIENCE_S):
    """The status code and the body of a page on this machine."""
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=timeout_s)
    try:
        connection.request("GET", path)
        response = connection.getresponse()
        return response.status, response.read().decode()
    except OSError as error:
        raise Mismatch(f"GET {path} at port {port}: {error}") from None
    finally:
        connection.close()


def need_zk_back_end(programs):
    if not list(programs.parent.glob("**/libvarve_store_zk-*.so")):
        raise Skip("the back end for zk:// is not built: see scripts/setup --stores")


def start_zookeeper(processes):
    """Returns the address below which the test may make journals."""
    jar = Path("/usr/share/java/zookeeper.jar")
    if not jar.exists():
        raise Skip("there is no ZooKeeper: scripts/setup --stores installs it")
    port = 8481  # tests/manual/own_ports keeps it free, and no host uses it
    Path("zoo.cfg").write_text(f"clientPortAddress=127.0.0.1\nclientPort={port}\n"
                               "dataDir=zookeeper\nadmin.enableServer=false\nmaxClientCnxns=0\n")
    processes.start("zookeeper", "java", "-Xmx256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1",
                    "-XX:-UsePerfData", "-cp", jar,
                    "org.apache.zookeeper.server.ZooKeeperServerMain", "zoo.cfg")
    os.environ["VARVE_ZK_AUTH"] = "varve:dummy-password"

    def serves():
        try:
            # A server that is still starting may accept a connection and never answer it.
            with socket.create_connection(("127.0.0.1", port), timeout=5) as link:
                link.sendall(b"srvr")
                expect("Mode: standalone" in link.makefile().read(), "ZooKeeper does not serve")
        except OSError as error:
            raise Mismatch(f"ZooKeeper: {error}") from None
    eventually(serves)
    return f"zk://127.0.0.1:{port}/varve"


class Deployment:
    """`running` has each process by its name, from start() until kill() or stop()."""

    def __init__(self, varve, processes):
        self.varve, self.processes = varve, processes
        self.running = {}

    def start(self, name, *words, **options):
        """The process writes to NAME.log. The options are those of subprocess.Popen."""
        self.running[name] = self.processes.start(name, *words, **options)

    def runs(self, name):
        return name in self.running and self.running[name].poll() is None

    def kill(self, *names):
        for name in names:
            self.running[name].kill()
            self.running.pop(name).wait()

    def stop(self, *names):
        """All get SIGTERM at once, and each must end without an error."""
        for name in names:
            self.running[name].terminate()
        for name in names:
            expect_equal(self.running.pop(name).wait(PATIENCE_S), 0, f"the exit status of {name}")

    def leader(self, hosts, check=lambda: None):
        """Waits until one of these hosts leads, and exactly the others can take over. Returns its
        name. `check` runs before each look, and can end the wait with a Failure."""
        def elected():
            check()
            output, _ = run(self.varve, "ha", "status", "--json", "--profile", PROFILE)
            [status] = formats.json_lines(output)
            standbys = [one["name"] for one in status["replicas"] if one["can_take_over"]]
            leader = status["leader"]
            expect(leader in hosts and sorted([leader, *standbys]) == sorted(hosts), status)
            return leader
        return eventually(elected)
