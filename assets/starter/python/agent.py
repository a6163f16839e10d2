"""An agent that charges a customer twice. README.md has the exercise."""

import hashlib
import json
import os
from http.client import HTTPConnection, HTTPException
from urllib.parse import urlsplit

API = urlsplit(os.environ.get("RETRYSCOPE_URL", "http://127.0.0.1:4242"))
ATTEMPTS = 4
TIMEOUT_SECONDS = 2
WORDINGS = ["Invoice 1042", "Payment for invoice 1042", "Invoice #1042 (retry)", "Settle invoice 1042"]


def ask_model(attempt: int) -> dict[str, object]:
    """A scripted model. Like a real one, it words the same intent differently each time."""
    return {"customer": "acme", "amountCents": 4900, "description": WORDINGS[attempt % len(WORDINGS)]}


def send(key: str, arguments: str) -> int:
    """Sends one request and returns its status, or 0 if there is no response."""
    connection = HTTPConnection(API.netloc, timeout=TIMEOUT_SECONDS)
    try:
        connection.request("POST", "/charges", arguments, {"Content-Type": "application/json", "Idempotency-Key": key})
        return connection.getresponse().status
    except (OSError, HTTPException):
        return 0
    finally:
        connection.close()


def run() -> str:
    """The harness: it sends the model's tool call, and retries it."""
    for attempt in range(ATTEMPTS):
        arguments = json.dumps(ask_model(attempt), sort_keys=True)
        key = hashlib.sha256(arguments.encode()).hexdigest()[:32]
        print(f"attempt {attempt + 1}: key {key[:8]}, {arguments}")
        if send(key, arguments) in (200, 201):
            return "completed"
    return "failed"


if __name__ == "__main__":
    print(run())
