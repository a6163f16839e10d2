"""Runs the payment recipe as a synchronous worker would. test_payments.py describes the lines of standard input."""

import asyncio
import json
import os
import sys
from dataclasses import asdict

from once import ConflictError
from stripe_payment import Invoice, charge_invoice, is_declined

for job in map(json.loads, sys.stdin):
    invoice = Invoice(job["id"], "cus_acme", job["card"], job["amountCents"], "usd")
    try:
        operation = asyncio.run(charge_invoice(invoice, os.environ["DATABASE_URL"]))
        result = asdict(operation) | {"isDeclined": is_declined(operation)}
    except ConflictError:
        result = {"state": "conflict"}
    print(json.dumps(result), flush=True)
