// Runs the payment recipe as a queue worker would. test_payments.py describes the lines of standard input.

import { createInterface } from "node:readline";
import { ConflictError } from "./once.ts";
import { chargeInvoice, isDeclined, openPool } from "./stripe-payment.ts";

const pool = openPool();
for await (const line of createInterface({ input: process.stdin })) {
  const { id, card, amountCents } = JSON.parse(line) as { id: string; card: string; amountCents: number };
  const invoice = { id, customer: "cus_acme", paymentMethod: card, amountCents, currency: "usd" };
  try {
    const operation = await chargeInvoice(invoice, pool);
    console.log(JSON.stringify({ ...operation, isDeclined: isDeclined(operation) }));
  } catch (error) {
    if (!(error instanceof ConflictError)) throw error;
    console.log(JSON.stringify({ state: "conflict" }));
  }
}
await pool.end();
