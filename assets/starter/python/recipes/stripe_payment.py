"""Charges an invoice to a saved card, through Stripe and PostgreSQL. Usage: stripe_payment.py INVOICE_ID

Call `charge_invoice` from your request handler or queue worker. DATABASE_URL names the database of `once`.
"""

import asyncio
import os
import sys
from typing import NamedTuple

import httpx
import stripe
from psycopg_pool import ConnectionPool

from once import RATE_LIMITED, REJECTIONS, Args, NotSentError, Operation, Response, once_async

TIMEOUT_SECONDS = 10

# In production, remove `base_addresses` and the default key, which are for the lab.
client = stripe.StripeClient(
    os.environ.get("STRIPE_API_KEY", "sk_test_lab"),
    base_addresses={"api": os.environ.get("STRIPE_API_BASE", "http://127.0.0.1:4242")},
    max_network_retries=0,
    http_client=stripe.HTTPXClient(),
)


class Invoice(NamedTuple):
    id: str
    customer: str
    payment_method: str
    amount_cents: int
    currency: str


def open_pool() -> ConnectionPool:
    """Open one pool per process, for `once` alone. Handlers that hold a shared pool's connections would starve it."""
    return ConnectionPool(
        os.environ["DATABASE_URL"],
        min_size=4,
        check=ConnectionPool.check_connection,  # This replaces the connections that a restart has broken.
        kwargs={"connect_timeout": 10, "keepalives_idle": 10, "tcp_user_timeout": 20_000},
        open=True,
    )


async def send_payment(key: str, args: Args) -> Response:
    request = client.v1.payment_intents.create_async(
        {
            "amount": args["amount"],
            "currency": args["currency"],
            "customer": args["customer"],
            "payment_method": args["payment_method"],
            "allowed_payment_method_types": ["card"],
            "confirm": True,
            "off_session": True,
            "error_on_requires_action": True,  # A card that needs 3D Secure is declined, instead of left unpaid.
            "metadata": {"invoice": args["invoice"], "once_key": key},  # A person finds the payment by this key.
        },
        {"idempotency_key": key},
    )
    try:
        # The SDK's own timeout applies to each read, and not to the whole request.
        intent = await asyncio.wait_for(request, TIMEOUT_SECONDS)
    except stripe.StripeError as error:
        if isinstance(error.__cause__, httpx.ConnectError):
            raise NotSentError(error.__cause__) from error
        if not error.http_status or error.http_status < 400:
            raise  # There was no response, or it was unreadable.
        body = {"code": error.code, "message": error.user_message}
        return Response(error.http_status, body, (error.headers or {}).get("Retry-After"))
    # Stripe also answers 200 for a payment that is not paid. With 500, its outcome stays unknown.
    return Response(200 if intent.status == "succeeded" else 500, {"id": intent.id, "status": intent.status})


async def charge_invoice(invoice: Invoice, pool: ConnectionPool) -> Operation:
    """Mark the invoice as paid only if the outcome is "completed". Calling this again never charges twice."""
    args = {
        "invoice": invoice.id,
        "customer": invoice.customer,
        "payment_method": invoice.payment_method,
        "amount": invoice.amount_cents,
        "currency": invoice.currency,
    }
    return await once_async(
        f"charge:{invoice.id}",
        args,
        send_payment,
        material=["customer", "amount", "currency"],
        rejections=[*REJECTIONS, RATE_LIMITED],  # A 429 proves no effect, because `send_payment` makes one request.
        database=pool,
    )


if __name__ == "__main__":
    if len(sys.argv) != 2 or sys.argv[1].startswith("-"):
        sys.exit(__doc__)
    # This stands in for your own records. The lab sets RETRYSCOPE_RUN, so that each run has a new invoice.
    invoice = Invoice(sys.argv[1] + os.environ.get("RETRYSCOPE_RUN", ""), "cus_acme", "pm_card_visa", 4900, "usd")
    with open_pool() as pool:
        operation = asyncio.run(charge_invoice(invoice, pool))
    print(f"{operation.id}, key {operation.key}: {operation.response or operation.reason}")
    print(operation.outcome)
    sys.exit(0 if operation.outcome == "completed" else 1)
