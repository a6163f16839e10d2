// Explores every order of events through the rules of once.ts. Run it with `node rules.test.ts`.
//
// Two workers make three attempts, with every result. A worker may crash, or stall until its attempt is no longer in
// flight. A person lists the operation, later looks at the service's ledger, and later still decides. The service keeps
// that ledger without asking `once`, and may forget its keys. One kind of service stores only successes. The other also
// stores rejections and errors, with or without an effect, and its responses are marked as final or running.

import assert from "node:assert/strict";
import { test } from "node:test";
import { type Call, ConflictError, decide, type Event, observe, type Operation } from "./once.ts";

const WORKERS = 2;
const ATTEMPTS = 3;
const IN_FLIGHT_MS = 30_000;
const KEY_LIFETIME_MS = 1_000_000;
const SERVICES = [{ hasKeys: false }, { hasKeys: true }, { hasKeys: true, storesErrors: true }];
const RESULTS = {
  success: { response: { status: 201 } },
  timeout: {},
  rejection: { response: { status: 402 } },
  "not sent": { isNotSent: true },
  "final rejection": { response: { status: 402, final: true } },
  "final error": { response: { status: 500, final: true } },
  running: { response: { status: 409, running: true } },
};
type Result = keyof typeof RESULTS;
/** What `send` can get, by the result that the service has for its request. An unmarked error is like a timeout. */
const POSSIBLE_RESULTS = {
  none: ["timeout", "rejection", "not sent"],
  success: ["timeout", "success"],
  rejection: ["timeout", "rejection", "final rejection"],
  error: ["timeout", "final error"],
} as const;
type ServiceResult = keyof typeof POSSIBLE_RESULTS;
const SUCCESS = { result: "success", hasEffect: true } as const;
const EXECUTIONS = [
  SUCCESS,
  { result: "rejection", hasEffect: false },
  { result: "error", hasEffect: false },
  { result: "error", hasEffect: true },
] as const;
type Finding = "completed" | "failed";

type Request = {
  key: string;
  /** The record that it was sent with, or 0 if no worker waits for it. */
  sent: number;
  /** Whether it is under 30 s old. */
  isRecent: boolean;
  /** The service's result, once the request has landed. */
  result: ServiceResult;
};
type World = {
  /** An index into `Search.records`. */
  record: number;
  /** Those without a stored result. */
  requests: Request[];
  person: { key: string; version?: string; finding?: Finding } | null;
  /** The key of each effect. */
  ledger: string[];
  /** The service's result for each key that it retains. */
  results: Record<string, ServiceResult>;
  attempts: number;
  keysHaveExpired: boolean;
};
type Step = [story: string, after: World];
type Check = (search: Search, world: World) => void;
type Options = {
  hasKeys: boolean;
  storesErrors?: boolean;
  keysExpire?: boolean;
  /** A request may take effect after 30 s, as long as its `send` has not returned. */
  landsLate?: boolean;
  omitsVersion?: boolean;
  /** The person uses a release up to 0.1.13, and passes no version. */
  acceptsAnyFailed?: boolean;
  /** Any call may state no lifetime, and a record may lack one, as up to 0.1.3. */
  omitsLifetime?: boolean;
};

class Search {
  records: (Operation | undefined)[] = [undefined];
  indexes = new Map<string, number>();
  aged = new Map<string, number>();
  decisions = new Map<string, { record: number; action: string }>();
  options: Options;
  call: Call;

  constructor(options: Options) {
    this.options = options;
    this.call = { id: "a", args: {}, keyLifetimeMs: options.hasKeys ? KEY_LIFETIME_MS : 0, rejections: [402] };
  }

  /** Calls `check` in every reachable world, and reports the shortest way to a failure. */
  run(check: Check): number {
    const service = { ledger: [], results: {}, keysHaveExpired: false };
    const first: World = { record: 0, requests: [], person: null, attempts: 0, ...service };
    const worlds = new Map<string, Step>([["", ["", first]]]);
    for (const [story, world] of worlds.values()) {
      try {
        check(this, world);
        for (const [step, after] of [...this.time(world), ...this.workers(world), ...this.person(world)]) {
          const name = JSON.stringify(after);
          if (!worlds.has(name)) worlds.set(name, [`${story}, ${step}`, after]);
        }
      } catch (error) {
        throw new Error(`${(error as Error).message}, after: ${story.slice(2)}`, { cause: error });
      }
    }
    return worlds.size;
  }

  /** Returns the next record and the action. `details` tell `event` from the others of its kind. */
  apply(record: number, event: Event, details: unknown[]): { record: number; action: string } {
    const name = [record, event.kind, ...details].join();
    if (!this.decisions.has(name)) this.decisions.set(name, this.decide(record, event));
    return this.decisions.get(name)!;
  }

  /** The time is always 0, because `age` moves the record instead. */
  decide(record: number, event: Event): { record: number; action: string } {
    const before = structuredClone(this.records[record]);
    try {
      const { operation, action } = decide(this.records[record], event, 0);
      assert.deepEqual(this.records[record], before, "the rules changed their argument");
      return { record: this.index(operation), action };
    } catch (error) {
      if (error instanceof ConflictError) return { record, action: "refuse" };
      const lacksLifetime = event.kind === "start" && event.call.keyLifetimeMs === undefined;
      if (error instanceof TypeError && lacksLifetime) return { record, action: "refuse" };
      throw error;
    }
  }

  /** Leaves out what no rule reads, so that equivalent records are explored only once. */
  index(operation: Operation): number {
    const possibleEffects = Object.fromEntries(Object.keys(operation.possibleEffects).map((key) => [key, 1]));
    const unread = { response: undefined, reason: "", keys: [], decisions: [] };
    const stored = observe({ ...operation, ...unread, possibleEffects }, 0);
    const name = JSON.stringify(stored);
    if (!this.indexes.has(name)) this.indexes.set(name, this.records.push(stored) - 1);
    return this.indexes.get(name)!;
  }

  /** Returns the record with every pending attempt 30 s old. */
  age(record: number, openedAt?: number): number {
    const [stored, name] = [this.records[record], `${record} ${openedAt}`];
    if (stored && !this.aged.has(name)) {
      const pending = stored.pending.map((each) => ({ ...each, startedAt: -IN_FLIGHT_MS }));
      this.aged.set(name, this.index({ ...stored, pending, openedAt: openedAt ?? stored.openedAt }));
    }
    return this.aged.get(name) ?? record;
  }

  start(record: number, newKey: string, call = this.call): { record: number; action: string } {
    // A call that is 10 s old waits least, and waiting changes nothing.
    return this.apply(record, { kind: "start", call, newKey, calledAt: -10_000 }, [newKey, call.keyLifetimeMs]);
  }

  finish(record: number, sent: number, result: Result): number {
    const ending = { sent: this.records[sent]!, reason: "", ...RESULTS[result] };
    return this.apply(record, { kind: "finish", call: this.call, ...ending }, [sent, result]).record;
  }

  resolve(record: number, outcome: Finding, { key, version }: { key: string; version?: string }): number {
    const event = { kind: "resolve", id: "a", key, version, outcome, note: "" } as const;
    return this.apply(record, event, [key, version, outcome]).record;
  }

  /** What a release up to 0.1.13 stores. An attempt in flight stays pending. */
  failWithoutVersion(record: number, key: string): number {
    const stored = this.records[record]!;
    if (stored.key !== key || stored.outcome !== "unknown") return record;
    const pending = stored.pending.filter(({ startedAt }) => startedAt > -IN_FLIGHT_MS);
    const possibleEffects = { ...stored.possibleEffects };
    delete possibleEffects[key];
    const revision = stored.revision + 1;
    return this.index({ ...stored, pending, possibleEffects, revision, state: "failed", outcome: "failed" });
  }

  *time(world: World): Generator<Step> {
    const { hasKeys, keysExpire } = this.options;
    if (world.requests.some(({ isRecent }) => isRecent)) {
      const requests = world.requests.filter(({ sent }) => sent).map((each) => ({ ...each, isRecent: false }));
      yield ["30 s pass", { ...world, requests, record: this.age(world.record) }];
    } else if (hasKeys && keysExpire && world.attempts && !world.keysHaveExpired) {
      const record = this.age(world.record, -KEY_LIFETIME_MS);
      yield ["the keys expire", { ...world, record, results: {}, keysHaveExpired: true }];
    }
  }

  *workers(world: World): Generator<Step> {
    const { requests, attempts } = world;
    if (attempts < ATTEMPTS && requests.filter(({ sent }) => sent).length < WORKERS) {
      yield* this.send(world, this.call);
      if (this.options.omitsLifetime) yield* this.send(world, { ...this.call, keyLifetimeMs: undefined });
    }
    if (this.options.omitsLifetime && world.record) {
      const record = this.index({ ...this.records[world.record]!, keyLifetimes: {} });
      yield ["the record loses its lifetime", { ...world, record }];
    }

    for (const [index, request] of requests.entries()) {
      const rest = { ...world, requests: requests.toSpliced(index, 1) };
      if (request.result === "none" && (request.isRecent || this.options.landsLate)) yield* this.land(rest, request);
      if (request.sent) yield* this.end(rest, request);
    }
  }

  *send(world: World, call: Call): Generator<Step> {
    const { record, action } = this.start(world.record, `key ${world.attempts}`, call);
    if (action !== "send") return;
    const { key } = this.records[record]!;
    const others = world.requests.filter((each) => each.isRecent && each.key !== key);
    const isRefused = (each: Request) => ["rejection", "error"].includes(world.results[each.key] ?? "none");
    assert.ok(others.every(isRefused), "two keys are in flight");
    const after = addRequest(world, { key, sent: record, isRecent: true, result: "none" });
    const step = call.keyLifetimeMs === undefined ? `${key} is sent without a lifetime` : `${key} is sent`;
    yield [step, { ...after, record, attempts: world.attempts + 1 }];
  }

  /** The service handles a request, which `world` no longer holds. */
  *land(world: World, request: Request): Generator<Step> {
    const { key } = request;
    if (world.results[key]) return; // A replay changes nothing at the service. `end` offers its response.
    for (const { result, hasEffect } of this.options.storesErrors ? EXECUTIONS : [SUCCESS]) {
      const after = addRequest(world, { ...request, result });
      if (hasEffect) after.ledger = [...world.ledger, key];
      if (this.options.hasKeys) after.results = { ...world.results, [key]: result };
      yield [`${key} lands as ${result} ${hasEffect ? "with" : "without"} an effect`, after];
    }
  }

  /** The worker stops waiting for a request, which `world` no longer holds. */
  *end(world: World, request: Request): Generator<Step> {
    const { storesErrors, landsLate } = this.options;
    const { key, sent, isRecent } = request;
    const orphan = { ...request, sent: 0 };
    if (!landsLate) yield [`the worker of ${key} crashes`, isRecent ? addRequest(world, orphan) : world];

    const finish = (result: Result) => ({ ...world, record: this.finish(world.record, sent, result) });
    const results = [...POSSIBLE_RESULTS[request.result], ...POSSIBLE_RESULTS[world.results[key] ?? request.result]];
    for (const result of new Set(results)) yield [`${key} ends in ${result}`, finish(result)];
    const isRetry = this.records[sent]!.openAttempts > 1;
    if (storesErrors && isRetry && isRecent && request.result === "none" && !landsLate) {
      // An earlier request has outlived its `send`, and lands within the next 30 s.
      yield [`${key} ends in running`, addRequest(finish("running"), orphan)];
    }
  }

  *person(world: World): Generator<Step> {
    const { person } = world;
    const stored = this.records[world.record];
    if (!person && stored?.outcome === "unknown") {
      const version = this.options.omitsVersion ? undefined : stored.version;
      yield ["the person lists", { ...world, person: { key: stored.key, version } }];
    } else if (person?.finding === "failed" && this.options.acceptsAnyFailed) {
      const record = this.failWithoutVersion(world.record, person.key);
      yield ["the person decides failed", { ...world, record, person: null }];
    } else if (person?.finding) {
      const record = this.resolve(world.record, person.finding, person);
      yield [`the person decides ${person.finding}`, { ...world, record, person: null }];
    } else if (person) {
      const finding = world.ledger.length ? "completed" : "failed";
      yield ["the person looks", { ...world, person: { ...person, finding } }];
    }
  }

  /** Whether, after every worker has crashed, a person and one healthy call complete the operation. */
  finishes({ record, ledger }: World): boolean {
    record = this.age(record);
    const stored = this.records[record];
    if (stored?.outcome === "unknown") {
      record = this.resolve(record, ledger.length ? "completed" : "failed", stored);
    }
    const started = this.start(record, "last key");
    record = started.action === "send" ? this.finish(started.record, started.record, "success") : started.record;
    return started.action === (ledger.length ? "replay" : "send") && this.records[record]?.state === "completed";
  }
}

/** Sorting keeps equal worlds equal. */
function addRequest(world: World, request: Request): World {
  // Nobody reads the result of a request without a worker, so one value keeps the search small.
  if (request.result !== "none" && !request.sent) request = { ...request, result: "success" };
  return { ...world, requests: [...world.requests, request].sort((a, b) => a.sent - b.sent) };
}

function explore(check: Check, options: Partial<Options>, services = SERVICES, worldsMin = 1000): void {
  for (const service of services) {
    const search = new Search({ ...service, ...options });
    assert.ok(search.run(check) > worldsMin);
    const states = new Set(search.records.slice(1).map((record) => record?.state));
    assert.deepEqual(states, new Set(["ready", "sending", "unknown", "completed", "failed"]));
  }
}

const checkAtMostOneEffect: Check = (search, world) => {
  const outcome = search.records[world.record]?.outcome ?? "unknown";
  assert.ok(world.ledger.length <= 1, "a duplicate");
  assert.ok(outcome === "unknown" || world.ledger.length === Number(outcome === "completed"), `a false ${outcome}`);
  assert.ok(search.finishes(world), "a stuck record");
};

await test("no order of events gives a duplicate, a false outcome or a stuck record", () => {
  explore(checkAtMostOneEffect, { keysExpire: true });
});

await test("a request that lands after the person looked is not hidden", () => {
  const check: Check = (search, { record, ledger, requests }) => {
    if (!ledger.length || requests.length) return;
    const { outcome, key, otherKeys } = search.records[record]!;
    assert.ok(outcome !== "failed", "a false failed");
    assert.ok(ledger.every((each) => each === key || otherKeys.includes(each)), "a hidden effect");
  };
  explore(check, { landsLate: true });
});

// The largest search is not repeated below.

await test("without a lifetime, no call makes a duplicate", () => {
  explore(checkAtMostOneEffect, { keysExpire: true, omitsLifetime: true }, SERVICES.slice(0, 2));
});

await test("without a version, no decision makes a duplicate", () => {
  // Every "failed" is refused, so this search is small.
  explore(checkAtMostOneEffect, { omitsVersion: true }, SERVICES.slice(0, 2), 400);
});

await test("with an earlier release's failed, no new key is sent while an attempt is in flight", () => {
  // `Search.send` checks this in every search.
  explore(() => undefined, { omitsVersion: true, acceptsAnyFailed: true }, SERVICES.slice(0, 2));
});
