// Charges an invoice to a saved card, through Stripe and PostgreSQL. Usage: node stripe-payment.ts INVOICE_ID
//
// Call `chargeInvoice` from your request handler or queue worker. DATABASE_URL names the database of `once`.

import { Pool } from "pg";
import Stripe from "stripe";
import { NotSentError, once, REJECTIONS, type Reply, type Result } from "./once.ts";

// In production, remove `host`, `port`, `protocol` and the default key, which are for the lab.
const lab = new URL(process.env.STRIPE_API_BASE ?? "http://127.0.0.1:4242");
const stripe = new Stripe(process.env.STRIPE_API_KEY ?? "sk_test_lab", {
  host: lab.hostname,
  port: lab.port,
  protocol: "http",
  maxNetworkRetries: 0,
  timeout: 10_000,
  // The default client retries after a closed connection even so, and its timeout does not cover the whole request.
  httpClient: Stripe.createFetchHttpClient((url, init) => fetch(url, { ...init, redirect: "manual" })),
});

export type Invoice = { id: string; customer: string; paymentMethod: string; amountCents: number; currency: string };

/** Open one pool per process, for `once` alone. Handlers that hold a shared pool's connections would starve it. */
export function openPool(): Pool {
  const connectionString = process.env.DATABASE_URL;
  if (!connectionString) throw new Error("DATABASE_URL is not set");
  const pool = new Pool({ connectionString, max: 4, connectionTimeoutMillis: 20_000 });
  // Without a listener, a restart of the database would end the process.
  return pool.on("error", (error) => console.error(`an idle connection of once broke: ${error.message}`));
}

async function sendPayment(key: string, invoice: Invoice): Promise<Reply> {
  try {
    const { id, status } = await stripe.paymentIntents.create(
      {
        amount: invoice.amountCents,
        currency: invoice.currency,
        customer: invoice.customer,
        payment_method: invoice.paymentMethod,
        allowed_payment_method_types: ["card"],
        confirm: true,
        off_session: true,
        error_on_requires_action: true, // A card that needs 3D Secure is declined, instead of left unpaid.
        metadata: { invoice: invoice.id, once_key: key }, // A person finds the payment by this key.
      },
      { idempotencyKey: key },
    );
    // Stripe also answers 200 for a payment that is not paid. With 500, its outcome stays unknown.
    return { status: status === "succeeded" ? 200 : 500, body: { id: id ?? null, status: status ?? null } };
  } catch (error) {
    if (neverConnected(error)) throw new NotSentError("no connection to Stripe was opened", { cause: error });
    // Without an error status, there was no response, or it was unreadable.
    if (!(error instanceof Stripe.errors.StripeError) || !error.statusCode || error.statusCode < 400) throw error;
    const body = { code: error.code ?? null, message: error.message };
    return { status: error.statusCode, body, retryAfterMs: 1000 * (Number(error.headers?.["retry-after"]) || 0) };
  }
}

/** The SDK keeps the error of `fetch` in `detail`. */
function neverConnected(error: unknown): boolean {
  if (!(error instanceof Stripe.errors.StripeConnectionError)) return false;
  const { detail } = error as { detail?: { cause?: { code?: string } } };
  return ["ECONNREFUSED", "ENOTFOUND", "EAI_AGAIN"].includes(detail?.cause?.code ?? "");
}

/** Mark the invoice as paid only if the outcome is "completed". Calling this again never charges twice. */
export function chargeInvoice(invoice: Invoice, pool: Pool): Promise<Result<Invoice>> {
  const { id, customer, paymentMethod, amountCents, currency } = invoice;
  return once(`charge:${id}`, { id, customer, paymentMethod, amountCents, currency }, sendPayment, {
    material: ["customer", "amountCents", "currency"],
    rejections: [...REJECTIONS, 429], // A 429 proves no effect, because `sendPayment` makes one request.
    database: pool,
  });
}

if (import.meta.main) {
  const [invoiceId, ...others] = process.argv.slice(2);
  if (!invoiceId || invoiceId.startsWith("-") || others.length) {
    console.error("Usage: node stripe-payment.ts INVOICE_ID");
    process.exit(1);
  }
  // This stands in for your own records. The lab sets RETRYSCOPE_RUN, so that each run has a new invoice.
  const id = invoiceId + (process.env.RETRYSCOPE_RUN ?? "");
  const invoice = { id, customer: "cus_acme", paymentMethod: "pm_card_visa", amountCents: 4900, currency: "usd" };
  const pool = openPool();
  const operation = await chargeInvoice(invoice, pool).finally(() => pool.end());
  console.log(`${operation.id}, key ${operation.key}: ${JSON.stringify(operation.response ?? operation.reason)}`);
  console.log(operation.outcome);
  process.exitCode = operation.outcome === "completed" ? 0 : 1;
}
