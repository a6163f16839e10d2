// A stand-in for your application: its invoices, its payment API, and its way to ask for a person.

import { homedir } from "node:os";
import { join } from "node:path";
import type { Operation, Reply } from "./once.ts";

const API = process.env.RETRYSCOPE_URL ?? "http://127.0.0.1:4242";
// A little less than the API keeps idempotency keys. Use 0 if it keeps none, or if you do not know.
export const KEY_LIFETIME_MS = 23 * 3_600_000;
// In production, use a database that every worker shares, and that survives a redeploy.
export const DATABASE = join(homedir(), "once-recipes.db");

export const INVOICES = new Map([
  ["1042", { id: "1042", customer: "acme", amountCents: 4900 }],
  ["1043", { id: "1043", customer: "acme", amountCents: 4900 }],
]);

/** A person must take the steps under "When the outcome is unknown" in ../solution/README.md. */
export class UnknownOutcomeError extends Error {
  operation: Operation;

  constructor(operation: Operation) {
    super(`${operation.id} may have taken effect under key ${operation.key}: ${operation.reason}`);
    this.operation = operation;
  }
}

export async function sendCharge(key: string, args: object): Promise<Reply> {
  const headers = { "Content-Type": "application/json", "Idempotency-Key": key };
  const signal = AbortSignal.timeout(2000);
  const body = JSON.stringify({ ...args, reference: key }); // Use a field that a person can search at your API.
  const response = await fetch(`${API}/charges`, { method: "POST", headers, body, signal, redirect: "manual" });
  return { status: response.status, body: await response.text() };
}
