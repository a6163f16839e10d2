// A whole checkout with stripe-node: a customer, a declined card, a payment, a manual capture and a refund.
import assert from "node:assert/strict";
import Stripe from "stripe";

const lab = new URL(process.env.STRIPE_API_BASE);
const stripe = new Stripe("sk_test_lab", { protocol: "http", host: lab.hostname, port: lab.port, telemetry: false });
const intents = stripe.paymentIntents;
const customer = await stripe.customers.create({ email: "buyer@example.com" });
const purchase = { amount: 4900, currency: "usd", customer: customer.id, automatic_payment_methods: { enabled: true } };

const first = await intents.create({ ...purchase, metadata: { order: "1" } });
const card = { number: "4000000000009995", exp_month: 12, exp_year: 2040, cvc: "123" };
const declined = await stripe.paymentMethods.create({ type: "card", card });
await assert.rejects(intents.confirm(first.id, { payment_method: declined.id }), {
  type: "StripeCardError",
  decline_code: "insufficient_funds",
});
assert.equal((await intents.confirm(first.id, { payment_method: "pm_card_visa" })).status, "succeeded");
await assert.rejects(intents.confirm(first.id), { code: "payment_intent_unexpected_state" });

const manual = { metadata: { order: "2" }, payment_method: "pm_card_visa", capture_method: "manual" };
const second = await intents.create({ ...purchase, ...manual });
assert.equal((await intents.confirm(second.id)).status, "requires_capture");
assert.equal((await intents.capture(second.id)).amount_received, 4900);

const refund = await stripe.refunds.create({ payment_intent: second.id, amount: 900 });
assert.equal((await stripe.charges.retrieve(refund.charge)).amount_refunded, 900);
