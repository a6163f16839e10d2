"""A whole checkout with stripe-python: a customer, a declined card, a payment, a manual capture and a refund."""

import os
import sys

import stripe

api = stripe.StripeClient(
    "sk_test_lab", base_addresses={"api": os.environ["STRIPE_API_BASE"]}, max_network_retries=2
).v1
customer = api.customers.create({"email": "buyer@example.com"})
purchase = {"amount": 4900, "currency": "usd", "customer": customer.id}

first = api.payment_intents.create({**purchase, "metadata": {"order": "1"}})
assert first.status == "requires_payment_method", first
try:
    api.payment_intents.confirm(first.id, {"payment_method": "pm_card_visa_chargeDeclined"})
    sys.exit("the decline test card was accepted")
except stripe.CardError as error:
    assert error.code == "card_declined", error
card = api.payment_methods.attach("pm_card_visa", {"customer": customer.id})
first = api.payment_intents.confirm(first.id, {"payment_method": card.id, "expand": ["latest_charge"]})
assert (first.status, first.latest_charge.captured) == ("succeeded", True), first

second = api.payment_intents.create(
    {**purchase, "metadata": {"order": "2"}, "payment_method": card.id, "capture_method": "manual", "confirm": True}
)
assert (second.status, second.amount_received) == ("requires_capture", 0), second
second = api.payment_intents.capture(second.id, {"amount_to_capture": 4000})
assert (second.status, second.amount_received) == ("succeeded", 4000), second

refund = api.refunds.create({"payment_intent": first.id})
assert refund.amount == 4900 and api.charges.retrieve(refund.charge).refunded, refund
listed = api.payment_intents.list({"customer": customer.id, "limit": 1}).auto_paging_iter()
assert [intent.id for intent in listed] == [second.id, first.id]
