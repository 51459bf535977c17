"""Clients of the HTTP interface behind a round robin. They keep the same ledger as the others."""
import http.client
import itertools
import json
import socket
import ssl
import time
import uuid

from checks import PATIENCE_S, expect, expect_equal
from ledger import Depositor


class HttpClient(Depositor):
    """Each request goes to the next host, also to one that is down. Each deposit is sent twice."""

    def __init__(self, name, cluster):
        super().__init__(f"{name} over HTTP", f"web-{name}", cluster.ledger)
        self.folder, self.cluster, self.bank = f"cluster/{name}", cluster, cluster.bank
        self.identity = uuid.uuid4().hex
        self.numbers, self.turns = itertools.count(1), itertools.count()
        self.links = {}
        self.start()

    def link_to(self, address):
        if address not in self.links:  # reads the files again, because events replace the keys
            tls = ssl.create_default_context(cafile=f"{self.folder}/authorities.pem")
            tls.load_cert_chain(f"{self.folder}/client.pem", f"{self.folder}/client.key")
            name, port = address.split(":")
            link = http.client.HTTPConnection(name, int(port))
            link.auto_open = False
            link.sock = tls.wrap_socket(
                socket.create_connection(("127.0.0.1", int(port)), PATIENCE_S),
                server_hostname=name)
            self.links[address] = link
        return self.links[address]

    def post(self, route, text, headers, may_be_refused=False):
        """Repeats the request until a host answers it. Returns the txid, the code and the data."""
        while True:
            hosts = list(self.cluster.hosts)
            address = hosts[next(self.turns) % len(hosts)].api
            try:
                link = self.link_to(address)
                link.request("POST", f"/v1/{route}", text.encode(), headers)
                response = link.getresponse()
                body = response.read()
                if response.status == 200:
                    break
                if response.status == 422 and may_be_refused:  # bank.cc refuses by turns
                    expect_equal(json.loads(body)["may_have_taken_effect"], False, "a refusal")
                    continue
                expect(response.status in (503, 504), f"{text} got {response.status}: {body}")
            except (OSError, http.client.HTTPException):
                if broken := self.links.pop(address, None):
                    broken.close()
            time.sleep(0.1)
        if self.bank.has_schema:
            reply = json.loads(body)
            return reply["txid"], reply["code"], int(reply["data"])
        return int(response.headers["Varve-Txid"]), int(response.headers["Varve-Code"]), int(body)

    def deposit(self, amount):
        headers = {"Varve-Client": self.identity, "Varve-Number": next(self.numbers)}
        text = self.bank.deposit(self.account, amount)[-1]
        reply = self.post("submit", text, headers, may_be_refused=True)
        expect_equal(self.post("submit", text, headers), reply, "the reply to a repeat")
        return reply

    def balance(self):
        return self.post("query", self.bank.question(self.account)[-1], {})

    def stop(self):
        super().stop()
        for link in self.links.values():
            link.close()
