"""The SQLite table behind the Python services. Each row records the key of the request that wrote it."""

import os
import sqlite3
from contextlib import closing

HANDLER_SECONDS = 0.03


def insert(key: str | None, item: str) -> int | None:
    """Write one order and return its id. The item "boom" makes the handler fail."""
    if item == "boom":
        raise RuntimeError("the handler failed")
    with closing(sqlite3.connect(os.environ["DATABASE"], timeout=30)) as db, db:
        db.execute("pragma synchronous = off")
        return db.execute("insert into orders (key, item) values (?, ?)", (key, item)).lastrowid


def count() -> int:
    with closing(sqlite3.connect(os.environ["DATABASE"], timeout=30)) as db:
        return db.execute("select count(*) from orders").fetchone()[0]
