"""HDFS with two NameNodes and three DataNodes, and three copies of each file.

One JournalNode keeps the NameNodes' edit log, and does not fail. The test is the failover
controller. To be short, HDFS waits 15 s for a silent DataNode, and not 60 s. All DataNodes have
one IP address, so they also read from a frozen one until the NameNode counts that as stale.
"""
import http.client
import json
import socket
import subprocess
import time
from pathlib import Path
from shutil import copytree
from typing import Any

from ensemble import INSTALLED, JAVA, Ensemble, Failure, Server, need, wait_until

NAME_NODES = ("nn1", "nn2")
DATA_NODES = ("dn1", "dn2", "dn3")
DEPOSED_LIFE_S = 3  # so a NameNode that wakes up gets the requests that have waited for it


class HdfsEnsemble(Ensemble):
    pause_s_max = 120.0
    submit_pause_s = 0.2

    def __init__(self, directory: Path):
        super().__init__(directory)
        self.web = {name: self.reserve_port() for name in (*NAME_NODES, *DATA_NODES)}
        self.active = "nn1"
        self.journal_node: Server | None = None

    def start(self) -> None:
        journal_port = self.reserve_port()
        self._configure(journal_port)
        self.journal_node = Server("jn", self._java("jn", "qjournal.server.JournalNode"),
                                   self.environment, self.directory / "jn.log")
        self.journal_node.revive()
        wait_until(lambda: socket.create_connection(("127.0.0.1", journal_port)).close() is None,
                   400, "the JournalNode listens")
        self._run("server.namenode.NameNode", "-format", "-nonInteractive")
        copytree(self.directory / "data-nn1", self.directory / "data-nn2")
        for name in NAME_NODES:
            self.add_server(name, self._java(name, "server.namenode.NameNode"))
        for name in DATA_NODES:
            ports = {"address": self.reserve_port(), "ipc.address": self.reserve_port(),
                     "http.address": self.web[name]}
            self.add_server(name, [*self._java(name, "server.datanode.DataNode"),
                                   *(f"-Ddfs.datanode.{key}=127.0.0.1:{port}"
                                     for key, port in ports.items())])
        wait_until(lambda: all(map(self._has_all_data_nodes, NAME_NODES)), 400, "HDFS has started")
        self._activate("nn1")

    def address(self, name: str) -> str:
        return f"hdfs://prod/varve/{name}"

    def role(self, server: Server) -> str:
        if server.name in DATA_NODES:
            return "DataNode"
        return "active NameNode" if server.name == self.active else "standby NameNode"

    def may_cause_election(self, role: str, fault: str) -> bool:
        return role == "active NameNode"

    def before_round(self) -> None:
        """The active NameNode fails last, because the standby then takes its role."""
        self.servers.sort(key=lambda server: server.name == self.active)

    def after_fault(self, server: Server) -> None:
        if server.name == self.active:
            self._activate(self._standby().name)

    def is_whole(self) -> bool:
        standby = self._standby()
        # A deposed NameNode ends when it tries to write. Otherwise a controller would fence it.
        if (standby.process is None or standby.process.poll() is not None
                or self._bean(standby.name, "NameNodeStatus").get("State") == "active"):
            time.sleep(DEPOSED_LIFE_S)
            standby.kill()
            standby.revive()
            return False
        return all(map(self._has_all_data_nodes, NAME_NODES))

    def close(self) -> None:
        if self.journal_node is not None:
            self.journal_node.kill()
        super().close()

    def _standby(self) -> Server:
        return next(one for one in self.servers if self.role(one) == "standby NameNode")

    def _activate(self, name: str) -> None:
        self._run("tools.DFSHAAdmin", "-Dipc.client.connect.max.retries=0", "-transitionToActive",
                  "--forceactive", name)
        self.active = name

    def _has_all_data_nodes(self, name: str) -> bool:
        info = self._bean(name, "NameNodeInfo")
        live = json.loads(info.get("LiveNodes", "{}"))
        return (info.get("Safemode") == "" and
                sum(node["lastContact"] <= 3 for node in live.values()) == len(DATA_NODES))

    def _bean(self, name: str, bean: str) -> dict[str, Any]:
        """Empty while the NameNode starts."""
        link = http.client.HTTPConnection("127.0.0.1", self.web[name], timeout=30)
        try:
            link.request("GET", f"/jmx?qry=Hadoop:service=NameNode,name={bean}")
            return dict(json.load(link.getresponse())["beans"][0])
        except (http.client.HTTPException, LookupError, ValueError):
            return {}
        finally:
            link.close()

    def _java(self, me: str, main: str) -> list[str]:
        return [*JAVA, f"-Dme={me}", "-cp", f"{self.directory}/conf:{need(INSTALLED / 'hdfs')}/*",
                f"org.apache.hadoop.hdfs.{main}"]

    def _run(self, main: str, *words: str) -> None:
        done = subprocess.run([*self._java("nn1", main), *words], env=self.environment, text=True,
                              capture_output=True, timeout=400, check=False)
        if done.returncode != 0:
            raise Failure(f"{main} {' '.join(words)}: {done.stderr[-2000:]}")

    def _configure(self, journal_port: int) -> None:
        keys = {
            "fs.defaultFS": "hdfs://prod",
            "hadoop.tmp.dir": f"{self.directory}/data-${{me}}",
            "dfs.nameservices": "prod",
            "dfs.ha.namenodes.prod": ",".join(NAME_NODES),
            "dfs.ha.namenode.id": "${me}",
            "dfs.client.failover.proxy.provider.prod":
                "org.apache.hadoop.hdfs.server.namenode.ha.ConfiguredFailoverProxyProvider",
            "dfs.namenode.shared.edits.dir": f"qjournal://127.0.0.1:{journal_port}/prod",
            "dfs.journalnode.rpc-address": f"127.0.0.1:{journal_port}",
            "dfs.journalnode.http-address": f"127.0.0.1:{self.reserve_port()}",
            "dfs.journalnode.edits.dir": f"{self.directory}/edits",
            "dfs.journalnode.enable.sync": "false",
            "dfs.datanode.hostname": "127.0.0.1",
            "dfs.namenode.http-bind-host": "127.0.0.1",
            "dfs.namenode.safemode.extension": "0",
            "dfs.namenode.avoid.read.stale.datanode": "true",
            "dfs.namenode.avoid.write.stale.datanode": "true",
            "dfs.client.socket-timeout": "15000",
        }
        for name in NAME_NODES:
            keys[f"dfs.namenode.rpc-address.prod.{name}"] = f"127.0.0.1:{self.reserve_port()}"
            keys[f"dfs.namenode.http-address.prod.{name}"] = f"127.0.0.1:{self.web[name]}"
        conf = self.directory / "conf"
        for pages in ("hdfs", "datanode", "journal", "static"):
            (conf / "webapps" / pages).mkdir(parents=True)
        xml = "".join(f"<property><name>{key}</name><value>{value}</value></property>\n"
                      for key, value in keys.items())
        # HDFS's defaults, which listen on all addresses, would beat core-site.xml alone.
        for file in ("core-site.xml", "hdfs-site.xml"):
            (conf / file).write_text(f"<configuration>\n{xml}</configuration>\n")
        (conf / "log4j.properties").write_text(
            "log4j.rootLogger=WARN,c\nlog4j.appender.c=org.apache.log4j.ConsoleAppender\n"
            "log4j.appender.c.layout=org.apache.log4j.SimpleLayout\n")
        self.environment["HADOOP_CONF_DIR"] = str(conf)
