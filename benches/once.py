"""The cost of a call of `once`, as a ratio to two bare commits on the same database: once.py SOLUTION_DIR URL.

SOLUTION_DIR holds the starter's once.py. URL names a scratch PostgreSQL database, which needs psycopg[binary,pool].
The bare commits insert a row and update it, on an open connection. `send` returns at once.
"""

import sqlite3
import statistics
import sys
import tempfile
import time
import uuid
from collections.abc import Callable
from contextlib import closing
from importlib import import_module
from pathlib import Path

ROUNDS = 300
ARGS = {"customer": "acme", "amountCents": 4900}


def compare(name: str, database: object, execute: Callable[[str], object]) -> None:
    once = import_module("once")

    def call(id: str) -> None:
        assert once.once(id, ARGS, lambda *_: once.Response(201), database=database).outcome == "completed"

    def commit_twice(id: str) -> None:
        execute(f"INSERT INTO once_benchmark VALUES ('{id}', 'sending')")
        execute(f"UPDATE once_benchmark SET state = 'completed' WHERE id = '{id}'")

    execute("CREATE TABLE IF NOT EXISTS once_benchmark (id text PRIMARY KEY, state text)")
    # The two alternate, so that a change of load affects both.
    samples = [(seconds(call), seconds(commit_twice)) for _ in range(ROUNDS)]
    ours, bare = map(statistics.median, zip(*samples))
    print(f"{name}: {ours / bare:.1f} times ({ours * 1000:.2f} ms, against {bare * 1000:.2f} ms)")


def seconds(work: Callable[[str], None]) -> float:
    start = time.perf_counter()
    work(str(uuid.uuid4()))
    return time.perf_counter() - start


def main(solution: str, url: str) -> None:
    sys.path[0] = solution
    with tempfile.TemporaryDirectory() as folder:
        path = Path(folder, "once.db")
        with closing(sqlite3.connect(path, isolation_level=None)) as db:
            db.execute("PRAGMA synchronous = EXTRA")
            compare("SQLite", path, db.execute)
    with import_module("psycopg").connect(url, autocommit=True) as connection:
        connection.execute("SET synchronous_commit = on")
        with import_module("psycopg_pool").ConnectionPool(url, min_size=1, open=True) as pool:
            compare("PostgreSQL, pool", pool, connection.execute)
        compare("PostgreSQL, URL", url, connection.execute)


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    main(*sys.argv[1:])
