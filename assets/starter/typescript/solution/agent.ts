// An agent that charges once, or reports that it does not know. Usage: node agent.ts TASK_ID

import { randomInt, randomUUID } from "node:crypto";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { setTimeout as sleep } from "node:timers/promises";

const API = (process.env.RETRYSCOPE_URL ?? "http://127.0.0.1:4242").replace(/\/$/, "");
// Every process that can run a task must use the same database, whatever its working directory.
const DATABASE = join(import.meta.dirname, "agent.db");
const ATTEMPTS = 4;
const TIMEOUT_MS = 2000;
const PAUSE_MAX_MS = 60_000;
// The header in which this API expects the key. Check yours: an API ignores a header that it does not know.
const KEY_HEADER = "Idempotency-Key";
// Keep this below the time for which the service retains keys. After that, a retry is a new charge.
const KEY_LIFETIME_MS = 23 * 3_600_000;
// The statuses with which this API rejects a request before any effect. Check yours.
const REJECTIONS = [400, 401, 402, 403, 404, 422];
const WORDINGS = ["Invoice 1042", "Payment for invoice 1042", "Invoice #1042 (retry)", "Settle invoice 1042"];

const SCHEMA = `
PRAGMA busy_timeout = 5000;
PRAGMA journal_mode = WAL;
PRAGMA synchronous = EXTRA;
CREATE TABLE IF NOT EXISTS intents (
  task_id    TEXT PRIMARY KEY,
  key        TEXT NOT NULL,
  args       TEXT NOT NULL,
  created_at INTEGER NOT NULL,
  attempts   INTEGER NOT NULL DEFAULT 0,
  outcome    TEXT NOT NULL DEFAULT 'unknown'
);`;

type Outcome = "completed" | "failed" | "unknown";
// A crash exits with 1 too, so any status but 0 and 3 means that the outcome is unknown.
const EXIT_STATUSES = { completed: 0, unknown: 1, failed: 3 };
type Intent = { key: string; args: string; created_at: number; outcome: Outcome };
/** The status is 0 if there is no response. */
type Reply = { status: number; retryAfterMs: number };

/** A scripted model. Like a real one, it words the same intent differently each time. */
function askModel(): Promise<object> {
  return Promise.resolve({ customer: "acme", amountCents: 4900, description: WORDINGS[randomInt(WORDINGS.length)] });
}

/** Sends one request. It follows no redirect and does not retry. */
async function send(key: string, body: string): Promise<Reply> {
  const headers = { "Content-Type": "application/json", [KEY_HEADER]: key };
  try {
    const signal = AbortSignal.timeout(TIMEOUT_MS);
    const response = await fetch(`${API}/charges`, { method: "POST", headers, body, signal, redirect: "manual" });
    await response.body?.cancel();
    return { status: response.status, retryAfterMs: 1000 * (Number(response.headers.get("Retry-After")) || 0) };
  } catch {
    return { status: 0, retryAfterMs: 0 };
  }
}

/** The harness. Calling it again with the same task ID is safe, also after a crash. */
async function run(db: DatabaseSync, taskId: string, propose: () => Promise<object>): Promise<Outcome> {
  if (db.isTransaction) throw new Error("each statement must commit at once: call this outside a transaction");
  // The first proposal wins. It is on disk, with its key, before anything is sent.
  const select = db.prepare("SELECT key, args, created_at, outcome FROM intents WHERE task_id = ?");
  if (!select.get(taskId)) {
    const proposal = JSON.stringify(await propose());
    db.prepare("INSERT INTO intents (task_id, key, args, created_at) VALUES (?, ?, ?, ?) ON CONFLICT DO NOTHING")
      .run(taskId, randomUUID(), proposal, Date.now());
  }
  const { key, args, created_at: createdAt, outcome } = select.get(taskId) as Intent;
  if (outcome !== "unknown") return outcome;

  let pauseMs = 0;
  for (let attempt = 0; attempt < ATTEMPTS; attempt++) {
    await sleep(Math.min(pauseMs, PAUSE_MAX_MS));
    if (Date.now() - createdAt > KEY_LIFETIME_MS) break;
    const record = db.prepare("UPDATE intents SET attempts = attempts + 1 WHERE task_id = ? AND outcome != 'failed'");
    if (!record.run(taskId).changes) return "failed"; // Another process has already reported this.
    console.log(`attempt ${attempt + 1}: key ${key.slice(0, 8)}, ${args}`);
    const { status, retryAfterMs } = await send(key, args);
    console.log(`  status ${status || "unknown"}`);
    if (status === 200 || status === 201) {
      db.prepare("UPDATE intents SET outcome = 'completed' WHERE task_id = ?").run(taskId);
      return "completed";
    }
    if (REJECTIONS.includes(status)) {
      // A rejection says nothing about other attempts, so it only proves a failure if there were none.
      const update = db.prepare("UPDATE intents SET outcome = 'failed' WHERE task_id = ? AND attempts = 1");
      return update.run(taskId).changes ? "failed" : "unknown";
    }
    pauseMs = Math.max(retryAfterMs, randomInt(250, 500) * 2 ** attempt);
  }
  // A request may have taken effect, or may still arrive. A person must decide.
  return "unknown";
}

// One ID per intended charge, chosen by the caller and never by the model. The lab supplies one per run.
const taskId = process.argv[2] ?? process.env.RETRYSCOPE_RUN;
if (!taskId) {
  console.error("Usage: node agent.ts TASK_ID");
  process.exit(1);
}
const db = new DatabaseSync(DATABASE);
db.exec(SCHEMA);
const outcome = await run(db, taskId, askModel);
db.close();
console.log(outcome);
process.exitCode = EXIT_STATUSES[outcome];
