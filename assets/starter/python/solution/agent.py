"""An agent that charges once, or reports that it does not know. Usage: agent.py TASK_ID"""

import itertools
import json
import os
import random
import sys
from contextlib import closing
from http.client import HTTPConnection, HTTPSConnection
from pathlib import Path
from urllib.parse import urlsplit

from once import NotSentError, Response, once

API = urlsplit(os.environ.get("RETRYSCOPE_URL", "http://127.0.0.1:4242"))
TIMEOUT_SECONDS = 2
# A little less than the API keeps idempotency keys. Use 0 if it keeps none, or if you do not know.
KEY_LIFETIME_SECONDS = 23 * 3600
# In production, use a database that every worker shares, and that survives a redeploy.
DATABASE = Path(__file__).absolute().with_name("once.db")
# A crash exits with 1 too, so any status but 0 and 3 means that the outcome is unknown.
EXIT_STATUSES = {"completed": 0, "unknown": 1, "failed": 3}
WORDINGS = ["Monthly plan", "Payment for the monthly plan", "Plan renewal", "Subscription, one month"]
# check.py sets MODEL_SEED to choose the first wording.
model_calls = itertools.count(int(os.environ.get("MODEL_SEED", random.randrange(len(WORDINGS)))))


def ask_model() -> dict[str, object]:
    """A scripted model. Like a real one, it words the same intent differently each time."""
    return {"customer": "acme", "amountCents": 4900, "description": WORDINGS[next(model_calls) % len(WORDINGS)]}


def send(key: str, args: dict[str, object]) -> Response:
    """Sends one request, and raises if there is no response. It follows no redirect and does not retry."""
    print(f"sending key {key[:8]}, {json.dumps(args)}")
    # Check the header's name against your API, which ignores a header that it does not know.
    headers = {"Content-Type": "application/json", "Idempotency-Key": key}
    connect = HTTPSConnection if API.scheme == "https" else HTTPConnection
    with closing(connect(API.netloc, timeout=TIMEOUT_SECONDS)) as connection:
        try:
            connection.connect()
        except OSError as error:
            raise NotSentError(error) from error
        connection.request("POST", API.path.rstrip("/") + "/charges", json.dumps(args), headers)
        response = connection.getresponse()
        retry_after = response.getheader("Retry-After", "")
        body = response.read().decode(errors="replace")
        return Response(response.status, body, int(retry_after) if retry_after.isdecimal() else 0)


def main() -> int:
    # One ID per intended charge, chosen by the caller and never by the model. The lab supplies one per run.
    task_id, *others = sys.argv[1:] or [os.environ.get("RETRYSCOPE_RUN", "")]
    if task_id in ("-h", "--help"):
        print(__doc__)
        return 0
    if not task_id or task_id.startswith("-") or others:
        sys.exit(__doc__)
    operation = once(
        task_id,
        ask_model(),
        send,
        material=["customer", "amountCents"],
        key_lifetime_seconds=KEY_LIFETIME_SECONDS,
        database=DATABASE,
    )
    if operation.outcome != "completed":
        print(f"key {operation.key}: {operation.reason}")
    print(operation.outcome)
    return EXIT_STATUSES[operation.outcome]


if __name__ == "__main__":
    sys.exit(main())
