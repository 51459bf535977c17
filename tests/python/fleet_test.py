#!/usr/bin/env -S python3 -B
"""fleet_test.py VARVE MANAGER: 2,000 workers of asyncio keep their leases through a failover.

All workers run in one thread. Each has its own certificate, client and connection.
"""
import asyncio
import json
import resource
import sys
import time
import unittest
from pathlib import Path

from harness import HOSTS, PATIENCE_S, ClusterTest, main  # it finds the package

import varve

VARVE, MANAGER = (Path(word).resolve() for word in sys.argv[1:3])
WORKERS = [f"worker{number}" for number in range(2000)]
SILENT = "worker-silent"  # its expiry shows that the new leader has counted a whole lease
LEASE_S = 20


class Fleet(ClusterTest):
    @classmethod
    def setUpClass(cls):
        _, files_max = resource.getrlimit(resource.RLIMIT_NOFILE)
        if files_max < 4 * len(WORKERS):
            raise unittest.SkipTest(f"the hard limit of open files is only {files_max}")
        resource.setrlimit(resource.RLIMIT_NOFILE, (files_max, files_max))
        cls.prepare(VARVE, MANAGER, [SILENT, *WORKERS])
        cls.cluster.begin()

    def client(self, name, first):
        client = varve.AsyncClient.from_profile(self.home / "cluster" / name / "profile.toml",
                                                (2 * self.cluster.servers)[first:first + 3],
                                                patience_s=PATIENCE_S)
        self.addCleanup(client.close)
        return client

    async def register(self, client, name):
        await client.submit({"register": {"name": name, "leaseMs": 1000 * LEASE_S}})

    async def work(self, client, name):
        await self.register(client, name)
        async for _ in client.keep_lease({}, LEASE_S):
            self.renewed_at[name] = time.monotonic()
        self.fail(f"{name} has lost its lease")

    async def all_renew(self):
        now = time.monotonic()
        async with asyncio.timeout(PATIENCE_S):
            while min(self.renewed_at.values()) < now:
                await asyncio.sleep(0.2)

    def expired(self):
        log = map(json.loads, self.cluster.varve("log", "cat", "--json").splitlines())
        return [timer["key"] for entry in log if entry["kind"] == "expiry"
                for timer in entry["transaction"]["timers"]]

    async def fail_over(self, clients, silent):
        async with asyncio.TaskGroup() as group:
            workers = []
            for name, client in clients.items():
                workers.append(group.create_task(self.work(client, name)))
                await asyncio.sleep(0.002)
            await self.all_renew()
            leader = await asyncio.to_thread(self.cluster.leader)
            await self.register(silent, SILENT)
            self.cluster.kill(leader)
            self.addCleanup(self.cluster.leader)
            self.addCleanup(self.cluster.start, leader)
            await self.all_renew()
            async with asyncio.timeout(2 * PATIENCE_S):
                while not await asyncio.to_thread(self.expired):
                    await asyncio.sleep(2)
            await self.all_renew()
            self.assertEqual(await asyncio.to_thread(self.expired), [SILENT])
            for worker in workers:
                worker.cancel()

    def test_each_worker_keeps_its_lease_when_the_leader_is_killed(self):
        self.renewed_at = dict.fromkeys(WORKERS, 0)
        clients = {name: self.client(name, index % len(HOSTS))
                   for index, name in enumerate(WORKERS)}
        asyncio.run(self.fail_over(clients, self.client(SILENT, 0)))


if __name__ == "__main__":
    main(sys.argv[3:])
