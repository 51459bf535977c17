"""The clients, and their own account of what the bank must hold."""
import subprocess
import threading

from checks import PATIENCE_S, Failure, eventually, expect, expect_equal

FOUNDER = "founder"  # the operator's account
UPGRADE_BONUS = 1000  # upgrade() adds it to that account
ACCOUNTS = {"shop": "anna", "desk": 'zoë"<&>'}  # of each client


class Ledger:
    """Every acknowledged deposit, by its txid. Any thread may use it."""

    def __init__(self):
        self.deposits = {}  # (account, amount)
        self.versions = {}  # the version of the program that has applied each deposit
        self.poison_txid = None
        self.upgrade_txid = None

    def enter(self, account, amount, txid, version, balance):
        """Takes the reply to a deposit."""
        expect(txid not in self.deposits, f"two deposits have the txid {txid}")
        self.deposits[txid] = account, amount
        self.versions[txid] = version
        expect_equal(balance, self.balances(txid)[account], f"the reply to txid {txid}")

    def last_txid(self):
        return max(self.deposits.copy(), default=0)

    def transactions(self, first, last):
        known = self.deposits | ({self.poison_txid: "poison"} if self.poison_txid else {})
        return {txid: one for txid, one in known.items() if first <= txid <= last}

    def history(self, last):
        """Each change up to that txid: its txid, its account, and the balance after it."""
        bonus = {self.upgrade_txid: (FOUNDER, UPGRADE_BONUS)} if self.upgrade_txid else {}
        balances = {}
        for txid, (account, amount) in sorted((self.deposits | bonus).items()):
            if txid <= last:
                balances[account] = balances.get(account, 0) + amount
                yield txid, account, balances[account]

    def balances(self, last):
        return {account: balance for _, account, balance in self.history(last)}

    def check_versions(self, last):
        found = {txid: version for txid, version in self.versions.copy().items() if txid <= last}
        first_new = self.upgrade_txid or last + 1
        expect_equal(found, {txid: 1 if txid < first_new else 2 for txid in found},
                     "the version that has applied each txid")

    def forget_after(self, last):
        """A restore loses these deposits. Precondition: no client runs."""
        for txid in [txid for txid in self.deposits if txid > last]:
            del self.deposits[txid], self.versions[txid]


class Depositor(threading.Thread):
    """It calls deposit() and balance() of its subclass in turn, until it is stopped."""

    def __init__(self, name, account, ledger):
        super().__init__(name=name, daemon=True)
        self.account, self.ledger = account, ledger
        self.stopping = threading.Event()
        self.last_txid = 0
        self.failure = None

    def run(self):
        try:
            while not self.stopping.wait(0.25):
                amount = self.last_txid + 1  # so a repeat differs from the next deposit
                txid, version, balance = self.deposit(amount)
                expect(txid > self.last_txid, f"txid {txid} follows txid {self.last_txid}")
                self.ledger.enter(self.account, amount, txid, version, balance)
                self.last_txid = txid
                read_at, _, read = self.balance()
                expect(read_at >= txid and read == balance,
                       f"txid {txid} left {balance}, and a query read {read} at txid {read_at}")
        except (Failure, OSError, LookupError, ValueError) as failure:
            self.failure = failure

    def check(self):
        if self.failure:
            raise Failure(f"the client {self.name}: {self.failure}")

    def wait_for_deposit_after(self, txid):
        """Then the ledger has all of this client's deposits up to that txid."""
        def has_deposited():
            self.check()
            expect(self.last_txid > txid, f"{self.name} has written nothing after txid {txid}")
        eventually(has_deposited)

    def stop(self):
        self.stopping.set()
        self.join(PATIENCE_S)
        expect(not self.is_alive(), f"the client {self.name} gets no answer")
        self.check()


class Client(Depositor):
    """One process with one varve::Client."""

    def __init__(self, name, processes, bank, ledger):
        super().__init__(name, ACCOUNTS[name], ledger)
        self.process = processes.start(name, *bank.words, "client", f"cluster/{name}/profile.toml",
                                       stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                       encoding="utf-8")
        self.start()

    def ask(self, line):
        print(line, file=self.process.stdin, flush=True)
        answer = self.process.stdout.readline()
        expect(answer[:1].isdigit(), f"`{line}` got: {answer or 'no answer'}")
        return map(int, answer.split())

    def deposit(self, amount):
        return self.ask(f"deposit {self.account} {amount}")

    def balance(self):
        return self.ask(f"balance {self.account}")

    def stop(self):
        super().stop()
        self.process.stdin.close()
        expect_equal(self.process.wait(PATIENCE_S), 0, f"the exit status of {self.name}")
