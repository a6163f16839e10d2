"""Pays once with stripe-python. The first argument is the mode:

default  default settings
sdk      the SDK retries up to twice
caller   SDK retries are off, and the caller retries once
pinned   the same caller, with a stable idempotency key
"""

import os
import sys

# The SDK imports every HTTP library it finds. Hiding httpx shortens each start.
sys.modules["httpx"] = None
import stripe

mode = sys.argv[1]
retries = {"default": {}, "sdk": {"max_network_retries": 2}}.get(mode, {"max_network_retries": 0})
client = stripe.StripeClient(
    "sk_test_lab",
    base_addresses={"api": os.environ["STRIPE_API_BASE"]},
    http_client=stripe.RequestsClient(timeout=1.5),
    **retries,
)
options = {"idempotency_key": "order-7"} if mode == "pinned" else {}
for call in range(1 if mode in ("default", "sdk") else 2):
    try:
        client.v1.charges.create({"amount": 4900, "currency": "usd", "source": "tok_visa"}, options)
        sys.exit(0)
    except stripe.StripeError as error:
        print(f"call {call + 1}: {type(error).__name__}", file=sys.stderr)
sys.exit(1)
