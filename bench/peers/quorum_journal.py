"""Starts three JournalNodes of HDFS (QJM) on loopback. The jars come from Maven Central."""
import os
import socket
import subprocess
import time

from peers.clusters import HOST, PATIENCE_S, Cluster, ClusterFailed, cpu_seconds
from turns import Player

SOURCES = os.path.join(os.path.dirname(os.path.abspath(__file__)), "qjm")
LIST_JARS = "org.apache.maven.plugins:maven-dependency-plugin:3.11.0:build-classpath"


class Writer(Player):
    keys = {"ops_per_s": "rate", "p50_us": "p50", "p99_us": "p99"}


class Qjm(Cluster):
    name = "qjm"
    title = "QJM"
    version = "3.4.3"
    warmup_s = 12  # for the JIT compiler
    writer = None  # one for all measurements, so that it stays warm

    @classmethod
    def build(cls, build):
        classes = os.path.join(build, "qjm")
        jars = os.path.join(classes, "jars-" + cls.version)
        # A JournalNode does not start without a folder for its web pages.
        os.makedirs(os.path.join(classes, "webapps", "journal"), exist_ok=True)
        if not os.path.exists(jars):
            subprocess.run(["mvn", "-q", "-B", "-f", SOURCES, "-Dhadoop.version=" + cls.version,
                            LIST_JARS, "-Dmdep.outputFile=" + jars], check=True)
        with open(jars, encoding="utf-8") as file:
            cls.classpath = f"{classes}:{SOURCES}:{file.read()}"
        subprocess.run(["javac", "-proc:none", "-cp", cls.classpath, "-d", classes,
                        os.path.join(SOURCES, "QjmEdits.java")], check=True)

    def __exit__(self, *failure):
        if self.writer:
            self.writer.process.kill()
            self.writer.process.wait()
        super().__exit__(*failure)

    def start(self, number):
        self.launch(number, [
            "java", "-Xmx1g", "org.apache.hadoop.hdfs.qjournal.server.JournalNode",
            f"-Ddfs.journalnode.edits.dir={self.directory}/{number}",
            f"-Ddfs.journalnode.rpc-address={HOST}:{self.client_ports[number]}",
            f"-Ddfs.journalnode.http-address={HOST}:{self.peer_ports[number]}"
        ], CLASSPATH=self.classpath)

    def wait_for_leader(self):
        """No member leads. Waits until all of them listen."""
        end = time.monotonic() + PATIENCE_S
        for member, port in zip(self.members, self.client_ports):
            while not listens(port):
                if member.poll() is not None or time.monotonic() > end:
                    raise ClusterFailed(f"no JournalNode listens at port {port}")
                time.sleep(0.1)

    def load(self, bench, inflight, seconds, warmup, payload):
        if not self.writer:
            nodes = ";".join(f"{HOST}:{port}" for port in self.client_ports)
            self.writer = Writer(bench, [
                "java", "-Xmx1g", "org.apache.hadoop.hdfs.server.namenode.QjmEdits",
                f"qjournal://{nodes}/bench", payload
            ], CLASSPATH=self.classpath)
        self.writer.turn(1, warmup / 2)  # many calls warm the RPC code up
        self.writer.turn(inflight, warmup / 2)
        own, members = cpu_seconds(self.writer.process.pid), self.cpu_seconds()
        figures = self.writer.turn(inflight, seconds)
        return {**figures, "seconds": seconds, "wall_s": seconds, "version": self.version,
                "cpu_s": cpu_seconds(self.writer.process.pid) - own,
                "members_cpu_s": self.cpu_seconds() - members}


def listens(port):
    with socket.socket() as probe:
        return probe.connect_ex((HOST, port)) == 0
