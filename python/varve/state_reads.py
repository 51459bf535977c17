"""The questions that Varve itself answers about any state, as steps."""
import json
from collections.abc import Sequence
from typing import Any

from varve.changes import Batch, read_batch
from varve.errors import JournalChanged, Refused
from varve.reply import Json
from varve.retries import Request, Sender
from varve.steps import Items, Steps

CHANGES_WAIT_S = 5  # a replica that is cut off says so only after this wait
CURSOR_EXPIRED = 410
PAGE_RECORDS = 10_000


def body_of(secrets: bool, **fields: object) -> bytes:
    return json.dumps(fields | {"secrets": secrets, "plain_integers": True}).encode()


def list_maps(sender: Sender) -> Steps[dict[str, int]]:
    response = yield from sender.send(Request("/v1/maps", b"{}"))
    return {one["name"]: one["records"] for one in response.json()["maps"]}


def get_record(sender: Sender, name: str, key: object, secrets: bool) -> Steps[Any]:
    response = yield from sender.send(Request("/v1/records", body_of(secrets, map=name, key=key)))
    return next((one["record"] for one in response.json()["records"]), None)


def list_records(sender: Sender, name: str, after: object,
                 secrets: bool) -> Items[tuple[Any, Any]]:
    place: Json = {"after": after}
    while True:
        body = body_of(secrets, map=name, limit=PAGE_RECORDS, **place)
        page = (yield from sender.send(Request("/v1/records", body))).json()
        yield from ((one["key"], one["record"]) for one in page["records"])
        if "next" not in page:
            return
        place = {"next": page["next"]}


def follow_changes(of_client: Sender, cursor: str | None, maps: Sequence[str],
                   secrets: bool) -> Items[Batch]:
    # The reader follows a restore, and the client's other requests must still refuse that journal.
    sender = of_client.for_any_journal()
    while True:
        body = body_of(secrets, maps=maps, cursor=cursor, wait=CHANGES_WAIT_S)
        try:
            response = yield from sender.send(Request(
                "/v1/changes", body, wait_s=CHANGES_WAIT_S, asks_others_after={CURSOR_EXPIRED}))
        except JournalChanged:
            sender = of_client.for_any_journal()
            continue
        except Refused as refusal:
            if refusal.status != CURSOR_EXPIRED or not cursor:
                raise
            cursor = None
            continue
        batch = read_batch(response.json())
        if batch.cursor != cursor:
            yield batch
        cursor = batch.cursor
