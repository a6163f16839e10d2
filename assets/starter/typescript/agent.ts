// An agent that charges a customer twice. README.md has the exercise. Usage: node agent.ts TASK_ID

import { createHash, randomInt } from "node:crypto";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";

const API = process.env.RETRYSCOPE_URL ?? "http://127.0.0.1:4242";
const ATTEMPTS = 4;
const TIMEOUT_MS = 2000;
const WORDINGS = ["Monthly plan", "Payment for the monthly plan", "Plan renewal", "Subscription, one month"];
// check.ts sets MODEL_SEED to choose the first wording.
let modelCalls = Number(process.env.MODEL_SEED ?? randomInt(WORDINGS.length));

/** A scripted model; leave it as it is. Like a real one, it words the same intent differently each time. */
function askModel(): Promise<object> {
  const description = WORDINGS[modelCalls++ % WORDINGS.length];
  return Promise.resolve({ customer: "acme", amountCents: 4900, description });
}

/** Sends one request and returns its status, or 0 if there is no response. */
async function send(key: string, args: object): Promise<number> {
  const body = JSON.stringify(args);
  console.log(`sending key ${key.slice(0, 8)}, ${body}`);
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

let store: DatabaseSync | undefined;

/** The store survives a restart, and all workers share it. Use it through `saveIfAbsent` and `load`. */
function openStore(): DatabaseSync {
  store ??= new DatabaseSync(join(import.meta.dirname, "store.db"), { timeout: 10_000 });
  store.exec("CREATE TABLE IF NOT EXISTS records (name TEXT PRIMARY KEY, record TEXT)");
  return store;
}

/** Saves a record unless the name already has one, in one step. Returns whether it saved this record. */
export function saveIfAbsent(name: string, record: object): boolean {
  const insert = openStore().prepare("INSERT OR IGNORE INTO records VALUES (?, ?)");
  return insert.run(name, JSON.stringify(record)).changes === 1;
}

/** Returns the record with this name, or undefined if there is none. */
export function load<T extends object>(name: string): T | undefined {
  const row = openStore().prepare("SELECT record FROM records WHERE name = ?").get(name);
  return row && (JSON.parse(String(row.record)) as T);
}

/** The harness: it sends the model's tool call, and retries it. */
async function run(taskId: string): Promise<"completed" | "failed" | "unknown"> {
  console.log(`task ${taskId}`);
  for (let attempt = 0; attempt < ATTEMPTS; attempt++) {
    const args = await askModel();
    const key = createHash("sha256").update(JSON.stringify(args)).digest("hex").slice(0, 32);
    if ([200, 201].includes(await send(key, args))) return "completed";
  }
  return "failed";
}

// One ID per intended charge, the same after a restart. The lab supplies one per run.
const taskId = process.argv[2] ?? process.env.RETRYSCOPE_RUN;
if (!taskId || taskId.startsWith("-")) {
  console.error("Usage: node agent.ts TASK_ID");
  process.exit(1);
}
console.log(await run(taskId));
