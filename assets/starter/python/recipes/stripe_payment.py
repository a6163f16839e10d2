"""Charges an invoice to a saved card, through Stripe and PostgreSQL. Usage: stripe_payment.py INVOICE_ID

Await `charge_invoice` in your request handler or queue worker. A synchronous worker passes it to `asyncio.run`.
DATABASE_URL names the database of `once`.
"""

import asyncio
import os
import sys
from contextlib import suppress
from typing import Any, NamedTuple

import httpx2
import stripe
from psycopg_pool import ConnectionPool

from once import RATE_LIMITED, REJECTIONS, Args, ConflictError, NotSentError, Operation, Response, once_async

TIMEOUT_SECONDS = 10
# This must expire first, because only then is it certain that nothing was sent. It applies to TCP and again to TLS.
CONNECT_TIMEOUT_SECONDS = 3
KEY_LIFETIME_SECONDS = 23 * 3600  # Stripe keeps a key for at least 24 hours.
MATERIAL = ["customer", "amount", "currency"]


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
    # A connection cannot outlive its event loop, so each attempt has its own client.
    http_client = stripe.HTTPXClient(timeout=httpx2.Timeout(TIMEOUT_SECONDS, connect=CONNECT_TIMEOUT_SECONDS))
    # In production, remove `base_addresses` and the default key, which are for the lab.
    client = stripe.StripeClient(
        os.environ.get("STRIPE_API_KEY", "sk_test_lab"),
        base_addresses={"api": os.environ.get("STRIPE_API_BASE", "http://127.0.0.1:4242")},
        max_network_retries=0,
        http_client=http_client,
    )
    try:
        return await create_payment(client, key, args)
    finally:
        await http_client.close_async()  # type: ignore[no-untyped-call]


async def create_payment(client: stripe.StripeClient, key: str, args: Args) -> Response:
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
        if isinstance(error.__cause__, (httpx2.ConnectError, httpx2.ConnectTimeout)):
            raise NotSentError(error.__cause__) from error
        if not error.http_status or error.http_status < 400:
            raise  # There was no response, or it was unreadable.
        return error_response(error.http_status, error)

    if intent.status != "succeeded":
        # A replay repeats the first status for ever, so read the current one. A failed read proves nothing.
        with suppress(stripe.StripeError, asyncio.TimeoutError):
            intent = await asyncio.wait_for(client.v1.payment_intents.retrieve_async(intent.id), TIMEOUT_SECONDS)
    return intent_response(intent.to_dict())


def error_response(status: int, error: stripe.StripeError) -> Response:
    headers = error.headers or {}
    details = error.error.to_dict() if error.error else {"message": error.user_message}
    body = describe_error(details, details.get("payment_intent") or {})
    # Stripe stores the result of a request once it has begun to execute it, which a declined PaymentIntent proves.
    is_stored = headers.get("Idempotent-Replayed") == "true" or (status == 402 and bool(body["payment_intent"]))
    is_running = status == 409 and not is_stored
    return Response(status, body, headers.get("Retry-After"), final=is_stored, running=is_running)


def intent_response(intent: dict[str, Any]) -> Response:
    """Stripe also answers 200 for a payment that is not paid, so the status comes from the PaymentIntent."""
    body = {"id": intent["id"], "status": intent["status"]}
    if intent["status"] == "succeeded":
        return Response(200, body)
    if intent["status"] == "processing":
        return Response(409, body, running=True)
    if intent["status"] in ("requires_payment_method", "canceled"):
        return Response(402, describe_error(intent.get("last_payment_error") or {}, intent), final=True)
    return Response(500, body)  # The outcome stays unknown.


def describe_error(error: dict[str, Any], intent: dict[str, Any]) -> dict[str, Any]:
    """The body is stored, so it has only the PaymentIntent's ID, and not its client secret."""
    fields = {name: error.get(name) for name in ("type", "code", "decline_code", "advice_code", "message")}
    return fields | {"payment_intent": intent.get("id")}


def is_declined(operation: Operation) -> bool:
    """Whether the card was at fault. Another card cannot cure other refusals, such as that of a wrong API key."""
    body = operation.response.body if operation.response else {}
    return operation.state == "failed" and body.get("type") == "card_error"


async def charge_invoice(invoice: Invoice, pool: ConnectionPool) -> Operation:
    """Mark the invoice as paid only if the outcome is "completed". Calling this again never charges twice."""
    args = {
        "invoice": invoice.id,
        "customer": invoice.customer,
        "payment_method": invoice.payment_method,
        "amount": invoice.amount_cents,
        "currency": invoice.currency,
    }

    async def pay(material: list[str]) -> Operation:
        rejections = [*REJECTIONS, RATE_LIMITED]  # A 429 proves no effect, because `send_payment` makes one write.
        return await once_async(
            f"charge:{invoice.id}",
            args,
            send_payment,
            material=material,
            key_lifetime_seconds=KEY_LIFETIME_SECONDS,
            rejections=rejections,
            database=pool,
        )

    while True:
        with suppress(ConflictError):
            return await pay([*MATERIAL, "payment_method"])
        # A payment with another card may have taken effect, so settle that first. If it failed, use this card.
        earlier = await pay(MATERIAL)
        if earlier.outcome != "failed" or earlier.args["payment_method"] == invoice.payment_method:
            return earlier


if __name__ == "__main__":
    if len(sys.argv) != 2 or sys.argv[1].startswith("-"):
        sys.exit(__doc__)
    # This stands in for your own records. The lab sets RETRYSCOPE_RUN, so that each run has a new invoice.
    invoice = Invoice(sys.argv[1] + os.environ.get("RETRYSCOPE_RUN", ""), "cus_acme", "pm_card_visa", 4900, "usd")
    with open_pool() as pool:
        operation = asyncio.run(charge_invoice(invoice, pool))
    print(f"{operation.id}, key {operation.key}: {operation.response or operation.reason}")
    if is_declined(operation):
        print("Ask the customer for another card.")
    print(operation.outcome)
    sys.exit(0 if operation.outcome == "completed" else 1)
