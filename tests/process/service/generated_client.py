#!/usr/bin/env -S python3 -B
"""oapi-codegen makes a client for Go from openapi.json. MANAGER is the program `tenants`."""
import shutil
import subprocess
from pathlib import Path

from deployment import SMALL_LOG, append, port_of
from stage import HOSTS, Output, Stage, file_of, main, request

SOURCES = Path(__file__).resolve().with_name("go_client")


class GeneratedClient(Stage):
    def test_go_writes_reads_and_follows(self):
        host = HOSTS[0]
        self.varve("cluster init", "--balancer", "localhost", host)  # each resolver knows that name
        self.varve("cluster client", "--read", "--write", "--read-log", "ann")
        append(file_of(host), SMALL_LOG)
        self.begin([host])
        folder = shutil.copytree(SOURCES, Path("go"))
        (folder / "openapi.json").write_text(request("ann", host, "openapi.json", None)[2])
        generate = "tool oapi-codegen -generate types,client -package main -o api.go openapi.json"
        for words in (generate, "vet .", "build -o client ."):
            subprocess.run(["go", *words.split()], cwd=folder, check=True)
        self.assertEqual(Output(["gofmt", "-d", folder / "main.go"]).text, "")
        url = f"https://localhost:{port_of(file_of(host), 'api')}"
        self.assertEqual(Output([folder / "client", url, "cluster/ann"]).text.splitlines(),
                         ["200 true ann/zoë=hello 1 true", "200 true  0 true"])


if __name__ == "__main__":
    main()
