"""The cost of a call of `once`, and of `unresolved` in a growing table: once.py SOLUTION_DIR [URL].

SOLUTION_DIR holds the starter's once.py. URL names a scratch PostgreSQL database, which needs psycopg[binary,pool].
A call is compared with two bare commits, which insert a row and update it on an open connection. `send` returns at
once. `unresolved` finds ten open records in a small and in a large table. For those, the benchmark creates two more
databases on that server, and drops them again. The build of SQLite's index is measured in processor time.
Without URL, it measures only the share of a core that calls use while they wait for one slow request, on SQLite.
"""

import asyncio
import sqlite3
import statistics
import sys
import tempfile
import time
import uuid
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, ExitStack, closing, contextmanager
from importlib import import_module
from pathlib import Path
from typing import Any, NamedTuple
from urllib.parse import urlsplit

ROUNDS = 300
ARGS = {"customer": "acme", "amountCents": 4900}
WITH_KEYS = {"key_lifetime_seconds": 23 * 3600}
TABLE_SIZES = (50_000, 500_000)
OPEN_RECORDS = 10
INDEXED_RECORDS = 100_000
WAITING_CALLS = 400
SLOW_REQUEST_SECONDS = 9


class Table(NamedTuple):
    database: object  # The argument of `once`.
    name: str
    execute: Callable[[str], Any]


def compare(name: str, database: object, execute: Callable[[str], object]) -> None:
    once = import_module("once")

    def call(id: str) -> None:
        operation = once.once(id, ARGS, lambda *_: once.Response(201), database=database, **WITH_KEYS)
        assert operation.outcome == "completed"

    def commit_twice(id: str) -> None:
        execute(f"INSERT INTO once_benchmark VALUES ('{id}', 'sending')")
        execute(f"UPDATE once_benchmark SET state = 'completed' WHERE id = '{id}'")

    execute("CREATE TABLE IF NOT EXISTS once_benchmark (id text PRIMARY KEY, state text)")
    # The two alternate, so that a change of load affects both.
    samples = [(seconds(call), seconds(commit_twice)) for _ in range(ROUNDS)]
    ours, bare = map(statistics.median, zip(*samples))
    print(f"{name}: {ours / bare:.1f} times ({ours * 1000:.2f} ms, against {bare * 1000:.2f} ms)")


async def time_waiting(database: object) -> None:
    once = import_module("once")

    async def send(*_: object) -> object:
        await asyncio.sleep(SLOW_REQUEST_SECONDS)
        return once.Response(201)

    start, processor_start = time.perf_counter(), time.process_time()
    calls = [once.once_async("slow", ARGS, send, database=database, **WITH_KEYS) for _ in range(1 + WAITING_CALLS)]
    assert sum(operation.replayed for operation in await asyncio.gather(*calls)) == WAITING_CALLS
    elapsed, used = time.perf_counter() - start, time.process_time() - processor_start
    print(f"{WAITING_CALLS} waiting calls: {used / elapsed:.0%} of a core; the last returned after {elapsed:.1f} s")


def compare_listings(name: str, create_table: Callable[[], AbstractContextManager[Table]]) -> None:
    once = import_module("once")

    def listing(table: Table) -> Callable[[str], None]:
        def work(_: str) -> None:
            assert len(once.unresolved(database=table.database)) == OPEN_RECORDS

        return work

    with ExitStack() as stack:
        tables = [fill(stack.enter_context(create_table()), size) for size in TABLE_SIZES]
        samples = [[seconds(listing(table)) for table in tables] for _ in range(ROUNDS)]
        tables[-1].execute("DROP INDEX once_review_python")
        unindexed = seconds(listing(tables[-1]))  # On SQLite, this builds the index again.
    small, large = map(statistics.median, zip(*samples))
    print(f"unresolved, {name}: {large / small:.2f} times ({large * 1000:.2f} ms, against {small * 1000:.2f} ms)")
    print(f"  the large table without its index: {unindexed / large:.0f} times ({unindexed:.1f} s)")


def time_index_build(body_bytes: int) -> None:
    # Each field takes 35 bytes. The index's condition takes longer for many fields than for one long text.
    body = {f"field_{number:04}": "value_of_17_bytes" for number in range(body_bytes // 35)}
    with sqlite_table() as table:
        fill(table, INDEXED_RECORDS, body).execute("DROP INDEX once_review_python")
        start = time.process_time()
        assert len(import_module("once").unresolved(database=table.database)) == OPEN_RECORDS
        elapsed = time.process_time() - start
    print(f"SQLite's index for {INDEXED_RECORDS:,} records with responses of {body_bytes:,} bytes: {elapsed:.1f} s")


def fill(table: Table, size: int, body: object = None) -> Table:
    """Equal shares of the settled records were paid at once, paid after a retry, declined, and resolved by a person."""
    once = import_module("once")
    options = {"attempts": 1, "database": table.database, **WITH_KEYS}

    def call(id: str, *statuses: int) -> None:
        for status in statuses:
            response = once.Response(status, body)
            once.once(id, ARGS, lambda *_, response=response: response, **options)

    histories = {"paid": [201], "retried": [500, 201], "declined": [402], "resolved": [500]}
    for id, statuses in histories.items():
        call(id, *statuses)
    once.resolve("resolved", "completed", database=table.database)
    copies = size // len(histories) - 1
    numbers = f"WITH RECURSIVE numbers (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM numbers WHERE n < {copies})"
    table.execute(f"""{numbers}, originals (id, state, record) AS (SELECT * FROM {table.name})
        INSERT INTO {table.name} SELECT id || n, state, record FROM originals, numbers""")
    for number in range(OPEN_RECORDS):
        call(f"open:{number}", 500)
    return table


@contextmanager
def sqlite_table() -> Iterator[Table]:
    with tempfile.TemporaryDirectory() as folder:
        path = Path(folder, "once.db")
        with closing(sqlite3.connect(path, isolation_level=None)) as db:
            yield Table(path, "operations", db.execute)


@contextmanager
def postgres_table(url: str) -> Iterator[Table]:
    connect, name = import_module("psycopg").connect, f"once_{uuid.uuid4().hex}"
    own_url = urlsplit(url)._replace(path=f"/{name}").geturl()
    with connect(url, autocommit=True) as server, ExitStack() as stack:
        server.execute(f"CREATE DATABASE {name}")
        stack.callback(server.execute, f"DROP DATABASE {name}")
        pool = stack.enter_context(import_module("psycopg_pool").ConnectionPool(own_url, min_size=1, open=True))
        yield Table(pool, "once_operations", stack.enter_context(connect(own_url, autocommit=True)).execute)


def seconds(work: Callable[[str], None]) -> float:
    start = time.perf_counter()
    work(str(uuid.uuid4()))
    return time.perf_counter() - start


def main(solution: str, url: str = "") -> None:
    sys.path[0] = solution
    with sqlite_table() as table:
        asyncio.run(time_waiting(table.database))
    if not url:
        return

    with sqlite_table() as table:
        table.execute("PRAGMA synchronous = EXTRA")
        table.execute("PRAGMA fullfsync = ON")
        compare("SQLite", table.database, table.execute)
    with import_module("psycopg").connect(url, autocommit=True) as connection:
        connection.execute("SET synchronous_commit = on")
        with import_module("psycopg_pool").ConnectionPool(url, min_size=1, open=True) as pool:
            compare("PostgreSQL, pool", pool, connection.execute)
        compare("PostgreSQL, URL", url, connection.execute)
    compare_listings("SQLite", sqlite_table)
    compare_listings("PostgreSQL", lambda: postgres_table(url))
    for body_bytes in (0, 3_500):
        time_index_build(body_bytes)


if __name__ == "__main__":
    if len(sys.argv) not in (2, 3):
        sys.exit(__doc__)
    main(*sys.argv[1:])
