// Pays once with stripe-node. The first argument is the mode:
//   sdk     the SDK retries, as it does by default
//   caller  SDK retries are off, and the caller retries once
//   pinned  the same caller, with a stable idempotency key
import Stripe from "stripe";

const mode = process.argv[2];
const lab = new URL(process.env.STRIPE_API_BASE);
const stripe = new Stripe("sk_test_lab", {
  protocol: "http",
  host: lab.hostname,
  port: lab.port,
  timeout: 1500,
  telemetry: false,
  ...(mode === "sdk" ? {} : { maxNetworkRetries: 0 }),
});

const options = mode === "pinned" ? { idempotencyKey: "order-7" } : {};
for (let call = 1; call <= (mode === "sdk" ? 1 : 2); call++) {
  try {
    await stripe.charges.create({ amount: 4900, currency: "usd", source: "tok_visa" }, options);
    process.exit(0);
  } catch (error) {
    console.error(`call ${call}: ${error.type}`);
  }
}
process.exit(1);
