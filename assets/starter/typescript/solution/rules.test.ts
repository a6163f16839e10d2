// Explores every order of events through the rules of once.ts. Run it with `node rules.test.ts`.
//
// Two workers make three attempts, with every result. A worker may crash, or stall until its attempt is no longer in
// flight. A person lists the operation, later looks at the service's ledger, and later still decides. The service keeps
// that ledger without asking `once`, and may forget its keys.

import assert from "node:assert/strict";
import { test } from "node:test";
import { type Call, ConflictError, decide, type Event, observe, type Operation } from "./once.ts";

const WORKERS = 2;
const ATTEMPTS = 3;
const IN_FLIGHT_MS = 30_000;
const KEY_LIFETIME_MS = 1_000_000;
const RESULTS = {
  success: { response: { status: 201 } },
  timeout: {},
  rejection: { response: { status: 402 } },
  "not sent": { isNotSent: true },
};
type Result = keyof typeof RESULTS;
type Finding = "completed" | "failed";

type Request = {
  key: string;
  /** The record that it was sent with, or 0 if its worker has crashed. */
  sent: number;
  /** Whether it is under 30 s old. */
  isRecent: boolean;
  hasLanded: boolean;
};
type World = {
  /** An index into `Search.records`. */
  record: number;
  /** Those without a stored result, oldest first. */
  requests: Request[];
  person: { key: string; version?: string; finding?: Finding } | null;
  /** The key of each effect. */
  ledger: string[];
  retainedKeys: string[];
  attempts: number;
  nowMs: number;
};
type Step = [story: string, after: World];
type Check = (search: Search, world: World) => void;
/** With `landsLate`, a request may take effect after 30 s, as long as its `send` has not returned. */
type Options = { hasKeys: boolean; passesVersion: boolean; landsLate: boolean; keysExpire: boolean };

class Search {
  records: (Operation | undefined)[] = [undefined];
  indexes = new Map<string, number>();
  decisions = new Map<string, { record: number; action: string }>();
  options: Options;
  call: Call;

  constructor(options: Options) {
    this.options = options;
    this.call = { id: "a", args: {}, keyLifetimeMs: options.hasKeys ? KEY_LIFETIME_MS : 0, rejections: [402] };
  }

  /** Calls `check` in every reachable world, and reports the shortest way to a failure. */
  run(check: Check): number {
    const first: World = { record: 0, requests: [], person: null, ledger: [], retainedKeys: [], attempts: 0, nowMs: 0 };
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
  apply(record: number, nowMs: number, event: Event, details: unknown[]): { record: number; action: string } {
    const name = [record, nowMs, event.kind, ...details].join();
    if (!this.decisions.has(name)) this.decisions.set(name, this.decide(record, nowMs, event));
    return this.decisions.get(name)!;
  }

  decide(record: number, nowMs: number, event: Event): { record: number; action: string } {
    const before = structuredClone(this.records[record]);
    try {
      const { operation, action } = decide(this.records[record], event, nowMs);
      assert.deepEqual(this.records[record], before, "the rules changed their argument");
      const stored = { ...operation, response: undefined, reason: "" };
      const name = JSON.stringify(stored);
      if (!this.indexes.has(name)) this.indexes.set(name, this.records.push(stored) - 1);
      return { record: this.indexes.get(name)!, action };
    } catch (error) {
      if (error instanceof ConflictError) return { record, action: "refuse" };
      throw error;
    }
  }

  start(record: number, nowMs: number, newKey: string): { record: number; action: string } {
    // A call that is 10 s old waits least, and waiting changes nothing.
    return this.apply(record, nowMs, { kind: "start", call: this.call, newKey, calledAt: nowMs - 10_000 }, [newKey]);
  }

  finish(record: number, nowMs: number, sent: number, result: Result): number {
    const ending = { sent: this.records[sent]!, reason: "", ...RESULTS[result] };
    return this.apply(record, nowMs, { kind: "finish", call: this.call, ...ending }, [sent, result]).record;
  }

  resolve(record: number, nowMs: number, outcome: Finding, { key, version }: { key: string; version?: string }): number {
    const event = { kind: "resolve", id: "a", key, version, outcome, note: "" } as const;
    return this.apply(record, nowMs, event, [key, version, outcome]).record;
  }

  *time(world: World): Generator<Step> {
    const { hasKeys, keysExpire } = this.options;
    if (world.requests.some(({ isRecent }) => isRecent)) {
      const requests = world.requests.filter(({ sent }) => sent).map((each) => ({ ...each, isRecent: false }));
      yield ["30 s pass", { ...world, requests, nowMs: world.nowMs + IN_FLIGHT_MS }];
    } else if (hasKeys && keysExpire && world.attempts && world.nowMs < KEY_LIFETIME_MS) {
      yield ["the keys expire", { ...world, retainedKeys: [], nowMs: 2 * KEY_LIFETIME_MS }];
    }
  }

  *workers(world: World): Generator<Step> {
    const { hasKeys, landsLate } = this.options;
    const { requests, attempts, nowMs } = world;
    if (attempts < ATTEMPTS && requests.filter(({ sent }) => sent).length < WORKERS) {
      const { record, action } = this.start(world.record, nowMs, `key ${attempts}`);
      if (action === "send") {
        const { key } = this.records[record]!;
        assert.ok(!requests.some((each) => each.isRecent && each.key !== key), "two keys are in flight");
        const request = { key, sent: record, isRecent: true, hasLanded: false };
        yield [`${key} is sent`, { ...world, record, requests: [...requests, request], attempts: attempts + 1 }];
      }
    }

    for (const [index, request] of requests.entries()) {
      const { key } = request;
      const replacedBy = (...others: Request[]) => ({ ...world, requests: requests.toSpliced(index, 1, ...others) });
      if (!request.hasLanded && (request.isRecent || landsLate)) {
        const isReplay = world.retainedKeys.includes(key);
        const ledger = isReplay ? world.ledger : [...world.ledger, key];
        const retainedKeys = isReplay || !hasKeys ? world.retainedKeys : [...world.retainedKeys, key];
        yield [`${key} lands`, { ...replacedBy({ ...request, hasLanded: true }), ledger, retainedKeys }];
      }
      if (!request.sent) continue;
      if (!landsLate) {
        yield [`the worker of ${key} crashes`, request.isRecent ? replacedBy({ ...request, sent: 0 }) : replacedBy()];
      }
      const results: Result[] = request.hasLanded ? ["success", "timeout"] : ["timeout", "rejection", "not sent"];
      for (const result of results) {
        const record = this.finish(world.record, nowMs, request.sent, result);
        yield [`${key} ends in ${result}`, { ...replacedBy(), record }];
      }
    }
  }

  *person(world: World): Generator<Step> {
    const { person, nowMs } = world;
    const stored = this.records[world.record];
    if (!person && stored?.outcome === "unknown") {
      const version = this.options.passesVersion ? observe(stored, nowMs).version : undefined;
      yield ["the person lists", { ...world, person: { key: stored.key, version } }];
    } else if (person?.finding) {
      const record = this.resolve(world.record, nowMs, person.finding, person);
      yield [`the person decides ${person.finding}`, { ...world, record, person: null }];
    } else if (person) {
      const finding = world.ledger.length ? "completed" : "failed";
      yield ["the person looks", { ...world, person: { ...person, finding } }];
    }
  }

  /** Whether, after every worker has crashed, a person and one healthy call complete the operation. */
  finishes({ record, ledger, nowMs }: World): boolean {
    nowMs += IN_FLIGHT_MS;
    const stored = this.records[record];
    if (stored?.outcome === "unknown") {
      record = this.resolve(record, nowMs, ledger.length ? "completed" : "failed", observe(stored, nowMs));
    }
    const started = this.start(record, nowMs, "last key");
    record = started.action === "send" ? this.finish(started.record, nowMs, started.record, "success") : started.record;
    return started.action === (ledger.length ? "replay" : "send") && this.records[record]?.state === "completed";
  }
}

function explore(check: Check, options: Partial<Options>): void {
  for (const hasKeys of [false, true]) {
    const search = new Search({ hasKeys, passesVersion: true, landsLate: false, keysExpire: false, ...options });
    assert.ok(search.run(check) > 1000);
    const states = new Set(search.records.slice(1).map((record) => record?.state));
    assert.deepEqual(states, new Set(["ready", "sending", "unknown", "completed", "failed"]));
  }
}

await test("no order of events gives a duplicate, a false outcome or a stuck record", () => {
  const check: Check = (search, world) => {
    const outcome = search.records[world.record]?.outcome ?? "unknown";
    assert.ok(world.ledger.length <= 1, "a duplicate");
    assert.ok(outcome === "unknown" || world.ledger.length === Number(outcome === "completed"), `a false ${outcome}`);
    assert.ok(search.finishes(world), "a stuck record");
  };
  explore(check, { keysExpire: true });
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

await test("without a version, no new key is sent while an attempt is in flight", () => {
  explore(() => undefined, { passesVersion: false }); // `Search.workers` checks this in every search.
});
