"""An agent that charges once, or reports that it does not know. Usage: agent.py TASK_ID"""

import json
import os
import random
import sqlite3
import sys
import time
import uuid
from collections.abc import Callable
from contextlib import closing
from http.client import HTTPConnection, HTTPException, HTTPSConnection
from pathlib import Path
from typing import Literal, NamedTuple
from urllib.parse import urlsplit

API = urlsplit(os.environ.get("RETRYSCOPE_URL", "http://127.0.0.1:4242"))
# Every process that can run a task must use the same database, whatever its working directory.
DATABASE = Path(__file__).with_name("agent.db")
ATTEMPTS = 4
TIMEOUT_SECONDS = 2
PAUSE_MAX_SECONDS = 60
# The header in which this API expects the key. Check yours: an API ignores a header that it does not know.
KEY_HEADER = "Idempotency-Key"
# Keep this below the time for which the service retains keys. After that, a retry is a new charge.
KEY_LIFETIME_SECONDS = 23 * 3600
# The statuses with which this API rejects a request before any effect. Check yours.
REJECTIONS = (400, 401, 402, 403, 404, 422)
WORDINGS = ["Invoice 1042", "Payment for invoice 1042", "Invoice #1042 (retry)", "Settle invoice 1042"]

SCHEMA = """
PRAGMA journal_mode = WAL;
PRAGMA synchronous = EXTRA;
CREATE TABLE IF NOT EXISTS intents (
    task_id    TEXT PRIMARY KEY,
    key        TEXT NOT NULL,
    arguments  TEXT NOT NULL,
    created_at REAL NOT NULL,
    attempts   INTEGER NOT NULL DEFAULT 0,
    outcome    TEXT NOT NULL DEFAULT 'unknown'
);
"""

Outcome = Literal["completed", "failed", "unknown"]
# A crash exits with 1 too, so any status but 0 and 3 means that the outcome is unknown.
EXIT_STATUSES = {"completed": 0, "unknown": 1, "failed": 3}


class Response(NamedTuple):
    status: int  # 0 if there is no response
    retry_after_seconds: int = 0  # 0 if the header is absent or a date


def ask_model() -> dict[str, object]:
    """A scripted model. Like a real one, it words the same intent differently each time."""
    return {"customer": "acme", "amountCents": 4900, "description": random.choice(WORDINGS)}


def send(key: str, arguments: str) -> Response:
    """Sends one request. It follows no redirect and does not retry."""
    connect = HTTPSConnection if API.scheme == "https" else HTTPConnection
    headers = {"Content-Type": "application/json", KEY_HEADER: key}
    with closing(connect(API.netloc, timeout=TIMEOUT_SECONDS)) as connection:
        try:
            connection.request("POST", API.path.rstrip("/") + "/charges", arguments, headers)
            response = connection.getresponse()
        except (OSError, HTTPException):
            return Response(status=0)
        retry_after = response.getheader("Retry-After", "")
        return Response(response.status, int(retry_after) if retry_after.isdecimal() else 0)


def run(db: sqlite3.Connection, task_id: str, propose: Callable[[], dict[str, object]]) -> Outcome:
    """The harness. Calling it again with the same task ID is safe, also after a crash."""
    if db.isolation_level is not None or db.in_transaction:
        raise ValueError("each statement must commit at once: connect with isolation_level=None")
    # The first proposal wins. It is on disk, with its key, before anything is sent.
    select = "SELECT key, arguments, created_at, outcome FROM intents WHERE task_id = ?"
    if db.execute(select, (task_id,)).fetchone() is None:
        db.execute(
            "INSERT INTO intents (task_id, key, arguments, created_at) VALUES (?, ?, ?, ?) ON CONFLICT DO NOTHING",
            (task_id, str(uuid.uuid4()), json.dumps(propose()), time.time()),
        )
    outcome: Outcome
    key, arguments, created_at, outcome = db.execute(select, (task_id,)).fetchone()
    if outcome != "unknown":
        return outcome

    pause = 0.0
    for attempt in range(ATTEMPTS):
        time.sleep(min(pause, PAUSE_MAX_SECONDS))
        if time.time() - created_at > KEY_LIFETIME_SECONDS:
            break
        record_attempt = "UPDATE intents SET attempts = attempts + 1 WHERE task_id = ? AND outcome != 'failed'"
        if db.execute(record_attempt, (task_id,)).rowcount == 0:
            return "failed"  # Another process has already reported this.
        print(f"attempt {attempt + 1}: key {key[:8]}, {arguments}")
        response = send(key, arguments)
        print(f"  status {response.status or 'unknown'}")
        if response.status in (200, 201):
            db.execute("UPDATE intents SET outcome = 'completed' WHERE task_id = ?", (task_id,))
            return "completed"
        if response.status in REJECTIONS:
            # A rejection says nothing about other attempts, so it only proves a failure if there were none.
            record_failure = "UPDATE intents SET outcome = 'failed' WHERE task_id = ? AND attempts = 1"
            return "failed" if db.execute(record_failure, (task_id,)).rowcount else "unknown"
        pause = max(response.retry_after_seconds, random.uniform(0.25, 0.5) * 2**attempt)
    # A request may have taken effect, or may still arrive. A person must decide.
    return "unknown"


def main() -> int:
    # One ID per intended charge, chosen by the caller and never by the model. The lab supplies one per run.
    task_id = sys.argv[1] if len(sys.argv) > 1 else os.environ.get("RETRYSCOPE_RUN")
    if not task_id:
        sys.exit(__doc__)
    with closing(sqlite3.connect(DATABASE, isolation_level=None)) as db:
        db.executescript(SCHEMA)
        outcome = run(db, task_id, ask_model)
    print(outcome)
    return EXIT_STATUSES[outcome]


if __name__ == "__main__":
    sys.exit(main())
