"""What a program answers, and how a response carries that."""
import dataclasses
import json
from collections.abc import Mapping
from typing import Any

Json = dict[str, Any]


@dataclasses.dataclass(frozen=True, slots=True)
class Reply:
    txid: int  # of the write; or the last transaction in the state that has answered
    code: int
    fields: Json | None  # the data, if it has the program's type for answers
    data: bytes  # any other data
    tag: str  # identifies the answer to a query

    @property
    def answer(self) -> Json:
        """Without a type for answers, the data must be JSON."""
        answer: Json = json.loads(self.data or b"{}") if self.fields is None else self.fields
        return answer

    @property
    def text(self) -> str:
        return self.data.decode()


def read_reply(headers: Mapping[str, str], body: bytes) -> Reply:
    if "varve-txid" in headers:  # the route has no schema
        return Reply(int(headers["varve-txid"]), int(headers["varve-code"]), None, body,
                     headers.get("varve-tag", ""))
    fields = json.loads(body)
    data = fields.get("data", "").encode() or bytes.fromhex(fields.get("data_hex", ""))
    return Reply(int(fields["txid"]), int(fields["code"]), fields.get("answer"), data,
                 fields.get("tag", ""))
