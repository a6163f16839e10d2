// Tests of once.ts. Copy them with it, and run them with `node once.test.ts`.
//
// To run them on PostgreSQL too, install pg, and set ONCE_TEST_DATABASE to the URL of a scratch database. The tests
// leave their operations in its table.

import assert from "node:assert/strict";
import { randomInt, randomUUID } from "node:crypto";
import { mkdtempSync, rmSync } from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { mock, test } from "node:test";
import timers from "node:timers/promises";
import type { Call, Event, Operation, Options, Pool, Reply } from "./once.ts";
import { ConflictError, decide, NotSentError, once, REJECTIONS, resolve, unresolved } from "./once.ts";

type Args = Record<string, unknown>;
const POSTGRES = process.env.ONCE_TEST_DATABASE;
const ACME: Args = { customer: "acme", amountCents: 4900, description: "first" };
const KEYLESS = { keyLifetimeMs: 0 };
const NOT_SENT = -1;

// Explores every order of three attempts by two workers, with every result, against a model of the service.
await test("no order of events gives a duplicate or a false outcome", () => {
  // Whether the request takes effect, and what `send` gets. A worker may also die, or never get to its next step.
  const results = [
    { hasEffect: true, response: { status: 201 } },
    { hasEffect: true, response: { status: 500 } },
    { hasEffect: false },
    { hasEffect: false, response: { status: 402 } },
    { hasEffect: false, response: { status: 429 } },
    { hasEffect: false, isNotSent: true },
  ];
  type Worker = { knownKey?: string; request?: { sent: Operation; effect: string } };
  type World = { stored?: Operation; workers: Worker[]; effects: string[]; attempts: number; nowMs: number };

  function* successors(world: World, call: Call): Generator<World> {
    const { stored, workers, attempts, nowMs } = world;
    const apply = (event: Event) => decide(stored && Object.freeze(stored), event, nowMs);
    yield { ...world, nowMs: 1e6 }; // The service forgets its keys.
    for (const [index, { knownKey, request }] of workers.entries()) {
      const other = workers[1 - index]!;
      if (request) {
        for (const { hasEffect, ...result } of results) {
          const effects = hasEffect ? [...new Set([...world.effects, request.effect])] : world.effects;
          const { operation } = apply({ kind: "finish", call, sent: request.sent, reason: "", ...result });
          // The call goes on, or a new one begins.
          for (const next of [{ knownKey }, {}]) yield { ...world, stored: operation, workers: [next, other], effects };
        }
      } else if (attempts < 3) {
        const { operation, action } = apply({ kind: "start", call, knownKey, newKey: `key ${attempts}` });
        // The service merges requests only while it retains their key.
        const effect = call.keyLifetimeMs ? `${operation.key} at ${nowMs}` : `request ${attempts}`;
        const next = { knownKey: operation.key, request: action === "send" ? { sent: operation, effect } : undefined };
        yield { ...world, stored: operation, workers: [next, other], attempts: attempts + (next.request ? 1 : 0) };
      }
    }
  }

  for (const [keyLifetimeMs, rejections] of [[100, REJECTIONS], [100, [402, 429]], [0, REJECTIONS]] as const) {
    const worlds = new Map<string, World>([["", { workers: [{}, {}], effects: [], attempts: 0, nowMs: 0 }]]);
    const states = new Set<string | undefined>();
    for (const [situation, world] of worlds) {
      const allowed = { completed: [1], failed: [0], unknown: [0, 1] }[world.stored?.outcome ?? "failed"];
      assert.ok(allowed.includes(world.effects.length), situation);
      states.add(world.stored?.state);
      for (const next of successors(world, { id: "a", args: ACME, keyLifetimeMs, rejections })) {
        worlds.set(JSON.stringify(next), next);
      }
    }
    assert.deepEqual(states, new Set([undefined, "ready", "sending", "unknown", "completed", "failed"]));
  }
});

let database: string | Pool = "";
let prefix = "";
let sent: [string, Args][] = [];
let pauses: number[] = [];
let onPause = (): void => undefined;

// Pauses are recorded, and take almost no time.
const sleep = timers.setTimeout;
mock.method(timers, "setTimeout", (ms: number) => {
  pauses.push(ms);
  onPause();
  return sleep(1);
});
syncBuiltinESMExports();

/** Runs a test on each kind of database. */
async function testEach(name: string, body: () => Promise<void>): Promise<void> {
  for (const kind of POSTGRES ? ["SQLite", "PostgreSQL URL", "PostgreSQL pool"] : ["SQLite"]) {
    await test(`${kind}: ${name}`, async (context) => {
      [prefix, sent, pauses, onPause] = [`test-${randomUUID()}:`, [], [], () => undefined];
      const folder = mkdtempSync(join(tmpdir(), "once-"));
      context.after(() => rmSync(folder, { recursive: true }));
      database = kind === "SQLite" ? join(folder, "once.db") : POSTGRES!;
      if (kind === "PostgreSQL pool") {
        const driver = "pg";
        const pg = (await import(driver)) as { Pool: new (options: object) => Pool & { end(): Promise<void> } };
        // One connection is enough, because none is held during a request.
        const pool = (database = new pg.Pool({ connectionString: POSTGRES, max: 1 }));
        context.after(() => pool.end());
      }
      await body();
    });
  }
}

type Send = (key: string, args: Args) => Reply | Promise<Reply>;
const run = (id: string | number, send: Send, { args = ACME, ...options }: Options<Args> & { args?: Args } = {}) =>
  once(prefix + id, args, send, { database, ...options });
const settle = async (id: string | number, outcome: "completed" | "failed", note = "", key?: string) =>
  resolve(prefix + id, outcome, note, { database, key });
const listed = async () => (await unresolved({ database })).filter(({ id }) => id.startsWith(prefix));

/** Calls `once` with one attempt per status. 0 is a timeout. */
function call(statuses: number[], options: Options<Args> & { id?: string | number; args?: Args } = {}) {
  const remaining = [...statuses];
  const send = (key: string, args: Args) => {
    sent.push([key, args]);
    const status = remaining.shift();
    if (!status) throw new Error("timed out");
    if (status === NOT_SENT) throw new NotSentError("connection refused");
    return Promise.resolve({ status, body: { id: sent.length } });
  };
  const defaults = { material: ["customer", "amountCents"], attempts: statuses.length };
  return run(options.id ?? "a", send, { ...defaults, ...options });
}
const outcomeOf = async (...args: Parameters<typeof call>) => (await call(...args)).outcome;
const keys = () => new Set(sent.map(([key]) => key)).size;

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
  assert.match((await call([0])).reason, /timed out/);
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

await testEach("without keys, a parallel call waits for the result", async () => {
  for (const [status, outcome] of [[201, "completed"], [402, "failed"], [500, "unknown"]] as const) {
    sent = [];
    const options = { id: status, ...KEYLESS };
    let waiting: ReturnType<typeof call> | undefined;
    // The first call gets its response when the second has begun to wait.
    const send = () =>
      new Promise<Reply>((respond) => {
        onPause = () => respond({ status });
        waiting = call([201], options);
      });
    const first = await run(status, send, KEYLESS);
    const second = await waiting!;
    assert.deepEqual([first.outcome, second.outcome, sent.length], [outcome, outcome, 0]);
    assert.deepEqual([first.replayed, second.replayed], [false, outcome !== "unknown"]);
  }
});

await testEach("without keys, a call that never ends is not repeated", async () => {
  await new Promise((hasSent) => void run("a", () => new Promise(() => hasSent(true)), KEYLESS));
  const [stored] = await listed();
  const keyless = { id: stored!.id, args: ACME, rejections: REJECTIONS, ...KEYLESS };
  const actionAfter = (ms: number) => decide(stored, { kind: "start", call: keyless, newKey: "" }, stored!.openedAt + ms);
  assert.deepEqual([29_000, 31_000].map((ms) => actionAfter(ms).action), ["wait", "escalate"]);
});

await testEach("the reason keeps the real error", async () => {
  const send = () => Promise.reject(new TypeError("fetch failed", { cause: new Error("read ECONNRESET") }));
  const fail = () => run("a", send, KEYLESS);
  for (const operation of [await fail(), await fail(), (await listed())[0]!]) {
    assert.match(operation.reason, /fetch failed.*ECONNRESET/);
  }
});

await testEach("the result says whether it was replayed", async () => {
  const results = [await call([402]), await call([500]), await call([201]), await call([201])];
  assert.deepEqual(results.map(({ replayed }) => replayed), [false, false, false, true]);
});

await testEach("a decision about an older key is refused", async () => {
  const old = await call([0]);
  await settle("a", "failed", "", old.key);
  const { key } = await call([0]);
  for (const outcome of ["failed", "completed"] as const) {
    await assert.rejects(settle("a", outcome, "", old.key), ConflictError);
  }
  assert.deepEqual((await listed()).map((operation) => operation.key), [key]);
});

await testEach("a number and its text are one ID", async () => {
  const number = randomInt(2 ** 47);
  const keyOf = async (id: string | number) => (await once(id, ACME, () => ({ status: 201 }), { database })).key;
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
    assert.match(reason, /connection refused/);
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
    const warn = mock.method(process, "emitWarning", () => undefined);
    const send = mock.fn(() => ({ status: 201, body }));
    const [first, replay] = [await run(id, send), await run(id, send)];
    const warnings = warn.mock.calls.filter((each) => String(each.arguments[0]).includes("JSON cannot hold"));
    warn.mock.restore();
    assert.equal(first.response?.body, body);
    assert.deepEqual([replay.outcome, replay.response?.body, send.mock.callCount()], ["completed", stored, 1]);
    assert.equal(warnings.length, body === json ? 0 : 2);
  }
});

await testEach("a success after a wrong decision is still recorded", async () => {
  const late = await run("a", async () => {
    await settle("a", "failed");
    await call([402]);
    return { status: 201 };
  });
  assert.deepEqual([late.outcome, (await call([201])).key, sent.length], ["completed", late.key, 1]);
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
  await settle(2, "failed");
  assert.deepEqual(await listed(), []);
  assert.deepEqual([(await call([201], { id: 1 })).reason, sent.length], ["found ch_1", 2]);
  assert.deepEqual([await outcomeOf([201], { id: 2 }), keys()], ["completed", 3]);
  await assert.rejects(settle(1, "failed"), ConflictError);
  await assert.rejects(settle(3, "completed"), ConflictError);
  await assert.rejects(settle(1, "done" as never), TypeError);
});

await testEach("a worker sees another worker's success", async () => {
  for (const status of [402, 409]) {
    const send = () => call([201], { id: status }).then(() => ({ status }));
    const operation = await run(status, send, { attempts: 1 });
    assert.deepEqual([operation.response?.status, operation.replayed], [201, true]);
  }
});

await testEach("a rejection is no failure while another worker waits", async () => {
  const send = async () => ({ status: (await outcomeOf([402])) === "unknown" ? 402 : 201 });
  assert.equal((await run("a", send)).outcome, "failed");
});

await testEach("concurrent calls share one key per operation", async () => {
  const outcomes = await Promise.all(Array.from({ length: 32 }, (_, n) => outcomeOf([201], { id: n % 4 })));
  assert.deepEqual([new Set(outcomes), keys()], [new Set(["completed"]), 4]);
});
