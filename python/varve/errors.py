"""How a request fails."""


class Error(Exception):
    """Check `may_have_taken_effect` before you send a write or a call anew."""

    def __init__(self, text: str, may_have_taken_effect: bool = False, status: int | None = None,
                 code: str = "", skipped: bool = False) -> None:
        super().__init__(text)
        self.may_have_taken_effect = may_have_taken_effect
        self.status = status  # of the last response; None: there was none
        self.code = code  # such as "no_space"; empty: no server of Varve has answered
        self.skipped = skipped  # apply() has thrown


class Refused(Error):
    """The same request would fail again."""


class Unavailable(Error, TimeoutError):
    """No server has answered within the client's patience."""


class Closed(Error):
    """The program has closed the client."""


class JournalChanged(Error):
    """The journal was restored or repaired. Open a new client, and read the state anew."""
