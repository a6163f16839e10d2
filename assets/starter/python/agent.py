"""An agent that charges a customer twice. README.md has the exercise. Usage: agent.py TASK_ID"""

import hashlib
import itertools
import json
import os
import random
import sqlite3
import sys
from contextlib import closing
from http.client import HTTPConnection, HTTPException
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

API = urlsplit(os.environ.get("RETRYSCOPE_URL", "http://127.0.0.1:4242"))
ATTEMPTS = 4
TIMEOUT_SECONDS = 2
WORDINGS = ["Monthly plan", "Payment for the monthly plan", "Plan renewal", "Subscription, one month"]
# check.py sets MODEL_SEED to choose the first wording.
model_calls = itertools.count(int(os.environ.get("MODEL_SEED", random.randrange(len(WORDINGS)))))


def ask_model() -> dict[str, object]:
    """A scripted model; leave it as it is. Like a real one, it words the same intent differently each time."""
    return {"customer": "acme", "amountCents": 4900, "description": WORDINGS[next(model_calls) % len(WORDINGS)]}


def send(key: str, args: dict[str, object]) -> int:
    """Sends one request and returns its status, or 0 if there is no response."""
    print(f"sending key {key[:8]}, {json.dumps(args)}")
    headers = {"Content-Type": "application/json", "Idempotency-Key": key}
    connection = HTTPConnection(API.netloc, timeout=TIMEOUT_SECONDS)
    try:
        connection.request("POST", "/charges", json.dumps(args), headers)
        return connection.getresponse().status
    except (OSError, HTTPException):
        return 0
    finally:
        connection.close()


def open_store() -> sqlite3.Connection:
    """The store survives a restart, and all workers share it. Use it through `save_if_absent` and `load`."""
    db = sqlite3.connect(Path(__file__).with_name("store.db"), timeout=10)
    db.execute("CREATE TABLE IF NOT EXISTS records (name TEXT PRIMARY KEY, record TEXT)")
    return db


def save_if_absent(name: str, record: dict[str, Any]) -> bool:
    """Saves a record unless the name already has one, in one step. Returns whether it saved this record."""
    with closing(open_store()) as db, db:
        return db.execute("INSERT OR IGNORE INTO records VALUES (?, ?)", (name, json.dumps(record))).rowcount == 1


def load(name: str) -> dict[str, Any]:
    """Returns the record with this name, or an empty dictionary if there is none."""
    with closing(open_store()) as db:
        row = db.execute("SELECT record FROM records WHERE name = ?", (name,)).fetchone()
    return json.loads(row[0]) if row else {}


def run(task_id: str) -> str:
    """The harness: it sends the model's tool call, and retries it. Returns "completed", "failed" or "unknown"."""
    print(f"task {task_id}")
    for _ in range(ATTEMPTS):
        args = ask_model()
        key = hashlib.sha256(json.dumps(args, sort_keys=True).encode()).hexdigest()[:32]
        if send(key, args) in (200, 201):
            return "completed"
    return "failed"


if __name__ == "__main__":
    # One ID per intended charge, the same after a restart. The lab supplies one per run.
    task_id = sys.argv[1] if len(sys.argv) > 1 else os.environ.get("RETRYSCOPE_RUN")
    if not task_id or task_id.startswith("-"):
        sys.exit(__doc__)
    print(run(task_id))
