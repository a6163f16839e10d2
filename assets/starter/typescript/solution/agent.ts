// An agent that charges once, or reports that it does not know. Usage: node agent.ts TASK_ID

import { randomInt } from "node:crypto";
import { join } from "node:path";
import { NotSentError, once, type Reply } from "./once.ts";

const API = (process.env.RETRYSCOPE_URL ?? "http://127.0.0.1:4242").replace(/\/$/, "");
const TIMEOUT_MS = 2000;
// A little less than the API keeps idempotency keys. Use 0 if it keeps none, or if you do not know.
const KEY_LIFETIME_MS = 23 * 3_600_000;
// In production, use a database that every worker shares, and that survives a redeploy.
const DATABASE = join(import.meta.dirname, "once.db");
// A crash exits with 1 too, so any status but 0 and 3 means that the outcome is unknown.
const EXIT_STATUSES = { completed: 0, unknown: 1, failed: 3 };
const USAGE = "Usage: node agent.ts TASK_ID";
const WORDINGS = ["Monthly plan", "Payment for the monthly plan", "Plan renewal", "Subscription, one month"];
// check.ts sets MODEL_SEED to choose the first wording.
let modelCalls = Number(process.env.MODEL_SEED ?? randomInt(WORDINGS.length));

type Charge = { customer: string; amountCents: number; description?: string };

/** A scripted model. Like a real one, it words the same intent differently each time. */
function askModel(): Promise<Charge> {
  const description = WORDINGS[modelCalls++ % WORDINGS.length];
  return Promise.resolve({ customer: "acme", amountCents: 4900, description });
}

/** Sends one request, and throws if there is no response. It follows no redirect and does not retry. */
async function send(key: string, args: Charge): Promise<Reply> {
  const body = JSON.stringify(args);
  console.log(`sending key ${key.slice(0, 8)}, ${body}`);
  // Check the header's name against your API, which ignores a header that it does not know.
  const headers = { "Content-Type": "application/json", "Idempotency-Key": key };
  const signal = AbortSignal.timeout(TIMEOUT_MS);
  const request = { method: "POST", headers, body, signal, redirect: "manual" } as const;
  const response = await fetch(`${API}/charges`, request).catch((error: Error) => {
    const isRefused = (error.cause as { code?: string } | undefined)?.code === "ECONNREFUSED";
    throw isRefused ? new NotSentError("the connection was refused") : error;
  });
  const retryAfterMs = 1000 * (Number(response.headers.get("Retry-After")) || 0);
  return { status: response.status, body: await response.text(), retryAfterMs };
}

// One ID per intended charge, chosen by the caller and never by the model. The lab supplies one per run.
const [taskId = process.env.RETRYSCOPE_RUN, ...others] = process.argv.slice(2);
if (taskId === "-h" || taskId === "--help") {
  console.log(USAGE);
} else if (!taskId || taskId.startsWith("-") || others.length) {
  console.error(USAGE);
  process.exitCode = 1;
} else {
  const operation = await once(taskId, await askModel(), send, {
    material: ["customer", "amountCents"],
    keyLifetimeMs: KEY_LIFETIME_MS,
    database: DATABASE,
  });
  if (operation.outcome !== "completed") console.log(`key ${operation.key}: ${operation.reason}`);
  console.log(operation.outcome);
  process.exitCode = EXIT_STATUSES[operation.outcome];
}
