"""A stand-in for your application: its invoices, its payment API, and its way to ask for a person."""

import json
import os
from contextlib import closing
from http.client import HTTPConnection
from pathlib import Path
from typing import NamedTuple
from urllib.parse import urlsplit

from once import Args, Operation, Response

API = urlsplit(os.environ.get("RETRYSCOPE_URL", "http://127.0.0.1:4242"))
# A little less than the API keeps idempotency keys. Use 0 if it keeps none, or if you do not know.
KEY_LIFETIME_SECONDS = 23 * 3600
# In production, use a database that every worker shares, and that survives a redeploy.
DATABASE = Path.home() / "once-recipes.db"


class Invoice(NamedTuple):
    id: str
    customer: str
    amount_cents: int


INVOICES = {"1042": Invoice("1042", "acme", 4900), "1043": Invoice("1043", "acme", 4900)}


class UnknownOutcomeError(Exception):
    """A person must take the steps under "When the outcome is unknown" in ../solution/README.md."""

    def __init__(self, operation: Operation) -> None:
        super().__init__(f"{operation.id} may have taken effect under key {operation.key}: {operation.reason}")
        self.operation = operation


def send_charge(key: str, args: Args) -> Response:
    headers = {"Content-Type": "application/json", "Idempotency-Key": key}
    body = {**args, "reference": key}  # Use a field that a person can search at your API.
    with closing(HTTPConnection(API.netloc, timeout=2)) as connection:
        connection.request("POST", "/charges", json.dumps(body), headers)
        response = connection.getresponse()
        return Response(response.status, response.read().decode())
