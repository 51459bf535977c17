"""Reads the profile that `varve cluster client` writes."""
import tomllib
from pathlib import Path
from urllib.parse import urlsplit

from varve.connections import host_and_port
from varve.tls import Tls

API_PORT_OFFSET = 2  # `varve cluster init` puts the HTTP interface this far above a node's port
TLS_KEYS = ("certificate", "key", "authorities")


def read_profile(path: Path) -> tuple[str, Tls | None]:
    """Returns the journal's address and the files."""
    try:
        profile = tomllib.loads(path.read_text(encoding="utf-8-sig"))
    except ValueError as error:
        raise ValueError(f"reading {path}: expected TOML in UTF-8: {error}") from None
    if unknown := profile.keys() - {"journal", "tls"}:
        raise ValueError(f"reading {path}: a profile has no key {min(unknown)!r}")
    journal, tls = str(profile.get("journal", "")), profile.get("tls")
    if tls is None:
        return journal, None
    if not isinstance(tls, dict) or not all(isinstance(tls.get(key), str) for key in TLS_KEYS):
        raise ValueError(f"reading {path}: [tls] needs the paths {', '.join(TLS_KEYS)}")
    return journal, Tls(*(path.parent / tls[key] for key in TLS_KEYS))


def servers_of(journal: str) -> list[str]:
    if not journal.startswith("quorum://"):
        raise ValueError(f"the journal {journal!r} does not name its hosts: give `servers`")
    nodes = urlsplit(journal).netloc.split(",")
    return [f"{node.rpartition(':')[0]}:{host_and_port(node)[1] + API_PORT_OFFSET}"
            for node in nodes]
