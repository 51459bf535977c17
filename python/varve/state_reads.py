"""The questions that Varve itself answers about any state, as steps."""
import json
from collections.abc import Sequence
from typing import Any

from varve.changes import Batch, read_batch
from varve.errors import JournalChanged, Refused
from varve.reply import Json
from varve.retries import CURSOR_EXPIRED, Request, Sender
from varve.steps import Items, Steps

CHANGES_WAIT_S = 5  # a replica that is cut off says so only after this wait
PAGE_RECORDS = 10_000


def ask(sender: Sender, route: str, fields: Json) -> Steps[Any]:
    body = json.dumps(fields and fields | {"plain_integers": True}).encode()
    request = Request(f"/v1/{route}", body, wait_s=fields.get("wait", 0), reads_state=True)
    return (yield from sender.send(request)).json()


def list_maps(sender: Sender) -> Steps[dict[str, int]]:
    listed = yield from ask(sender, "maps", {})
    return {one["name"]: one["records"] for one in listed["maps"]}


def get_record(sender: Sender, name: str, key: object, secrets: bool) -> Steps[Any]:
    page = yield from ask(sender, "records", {"map": name, "key": key, "secrets": secrets})
    return next((one["record"] for one in page["records"]), None)


def list_records(sender: Sender, name: str, after: object,
                 secrets: bool) -> Items[tuple[Any, Any]]:
    fields: Json = {"map": name, "limit": PAGE_RECORDS, "secrets": secrets}
    page = yield from ask(sender, "records", fields | {"after": after})
    yield from ((one["key"], one["record"]) for one in page["records"])
    while "next" in page:
        page = yield from ask(sender, "records", fields | {"next": page["next"]})
        yield from ((one["key"], one["record"]) for one in page["records"])


def follow_changes(of_client: Sender, cursor: str | None, maps: Sequence[str],
                   secrets: bool) -> Items[Batch]:
    # The reader follows a restore, and the client's other requests must still refuse that journal.
    sender = of_client.for_any_journal()
    fields: Json = {"maps": maps, "wait": CHANGES_WAIT_S, "secrets": secrets}
    while True:
        try:
            batch = read_batch((yield from ask(sender, "changes", fields | {"cursor": cursor})))
        except JournalChanged:
            sender = of_client.for_any_journal()
        except Refused as refusal:
            if refusal.status != CURSOR_EXPIRED or not cursor:
                raise
            cursor = None
        else:
            if batch.cursor != cursor:
                yield batch
            cursor = batch.cursor
