"""Three servers of ZooKeeper, with the timeouts of its sample configuration."""
import re
import socket
import time
from pathlib import Path

from ensemble import JAVA, Ensemble, Failure, Server, need, wait_until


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
                f"clientPortAddress=127.0.0.1\nclientPort={port}\n"
                f"admin.enableServer=false\n{peers}")
            self.add_server(name, [*JAVA, "-cp", str(jar),
                                   "org.apache.zookeeper.server.quorum.QuorumPeerMain",
                                   str(data / "zoo.cfg")])

    def address(self, name: str) -> str:
        hosts = ",".join(f"127.0.0.1:{port}" for port in self.ports.values())
        return f"zk://{hosts}/varve/{name}"

    def is_whole(self) -> bool:
        return sorted(map(self.role, self.servers)) == ["follower", "follower", "leader"]

    def role(self, server: Server) -> str:
        return self.fact(server, "Mode") or "not serving"

    def fact(self, server: Server, name: str) -> str:
        """Empty: the server does not serve."""
        with socket.create_connection(("127.0.0.1", self.ports[server.name]), 10) as link:
            link.sendall(b"srvr")
            found = re.search(rf"^{name}: (\w+)", link.makefile().read(), re.MULTILINE)
        return found[1] if found else ""

    def before_round(self) -> None:
        """The fault of a follower shows nothing, unless the replicas use the followers."""
        for _ in range(30):
            time.sleep(3)  # the replicas find their servers
            leader = next(server for server in self.servers if self.role(server) == "leader")
            requests = int(self.fact(leader, "Received"))
            time.sleep(1)
            if int(self.fact(leader, "Received")) - requests < 10:  # pings of spare sessions
                return
            leader.kill()
            leader.revive()
            wait_until(self.is_whole, 120, "ZooKeeper has elected")
        raise Failure("a replica always uses the leader of ZooKeeper")

    def may_cause_election(self, role: str, fault: str) -> bool:
        return role == "leader"
