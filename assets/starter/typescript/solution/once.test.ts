// Tests of once.ts. Copy them with it, and run them with `node once.test.ts`.
//
// To run them on PostgreSQL too, install pg, and set ONCE_TEST_DATABASE to the URL of a scratch database. The tests
// leave their operations in its table.

import assert from "node:assert/strict";
import { randomInt, randomUUID } from "node:crypto";
import events from "node:events";
import fs, { chmodSync, mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { mock, test, type TestContext } from "node:test";
import timers from "node:timers/promises";
import { Worker } from "node:worker_threads";
import type { Operation, Options, Pool, Reply } from "./once.ts";
import { ConflictError, decide, get, NotSentError, observe, once, REJECTIONS, resolve, unresolved } from "./once.ts";

type Args = Record<string, unknown>;
const POSTGRES = process.env.ONCE_TEST_DATABASE;
const ACME: Args = { customer: "acme", amountCents: 4900, description: "first" };
const WITH_KEYS = { keyLifetimeMs: 23 * 3_600_000 };
const KEYLESS = { keyLifetimeMs: 0 };
const NO_LIFETIME = { keyLifetimeMs: undefined };
const NOT_SENT = -1;
const FINAL_DECLINE = { status: 402, final: true };
const FINAL_ERROR = { status: 500, final: true };
const RUNNING = { status: 409, running: true };
const HISTORY_MAX = 50;

/** The action of a second call, by the age of the first call's attempt and its own. */
function secondAction(attemptAgeMs: number, { callAgeMs = 0, keyLifetimeMs = 1e6 } = {}): string {
  const call = { id: "a", args: ACME, keyLifetimeMs, rejections: REJECTIONS };
  const start = { kind: "start", call, newKey: "key" } as const;
  const { operation } = decide(undefined, start, 0);
  return decide(operation, { ...start, calledAt: attemptAgeMs - callAgeMs }, attemptAgeMs).action;
}

await test("a call waits until the attempt or the call is 10 s old", () => {
  assert.deepEqual([9999, 10_000].map((ms) => secondAction(ms)), ["wait", "send"]);
  assert.deepEqual([9999, 10_000].map((callAgeMs) => secondAction(1000, { callAgeMs })), ["wait", "send"]);
});

await test("a call does not wait if the key would expire", () => {
  assert.deepEqual([10_000, 12_000].map((keyLifetimeMs) => secondAction(1000, { keyLifetimeMs })), ["send", "wait"]);
});

await test("a call without a lifetime uses the shorter of the stored one and 23 hours", () => {
  const retry = { kind: "start", call: { id: "a", args: ACME, rejections: REJECTIONS }, newKey: "key" } as const;
  for (const [keyLifetimeMs, usedMs] of [[1e5, 1e5], [Infinity, 23 * 3_600_000]] as const) {
    const { operation } = decide(undefined, { ...retry, call: { ...retry.call, keyLifetimeMs } }, 0);
    assert.deepEqual([usedMs - 1, usedMs].map((ms) => decide(operation, retry, ms).action), ["send", "escalate"]);
  }
});

await test("without keys, a call waits while the attempt is in flight", () => {
  assert.deepEqual([29_999, 30_000].map((ms) => secondAction(ms, { callAgeMs: ms, ...KEYLESS })), ["wait", "escalate"]);
});

await test("a running request holds up no resend of its key", () => {
  const call = { id: "a", args: ACME, keyLifetimeMs: 1e6, rejections: REJECTIONS };
  const start = { kind: "start", call, newKey: "other key" } as const;
  const sent = decide(undefined, { ...start, newKey: "key" }, 0).operation;
  const running = decide(sent, { kind: "finish", call, sent, response: RUNNING, reason: "" }, 0).operation;
  const resent = decide(running, { ...start, knownKey: "key", calledAt: 0 }, 1000);
  assert.deepEqual([resent.action, resent.operation.key], ["send", "key"]);
  assert.equal(decide(resent.operation, start, 2000).action, "wait");
  assert.equal(decide(running, { ...start, call: { ...call, ...KEYLESS } }, 2000).action, "wait");
});

await test("an acknowledgement covers no attempt in flight and no later result", () => {
  const call = { id: "a", args: ACME, keyLifetimeMs: 1e6, rejections: REJECTIONS };
  const success = { kind: "finish", call, response: { status: 201 }, reason: "" } as const;
  const decision = { kind: "resolve", id: "a", note: "" } as const;
  const first = decide(undefined, { kind: "start", call, newKey: "first" }, 0).operation;
  const listedVersion = observe(first, 30_000).version;
  const failed = decide(first, { ...decision, outcome: "failed", version: listedVersion }, 30_000).operation;
  const second = decide(failed, { kind: "start", call, newKey: "second" }, 30_000).operation;
  let stored = decide(second, { ...success, sent: first }, 30_000).operation;
  for (const [nowMs, needsReview] of [[59_000, true], [60_000, false]] as const) {
    const { version } = observe(stored, nowMs);
    stored = decide(stored, { ...decision, outcome: "completed", version }, nowMs).operation;
    assert.equal(stored.needsReview, needsReview);
  }
  assert.ok(decide(stored, { ...success, sent: second }, 61_000).operation.needsReview);
});

await test("the history is limited, and new keys displace no decision", () => {
  const call = { id: "a", args: ACME, keyLifetimeMs: 1e6, rejections: REJECTIONS };
  const decline = (before: Operation | undefined, newKey: string) => {
    const sent = decide(before, { kind: "start", call, newKey }, 0).operation;
    return decide(sent, { kind: "finish", call, sent, response: FINAL_DECLINE, reason: "" }, 0).operation;
  };
  const fail = (before: Operation, note: string) =>
    decide(before, { kind: "resolve", id: "a", outcome: "failed", note, version: before.version }, 0).operation;

  const names = Array.from({ length: 2 * HISTORY_MAX }, (_, number) => `number ${number}`);
  const declined = names.reduce(decline, fail(decline(undefined, "first"), ""));
  assert.deepEqual([declined.keys, declined.decisions.map(({ key }) => key)], [names.slice(HISTORY_MAX), ["first"]]);
  assert.ok(Object.keys(declined.finalResults).length <= HISTORY_MAX + 1);
  assert.deepEqual(names.reduce(fail, declined).decisions.map(({ note }) => note), names.slice(HISTORY_MAX));
});

let database: string | Pool = "";
let prefix = "";
let sent: [string, Args][] = [];
let pauses: number[] = [];
let onPause = (): void => undefined;
let warnings: string[] = [];

// Pauses are recorded, and take almost no time.
const sleep = timers.setTimeout;
mock.method(timers, "setTimeout", (ms: number) => {
  pauses.push(ms);
  onPause();
  return sleep(1);
});
syncBuiltinESMExports();
process.getBuiltinModule("node:sqlite"); // Its own warning comes first.
mock.method(process, "emitWarning", (text: string, options?: { detail?: string }) => {
  warnings.push(options?.detail ? `${text}\n${options.detail}` : text);
});

async function openPool(): Promise<Pool & { end(): Promise<void> }> {
  const driver = "pg";
  const pg = (await import(driver)) as { Pool: new (options: object) => Pool & { end(): Promise<void> } };
  return new pg.Pool({ connectionString: POSTGRES, max: 1 });
}

/** Runs a test on each kind of database. */
async function testEach(name: string, body: () => Promise<void>): Promise<void> {
  for (const kind of POSTGRES ? ["SQLite", "PostgreSQL URL", "PostgreSQL pool"] : ["SQLite"]) {
    await test(`${kind}: ${name}`, async (context) => {
      [prefix, sent, pauses, warnings, onPause] = [`test-${randomUUID()}:`, [], [], [], () => undefined];
      const folder = mkdtempSync(join(tmpdir(), "once-"));
      context.after(() => rmSync(folder, { recursive: true }));
      database = kind === "SQLite" ? join(folder, "once.db") : POSTGRES!;
      if (kind === "PostgreSQL pool") {
        // One connection is enough, because none is held during a request.
        const pool = (database = await openPool());
        context.after(() => pool.end());
      }
      await body();
    });
  }
}

type Send = (key: string, args: Args) => Reply | Promise<Reply>;
type RunOptions = Partial<Options<Args>> & { args?: Args };
const run = (id: string | number, send: Send, { args = ACME, ...options }: RunOptions = {}) =>
  once(prefix + id, args, send, { database, ...WITH_KEYS, ...options });
const settle = async (id: string | number, outcome: "completed" | "failed", note = "", seen?: Partial<Operation>) =>
  resolve(prefix + id, outcome, note, { database, key: seen?.key, version: seen?.version });
const read = async (id: string | number) => get(prefix + id, { database });
const failAsListed = async (id: string | number) => settle(id, "failed", "", await read(id));
const listed = async () => (await unresolved({ database })).filter(({ id }) => id.startsWith(prefix));

/** Calls `once` with one attempt per status or Reply. 0 is a timeout. */
function call(statuses: (number | Reply)[], options: RunOptions & { id?: string | number } = {}) {
  const remaining = [...statuses];
  const send = (key: string, args: Args) => {
    sent.push([key, args]);
    const status = remaining.shift();
    if (!status) throw new DOMException("timed out", "TimeoutError");
    if (status === NOT_SENT) throw new NotSentError("connection refused");
    return Promise.resolve(typeof status === "object" ? status : { status, body: { id: sent.length } });
  };
  const defaults = { material: ["customer", "amountCents"], attempts: statuses.length };
  return run(options.id ?? "a", send, { ...defaults, ...options });
}
const outcomeOf = async (...args: Parameters<typeof call>) => (await call(...args)).outcome;
const keys = () => new Set(sent.map(([key]) => key)).size;
const crash = (id: string | number, options = {}) =>
  new Promise((hasSent) => void run(id, () => new Promise(() => hasSent(true)), options));

/** Runs a statement whose last parameter is an operation's ID. It is written for SQLite. */
async function sql(statement: string, id: string | number, ...values: string[]): Promise<unknown[]> {
  if (typeof database === "string" && database !== POSTGRES) {
    const db = new (process.getBuiltinModule("node:sqlite").DatabaseSync)(database);
    const rows = db.prepare(statement.replace(/\$(\d)/g, "?")).all(...values, prefix + id);
    db.close();
    return rows;
  }
  const pool = await openPool();
  const client = await pool.connect();
  const translated = statement.replace("operations", "once_operations").replace("outcome", "state");
  const { rows } = await client.query(translated, [...values, prefix + id]);
  client.release();
  await pool.end();
  return rows;
}

async function readRecord(id: string | number): Promise<Operation> {
  const [{ record }] = (await sql("SELECT record FROM operations WHERE id = $1", id)) as [{ record: string }];
  return JSON.parse(record) as Operation;
}

async function changeRecord(id: string | number, change: (record: Operation) => object): Promise<void> {
  const record = await readRecord(id);
  await sql("UPDATE operations SET record = $1 WHERE id = $2", id, JSON.stringify({ ...record, ...change(record) }));
}

/** Makes the pending attempts older, because the clock of PostgreSQL cannot be moved. */
const age = (id: string | number, ms: number) =>
  changeRecord(id, ({ pending }) => ({
    pending: pending.map((each) => ({ ...each, startedAt: each.startedAt - ms })),
  }));

/** Makes two calls. The first gets `status` when the second has begun to wait. */
async function overlap(status: number, options: object, { isFailedMeanwhile = false } = {}) {
  let waiting: ReturnType<typeof call> | undefined;
  const send = async () => {
    if (isFailedMeanwhile) {
      // A release up to 0.1.13 stores this for a "failed" without a version.
      await changeRecord(status, () => ({ outcome: "failed" }));
      await sql("UPDATE operations SET outcome = 'failed' WHERE id = $1", status);
    }
    return new Promise<Reply>((respond) => {
      onPause = () => respond({ status });
      waiting = call([201], { id: status, ...options });
    });
  };
  return [await run(status, send, { attempts: 1, ...options }), await waiting!] as const;
}

/** A request stalls. A person decides "failed", another call gets `laterStatuses`, and then `status` comes. */
function stall(id: string | number, status: number, laterStatuses: number[] = [], args = ACME) {
  const send = async () => {
    await age(id, 30_000);
    await failAsListed(id);
    if (laterStatuses.length) await call(laterStatuses, { id, args });
    return { status };
  };
  return run(id, send, { attempts: 1 });
}

await testEach("the record remembers that the service has no keys", async () => {
  await call([0], KEYLESS);
  assert.deepEqual([await outcomeOf([201], NO_LIFETIME), sent.length], ["unknown", 1]);
  // The next key goes to the same service.
  await failAsListed("a");
  assert.deepEqual([await outcomeOf([0, 201], NO_LIFETIME), sent.length], ["unknown", 2]);
  assert.equal(await outcomeOf([201], { keyLifetimeMs: 1e6 }), "completed");
});

await testEach("a retry job may rely on the stored lifetime", async () => {
  await call([0]);
  assert.deepEqual([await outcomeOf([0, 201], NO_LIFETIME), keys()], ["completed", 1]);
});

await testEach("a new operation needs a lifetime", async () => {
  await call([201], { id: "creates the database" });
  for (const options of [NO_LIFETIME, { keyLifetimeMs: null as never }]) {
    const message = /needs `keyLifetimeMs`.*Pass 0 if it keeps no keys, or if you do not know/;
    await assert.rejects(call([201], options), { name: "TypeError", message });
  }
  assert.deepEqual([sent.length, await read("a")], [1, undefined]);
});

await testEach("if neither a call nor its record has a lifetime, nothing is sent or changed", async () => {
  for (const [id, outcome] of [[201, "completed"], [0, "unknown"], [402], [NOT_SENT]] as const) {
    await call([id], { id });
    await changeRecord(id, () => ({ keyLifetimes: undefined }));
    const before = await read(id);
    sent = [];

    const result = outcomeOf([201], { id, ...NO_LIFETIME });

    if (outcome) assert.equal(await result, outcome);
    else await assert.rejects(result, /TypeError.*Pass 0/);
    assert.deepEqual([await read(id), sent], [before, []]);
  }
});

await testEach("failed requires a version, but completed does not", async () => {
  const { key } = await call([0]);
  const before = await read("a");
  for (const seen of [{}, { key }]) {
    await assert.rejects(settle("a", "failed", "", seen), /TypeError.*requires `version`/);
  }
  assert.deepEqual(await read("a"), before);
  assert.equal((await settle("a", "completed")).outcome, "completed");
});

await testEach("the outcome claims only what the responses prove", async () => {
  const cases = {
    completed: [[200], [201], [202], [204], [0, 201], [429, 201], [409, 201]],
    failed: [[400], [401], [402]],
    unknown: [[0], [303], [408], [409], [503], [500, 402], [0, 429], [429], [429, 402]],
  };
  for (const [outcome, sequences] of Object.entries(cases)) {
    for (const statuses of sequences) {
      sent = [];
      const operation = await call(statuses, { id: String(statuses) });
      assert.deepEqual([operation.outcome, sent.length, keys()], [outcome, statuses.length, 1], String(statuses));
      assert.equal(operation.key, sent[0]?.[0]);
    }
  }
});

await testEach("the result has the response or the reason", async () => {
  assert.equal((await call([0])).reason, "no response: TimeoutError");
  assert.deepEqual((await call([201])).response?.body, { id: 2 });
  assert.deepEqual([(await call([500])).response, sent.length], [{ status: 201, body: { id: 2 } }, 2]);
  const rejected = await call([402, 201], { id: "b" });
  assert.deepEqual([rejected.reason, rejected.response?.body], ["status 402", { id: 3 }]);
});

await testEach("rewording is ignored and a material change is refused", async () => {
  for (const status of [0, 201]) {
    await call([status], { args: { ...ACME, description: status ? "second" : "first" } });
    for (const change of [{ customer: "globex" }, { amountCents: 990000 }, { amountCents: "4900" }]) {
      await assert.rejects(call([201], { args: { ...ACME, ...change } }), ConflictError);
    }
  }
  assert.deepEqual([sent.map(([, args]) => args), keys()], [[ACME, ACME], 1]);
});

await testEach("material and rejections may be iterators", async () => {
  await call([201]);
  const material = ["amountCents"].values() as never;
  await assert.rejects(call([201], { args: { ...ACME, amountCents: 990000 }, material }), ConflictError);
  assert.equal((await call([418], { id: "b", rejections: [418].values() as never })).outcome, "failed");
});

await testEach("every argument is material by default", async () => {
  await call([201]);
  const reversed = Object.fromEntries(Object.entries(ACME).reverse());
  assert.equal(await outcomeOf([201], { args: reversed, material: undefined }), "completed");
  for (const args of [{ ...ACME, description: "second" }, { ...ACME, currency: "eur" }, { customer: "acme" }]) {
    await assert.rejects(call([201], { args, material: undefined }), ConflictError);
  }
});

await testEach("send may change its arguments", async () => {
  const send = (key: string, args: Args) => ({ status: 201, body: Object.assign(args, { idempotencyKey: key }) });
  const operation = await run("a", send);
  assert.deepEqual([operation.outcome, operation.args], ["completed", ACME]);
});

await testEach("a rejected operation starts again with a new key", async () => {
  const args = { ...ACME, amountCents: 490 };
  const outcomes = [await outcomeOf([401]), await outcomeOf([400]), await outcomeOf([201], { args })];
  assert.deepEqual([outcomes, keys(), sent.at(-1)?.[1]], [["failed", "failed", "completed"], 3, args]);
});

await testEach("a rejection after a timeout keeps the key", async () => {
  assert.deepEqual([await outcomeOf([0, 401]), await outcomeOf([201]), keys()], ["unknown", "completed", 1]);
});

await testEach("a 429 is no reason for a new key", async () => {
  // An SDK's hidden retry got the 429, after its first request had taken effect.
  const outcomes = [await outcomeOf([429, 429]), await outcomeOf([401]), await outcomeOf([201])];
  assert.deepEqual([outcomes, keys()], [["unknown", "unknown", "completed"], 1]);
});

await testEach("without keys, only a 429 is retried", async () => {
  const outcomes = [await outcomeOf([429, 429], KEYLESS), await outcomeOf([429, 201], KEYLESS)];
  assert.deepEqual([outcomes, sent.length, keys()], [["failed", "completed"], 4, 1]);
  for (const status of [0, 303, 409, 500, 503]) {
    sent = [];
    const options = { id: status, ...KEYLESS };
    const outcomes = [await outcomeOf([status, 201], options), await outcomeOf([201], options)];
    assert.deepEqual([outcomes, sent.length], [["unknown", "unknown"], 1]);
  }
});

await testEach("without keys, a rate-limited operation may be corrected", async () => {
  const args = { ...ACME, amountCents: 490 };
  const outcomes = [await outcomeOf([429], KEYLESS), await outcomeOf([201], { args, ...KEYLESS })];
  assert.deepEqual([outcomes, keys()], [["failed", "completed"], 2]);
});

await testEach("a parallel call waits for the result", async () => {
  const withKeys = [[201, "completed", {}], [402, "failed", {}]] as const;
  const without = [[200, "completed", KEYLESS], [400, "failed", KEYLESS], [500, "unknown", KEYLESS]] as const;
  for (const [status, outcome, options] of [...withKeys, ...without]) {
    const [first, second] = await overlap(status, options);
    assert.deepEqual([first.outcome, second.outcome, sent.length], [outcome, outcome, 0]);
    assert.deepEqual([first.replayed, second.replayed], [false, outcome !== "unknown"]);
  }
});

await testEach("after a crash, the same key is sent again, but only if there are keys", async () => {
  await crash("a");
  await age("a", 30_000);
  const [crashed] = await listed();
  assert.deepEqual([await outcomeOf([201], KEYLESS), sent], ["unknown", []]);
  assert.deepEqual([await outcomeOf([201]), sent], ["completed", [[crashed!.key, ACME]]]);
});

await testEach("the reason keeps the real error", async () => {
  const cause = Object.assign(new Error("read ECONNRESET"), { code: "ECONNRESET" });
  const fail = () => run("a", () => Promise.reject(new TypeError("fetch failed", { cause })), KEYLESS);
  for (const operation of [await fail(), await fail(), (await listed())[0]!]) {
    assert.match(operation.reason, /^no response: TypeError from ECONNRESET/);
  }
});

await testEach("only the types and frames of an error are stored or logged", async () => {
  const cases: [unknown, string][] = [
    [new RangeError("secret\n    at secret (secret:1:2)"), "RangeError"],
    [Object.assign(new Error("secret\nsecret"), { message: "changed", name: "secret", code: "secret" }), "Error"],
    [new AggregateError([new Error("secret")], "secret", { cause: "secret" }), "AggregateError from string"],
    [{ token: "secret" }, "object"],
  ];
  for (const [id, [error, types]] of cases.entries()) {
    const send = () => {
      throw error;
    };
    assert.equal((await run(id, send, { attempts: 1 })).reason, `no response: ${types}`);
    assert.doesNotMatch(JSON.stringify([warnings, await readRecord(id)]), /secret/);
  }
  assert.equal(warnings.length, cases.length);
  assert.match(warnings[0]!, /attempt 1: no response: RangeError\n.*once\.test\.ts:\d+/s);
});

await testEach("get reads an operation and changes nothing", async () => {
  await call([0]);
  const [unknown] = await listed();
  assert.deepEqual([await read("a"), await read("a"), await read("b")], [unknown, unknown, undefined]);
  assert.deepEqual([await sql("SELECT id FROM operations WHERE id = $1", "b"), sent.length], [[], 1]);
  await settle("a", "completed", "", await read("a"));
  assert.equal((await read("a"))?.outcome, "completed");
});

await testEach("the result says whether it was replayed", async () => {
  const results = [await call([402]), await call([500]), await call([201]), await call([201])];
  assert.deepEqual(results.map(({ replayed }) => replayed), [false, false, false, true]);
});

await testEach("a decision about an older key is refused", async () => {
  const old = await call([0]);
  await settle("a", "failed", "", old);
  const { key, version } = await call([0]);
  for (const outcome of ["failed", "completed"] as const) {
    await assert.rejects(settle("a", outcome, "", { key: old.key, version }), ConflictError);
    await assert.rejects(settle("a", outcome, "", { version: old.version }), ConflictError);
  }
  assert.deepEqual((await listed()).map((operation) => operation.key), [key]);
});

await testEach("failed is refused after a newer attempt, but completed is not", async () => {
  const first = await call([0]);
  await call([0]);
  await assert.rejects(settle("a", "failed", "", first), /has changed/);
  assert.equal((await settle("a", "completed", "", first)).outcome, "completed");
});

await testEach("failed is refused if an attempt was in flight when it was listed", async () => {
  await crash("a");
  const [first] = await listed();
  assert.ok(first?.inFlight);
  await assert.rejects(settle("a", "failed", "", first), /in flight/);
  await age("a", 30_000);
  await assert.rejects(settle("a", "failed", "", first), /has changed/);
  await settle("a", "failed", "", (await listed())[0]);
  assert.equal(await outcomeOf([201]), "completed");
});

await testEach("after an earlier release's failed, a call waits for the attempt in flight", async () => {
  // The late result decides whether the second call sends nothing, the same key, or a new one.
  for (const [status, requests, isSameKey] of [[201, 0, true], [504, 1, true], [402, 1, false]] as const) {
    sent = [];
    const [first, second] = await overlap(status, {}, { isFailedMeanwhile: true });
    assert.deepEqual([second.outcome, sent.length, first.key === second.key], ["completed", requests, isSameKey]);
  }
  assert.deepEqual(warnings, []);
});

await testEach("a late result overrules failed", async () => {
  for (const [status, outcome] of [[201, "completed"], [504, "unknown"], [402, "failed"]] as const) {
    assert.equal((await stall(status, status)).outcome, outcome);
  }
  assert.deepEqual((await listed()).map(({ reason }) => reason), ["status 504"]);
});

await testEach("failed can be corrected", async () => {
  const first = await call([0]);
  await settle("a", "failed", "", first);
  await settle("a", "completed", "", first);
  assert.deepEqual([(await call([201])).key, sent.length], [first.key, 1]);
});

await testEach("every call warns if two keys may have taken effect", async () => {
  for (const [id, statuses] of [[201, 201], [201, 504], [504, 201], [504, 504], [504, 402]].entries()) {
    [sent, warnings] = [[], []];
    const outcome = statuses.includes(201) ? "completed" : "unknown";
    const operations = [await stall(id, statuses[0]!, statuses.slice(1)), await call([201], { id })];
    assert.deepEqual([operations.map((each) => each.outcome), sent.length], [[outcome, outcome], 1]);
    await read(id);
    const { key, otherKeys } = await settle(id, "completed");
    assert.deepEqual(warnings.map((text) => text.endsWith(`${key}, ${otherKeys[0]}`)), [true, true, true, true]);
  }
});

await testEach("a late result is stored even if the arguments have changed", async () => {
  await assert.rejects(stall("a", 504, [504], { ...ACME, amountCents: 490 }), /ConflictError.*more than once/);
  const [operation] = await listed();
  assert.ok(warnings.join().includes(operation!.otherKeys[0]!));
  assert.deepEqual((await settle("a", "failed", "", operation)).otherKeys, []);
});

await testEach("a final rejection settles every attempt with its key", async () => {
  await crash("a");
  await age("a", 10_000);
  const declined = await call([0, RUNNING, FINAL_DECLINE]);
  assert.deepEqual([declined.state, declined.inFlight, declined.response?.final], ["failed", false, true]);
  const paid = await call([201]);
  assert.deepEqual([paid.outcome, paid.otherKeys, keys(), await listed()], ["completed", [], 2, []]);
});

await testEach("a late result does not reopen a final rejection", async () => {
  for (const [id, late] of [{ status: 504 }, RUNNING].entries()) {
    const send = async () => {
      await age(id, 10_000);
      await call([FINAL_DECLINE], { id });
      await call([201], { id });
      return late;
    };
    const { outcome, otherKeys } = await run(id, send);
    assert.deepEqual([outcome, otherKeys, await listed()], ["completed", [], []]);
  }
});

await testEach("a final 429 is not retried", async () => {
  const { state } = await call([{ status: 429, final: true }, 201], { rejections: [429] });
  assert.deepEqual([state, sent.length], ["failed", 1]);
});

await testEach("after a final error, retries send nothing and keep the version", async () => {
  const first = await call([RUNNING, FINAL_ERROR, 201]);
  const retry = await call([201]);
  assert.deepEqual([retry.outcome, retry.version, sent.length], ["unknown", first.version, 2]);
  assert.match(retry.reason, /has stored an error/);
  await settle("a", "failed", "", first);
  assert.deepEqual([await outcomeOf([500, 201]), keys()], ["completed", 2]);
});

await testEach("failed is refused while the service is still working", async () => {
  // The mark outranks the status, and the other mark.
  const replies = [RUNNING, { status: 202, running: true }, { status: 400, final: true, running: true }];
  for (const [id, reply] of replies.entries()) {
    const operation = await call([0, reply, reply], { id });
    assert.deepEqual([operation.outcome, operation.inFlight, operation.pending.length], ["unknown", true, 1]);
    await assert.rejects(settle(id, "failed", "", operation), /in flight/);
    await age(id, 30_000);
    assert.equal((await settle(id, "failed", "", (await listed())[0])).outcome, "failed");
  }
});

await testEach("a record keeps its keys and decisions", async () => {
  const first = await call([0]);
  await settle("a", "failed", "no charge", first);
  const second = await call([0]);
  await assert.rejects(settle("a", "failed", "refused", first), ConflictError);
  await settle("a", "completed", "found ch_1");
  const stored = await call([201]);
  assert.deepEqual(stored.keys, [first.key, second.key]);
  const decisions = stored.decisions.map(({ key, outcome, note }) => [key, outcome, note]);
  assert.deepEqual(decisions, [[first.key, "failed", "no charge"], [second.key, "completed", "found ch_1"]]);
  const decidedAt = stored.decisions[0]!.decidedAt!;
  assert.ok(first.openedAt <= decidedAt && decidedAt <= second.openedAt);
});

await testEach("two keys are listed until a person has seen both", async () => {
  const duplicate = await stall("a", 201, [201]);
  assert.deepEqual((await listed()).map(({ otherKeys }) => otherKeys), [duplicate.otherKeys]);
  assert.ok((await settle("a", "completed")).needsReview);
  assert.ok((await settle("a", "completed", "", duplicate)).needsReview);
  await settle("a", "completed", "refunded one", (await listed())[0]);
  assert.deepEqual([(await settle("a", "completed")).otherKeys, await listed()], [duplicate.otherKeys, []]);
});

await testEach("an acknowledged duplicate no longer warns", async () => {
  const duplicate = await stall("a", 201, [201]);
  const operations = [await settle("a", "completed", "", duplicate), await call([201]), await read("a")];
  assert.deepEqual(operations.map((each) => each?.otherKeys.length), [1, 1, 1]);
  await assert.rejects(call([201], { args: { ...ACME, amountCents: 1 } }), /not 1$/);
  assert.equal(warnings.length, 1);
});

await testEach("fields of a newer version are kept", async () => {
  await call([0]);
  await changeRecord("a", () => ({ tenant: 7 }));
  await settle("a", "failed", "", (await listed())[0]);
  assert.deepEqual([await outcomeOf([201]), Reflect.get(await readRecord("a"), "tenant")], ["completed", 7]);
});

await testEach("an unreadable record does not hide the others", async () => {
  const { key } = await call([0]);
  const damage = { text: "record = 'x'", nothing: "record = 'null'", empty: "record = '{}'", new: "outcome = 'held'" };
  for (const [id, change] of Object.entries(damage)) {
    await call([0], { id });
    await sql(`UPDATE operations SET ${change} WHERE id = $1`, id);
    await assert.rejects(call([201], { id }), /StorageError/);
    await assert.rejects(read(id), /StorageError/);
  }
  assert.deepEqual((await listed()).map((operation) => operation.key), [key]);
  for (const id of Object.keys(damage)) {
    assert.ok(warnings.join().includes(`${prefix}${id} may be`), id);
    await sql("DELETE FROM operations WHERE id = $1", id);
  }
});

await test("a missing file is named and not created", (context) => {
  const folder = mkdtempSync(join(tmpdir(), "once-"));
  context.after(() => rmSync(folder, { recursive: true }));
  const database = join(folder, "missing.db");
  warnings = [];
  assert.deepEqual([unresolved({ database }), get("a", { database })], [[], undefined]);
  assert.deepEqual(warnings.map((text) => text.includes("missing.db")), [true, true]);
  assert.throws(() => resolve("a", "completed", "", { database }), /ConflictError.*missing\.db/);
  assert.deepEqual(readdirSync(folder), []);
});

await test("threads share a database in memory", async () => {
  const [id, database] = [randomUUID(), ":memory:"] as const;
  const { key, version } = await once(id, ACME, () => ({ status: 201 }), { ...WITH_KEYS, database });
  assert.throws(() => resolve(id, "failed", "", { version, database }), ConflictError);
  assert.deepEqual([get(id, { database })?.key, unresolved({ database })], [key, []]);

  const code = `const { parentPort, workerData: [file, id, database] } = process.getBuiltinModule("node:worker_threads");
    import(file).then(({ get }) => parentPort.postMessage(get(id, { database })?.key));`;
  const worker = new Worker(code, { eval: true, workerData: [import.meta.resolve("./once.ts"), id, database] });
  assert.deepEqual(await events.once(worker, "message"), [key]);
});

await test("every function requires a database, and names the earlier default", async () => {
  const isRefusal = (error: unknown) =>
    error instanceof TypeError &&
    error.message.includes("requires `database`") &&
    error.message.includes(join(import.meta.dirname, "once.db"));
  for (const options of [undefined, {}, { database: undefined }, { database: null }, { database: "" }] as never[]) {
    await assert.rejects(once("a", ACME, () => assert.fail(), options), isRefusal);
    assert.throws(() => resolve("a", "failed", "", options), isRefusal);
    assert.throws(() => get("a", options), isRefusal);
    assert.throws(() => unresolved(options), isRefusal);
  }
});

await test("every function refuses a relative path whose file does not exist", async () => {
  const options = { database: "missing.db" };
  await assert.rejects(once("a", ACME, () => assert.fail(), options), /Pass an absolute path/);
  assert.throws(() => resolve("a", "failed", "", options), /Pass an absolute path/);
  assert.throws(() => get("a", options), /Pass an absolute path/);
  assert.throws(() => unresolved(options), /Pass an absolute path/);
});

/** Makes `database` a file that does not exist yet, and returns its folder and its path. */
function useNewFile(context: TestContext): { folder: string; file: string } {
  const folder = mkdtempSync(join(tmpdir(), "once-"));
  const mask = process.umask(0o022);
  context.after(() => {
    process.umask(mask);
    rmSync(folder, { recursive: true });
  });
  const file = join(folder, "once.db");
  [database, warnings] = [file, []];
  return { folder, file };
}

const modeOf = (file: string) => statSync(file).mode & 0o777;
const NEEDS_MODES = { skip: process.platform === "win32" };

await test("a call without a lifetime creates no file", async (context) => {
  const { folder } = useNewFile(context);
  await assert.rejects(call([201], NO_LIFETIME), /TypeError.*Pass 0/);
  assert.deepEqual(readdirSync(folder), []);
});

await test("only the owner can read a new file or its journal", NEEDS_MODES, async (context) => {
  const { folder } = useNewFile(context);
  const modes: Record<string, number> = {};
  // Each transaction reads the clock before it commits.
  context.mock.method(Date, "now", () => {
    for (const name of readdirSync(folder)) modes[name] = modeOf(join(folder, name));
    return 0;
  });

  await call([201]);

  assert.deepEqual(modes, { "once.db": 0o600, "once.db-journal": 0o600 });
});

await test("an existing file keeps its mode, even if it is empty", NEEDS_MODES, async (context) => {
  const { file } = useNewFile(context);
  writeFileSync(file, "");
  chmodSync(file, 0o660);
  await call([201]);
  assert.equal(modeOf(file), 0o660);
});

await test("a file system without modes is a warning", async (context) => {
  useNewFile(context);
  const chmod = context.mock.method(fs, "chmodSync", () => assert.fail("EPERM"));
  syncBuiltinESMExports();

  const outcome = await outcomeOf([201]);
  chmod.mock.restore();
  syncBuiltinESMExports();

  assert.equal(outcome, "completed");
  assert.match(warnings.join(), /cannot change its mode/);
});

await test("an object that is no pool is refused untouched", async () => {
  const connect = mock.fn();
  for (const object of [{ connect, release: connect }, { connect, escapeLiteral: connect }, { query: connect }]) {
    const database = object as unknown as Pool;
    await assert.rejects(once("a", ACME, () => assert.fail(), { database }), TypeError);
    assert.throws(() => unresolved({ database }), TypeError);
  }
  assert.equal(connect.mock.callCount(), 0);
});

await testEach("arguments that JSON would lose are refused", async () => {
  class Money {
    #cents = 4900;
    get cents() {
      return this.#cents;
    }
  }
  const collections = [new Set([1]), new Map([[1, 2]]), new URLSearchParams("a=1"), new Uint8Array(1), [undefined]];
  for (const value of [NaN, Infinity, 1n, Symbol(), () => 1, /a/, new Date(NaN), new Money(), ...collections]) {
    await assert.rejects(call([201], { args: { ...ACME, nested: { value } } }), /TypeError: JSON would lose/);
  }
  const point = new (class {
    x = 1;
  })();
  await call([201], { args: { ...ACME, at: new Date(0), memo: undefined, point, empty: {} } });
  const expected = { ...ACME, at: "1970-01-01T00:00:00.000Z", point: { x: 1 }, empty: {} };
  assert.deepEqual(sent.map(([, args]) => args), [expected]);
});

await testEach("a number and its text are one ID", async () => {
  const number = randomInt(2 ** 47);
  const options = { ...WITH_KEYS, database };
  const keyOf = async (id: string | number) => (await once(id, ACME, () => ({ status: 201 }), options)).key;
  assert.equal(await keyOf(number), await keyOf(String(number)));
});

await testEach("misuse sends nothing", async () => {
  const send = mock.fn(() => ({ status: 201 }));
  for (const id of ["", NaN, {} as string]) await assert.rejects(once(id, ACME, send, { database }), TypeError);
  const urls = [{ database: "mysql://127.0.0.1/app" }, { database: "host=127.0.0.1 dbname=app" }];
  for (const options of [{ material: ["amount"] }, { rejections: [200] }, { rejections: [0] }, ...urls]) {
    await assert.rejects(run("a", send, options), TypeError);
  }
  assert.deepEqual([send.mock.callCount(), await listed()], [0, []]);
  await assert.rejects(run("a", () => 201 as never), /must return/);
});

await testEach("a misspelt option sends nothing, and the error names the right spelling", async () => {
  const misspellings = {
    keyLifetimeMs: ["keyLifetimeSeconds", "key_lifetime_seconds", "keyLifetime", "KEY_LIFETIME_MS", "keyLifetimeInHours"],
    material: ["Material"],
    attempts: ["ATTEMPTS"],
    rejections: ["rejections_"],
    database: ["dataBase"],
  };
  for (const [name, spellings] of Object.entries(misspellings)) {
    for (const given of spellings) {
      const error = { name: "TypeError", message: new RegExp(`"${given}": write "${name}"`) };
      await assert.rejects(call([201], { [given]: 0, [name]: undefined }), error);
    }
  }
  assert.deepEqual([sent, await read("a")], [[], undefined]);

  assert.throws(() => resolve("a", "failed", "", { database, Version: "1" } as never), /write "version"/);
  assert.throws(() => get("a", { data_base: database } as never), /write "database"/);
  assert.throws(() => unresolved({ Database: database } as never), /write "database"/);
});

await testEach("other properties are accepted, and so is a misspelling beside the right option", async () => {
  const options = { keyLifetimeSeconds: 60, keyLifetimeMs: 0, region: "eu", Version: 2, rejectionsSeen: 0 };
  assert.deepEqual([await outcomeOf([0, 201], options), sent.length], ["unknown", 1]);

  const withKeys = { database, keys: [] };
  assert.equal((await resolve(`${prefix}a`, "completed", "", withKeys)).outcome, "completed");
});

await test("a waiting call backs off, and ends its wait at the deadline", async (context) => {
  let nowMs = 0;
  context.mock.method(Date, "now", () => nowMs);
  for (const { options, outcome, deadlineMs } of [
    { options: {}, outcome: "completed", deadlineMs: 10_000 },
    { options: KEYLESS, outcome: "unknown", deadlineMs: 30_000 },
  ]) {
    [database, prefix, pauses, nowMs] = [":memory:", randomUUID(), [], 0];
    onPause = () => void (nowMs += pauses.at(-1)!);
    await crash("a", options);
    nowMs = 300;

    assert.deepEqual([await outcomeOf([201], options), nowMs], [outcome, deadlineMs]);
    assert.deepEqual([pauses[0], Math.max(...pauses)], [100, 2000]);
    assert.ok(pauses.length < 25, pauses.join());
  }
});

await test("SQLite commits with fullfsync", async (context) => {
  const { prototype } = process.getBuiltinModule("node:sqlite").DatabaseSync;
  const close = Reflect.get(prototype, "close");
  const settings: unknown[] = [];
  context.mock.method(prototype, "close", function (this: typeof prototype) {
    settings.push(this.prepare("PRAGMA fullfsync").get()?.fullfsync);
    close.call(this);
  });

  await once(randomUUID(), ACME, () => ({ status: 201 }), { ...WITH_KEYS, database: ":memory:" });

  assert.deepEqual(settings, [1, 1]);
});

await testEach("a key that may have expired is not sent", async () => {
  assert.equal(await outcomeOf([429, 0, 201], KEYLESS), "unknown");
  await sleep(20);
  assert.deepEqual([await outcomeOf([201], { keyLifetimeMs: 10 }), sent.length], ["unknown", 2]);
});

await testEach("ages come from the database's clock", async () => {
  await call([0]);
  const later = Date.now() + 48 * 3_600_000;
  const clock = mock.method(Date, "now", () => later);
  const outcome = await outcomeOf([201]).finally(() => clock.mock.restore());
  // The clock of SQLite is that of this host, by which the key has expired.
  assert.equal(outcome, typeof database === "string" && database !== POSTGRES ? "unknown" : "completed");
});

await testEach("Retry-After is honoured up to a limit", async () => {
  for (const retryAfterMs of [7000, 7e6]) await run(retryAfterMs, () => ({ status: 429, retryAfterMs }), { attempts: 2 });
  assert.deepEqual(pauses, [7000, 60_000]);
});

await testEach("a request that was not sent needs no person", async () => {
  for (const options of [{ id: 1 }, { id: 2, ...KEYLESS }]) {
    sent = [];
    const { state, outcome, reason } = await call([NOT_SENT, NOT_SENT], options);
    assert.deepEqual([state, outcome, await listed()], ["ready", "failed", []]);
    assert.equal(reason, "not sent: NotSentError");
    assert.deepEqual([await outcomeOf([NOT_SENT, 201], options), sent.length, keys()], ["completed", 4, 1]);
  }
});

await testEach("a request that was not sent says nothing about an earlier one", async () => {
  assert.deepEqual([await outcomeOf([0, NOT_SENT]), await outcomeOf([NOT_SENT])], ["unknown", "unknown"]);
});

await testEach("the rejections are an argument", async () => {
  const outcomes = [
    await outcomeOf([409], { id: 1, rejections: [409] }),
    await outcomeOf([402], { id: 2, rejections: [409] }),
    await outcomeOf([0, 409], { id: 3, rejections: [409] }),
    await outcomeOf([429, 402], { id: 4, rejections: [402, 429] }),
  ];
  assert.deepEqual(outcomes, ["failed", "unknown", "unknown", "failed"]);
});

await testEach("a body that JSON cannot hold is recorded with a warning", async () => {
  const cycle: unknown[] = [];
  cycle.push(cycle);
  const json = { list: [1, 1.5, true, null, "\0\ud800"] };
  const cases = [[json, json], [cycle, undefined], [{ id: 1, big: 1n }, { id: 1, big: null }], [new Map(), {}], [NaN, null]];
  for (const [id, [body, stored]] of cases.entries()) {
    warnings = [];
    const send = mock.fn(() => ({ status: 201, body }));
    const [first, replay] = [await run(id, send), await run(id, send)];
    assert.equal(first.response?.body, body);
    assert.deepEqual([replay.outcome, replay.response?.body, send.mock.callCount()], ["completed", stored, 1]);
    assert.equal(warnings.filter((text) => text.includes("JSON cannot hold")).length, body === json ? 0 : 2);
  }
});

await testEach("a success after a wrong decision is still recorded", async () => {
  const late = await stall("a", 201, [402]);
  assert.deepEqual([late.outcome, (await call([201])).key, sent.length, warnings], ["completed", late.key, 1, []]);
});

await testEach("a database that fails stops a request, or leaves it unknown", async () => {
  // The steps are: start the first attempt, finish it, start the second, and finish that. Each serialises its record.
  for (const [goodSteps, requests] of [0, 1, 1, 2].entries()) {
    sent = [];
    let steps = 0;
    const { stringify } = JSON;
    const failure = mock.method(JSON, "stringify", (value?: Partial<Operation>) => {
      if (value?.key && steps++ >= goodSteps) throw new Error("disk full");
      return stringify(value);
    });
    const result = call([500, 201], { id: goodSteps }).finally(() => failure.mock.restore());
    if (requests) {
      const { outcome, reason, key } = await result;
      assert.deepEqual([outcome, (await listed()).map((each) => each.key)], ["unknown", [key]]);
      assert.match(reason, /disk full/);
    } else {
      await assert.rejects(result, /StorageError: this call sent nothing.*disk full/);
    }
    assert.equal(sent.length, requests);
    assert.deepEqual([await outcomeOf([201], { id: goodSteps }), keys()], ["completed", 1]);
  }
});

await testEach("a person resolves an unknown operation", async () => {
  const unknown = [await call([0], { id: 1 }), await call([0], { id: 2 })];
  assert.deepEqual((await listed()).map(({ key }) => key), unknown.map(({ key }) => key));
  await settle(1, "completed", "found ch_1");
  await failAsListed(2);
  assert.deepEqual(await listed(), []);
  assert.deepEqual([(await call([201], { id: 1 })).reason, sent.length], ["found ch_1", 2]);
  assert.deepEqual([await outcomeOf([201], { id: 2 }), keys()], ["completed", 3]);
  await assert.rejects(failAsListed(1), ConflictError);
  await assert.rejects(settle(3, "completed"), ConflictError);
  await assert.rejects(settle(1, "done" as never), TypeError);
});

await testEach("a worker sees another worker's success", async () => {
  for (const status of [402, 409]) {
    const send = () => age(status, 10_000).then(() => call([201], { id: status })).then(() => ({ status }));
    const operation = await run(status, send, { attempts: 1 });
    assert.deepEqual([operation.response?.status, operation.replayed], [201, true]);
  }
});

await testEach("a rejection is no failure while another worker waits", async () => {
  const send = async () => {
    await age("a", 10_000);
    return { status: (await outcomeOf([402])) === "unknown" ? 402 : 201 };
  };
  assert.equal((await run("a", send)).outcome, "failed");
});

await testEach("concurrent calls share one key per operation", async () => {
  const outcomes = await Promise.all(Array.from({ length: 32 }, (_, n) => outcomeOf([201], { id: n % 4 })));
  assert.deepEqual([new Set(outcomes), keys()], [new Set(["completed"]), 4]);
});
