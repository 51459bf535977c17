"""What a reader of changes gets. See docs/programming/records.md."""
import dataclasses
import datetime
from collections.abc import Iterator
from typing import Any

from varve.reply import Json


@dataclasses.dataclass(frozen=True, slots=True)
class Change:
    map: str
    key: Any
    record: Any  # the new record; after an erase, the record that the map had
    is_erased: bool


@dataclasses.dataclass(frozen=True, slots=True)
class Transaction:
    """A page of the first copy has neither a time nor a submitter."""
    txid: int
    is_copy: bool
    time: datetime.datetime | None
    submitter: str
    changes: list[Change]


@dataclasses.dataclass(frozen=True, slots=True)
class Batch:
    """Apply a batch and store its cursor in one step. Then each change counts exactly once."""
    starts_over: bool  # a new copy begins: first forget all records
    transactions: list[Transaction]
    cursor: str
    txid: int
    is_exact: bool  # after this batch the reader has exactly the state at `txid`

    def __iter__(self) -> Iterator[Change]:
        return (change for transaction in self.transactions for change in transaction.changes)


def read_transaction(fields: Json) -> Transaction:
    changes = [Change(one["map"], one["key"], one["before" if "erased" in one else "record"],
                      "erased" in one) for one in fields["changes"]]
    time = datetime.datetime.fromisoformat(fields["time"]) if "time" in fields else None
    return Transaction(fields["txid"], "copy" in fields, time, fields.get("submitter", ""), changes)


def read_batch(fields: Json) -> Batch:
    return Batch(fields["starts_over"], list(map(read_transaction, fields["transactions"])),
                 fields["cursor"], fields["txid"], fields["exact"])
