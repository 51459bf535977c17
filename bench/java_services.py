"""The key-value service in Java, on Varve's jar and on Apache Ratis. bench/java has its code."""
import glob
import os
import subprocess
import sys
import uuid
from typing import Any
from xml.etree import ElementTree

from hosts import Figures
from peers.quorum_journal import LIST_JARS
from service_cluster import Service, VarveService, wait_until_idle

HERE = os.path.dirname(os.path.abspath(__file__))
POM = os.path.join(HERE, "peers", "ratis", "pom.xml")
RATIS_VERSION = ElementTree.parse(POM).findtext("{*}properties/{*}ratis.version")
JVM = ("java", "-Xms2g", "-Xmx2g", "-XX:+UseG1GC", "-XX:+UseTransparentHugePages",
       "-XX:+DisplayVMOutputToStderr", "-Xlog:disable",  # the standard output has the answers
       "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn")


def jars_of_ratis(bench: Any) -> str:
    """Fetches them, and a back end for SLF4J."""
    listed = os.path.join(bench.build, f"ratis-jars-{RATIS_VERSION}")
    if not os.path.exists(listed):
        subprocess.run(["mvn", "-q", "-B", "-f", POM, LIST_JARS, f"-Dmdep.outputFile={listed}"],
                       check=True, stdout=sys.stderr)
    with open(listed, encoding="utf-8") as file:
        return file.read()


def compile_services(bench: Any, jar: str) -> None:
    classes: str = bench.fresh("classes")
    os.makedirs(classes)
    InJava.classpath = f"{classes}:{jar}:{jars_of_ratis(bench)}"
    sources = [source for folder in ("java", "peers/ratis")
               for source in glob.glob(f"{HERE}/{folder}/varve/bench/*.java")]
    subprocess.run(["javac", "-Xlint:all", "-Werror", "-proc:none", "-cp", InJava.classpath, "-d",
                    classes, *sources], check=True)


class InJava(Service):
    classpath = ""
    next_write = "once"

    def java(self, main: str) -> list[object]:
        log = f"-Dorg.slf4j.simpleLogger.logFile={self.directory}/{uuid.uuid4()}.log"
        return [*JVM, log, f"-Djava.io.tmpdir={self.directory}", "-cp", self.classpath,
                f"varve.bench.{main}"]

    def at_leader(self, command: str) -> Figures:
        figures = self.members[self.leader()].order(command)
        self.bench.runs.append({"command": [self.name, command], "figures": figures})
        return figures

    def fill(self) -> None:
        self.at_leader(f"grow {self.keys}")

    def settle(self) -> None:
        """A JVM that has just started gets some work first."""
        self.load("write", 1, 16, 1)
        wait_until_idle(self.pids(), 2)


class VarveInJava(InJava, VarveService):
    name = "varve-java"
    title = "Varve, Java"

    def program(self) -> list[object]:
        return self.java("VarveHost")


class TimedInJava(VarveInJava):
    member_options = ("--timers", "yes")


class VarveInCpp(VarveService):
    title = "Varve, C++"


class Ratis(InJava):
    name = "ratis"
    title = f"Ratis {RATIS_VERSION}"
    default_timeout_ms = 150

    def command(self, member: int | None) -> list[object]:
        command = [*self.java("RatisHost"), "--ports", ",".join(map(str, self.member_ports)),
                   "--keys", self.keys, "--timeout-ms", self.timeout_ms]
        if self.tls:
            command += ["--tls", self.tls]
        if member is not None:
            command += ["--member", member, "--directory", self.directory_of(member)]
        return command
