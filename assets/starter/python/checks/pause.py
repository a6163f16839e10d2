"""Runs agent.py, and pauses it before one write to a file or to SQLite. This makes a rare race certain.

Before write number PAUSE_AT_WRITE, it creates the file PAUSE_FILE, and waits until the check has deleted that file.
"""

import itertools
import os
import re
import runpy
import sqlite3
import sys
import time
from pathlib import Path
from typing import Any

PAUSE_FILE = Path(os.environ["PAUSE_FILE"])
SQL_WRITE = re.compile(r"\b(BEGIN|INSERT|REPLACE|UPDATE)\b", re.IGNORECASE)
writes = itertools.count(1)
connect = sqlite3.connect


def before_write() -> None:
    if next(writes) == int(os.environ["PAUSE_AT_WRITE"]):
        PAUSE_FILE.touch()
        while PAUSE_FILE.exists():
            time.sleep(0.02)


def watch_files(event: str, arguments: tuple[Any, ...]) -> None:
    if event in ("os.link", "os.rename") or (event == "open" and arguments[2] & (os.O_WRONLY | os.O_RDWR)):
        before_write()


def connect_and_watch(*arguments: Any, **options: Any) -> sqlite3.Connection:  # noqa: ANN401
    db: sqlite3.Connection = connect(*arguments, **options)
    # A pause inside a transaction would only block the other worker.
    db.set_trace_callback(lambda sql: before_write() if SQL_WRITE.search(sql) and not db.in_transaction else None)
    return db


sys.dont_write_bytecode = True
sys.addaudithook(watch_files)
sqlite3.connect = connect_and_watch  # type: ignore[assignment]
sys.argv.pop(0)
sys.path[0] = os.getcwd()
runpy.run_path(os.path.abspath(sys.argv[0]), run_name="__main__")
