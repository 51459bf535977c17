#!/usr/bin/env -S python3 -B
"""Change data capture: keeps the jobs and the workers in SQLite. Each change counts once."""
import json
import math
import sqlite3
import sys

import varve

if len(sys.argv) != 4:
    sys.exit("usage: mirror.py HOST:PORT,... PROFILE DATABASE")
servers, profile, file = sys.argv[1:]
database = sqlite3.connect(file)
database.executescript("""
    pragma journal_mode = wal;
    pragma synchronous = normal;  -- a power loss takes the cursor back together with its changes
    create table if not exists records (map, key, record, primary key (map, key)) without rowid;
    create table if not exists position as select '' as cursor, 0 as txid, false as is_exact;
""")
[(cursor,)] = database.execute("select cursor from position")

with varve.Client.from_profile(profile, servers.split(","), patience_s=math.inf) as client:
    for batch in client.changes(cursor, maps=["jobs", "workers"]):
        with database:  # one transaction for the records and the cursor
            if batch.starts_over:
                database.execute("delete from records")
            for change in batch:
                place = (change.map, json.dumps(change.key))
                if change.is_erased:
                    database.execute("delete from records where map = ? and key = ?", place)
                else:
                    database.execute("replace into records values (?, ?, ?)",
                                     (*place, json.dumps(change.record)))
            database.execute("update position set cursor = ?, txid = ?, is_exact = ?",
                             (batch.cursor, batch.txid, batch.is_exact))
