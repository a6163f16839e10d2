// Charges an invoice to a saved card, through Stripe and PostgreSQL. Usage: node stripe-payment.ts INVOICE_ID
//
// Call `chargeInvoice` from your request handler or queue worker. DATABASE_URL names the database of `once`.

import { Client, Pool } from "pg";
import Stripe from "stripe";
import { ConflictError, NotSentError, once, REJECTIONS, type Reply, type Result } from "./once.ts";

const KEY_LIFETIME_MS = 23 * 3_600_000; // Stripe keeps a key for at least 24 hours.
const MATERIAL = ["customer", "amountCents", "currency"] as const;

// In production, remove `host`, `port`, `protocol` and the default key, which are for the lab.
const lab = new URL(process.env.STRIPE_API_BASE ?? "http://127.0.0.1:4242");
const stripe = new Stripe(process.env.STRIPE_API_KEY ?? "sk_test_lab", {
  host: lab.hostname,
  port: lab.port,
  protocol: "http",
  maxNetworkRetries: 0,
  // `fetch` stops connecting after 10 s. That must come first, because only then is it certain that nothing was sent.
  timeout: 12_000,
  // The default client retries after a closed connection even so, and its timeout does not cover the whole request.
  httpClient: Stripe.createFetchHttpClient((url, init) => fetch(url, { ...init, redirect: "manual" })),
});

export type Invoice = { id: string; customer: string; paymentMethod: string; amountCents: number; currency: string };

/** Open one pool per process, for `once` alone. Handlers that hold a shared pool's connections would starve it. */
export function openPool(): Pool {
  const connectionString = process.env.DATABASE_URL;
  if (!connectionString) throw new Error("DATABASE_URL is not set");
  // As an option of the pool, this timeout would also limit the wait in its queue, even while the queue moves.
  class TimedClient extends Client {
    constructor() {
      super({ connectionString, connectionTimeoutMillis: 10_000 });
    }
  }
  const pool = new Pool({ Client: TimedClient, max: 4 });
  // Without a listener, a restart of the database would end the process.
  return pool.on("error", (error) => console.error(`an idle connection of once broke: ${error.message}`));
}

async function sendPayment(key: string, invoice: Invoice): Promise<Reply> {
  let intent: Stripe.PaymentIntent;
  try {
    intent = await stripe.paymentIntents.create(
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
  } catch (error) {
    if (neverConnected(error)) throw new NotSentError("no connection to Stripe was opened", { cause: error });
    // Without an error status, there was no response, or it was unreadable.
    if (!(error instanceof Stripe.errors.StripeError) || !error.statusCode || error.statusCode < 400) throw error;
    return errorReply(error.statusCode, error);
  }

  if (intent.status !== "succeeded") {
    // A replay repeats the first status for ever, so read the current one. A failed read proves nothing.
    intent = await stripe.paymentIntents.retrieve(intent.id).catch(() => intent);
  }
  return intentReply(intent);
}

function errorReply(status: number, error: Stripe.errors.StripeError): Reply {
  const { headers, payment_intent: intent } = error;
  const body = describeError(error.raw as ErrorDetails, intent);
  // Stripe stores the result of a request once it has begun to execute it, which a declined PaymentIntent proves.
  const isStored = headers?.["idempotent-replayed"] === "true" || (status === 402 && Boolean(intent?.id));
  const retryAfterMs = 1000 * (Number(headers?.["retry-after"]) || 0);
  return { status, body, retryAfterMs, final: isStored, running: status === 409 && !isStored };
}

/** Stripe also answers 200 for a payment that is not paid, so the status comes from the PaymentIntent. */
function intentReply(intent: Stripe.PaymentIntent): Reply {
  const body = { id: intent.id ?? null, status: intent.status ?? null };
  if (intent.status === "succeeded") return { status: 200, body };
  if (intent.status === "processing") return { status: 409, body, running: true };
  if (intent.status === "requires_payment_method" || intent.status === "canceled") {
    return { status: 402, body: describeError(intent.last_payment_error ?? {}, intent), final: true };
  }
  return { status: 500, body }; // The outcome stays unknown.
}

const ERROR_FIELDS = ["type", "code", "decline_code", "advice_code", "message"] as const;
type ErrorDetails = Partial<Record<(typeof ERROR_FIELDS)[number], string | null>>;

/** The body is stored, so it has only the PaymentIntent's ID, and not its client secret. */
function describeError(error: ErrorDetails, intent?: Stripe.PaymentIntent): object {
  const fields = Object.fromEntries(ERROR_FIELDS.map((name) => [name, error[name] ?? null]));
  return { ...fields, payment_intent: intent?.id ?? null };
}

/** The SDK keeps the error of `fetch` in `detail`. If a host has several addresses, each has its own error. */
function neverConnected(error: unknown): boolean {
  if (!(error instanceof Stripe.errors.StripeConnectionError)) return false;
  const cause = (error as { detail?: { cause?: unknown } }).detail?.cause;
  const causes = (cause instanceof AggregateError ? cause.errors : [cause]) as (NodeJS.ErrnoException | undefined)[];
  const isEarly = (syscall?: string) => syscall === "getaddrinfo" || syscall === "connect";
  return causes.every((each) => each?.code === "UND_ERR_CONNECT_TIMEOUT" || isEarly(each?.syscall));
}

/** Whether the card was at fault. Another card cannot cure other refusals, such as that of a wrong API key. */
export function isDeclined({ state, response }: Result<Invoice>): boolean {
  return state === "failed" && (response?.body as ErrorDetails | undefined)?.type === "card_error";
}

/** Mark the invoice as paid only if the outcome is "completed". Calling this again never charges twice. */
export async function chargeInvoice(invoice: Invoice, pool: Pool): Promise<Result<Invoice>> {
  const { id, customer, paymentMethod, amountCents, currency } = invoice;
  const pay = (material: readonly (keyof Invoice)[]) =>
    once(`charge:${id}`, { id, customer, paymentMethod, amountCents, currency }, sendPayment, {
      material,
      keyLifetimeMs: KEY_LIFETIME_MS,
      rejections: [...REJECTIONS, 429], // A 429 proves no effect, because `sendPayment` makes one write.
      database: pool,
    });

  for (;;) {
    try {
      return await pay([...MATERIAL, "paymentMethod"]);
    } catch (error) {
      if (!(error instanceof ConflictError)) throw error;
    }
    // A payment with another card may have taken effect, so settle that first. If it failed, use this card.
    const earlier = await pay(MATERIAL);
    if (earlier.outcome !== "failed" || earlier.args.paymentMethod === paymentMethod) return earlier;
  }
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
  if (isDeclined(operation)) console.log("Ask the customer for another card.");
  console.log(operation.outcome);
  process.exitCode = operation.outcome === "completed" ? 0 : 1;
}
