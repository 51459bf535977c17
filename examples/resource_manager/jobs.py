#!/usr/bin/env -S python3 -B
"""The user's command: submits a job, waits for its end, or lists jobs."""
import argparse
import json
import sys
from collections.abc import Iterator
from pathlib import Path

from varve import Client, Error, Json


def submit(client: Client, user: str, command: list[str], cores: int, memory_mib: int) -> int:
    job = {"user": user, "command": command, "cores": cores, "memoryMib": memory_mib}
    return int(client.submit({"submit": job}).text)


def wait(client: Client, number: int) -> Json:
    for reply in client.watch({"job": number}):
        found: list[Json] = reply.answer["jobs"]
        if not found:
            break
        if found[0]["state"] == "finished":
            return found[0]
    raise LookupError(f"there is no job {number}")


def listed(client: Client, user: str, state: str) -> Iterator[Json]:
    page: Json = {"jobs": [{"id": 0}], "more": True}
    while page["more"]:
        wanted = {"user": user, "state": state, "after": page["jobs"][-1]["id"]}
        page = client.query({"list": wanted}).answer
        yield from page["jobs"]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("servers", help="HOST:PORT,...")
    parser.add_argument("folder", type=Path, help="of `varve cluster client --read --write NAME`")
    verbs = parser.add_subparsers(dest="verb", required=True)
    new = verbs.add_parser("submit", help="prints the job's number")
    new.add_argument("--cores", type=int, default=1)
    new.add_argument("--memory-mib", type=int, default=0)
    new.add_argument("command", nargs="+")
    verbs.add_parser("wait", help="ends with the job's exit status").add_argument("job", type=int)
    some = verbs.add_parser("list", help="prints one line of JSON for each job")
    some.add_argument("state", choices=["queued", "running", "finished"])
    some.add_argument("--user")
    options = parser.parse_args()
    user = options.folder.resolve().name
    try:
        client = Client.from_profile(options.folder / "profile.toml", options.servers.split(","))
        if options.verb == "submit":
            print(submit(client, user, options.command, options.cores, options.memory_mib))
        elif options.verb == "wait":
            sys.exit(wait(client, options.job)["exitStatus"])
        else:
            for job in listed(client, options.user or user, options.state):
                print(json.dumps(job))
    except (Error, OSError, LookupError, ValueError) as error:
        sys.exit(f"jobs.py: {error}")


if __name__ == "__main__":
    main()
