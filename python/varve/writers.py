"""The names under which a client numbers its writes. A name has one write at a time."""
import dataclasses
import math
import secrets
import time
from collections.abc import Mapping

from varve.forks import this_process


@dataclasses.dataclass(slots=True)
class Writer:
    name: str = dataclasses.field(default_factory=lambda: secrets.token_hex(16))
    number: int = 1  # of the next write
    applied: str | None = None  # a committed txid, from the header Varve-Applied
    heard_at: float = -math.inf  # that txid
    process: tuple[int, int] = dataclasses.field(default_factory=this_process)

    def hear(self, headers: Mapping[str, str]) -> None:
        self.applied, self.heard_at = headers.get("varve-applied"), time.monotonic()

    def headers(self, is_in_doubt: bool) -> dict[str, str]:
        """With Varve-Since a server that has forgotten the name can prove that the write is new.

        A late copy of number 1 must not count as new, so that number never says "now".
        """
        headers = {"Varve-Client": self.name, "Varve-Number": str(self.number)}
        since = self.applied if is_in_doubt or self.number == 1 else "now"
        return headers if since is None else headers | {"Varve-Since": since}


class Writers:
    """For any thread. It has no lock, which a fork could leave locked."""

    def __init__(self) -> None:
        self._idle: list[Writer] = []

    def take(self) -> Writer:
        """The writer that was used last is the least likely to be forgotten."""
        try:
            while (writer := self._idle.pop()).process != this_process():
                pass  # the parent process goes on with that name
        except IndexError:
            return Writer()
        return writer

    def give_back(self, writer: Writer) -> None:
        """No attempt may be under way that could use the writer's next number."""
        self._idle.append(writer)
