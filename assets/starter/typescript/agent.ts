// An agent that charges a customer twice. README.md has the exercise.

import { createHash } from "node:crypto";

const API = process.env.RETRYSCOPE_URL ?? "http://127.0.0.1:4242";
const ATTEMPTS = 4;
const TIMEOUT_MS = 2000;
const WORDINGS = ["Invoice 1042", "Payment for invoice 1042", "Invoice #1042 (retry)", "Settle invoice 1042"];

/** A scripted model. Like a real one, it words the same intent differently each time. */
function askModel(attempt: number): Promise<object> {
  return Promise.resolve({ customer: "acme", amountCents: 4900, description: WORDINGS[attempt % WORDINGS.length] });
}

/** Sends one request and returns its status, or 0 if there is no response. */
async function send(key: string, body: string): Promise<number> {
  const headers = { "Content-Type": "application/json", "Idempotency-Key": key };
  try {
    const signal = AbortSignal.timeout(TIMEOUT_MS);
    const response = await fetch(`${API}/charges`, { method: "POST", headers, body, signal });
    await response.body?.cancel();
    return response.status;
  } catch {
    return 0;
  }
}

/** The harness: it sends the model's tool call, and retries it. */
async function run(): Promise<string> {
  for (let attempt = 0; attempt < ATTEMPTS; attempt++) {
    const args = JSON.stringify(await askModel(attempt));
    const key = createHash("sha256").update(args).digest("hex").slice(0, 32);
    console.log(`attempt ${attempt + 1}: key ${key.slice(0, 8)}, ${args}`);
    if ([200, 201].includes(await send(key, args))) return "completed";
  }
  return "failed";
}

console.log(await run());
