#!/usr/bin/env -S python3 -B
"""One host on arm64 and two on this machine's processor. Arguments: BIN KV KV_FOR_ARM"""
import sys
import tomllib
from pathlib import Path

import stage
from checks import eventually
from kv_writer import KvWriter
from stage import ADMIN, HOSTS, file_of

ARM, OTHER = HOSTS[:2]
KV_FOR_ARM = Path(sys.argv[3]).resolve()


def settings_of(host):
    return tomllib.loads(file_of(host).read_text())


class MixedQuorum(stage.Stage):
    def start(self, *hosts):
        for host in hosts:
            program = ["qemu-aarch64", KV_FOR_ARM] if host == ARM else [self.manager]
            self.hosts[host] = self.processes.start(host, *program, file_of(host))

    def lead(self, host):
        if self.leader() != host:
            self.varve("ha transfer", *ADMIN, "--to", host)

    def test_each_processor_follows_the_log_and_loads_the_image_of_the_other(self):
        self.init()
        self.begin()
        servers = [settings_of(host)["replica"]["api"] for host in HOSTS]
        with KvWriter(servers, Path("cluster/anna")) as writer:
            for leader in ARM, OTHER:
                self.lead(leader)
                self.kill(HOSTS[2])  # each commit needs both processors, and one standby is left
                writer.goes_on()
                eventually(self.varve, "ha checkpoint", *ADMIN)
                self.start(HOSTS[2])
                self.leader()
                self.kill(leader)
                writer.goes_on()
                self.start(leader)
                self.leader()
        self.varve("doctor", *ADMIN)


if __name__ == "__main__":
    stage.main()
