"""Three servers of ZooKeeper, with the timeouts of its sample configuration."""
import re
import socket
from pathlib import Path

from ensemble import JAVA, Ensemble, Server, need


class ZooKeeperEnsemble(Ensemble):
    def start(self) -> None:
        jar = need(Path("/usr/share/java/zookeeper.jar"))
        self.environment["VARVE_ZK_AUTH"] = "varve:dummy-password"
        self.ports = {f"z{number}": self.reserve_port() for number in (1, 2, 3)}
        peers = "".join(f"server.{name[1:]}=127.0.0.1:{self.reserve_port()}:{self.reserve_port()}\n"
                        for name in self.ports)
        for name, port in self.ports.items():
            data = self.directory / name
            data.mkdir()
            (data / "myid").write_text(name[1:])
            (data / "zoo.cfg").write_text(
                f"tickTime=2000\ninitLimit=10\nsyncLimit=5\ndataDir={data}\n"
                f"clientPortAddress=127.0.0.1\nclientPort={port}\nadmin.enableServer=false\n{peers}")
            self.add_server(name, [*JAVA, "-cp", str(jar),
                                   "org.apache.zookeeper.server.quorum.QuorumPeerMain",
                                   str(data / "zoo.cfg")])

    def address(self, name: str) -> str:
        hosts = ",".join(f"127.0.0.1:{port}" for port in self.ports.values())
        return f"zk://{hosts}/varve/{name}"

    def is_whole(self) -> bool:
        return sorted(map(self.role, self.servers)) == ["follower", "follower", "leader"]

    def role(self, server: Server) -> str:
        with socket.create_connection(("127.0.0.1", self.ports[server.name]), 10) as link:
            link.sendall(b"srvr")
            mode = re.search(r"^Mode: (\w+)", link.makefile().read(), re.MULTILINE)
        return mode[1] if mode else "not serving"

    def may_cause_election(self, role: str, fault: str) -> bool:
        return role == "leader"
