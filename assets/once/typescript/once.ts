// Pin the key: send a write once per operation, across retries, restarts and hosts.
//
//   const operation = await once(`charge:${invoice.id}`, args, send, {
//     material: ["customer", "amountCents"],
//     keyLifetimeMs: 23 * 3_600_000, // A little less than the API keeps keys, or 0 if it keeps none.
//     database: DATABASE, // Every worker must use the same one, and it must survive a redeploy.
//   });
//   if (operation.outcome === "unknown") {
//     // Stop and tell a person, who follows "When the outcome is unknown" in the manual.
//   }
//
// `send` must make exactly one request. Turn off your SDK's own retries, which hide attempts, and follow no redirect.
//
// Review the three parts separately. The rules decide everything, and use no clock, database or network. The calls do
// what the rules say. The storage applies a rule to one record at a time, and commits before anything is sent.
//
// This file is part of retryscope, and is also the package retryscope-once. `VERSION` names its release.
// Copyright (c) 2026 The retryscope contributors. SPDX-License-Identifier: MIT

import { randomInt, randomUUID } from "node:crypto";
import { chmodSync, existsSync } from "node:fs";
import { constants } from "node:os";
import path from "node:path";
import type { DatabaseSync } from "node:sqlite";
import { setTimeout as sleep } from "node:timers/promises";
import { debuglog, inspect, isDeepStrictEqual, types } from "node:util";

export const VERSION = "0.2.4";

const POSTGRES_TABLE = "public.once_operations";
const ATTEMPTS = 4;
// The longest key lifetime that a call takes from a record. A call that states its own has no such limit.
const STORED_LIFETIME_MAX_MS = 23 * 3_600_000;
/** The statuses with which most services reject a request before any effect. Pass those of your API as `rejections`. */
export const REJECTIONS: readonly number[] = [400, 401, 402, 403, 404, 405, 413, 415, 422];
const RATE_LIMITED = 429;
const PAUSE_MAX_MS = 60_000;
// How long an attempt without a result counts as in flight. Keep this well above the timeout in `send`.
const IN_FLIGHT_MAX_MS = 30_000;
// How long a call waits for an attempt in flight before it sends the same key itself.
const WAIT_MAX_MS = 10_000;
// The shortest and the longest pause before a waiting call reads the record again.
const POLL_MIN_MS = 100;
const POLL_MAX_MS = 2000;
const DATABASE_TIMEOUT_MS = 20_000;
// A record keeps this many of its newest keys, and as many decisions.
const HISTORY_MAX = 50;
// How many errors of a chain are named in a reason and in the log.
const CAUSES_MAX = 5;

// Part 1: the rules
//
// An attempt is *in flight* until its result is stored, or for 30 s. It is *rejected* if its status is in `rejections`,
// or is 429 and the service has no keys. Such a service's key counts as expired. In each section, the first row that
// matches applies. The code names its rows.
//
// Row | If                                                                | Then
// ----+-------------------------------------------------------------------+-------------------------------------------
//       Start: a call wants to make an attempt
// S1  | failed, and an attempt is in flight                               | wait
// S2  | no record; failed before this call; ready, but S3 would apply     | pin a new key -> ready, and read on
// S3  | a material argument differs                                       | refuse
// S4  | completed or failed                                               | return the record
// S5  | ready                                                             | send -> sending; refuse without a lifetime
// S6  | the key expired or has a final error, or another may have worked  | wait while in flight, then return unknown
// S7  | attempt in flight (not C4) and call under 10 s old; the key lasts | wait
// S8  | otherwise                                                         | send the same key -> sending
//       Classify: an attempt has ended. A success or an unclear result is always counted under the key that was sent.
// C1  | 2xx, and not marked running                                       | success
// C2  | rejected, marked final, and not marked running                    | no effect, for every attempt with the key
// C3  | not sent, or C2 has applied to the key                            | no effect
// C4  | marked running                                                    | unclear, and in flight for another 30 s
// C5  | rejected                                                          | no effect
// C6  | marked final                                                      | unclear, and the key has a final error
// C7  | otherwise                                                         | unclear
//       Finish: the result is classified
// F1  | completed                                                         | return the record
// F2  | success                                                           | -> completed, with the key that was sent
// F3  | unclear, even if the state is failed                              | -> unknown, and retry if there are keys
// F4  | no effect; the state is failed, or a newer key is pinned          | return the record
// F5  | no effect, but another attempt may have had one                   | -> unknown
// F6  | no effect                                                         | -> failed; ready if not sent or 429
//       Resolve: a person has looked the key up at the service. Each decision that is not refused is kept.
// R1  | no record, or the given key or version belongs to an older key    | refuse
// R2  | "completed"                                                       | -> completed
// R3  | "failed", but the state is completed                              | refuse
// R4  | "failed" without the current version, or while in flight          | refuse
// R5  | "failed"                                                          | -> failed; ready stays ready
//
// After F5 and F6, the call retries if the request was not sent or got a 429. A final response is never retried, so
// a final 429 is failed in F6. C1, C2 and C6 end the 30 s of C4. S1, S6 and R4 count those 30 s, but S7 does not.
//
// A key's *lifetime* is the one that the call states. If it states none, it is the one that was stored for the record's
// key, but at most 23 hours. S5 and S8 store it, so a new key inherits the lifetime of the key before it. There is no
// default: if neither states a lifetime, S5 refuses, and S6 counts the key as expired.
//
// S1 is for a database that is shared with a release up to 0.1.13, which accepts "failed" during an attempt.
//
// A record *needs review* if its outcome is unknown, or if another key may have worked. A decision with the current
// version and nothing in flight acknowledges the other keys, until the next attempt begins or ends.

/** What a caller is told in each state. `failed` means that nothing took effect, `unknown` that a person decides. */
export const OUTCOMES = {
  ready: "failed", // The key is pinned, nothing has taken effect, and the key may be sent.
  sending: "unknown", // An attempt has no result yet, or its worker died.
  unknown: "unknown", // An attempt may have taken effect.
  completed: "completed", // The write took effect.
  failed: "failed", // Nothing has taken effect, and the next call pins a new key.
} as const;
export type State = keyof typeof OUTCOMES;

/** The service's response. */
export type Reply = {
  status: number;
  /** Text, or a value that JSON can hold. */
  body?: unknown;
  retryAfterMs?: number;
  /** The service has stored this response, and gives it to every request with this key. */
  final?: boolean;
  /** The service is still working on an earlier request with this key. */
  running?: boolean;
};

/** `revision` is that of the record that the attempt began with, or RUNNING_REVISION. */
export type Attempt = { key: string; revision: number; startedAt: number };
// A running request is stored as a pending attempt that no worker finishes, so that release 0.1.1 waits for it too.
const RUNNING_REVISION = -1;

/** A person's decision. `decidedAt` is null if an earlier release stored it. */
export type Resolution = { key: string; outcome: "completed" | "failed"; note: string; decidedAt: number | null };

type FinalResult = "final rejection" | "final error";
type AttemptResult = "success" | "no effect" | "unclear" | "running" | FinalResult;

/** The facts about one operation. Times are in milliseconds since the epoch, on the database's clock. */
type Stored<Args = object> = {
  id: string;
  key: string;
  args: Args;
  state: State;
  outcome: "completed" | "failed" | "unknown";
  /** The response to the last attempt. */
  response?: Reply;
  /** An explanation for people. No rule reads it. */
  reason: string;
  /** When the first attempt with this key that may have taken effect was sent. */
  openedAt: number;
  /** Counts the changes to the record. */
  revision: number;
  /** Attempts whose result is not stored. */
  pending: Attempt[];
  /** The number of successes and unclear results, by key. */
  possibleEffects: Record<string, number>;
  /** The keys that were pinned, oldest first. `observe` extends it. */
  keys: string[];
  /** Oldest first. */
  decisions: Resolution[];
  /** By key. */
  finalResults: Record<string, FinalResult>;
  /** The revision at which a person had seen `otherKeys`. */
  acknowledgedRevision: number;
  /** By key. Only the latest is kept, and a record of an earlier release has none. */
  keyLifetimes?: Record<string, number>;
};

/** The stored record, and the fields that `observe` derives from it. */
export type Operation<Args = object> = Stored<Args> & {
  /** Attempts with this key that may have taken effect. */
  openAttempts: number;
  /** Whether an attempt is in flight. */
  inFlight: boolean;
  /** Other keys that may have taken effect. */
  otherKeys: string[];
  /** Pass this to `resolve`. */
  version: string;
  /** Whether `unresolved` lists the operation. */
  needsReview: boolean;
};

/** The call contradicts the stored operation. */
export class ConflictError extends Error {
  override name = "ConflictError";
}

/** Throw this from `send` only if the request cannot have reached the service, as after a refused connection. */
export class NotSentError extends Error {
  override name = "NotSentError";
}

/** The call would send, but neither it nor its record states a key lifetime. */
class MissingLifetimeError extends TypeError {
  constructor(id: string) {
    super(
      `operation ${id} needs \`keyLifetimeMs\`: pass a little less than the time for which the API keeps ` +
        "idempotency keys. Pass 0 if it keeps no keys, or if you do not know.",
    );
  }
}

/** What one call of `once` asks for. */
export type Call = {
  id: string;
  args: object;
  material?: readonly string[];
  keyLifetimeMs?: number;
  rejections: readonly number[];
};
/**
 * A call wants to make an attempt. It has sent or waited for `knownKey`, and pins `newKey` if it needs one.
 * `calledAt` is the time of its first Start, unless this is the first.
 */
type Start = { kind: "start"; call: Call; knownKey?: string; newKey: string; calledAt?: number };
/** An attempt that sent the record `sent` has ended. */
type Finish = { kind: "finish"; call: Call; sent: Operation; response?: Reply; isNotSent?: boolean; reason: string };
/** A person has looked the key up at the service. */
type Resolve = { kind: "resolve"; id: string; outcome: "completed" | "failed"; note: string } & Checked;
/** The key that the person looked up, and the version of the record that was listed before that. */
type Checked = { key?: string; version?: string };
export type Event = Start | Finish | Resolve;
type Action = "send" | "wait" | "retry" | "return" | "replay" | "escalate";
export type Decision = { operation: Operation; action: Action };

/** Returns the next record and what to do, or throws ConflictError or TypeError. It changes no argument. */
export function decide(record: Stored | undefined, event: Event, nowMs: number): Decision {
  const stored = record && observe(record, nowMs);
  let next: Stored;
  let action: Action = "return";
  if (event.kind === "start") [next, action] = start(stored, event, nowMs);
  else if (event.kind === "finish") [next, action] = finish(stored ?? event.sent, event, nowMs);
  else next = settle(stored, event, nowMs);
  return { operation: observe(next === stored ? next : { ...next, revision: next.revision + 1 }, nowMs), action };
}

/** Adds the fields that follow from the record and the time. */
export function observe(stored: Stored, nowMs: number): Operation {
  const { key, revision, pending, possibleEffects } = stored;
  const inFlight = attemptsInFlight(stored, nowMs);
  return {
    ...stored,
    openAttempts: (possibleEffects[key] ?? 0) + pending.filter((attempt) => attempt.key === key).length,
    inFlight: inFlight.length > 0,
    otherKeys: otherKeys(stored),
    keys: [...new Set([...stored.keys, ...otherKeys(stored), key])].slice(-HISTORY_MAX),
    needsReview: stored.outcome === "unknown" || hasUnacknowledgedKeys(stored),
    // The revision changes when an attempt begins or ends, and the last number when one stops being in flight.
    version: `${versionPrefix(stored)}${revision}.${inFlight.length}`,
  };
}

function versionPrefix({ key }: Stored): string {
  return `${key.slice(0, 8)}.`;
}

function attemptsInFlight({ pending }: Stored, nowMs: number): Attempt[] {
  return pending.filter(({ startedAt }) => Math.abs(nowMs - startedAt) < IN_FLIGHT_MAX_MS);
}

function otherKeys({ key, pending, possibleEffects }: Stored): string[] {
  const keys = new Set([...Object.keys(possibleEffects), ...pending.map((attempt) => attempt.key)]);
  return [...keys].filter((each) => each !== key).sort();
}

function hasUnacknowledgedKeys(stored: Stored): boolean {
  return otherKeys(stored).length > 0 && stored.acknowledgedRevision !== stored.revision;
}

function start(before: Operation | undefined, event: Start, nowMs: number): [Stored, Action] {
  const { call } = event;
  const knownLifetimeMs = keyLifetime(before, call);
  if (before?.state === "failed" && before.inFlight) return [before, "wait"]; // S1
  const stored = !before || needsNewKey(before, event) ? pinNewKey(before, event) : before; // S2
  requireSameWrite(stored, call); // S3
  if (stored.state === "completed" || stored.state === "failed") return [stored, "replay"]; // S4
  if (stored.state === "ready") {
    if (knownLifetimeMs === undefined) throw new MissingLifetimeError(call.id);
    return [beginAttempt({ ...stored, openedAt: nowMs }, knownLifetimeMs, nowMs), "send"]; // S5
  }

  const lifetimeMs = knownLifetimeMs ?? 0;
  const keyMsLeft = lifetimeMs - Math.abs(nowMs - stored.openedAt);
  if (!(keyMsLeft > 0) || hasFinalError(stored) || otherKeys(stored).length) {
    return [stored, before?.inFlight ? "wait" : "escalate"]; // S6
  }
  // The last second of the key's lifetime is left for sending it.
  const waitMs = timeToWait(stored, event.calledAt, nowMs);
  if (waitMs > 0 && waitMs < keyMsLeft - 1000) return [stored, "wait"]; // S7
  return [beginAttempt(stored, lifetimeMs, nowMs), "send"]; // S8
}

function keyLifetime(stored: Stored | undefined, call: Call): number | undefined {
  if (call.keyLifetimeMs !== undefined) return call.keyLifetimeMs;
  const storedMs = stored?.keyLifetimes?.[stored.key];
  return storedMs === undefined ? undefined : Math.min(storedMs, STORED_LIFETIME_MAX_MS);
}

function hasKeys({ sent, call }: Finish): boolean {
  return (keyLifetime(sent, call) ?? 0) > 0;
}

/** Under the old key, the service may replay its rejection, or refuse corrected arguments. */
function needsNewKey(stored: Stored, { call, knownKey }: Start): boolean {
  if (stored.state === "failed") return stored.key !== knownKey;
  return stored.state === "ready" && changedArgument(stored, call) !== undefined;
}

function pinNewKey(stored: Stored | undefined, { call, newKey }: Start): Stored {
  const history = stored ?? { openedAt: 0, revision: 0, possibleEffects: {}, ...emptyHistory() };
  const unsent = { state: "ready", outcome: OUTCOMES.ready, reason: "" } as const;
  return { ...history, id: call.id, key: newKey, args: call.args, pending: [], ...unsent };
}

function emptyHistory(): Pick<Stored, "keys" | "decisions" | "finalResults" | "acknowledgedRevision"> {
  return { keys: [], decisions: [], finalResults: {}, acknowledgedRevision: 0 };
}

function hasFinalError({ key, finalResults }: Stored): boolean {
  return finalResults[key] === "final error";
}

/** The milliseconds until the newest attempt in flight, or the call, is WAIT_MAX_MS old. */
function timeToWait(stored: Stored, calledAt: number | undefined, nowMs: number): number {
  // No worker will store the result of a running request, so waiting for it cannot help.
  const awaited = attemptsInFlight(stored, nowMs).filter(({ revision }) => revision !== RUNNING_REVISION);
  const attemptAgeMs = Math.min(...awaited.map(({ startedAt }) => Math.abs(nowMs - startedAt)));
  const callAgeMs = Math.abs(nowMs - (calledAt ?? nowMs));
  return WAIT_MAX_MS - Math.max(attemptAgeMs, callAgeMs);
}

function beginAttempt(stored: Stored, lifetimeMs: number, nowMs: number): Stored {
  // JSON holds neither Infinity nor NaN, and no call takes more than this from the record.
  const keyLifetimes = { [stored.key]: lifetimeMs > 0 ? Math.min(lifetimeMs, STORED_LIFETIME_MAX_MS) : 0 };
  const attempt = { key: stored.key, revision: stored.revision + 1, startedAt: nowMs };
  return enter({ ...stored, keyLifetimes, pending: [...stored.pending, attempt] }, "sending", "no response yet");
}

function classify(stored: Stored, event: Finish): AttemptResult {
  const { call, sent, response, isNotSent } = event;
  const { status, final, running } = response ?? { status: 0 };
  // A 429 may answer an SDK's hidden retry, so by default it is trusted only if there is no other way to retry.
  const isRejected = call.rejections.includes(status) || (status === RATE_LIMITED && !hasKeys(event));

  if (status >= 200 && status < 300 && !running) return "success"; // C1
  if (isRejected && final && !running) return "final rejection"; // C2
  if (isNotSent || stored.finalResults[sent.key] === "final rejection") return "no effect"; // C3
  if (running) return "running"; // C4
  if (isRejected) return "no effect"; // C5
  if (final) return "final error"; // C6
  return "unclear"; // C7
}

/** Stores what the result proves about the key that was sent. */
function endAttempt(stored: Stored, { key, revision }: Stored, result: AttemptResult, nowMs: number): Stored {
  const ended = result === "no effect" || result === "unclear" ? [revision] : [revision, RUNNING_REVISION];
  let pending = stored.pending.filter((each) => each.key !== key || !ended.includes(each.revision));
  const possibleEffects = { ...stored.possibleEffects };
  const finalResults = Object.fromEntries(Object.entries(stored.finalResults).slice(-HISTORY_MAX));

  if (result === "final rejection") {
    pending = pending.filter((each) => each.key !== key);
    delete possibleEffects[key];
  } else if (result !== "no effect") {
    possibleEffects[key] = (possibleEffects[key] ?? 0) + 1;
  }
  if (result === "running") pending.push({ key, revision: RUNNING_REVISION, startedAt: nowMs });
  if (result === "final rejection" || result === "final error") finalResults[key] = result;
  return { ...stored, pending, possibleEffects, finalResults };
}

function finish(before: Stored, event: Finish, nowMs: number): [Stored, Action] {
  const { sent, response, reason } = event;
  const result = classify(before, event);
  const stored = endAttempt(before, sent, result, nowMs);

  if (stored.state === "completed") return [stored, "replay"]; // F1
  if (result === "success") {
    const { key, args, openedAt } = sent;
    return [enter({ ...stored, key, args, openedAt }, "completed", reason, response), "return"]; // F2
  }
  if (result === "unclear" || result === "running" || result === "final error") {
    const mayRetry = hasKeys(event) && result !== "final error";
    return [enter(stored, "unknown", reason, response), mayRetry ? "retry" : "return"]; // F3
  }
  if (stored.state === "failed") return [stored, "replay"]; // F4
  if (stored.key !== sent.key) return [stored, "return"]; // F4

  const isTemporary = result === "no effect" && (!response || response.status === RATE_LIMITED);
  const action = isTemporary ? "retry" : "return";
  const isOpen = stored.pending.length > 0 || Object.keys(stored.possibleEffects).length > 0;
  if (isOpen) return [enter(stored, "unknown", reason, response), action]; // F5
  return [enter(stored, isTemporary ? "ready" : "failed", reason, response), action]; // F6
}

function settle(before: Operation | undefined, event: Resolve, nowMs: number): Stored {
  const { id, key, version, outcome, note } = event;
  if (!before) throw new ConflictError(`there is no operation ${id} in this database`); // R1
  const stored = keepDecision(before, event, nowMs);
  if (key !== undefined && key !== stored.key) {
    throw new ConflictError(`operation ${id} now has key ${stored.key}, not ${key}`); // R1
  }
  if (version !== undefined && !version.startsWith(versionPrefix(stored))) {
    throw new ConflictError(`operation ${id} now has key ${stored.key}, which has no version '${version}'`); // R1
  }
  if (outcome === "completed") return stored.state === "completed" ? stored : enter(stored, "completed", note); // R2
  if (stored.state === "completed") throw new ConflictError(`operation ${id} is already completed`); // R3
  if (stored.inFlight || version !== stored.version) {
    const problem = stored.inFlight ? "has an attempt in flight" : "has changed since it was listed";
    throw new ConflictError(`operation ${id} ${problem}; list it again, wait, and check the service again`); // R4
  }
  if (stored.outcome === "failed") return stored; // R5
  // The version proves that the person has seen every key, and that no attempt has begun or ended since.
  return enter({ ...stored, pending: [], possibleEffects: {} }, "failed", note);
}

function keepDecision(stored: Operation, { outcome, note, version }: Resolve, nowMs: number): Operation {
  const decisions = [...stored.decisions, { key: stored.key, outcome, note, decidedAt: nowMs }].slice(-HISTORY_MAX);
  const hasSeenAll = version === stored.version && !stored.inFlight;
  if (stored.otherKeys.length && (hasSeenAll || stored.acknowledgedRevision === stored.revision)) {
    return { ...stored, decisions, acknowledgedRevision: stored.revision + 1 };
  }
  return { ...stored, decisions };
}

function enter<T extends Stored>(stored: T, state: State, reason: string, response?: Reply): T {
  return { ...stored, state, outcome: OUTCOMES[state], reason, response };
}

function changedArgument(stored: Stored, call: Call): string | undefined {
  const names = call.material ?? Object.keys({ ...stored.args, ...call.args });
  return names.find((name) => !isDeepStrictEqual(Reflect.get(stored.args, name), Reflect.get(call.args, name)));
}

function requireSameWrite(stored: Stored, call: Call): void {
  const name = changedArgument(stored, call);
  if (name === undefined) return;
  const [before, given] = [stored, call].map(({ args }) => inspect(Reflect.get(args, name)));
  const problem = `operation ${call.id} is ${stored.outcome} with ${name} ${before}, not ${given}`;
  throw new ConflictError(hasUnacknowledgedKeys(stored) ? `${problem}; ${duplicateWarning(stored)}` : problem);
}

function duplicateWarning(stored: Stored): string {
  const keys = [stored.key, ...otherKeys(stored)].join(", ");
  return `operation ${stored.id} may have taken effect more than once, so look up each of these keys: ${keys}`;
}

// Part 2: the calls

// This writes to standard error if the environment variable NODE_DEBUG includes "once".
const debug = debuglog("once");

/** `replayed` says whether another call, or a person, settled the outcome. */
export type Result<Args = object> = Operation<Args> & { replayed: boolean };

export type Storage<Database = string> = {
  /**
   * A SQLite file, a postgresql:// URL, a pool, or ":memory:" for a test.
   * Every worker must use the same database, and it must survive a redeploy.
   */
  database: Database;
};

export type Options<Args> = Storage<string | Pool> & {
  /** The arguments that must not change (default: all). Changes to the others are ignored. */
  material?: readonly (keyof Args & string)[];
  attempts?: number;
  /**
   * A little less than the service keeps keys, or 0 if it keeps none or you do not know.
   * Only a retry may omit it, and then uses the stored lifetime, up to 23 hours.
   */
  keyLifetimeMs?: number;
  /** The statuses that prove that a request had no effect. */
  rejections?: readonly number[];
};

/**
 * Calls `send(key, args)` with the operation's pinned key and arguments, and retries it.
 *
 * `operationId` names the business object and the action, such as "charge:invoice-1042". `send` makes one request
 * with a timeout, and returns a Reply for any status. If it throws anything but NotSentError, the request may have
 * taken effect. It gets the arguments as JSON returns them, so a Date is a string, whatever its type says.
 * Calling again is always safe: a completed operation is returned, an unknown one resumed, and a failed one restarted.
 */
export async function once<Args extends object>(
  operationId: string | number,
  args: Args,
  send: (key: string, args: Args) => Reply | Promise<Reply>,
  options: Options<Args>,
): Promise<Result<Args>> {
  checkSpelling(options, ["database", "material", "attempts", "keyLifetimeMs", "rejections"]);
  const database = checkDatabase(options);
  const call = checkCall(operationId, args, options);
  const { attempts = ATTEMPTS } = options;
  let attempt = 0;
  let knownKey: string | undefined;
  let calledAt: number | undefined;
  let last: Operation | undefined; // The last record that this call has seen, with the result of its own attempt.
  try {
    // Each step reads the record again, because another worker may have changed it.
    for (;;) {
      const started = await apply(database, { kind: "start", call, knownKey, newKey: randomUUID(), calledAt });
      const sent = (last = started.operation);
      calledAt ??= started.nowMs;
      if (sent.state !== "failed") knownKey = sent.key; // After waiting at S1, the call must still pin a new key.
      if (started.action === "wait") {
        await sleep(timeToNextPoll(sent, calledAt, started.nowMs));
        continue;
      }
      if (started.action !== "send") return toResult(started);

      attempt++;
      const { reply, frames, ...ending } = await trySend(() => send(sent.key, structuredClone(sent.args) as Args));
      logAttempt(`operation ${call.id}, key ${sent.key}, attempt ${attempt}`, { ...ending, frames });
      last = enter(sent, "unknown", ending.reason, reply);
      const { operation, action } = await apply(database, { kind: "finish", call, sent, ...ending });
      requireSameWrite(operation, call); // Another call may have pinned other arguments by now.
      if (operation.response === ending.response) operation.response = reply;
      if (action !== "retry" || attempt >= attempts) return toResult({ operation, action });
      const backoffMs = randomInt(250, 500) * 2 ** (attempt - 1);
      await sleep(Math.min(Math.max(backoffMs, Number(reply?.retryAfterMs) || 0), PAUSE_MAX_MS));
    }
  } catch (error) {
    if (!(error instanceof StorageError)) throw error;
    if (!attempt || !last) throw new StorageError(`this call sent nothing, because ${error.message}`, { cause: error });
    process.emitWarning(`operation ${call.id} is unknown, because the database failed: ${errorTypes(error)}`);
    const reason = `${last.reason || "the service reported success"}, and then ${error.message}`;
    return toResult({ operation: enter(last, "unknown", reason, last.response), action: "return" });
  }
}

/**
 * Records a person's decision, with the `version` that was listed.
 *
 * First take the steps under "When the outcome is unknown" in the manual, which `retryscope starter` writes.
 * After "failed", `once` starts again with a new key. So "failed" requires `version`, and throws ConflictError if a
 * request has been in flight since the listing. Either decision is refused if `version` or `key` belongs to an older
 * key. "completed" may correct "failed". With the listed `version`, it also acknowledges `otherKeys`.
 * With PostgreSQL, this returns a promise.
 */
export function resolve<Database extends string | Pool = string>(
  operationId: string | number,
  outcome: "completed" | "failed",
  note = "",
  options: Storage<Database> & Checked,
): Returned<Database, Operation> {
  checkSpelling(options, ["database", "key", "version"]);
  const database = checkDatabase(options);
  const { key, version } = options;
  if (!["completed", "failed"].includes(outcome)) {
    throw new TypeError(`the outcome must be "completed" or "failed", not ${inspect(outcome)}`);
  }
  if (version !== undefined && typeof version !== "string") {
    throw new TypeError(`the version must be the text in the record's field \`version\`, not ${inspect(version)}`);
  }
  if (outcome === "failed" && version === undefined) {
    throw new TypeError(
      '"failed" requires `version`, because a retry may have taken effect since you looked. ' +
        "Read the record's version with `get`, wait, check the service, and then pass that version.",
    );
  }
  const id = checkId(operationId);
  const event = { kind: "resolve", id, key, version, outcome, note: note || "resolved by a person" } as const;
  const step = apply(database, event);
  const report = ({ operation }: Decision) => warnOfOtherKeys(operation);
  return (step instanceof Promise ? step.then(report) : report(step)) as Returned<Database, Operation>;
}

/**
 * Reads an operation, or returns undefined if it has no record. It sends nothing and changes nothing.
 * With PostgreSQL, it returns a promise. A `database` of the type `string` may be a URL, so await the result.
 */
export function get<Database extends string | Pool>(
  operationId: string | number,
  options: Storage<Database>,
): MaybePromised<Database, Operation | undefined> {
  checkSpelling(options, ["database"]);
  const found = read(checkDatabase(options), checkId(operationId));
  const report = (operation?: Operation) => operation && warnOfOtherKeys(operation);
  const result = found instanceof Promise ? found.then(report) : report(found);
  return result as MaybePromised<Database, Operation | undefined>;
}

/**
 * The operations that need a person, oldest first.
 *
 * Either the outcome is unknown, which includes those that are running or were cut short, or `otherKeys` may have
 * taken effect and nobody has acknowledged that.
 * It warns of a missing database and of each unreadable record. With PostgreSQL, it returns a promise.
 */
export function unresolved<Database extends string | Pool = string>(
  options: Storage<Database>,
): Returned<Database, Operation[]> {
  checkSpelling(options, ["database"]);
  const listing = list(checkDatabase(options));
  const result = listing instanceof Promise ? warnUnlessAwaited(listing.then(readAll)) : readAll(listing);
  return result as Returned<Database, Operation[]>;
}

/** The compiler takes a URL of the type `string` for a file, so `unresolved(...).length > 0` compiles, and is false. */
function warnUnlessAwaited<T>(promise: Promise<T>): Promise<T> {
  const warn = () => process.emitWarning("with PostgreSQL, unresolved returns a promise, so await it before you count");
  return Object.defineProperty(promise, "length", { get: warn });
}

function readAll({ rows, nowMs }: Listing): Operation[] {
  const operations: Operation[] = [];
  for (const row of rows) {
    try {
      const operation = observe(parse(row), nowMs);
      if (operation.needsReview) operations.push(warnOfOtherKeys(operation));
    } catch {
      const problem = "its record is damaged, or was written by another language or a newer version of once";
      process.emitWarning(`operation ${row.id} may be unresolved, but is not listed: ${problem}`);
    }
  }
  return operations.sort((a, b) => a.openedAt - b.openedAt);
}

/** The pause of a waiting call. Each read takes the write lock, so the pause grows, but it passes no deadline. */
function timeToNextPoll(stored: Stored, calledAt: number, nowMs: number): number {
  const backoffMs = Math.min(Math.max(Math.abs(nowMs - calledAt) / 2, POLL_MIN_MS), POLL_MAX_MS);
  const inFlightMs = stored.pending.map(({ startedAt }) => IN_FLIGHT_MAX_MS - Math.abs(nowMs - startedAt));
  return Math.ceil(Math.min(...[backoffMs, timeToWait(stored, calledAt, nowMs), ...inFlightMs].filter((ms) => ms > 0)));
}

function toResult<Args>({ operation, action }: Decision): Result<Args> {
  let { reason } = warnOfOtherKeys(operation);
  // A successful response comes with a reason only if its body could not be stored as it was.
  if (operation.state === "completed" && operation.response && reason) {
    process.emitWarning(`operation ${operation.id} is completed, but ${reason}`);
  }
  if (action === "escalate" && !operation.otherKeys.length) {
    const why = hasFinalError(operation) ? "has stored an error for" : "may not recognise";
    reason += `; not sent again, because the service ${why} the key`;
  }
  return { ...(operation as Operation<Args>), reason, replayed: action === "replay" };
}

function warnOfOtherKeys(operation: Operation): Operation {
  if (hasUnacknowledgedKeys(operation)) process.emitWarning(duplicateWarning(operation));
  return operation;
}

/** `reply` is what `send` returned, and `response` is its form that can be stored. `frames` are those of an error. */
type Ending = { reply?: Reply; response?: Reply; isNotSent?: boolean; reason: string; frames?: string };

async function trySend(send: () => Reply | Promise<Reply>): Promise<Ending> {
  let reply: Reply;
  try {
    reply = await send();
  } catch (error) {
    const isNotSent = error instanceof NotSentError;
    const reason = `${isNotSent ? "not sent" : "no response"}: ${errorTypes(error)}`;
    return { isNotSent, reason, frames: causes(error).flatMap(stackFrames).join("\n") };
  }
  if (!Number.isInteger(reply?.status)) throw new TypeError("send must return an object such as { status, body }");
  const { status, body, retryAfterMs } = reply;
  const marks = { ...(reply.final && { final: true }), ...(reply.running && { running: true }) };
  const response = { status, body: toJson(body), retryAfterMs, ...marks };
  const reasons = status >= 200 && status < 300 ? [] : [`status ${status}`];
  if (reply.running) reasons.push("the service is still working on this key");
  if (!isDeepStrictEqual(response.body, body)) {
    reasons.push("JSON cannot hold the response's body, so the stored body differs from it");
  }
  return { reply: { ...response, body }, response, reason: reasons.join("; ") };
}

/** No body may keep an effect from being stored, so this never throws. */
function toJson(body: unknown): unknown {
  try {
    return JSON.parse(JSON.stringify(body, (_, value: unknown) => (typeof value === "bigint" ? null : value)));
  } catch {
    return undefined;
  }
}

function logAttempt(attempt: string, { response, reason, frames }: Ending): void {
  if (!response) process.emitWarning(`${attempt}: ${reason}`, { detail: frames || undefined });
  else debug("%s: %s", attempt, response.status >= 200 && response.status < 300 ? `status ${response.status}` : reason);
}

/** The error, and each one that led to it. `fetch` throws a TypeError, and has the real error in `cause`. */
function causes(error: unknown): unknown[] {
  const chain = [error];
  while (isError(error) && error.cause !== undefined && chain.length < CAUSES_MAX) chain.push((error = error.cause));
  return chain;
}

/** Only the types of errors are stored or logged, because a message may quote a credential. */
function errorTypes(error: unknown): string {
  return causes(error).map(errorType).join(" from ");
}

/** Node.js tells some errors apart by a name or a system error code, and not by their class. */
function errorType(error: unknown): string {
  if (!isError(error)) return typeof error;
  if (error instanceof DOMException) return error.name;
  const { code = "" } = error as NodeJS.ErrnoException;
  const isSystemCode = [...Object.keys(constants.errno), "ENOTFOUND", "EAI_AGAIN"].includes(code);
  return isSystemCode ? code : error.constructor.name;
}

/** A stack starts with the message, which may have several lines, and may itself quote a stack. */
function stackFrames(error: unknown): string[] {
  if (!isError(error) || typeof error.stack !== "string") return [];
  const lines = error.stack.replace(`: ${error.message}`, "").split("\n").slice(1);
  const frames = lines.filter((line) => /^ {4}at .*:\d+:\d+\)?$/.test(line));
  return [`  ${errorType(error)}`, ...frames];
}

/** An error from another context, as under some test runners, is no instance of this context's Error. */
function isError(value: unknown): value is Error {
  return value instanceof Error || types.isNativeError(value);
}

const TIME_UNITS = "[mnu]s|(milli|micro|nano)s|((m|milli|micro|nano)?sec(ond)?|min(ute)?|h(ou)?r|day|week)s?";

/**
 * Throws if a property is one of `names` but for its case, underscores or unit, and that option is not given too.
 * JavaScript would ignore `keyLifetimeSeconds: 0`, and the write would be sent again. Other properties are accepted.
 */
function checkSpelling<Given extends object>(options: Given, names: readonly (keyof Given & string)[]): void {
  if (!options) return; // `checkDatabase` refuses a call without options.
  for (const name of names) {
    if (options[name] !== undefined) continue;
    const isTime = name.endsWith("Ms");
    // One letter is a unit only after a time: `keys` is no misspelling of `key`.
    const units = isTime ? `${TIME_UNITS}|[smhd]` : TIME_UNITS;
    const spellings = new RegExp(`^${name.replace(/Ms$/, "")}((in)?(${units}))?$`, "i");
    for (const given in options) {
      if (String(given) === name || !spellings.test(given.replaceAll("_", ""))) continue;
      throw new TypeError(`there is no option "${given}": write "${name}"${isTime ? ", in milliseconds" : ""}`);
    }
  }
}

function checkCall<Args extends object>(operationId: unknown, given: Args, options: Options<Args>): Call {
  // Each is read only once, because JavaScript may pass an iterator, which would be empty the second time.
  const material = options.material ? [...options.material] : undefined;
  const rejections = [...(options.rejections ?? REJECTIONS)];
  const keyLifetimeMs = options.keyLifetimeMs ?? undefined; // In JavaScript, null states no lifetime either.
  const args = JSON.parse(JSON.stringify(given, refuseLoss)) as Args;
  const missing = material?.filter((name) => !(name in args)) ?? [];
  if (missing.length) throw new TypeError(`material names arguments that are missing: ${missing.join(", ")}`);
  if (!rejections.every((status) => Number.isInteger(status) && status >= 300 && status < 600)) {
    throw new TypeError(`rejections must be statuses from 300 to 599, not ${inspect(rejections)}`);
  }
  return { id: checkId(operationId), args, material, keyLifetimeMs, rejections };
}

/** A replacer for JSON.stringify, so `value` is the result of any `toJSON`. An unset field may be left out. */
function refuseLoss(this: object, name: string, value: unknown): unknown {
  const original: unknown = Reflect.get(this, name);
  const isInvalidDate = original instanceof Date && value === null;
  const isUnsetField = original === undefined && !Array.isArray(this);
  if (isUnsetField || (fitsJson(value) && !isInvalidDate)) return value;
  throw new TypeError(`JSON would lose the value of ${name ? `"${name}" in ` : ""}the arguments: ${inspect(original)}`);
}

function fitsJson(value: unknown): boolean {
  if (typeof value === "number") return Number.isFinite(value);
  if (typeof value === "string" || typeof value === "boolean" || value === null || Array.isArray(value)) return true;
  if (Object.prototype.toString.call(value) !== "[object Object]") return false;
  // An instance of a class that shows no field keeps its data in private ones.
  const prototype: unknown = Object.getPrototypeOf(value);
  const isPlain = prototype === null || Object.getPrototypeOf(prototype) === null;
  return isPlain || Object.keys(value as object).length > 0;
}

function checkId(operationId: unknown): string {
  if (Number.isSafeInteger(operationId) || (typeof operationId === "string" && operationId)) return String(operationId);
  throw new TypeError(`the operation ID must be a non-empty string or an integer, not ${inspect(operationId)}`);
}

// Part 3: the storage

/** A `Pool` of the package `pg`. */
export type Pool = { connect(): Promise<Client> };
type Client = {
  query(sql: string, values?: string[]): Promise<{ rows: unknown[] }>;
  on(event: "error", listener: () => void): unknown;
  off(event: "error", listener: () => void): unknown;
  release(destroy?: boolean): void;
};
export type PostgresUrl = `postgresql://${string}` | `postgres://${string}`;
/** SQLite is synchronous, and PostgreSQL is not. Give a URL the type PostgresUrl, so that the compiler knows. */
type Returned<Database, T> = Database extends Pool | PostgresUrl ? Promise<T> : T;
/** Unlike Returned, this does not assume that every `string` is a file. */
type MaybePromised<Database, T> = string extends Database ? T | Promise<T> : Returned<Database, T>;
/** `record` is the rest of the operation, as JSON. */
type Row = { id: string; state: string; record: string };
type Step = Decision & { nowMs: number };
type Listing = { rows: Row[]; nowMs: number };

/** The database could not be reached, read or written. */
export class StorageError extends Error {
  override name = "StorageError";
}

/** No call of `once` has used this database. */
class MissingTableError extends Error {}

// SQLite's names for a database in memory.
const MEMORY_NAME = /^((file:)?:memory:(\?.*)?|file:.*[?&]mode=memory(&.*)?)$/;

/**
 * Makes a file's path absolute, so only a database in memory keeps a relative name.
 * It calls no method of an object, which may hold the application's transaction.
 */
function checkDatabase(options: Storage<string | Pool> | undefined): string | Pool {
  const database = options?.database;
  if (!database) {
    const earlierDefault = path.resolve(import.meta.dirname, "once.db");
    throw new TypeError(
      "retryscope-once requires `database`: pass a file that survives a redeploy, a URL or a pool. " +
        `The default of earlier releases was ${earlierDefault}. If you have such a file, move it to a lasting ` +
        "place while no worker runs, and pass it: without its records, earlier writes would be repeated.",
    );
  }
  if (typeof database === "string") {
    if (isPostgres(database)) return database;
    if (MEMORY_NAME.test(database)) {
      if (!existsSync(database)) return database;
      // Earlier releases made a file of that name, and its records may be all that prevents a second write.
      process.emitWarning(`once uses the existing file ${path.resolve(database)} instead of a database in memory`);
    }
    if (/:\/\/|\b(host|dbname)=/.test(database)) {
      // As a file name, it would silently give each host its own database.
      throw new TypeError("the database must be a file, a pool, or a URL that starts with postgresql://");
    }
    if (path.isAbsolute(database) || existsSync(database)) return path.resolve(database);
    throw new TypeError(
      `the database ${database} does not exist in this folder. Pass an absolute path, because a run from another ` +
        "folder would create an empty database, and repeat earlier writes",
    );
  }
  // A Client of `pg` has `connect` too, whether or not it came from a pool.
  const isPool = typeof database.connect === "function" && !("release" in database || "escapeLiteral" in database);
  if (isPool) return database;
  throw new TypeError(`the database must be a file, a URL or a Pool of pg, not ${inspect(database, { depth: -1 })}`);
}

function isPostgres(database: string | Pool): database is PostgresUrl | Pool {
  return typeof database !== "string" || /^postgres(ql)?:\/\//.test(database);
}

/** The only place where a record changes. It returns after the commit, and then holds no lock or connection. */
function apply(database: string | Pool, event: Event): Step | Promise<Step> {
  const { id } = event.kind === "resolve" ? event : event.call;
  const mayCreate = mayCreateRecord(event);
  const change = (row: Row | undefined, nowMs: number) => {
    const stored = row && parse(row);
    const step = { ...decide(stored, event, nowMs), nowMs };
    const { revision, state } = step.operation;
    return { step, values: revision === stored?.revision ? undefined : [id, state, serialise(step.operation)] };
  };
  const refuse = (error: unknown): never => {
    if (!(error instanceof MissingTableError)) throw error;
    if (event.kind === "start") throw new MissingLifetimeError(id);
    throw new ConflictError(`there is no operation ${id}, because ${error.message}`);
  };
  if (isPostgres(database)) {
    return inPostgres(database, { id, mayCreate }, async (query) => {
      const { row, nowMs } = await readFromPostgres(query, id);
      const { step, values } = change(row, nowMs);
      if (values) await query(POSTGRES.write, values);
      return step;
    }).catch(refuse);
  }
  try {
    return inSqlite(database, { mayCreate }, (db) => {
      db.exec(SQLITE.createTrigger);
      const { step, values } = change(db.prepare(SQLITE.read).get(id) as Row | undefined, Date.now());
      if (values) db.prepare(SQLITE.write).run(...values);
      return step;
    });
  } catch (error) {
    return refuse(error);
  }
}

/** An event that needs an existing record must not leave a new file or table behind. */
function mayCreateRecord(event: Event): boolean {
  return event.kind === "start" ? event.call.keyLifetimeMs !== undefined : event.kind === "finish";
}

function read(database: string | Pool, id: string): Operation | undefined | Promise<Operation | undefined> {
  const warn = (error: unknown) => void warnOfMissingTable(error, "read");
  if (isPostgres(database)) {
    return inPostgres(database, { id, mayCreate: false }, async (query) => {
      const { row, nowMs } = await readFromPostgres(query, id);
      return row && observe(parse(row), nowMs);
    }).catch(warn);
  }
  try {
    return inSqlite(database, { mayCreate: false }, (db) => {
      const row = db.prepare(SQLITE.read).get(id) as Row | undefined;
      return row && observe(parse(row), Date.now());
    });
  } catch (error) {
    return warn(error);
  }
}

function list(database: string | Pool): Listing | Promise<Listing> {
  const warn = (error: unknown): Listing => {
    warnOfMissingTable(error, "list");
    return { rows: [], nowMs: 0 };
  };
  if (isPostgres(database)) {
    return inPostgres(database, { id: "", mayCreate: false }, async (query) => {
      const [index] = (await query(POSTGRES.indexStatus)) as [IndexStatus];
      if (index.status === "valid") await query(POSTGRES.preferIndex);
      else warnOfIndex(index);
      const rows = (await query(POSTGRES.candidates)) as Row[];
      return { rows, nowMs: (await readFromPostgres(query, "")).nowMs };
    }).catch(warn);
  }
  try {
    return inSqlite(database, { mayCreate: false }, (db) => {
      commitSqliteIndex(db);
      return { rows: db.prepare(SQLITE.candidates).all() as Row[], nowMs: Date.now() };
    });
  } catch (error) {
    return warn(error);
  }
}

type IndexStatus = { database: string; status: "valid" | "invalid" | "missing" };
const reportedIndexProblems = new Set<string>();

/** Each warning is emitted once per process. */
function warnOfIndex({ database, status }: IndexStatus): void {
  const problem = `the index ${INDEX} in the database ${database} is ${status}`;
  if (reportedIndexProblems.has(problem)) return;
  reportedIndexProblems.add(problem);
  const remedy = status === "missing" ? "create it" : "drop it and create it again, unless it is still being built";
  process.emitWarning(`once reads every record, because ${problem}. Have the table's owner ${remedy}.`);
}

/** Throws any other error. */
function warnOfMissingTable(error: unknown, verb: "read" | "list"): void {
  if (!(error instanceof MissingTableError)) throw error;
  const advice = "Pass the database that your workers use.";
  process.emitWarning(`once has nothing to ${verb}, because ${error.message}. ${advice}`);
}

/**
 * Fields that a newer version wrote are kept. Without `openAttempts`, a version before 0.1.1 sends nothing.
 *
 * Release 0.1.1 keeps the top-level fields that it does not know, also when it pins a new key. So a fact about a key
 * must name that key, and must not be stored only in `response`, which that release replaces.
 */
function serialise(operation: Operation): string {
  const derived = { openAttempts: undefined, inFlight: undefined, otherKeys: undefined, version: undefined };
  return JSON.stringify({ ...operation, ...derived, needsReview: undefined, state: undefined });
}

function parse({ id, state, record }: Row): Stored {
  const fields = { ...emptyHistory(), ...(JSON.parse(record) as Operation), state: state as State };
  if (!Object.hasOwn(OUTCOMES, state) || typeof fields.openedAt !== "number" || typeof fields.key !== "string") {
    throw new Error(`operation ${id} was written by another language or a newer version of once`);
  }
  return recoverDecision(fields.revision === undefined ? upgrade(fields) : fields);
}

/** Earlier releases keep a person's note only as the reason of a settled record that has no response. */
function recoverDecision(stored: Stored): Stored {
  const { key, state, reason, response, decisions } = stored;
  const isKept = decisions.some((each) => each.key === key && each.outcome === state);
  if ((state !== "completed" && state !== "failed") || response || isKept) return stored;
  const decision = { key, outcome: state, note: reason, decidedAt: null };
  return { ...stored, decisions: [...decisions, decision].slice(-HISTORY_MAX) };
}

/** Converts a record of an earlier version, which only counted its attempts and timed the first. */
function upgrade(earlier: Operation): Stored {
  const { key, openedAt, openAttempts } = earlier;
  if (!Number.isInteger(openAttempts)) throw new Error(`operation ${earlier.id} has no count of its attempts`);
  // The earliest versions had no name for the state `ready`.
  const state = earlier.state === "failed" && earlier.response?.status === RATE_LIMITED ? "ready" : earlier.state;
  const pending = state === "sending" ? [{ key, revision: 0, startedAt: openedAt }] : [];
  const ended = openAttempts - pending.length;
  const possibleEffects = ended > 0 ? { [key]: ended } : {};
  return { ...earlier, state, revision: openAttempts + ended, pending, possibleEffects };
}

function toStorageError(error: unknown): Error {
  const isRefusal = error instanceof ConflictError || error instanceof MissingLifetimeError;
  if (isRefusal || error instanceof MissingTableError) return error;
  return new StorageError(`the database of once failed: ${describe(error)}`, { cause: error });
}

/** A failed connection may have no message of its own. */
function describe(error: unknown): string {
  if (error instanceof AggregateError) return error.errors.map(describe).join(", ");
  if (!(error instanceof Error)) return inspect(error);
  return error.cause instanceof Error ? `${String(error)} (${String(error.cause)})` : String(error);
}

// A partial index holds the *candidates* for review, so `unresolved` reads no other row. A row is a candidate if its
// state is not known to be settled, or if a possible effect or a pending attempt has another key. To find that, the
// conditions delete the record's own key from its text, and look for a key that is left:
//
//     "possibleEffects":{:2}            {"key":,"revision":1,"startedAt":...        only its own key
//     "possibleEffects":{:2,"b":1}      {"key":"b","revision":1,"startedAt":...     another key
//
// Arguments that look like this make a needless candidate, which `observe` drops, but they cannot hide one. JSON
// functions would fail on some stored bodies. If you change a condition, give the index a new name.
const INDEX = "once_review_typescript";
const IS_UNSETTLED = "NOT IN ('ready', 'completed', 'failed')";
// The record's own key is the UUID before "args". This includes its quotes.
const SQLITE_OWN_KEY = `'"' || substr(record, instr(record, '","args":') - 36, 37)`;
const POSTGRES_OWN_KEY = SQLITE_OWN_KEY.replace("instr", "strpos");
// GLOB cannot repeat a class, so a count of 100 or more makes a candidate too.
const SQLITE_IS_CANDIDATE = `coalesce(outcome, '') ${IS_UNSETTLED}
  OR replace(record, ${SQLITE_OWN_KEY}, '') GLOB '*"possibleEffects":{"*'
  OR replace(record, ${SQLITE_OWN_KEY}, '') GLOB '*"possibleEffects":{:[0-9],*'
  OR replace(record, ${SQLITE_OWN_KEY}, '') GLOB '*"possibleEffects":{:[0-9][0-9][^}]*'
  OR replace(record, ${SQLITE_OWN_KEY}, '') GLOB '*","revision":*,"startedAt":*'`;
// A regular expression is slow, so the part in brackets first rules out the records that needed only one attempt.
const POSTGRES_IS_CANDIDATE = `state ${IS_UNSETTLED}
  OR (strpos(record, '"pending":[{') > 0
    OR strpos(replace(record, '{' || ${POSTGRES_OWN_KEY} || ':1}', ''), '"possibleEffects":{"') > 0)
  AND replace(record, ${POSTGRES_OWN_KEY}, '') ~ '"possibleEffects":[{][^}]*"|","revision":[-0-9]+,"startedAt"'`;

// The column `outcome` holds the state. It keeps the name that it has in the files of earlier versions.
const SQLITE = {
  // BEGIN IMMEDIATE locks the whole file. There is no WAL mode: two processes that switch a new file to it at once
  // fail with "database is locked", whatever the timeout. Without fullfsync, macOS leaves a commit in the drive's cache.
  begin: `PRAGMA busy_timeout = ${DATABASE_TIMEOUT_MS}; PRAGMA synchronous = EXTRA; PRAGMA fullfsync = ON;
    BEGIN IMMEDIATE`,
  find: "SELECT 1 FROM sqlite_master WHERE name = 'operations'",
  createTable: "CREATE TABLE IF NOT EXISTS operations (id TEXT PRIMARY KEY, outcome TEXT, record TEXT)",
  createIndex: `CREATE INDEX IF NOT EXISTS ${INDEX} ON operations (outcome) WHERE ${SQLITE_IS_CANDIDATE}`,
  // The earliest versions do not check a record. But they write it before they send, which the trigger refuses.
  createTrigger: `CREATE TRIGGER IF NOT EXISTS refuse_earlier_once BEFORE INSERT ON operations
    WHEN json_valid(NEW.record) AND json_type(NEW.record, '$.openAttempts') IS NOT NULL BEGIN
      SELECT RAISE(ABORT, 'a newer version of once wrote this operation') FROM operations
      WHERE id = NEW.id AND json_type(record, '$.revision') IS NOT NULL;
    END`,
  read: "SELECT id, outcome AS state, record FROM operations WHERE id = ?",
  write: "REPLACE INTO operations VALUES (?, ?, ?)",
  candidates: `SELECT id, outcome AS state, record FROM operations WHERE ${SQLITE_IS_CANDIDATE}`,
};

/** Runs `work`, which must not await, in a transaction. Each has its own connection, so any thread may call it. */
function inSqlite<T>(file: string, { mayCreate }: { mayCreate: boolean }, work: (db: DatabaseSync) => T): T {
  if (!mayCreate && path.isAbsolute(file) && !existsSync(file)) {
    throw new MissingTableError(`the file ${file} does not exist`);
  }
  let db: DatabaseSync | undefined;
  try {
    db = connectToSqlite(file);
    db.exec(SQLITE.begin);
    if (!db.prepare(SQLITE.find).get()) {
      if (!mayCreate) throw new MissingTableError(`${file} has no table of operations`);
      db.exec(`${SQLITE.createTable}; ${SQLITE.createIndex}`);
    }
    const result = work(db);
    if (db.isTransaction) db.exec("COMMIT");
    return result;
  } catch (error) {
    throw toStorageError(error);
  } finally {
    db?.close(); // This rolls back an unfinished transaction.
  }
}

/** A database in memory ends with its last connection, so one stays open. */
const memoryConnections = new Map<string, DatabaseSync>();

function connectToSqlite(file: string): DatabaseSync {
  // Loading SQLite prints a warning, so it is not imported above.
  const sqlite = process.getBuiltinModule("node:sqlite");
  if (path.isAbsolute(file)) {
    const isNew = !existsSync(file);
    const db = new sqlite.DatabaseSync(file);
    if (isNew) restrictToOwner(file);
    return db;
  }
  // Every connection of the process, in any thread, reaches the same database under this name.
  const name = `file:/once-${encodeURIComponent(file)}?vfs=memdb`;
  if (!memoryConnections.has(name)) memoryConnections.set(name, new sqlite.DatabaseSync(name));
  return new sqlite.DatabaseSync(name);
}

/** Never open the file outside SQLite: closing it would drop the locks of every connection in this process. */
function restrictToOwner(file: string): void {
  try {
    chmodSync(file, 0o600);
  } catch (error) {
    // Some file systems have no modes.
    const problem = `once cannot change its mode: ${describe(error)}`;
    process.emitWarning(`other users may be able to read ${file}, because ${problem}`);
  }
}

/** The file of an earlier release gets its index in a listing, because a call of `once` should not wait for that. */
function commitSqliteIndex(db: DatabaseSync): void {
  try {
    db.exec(`${SQLITE.createIndex}; COMMIT`);
  } catch (error) {
    if (db.isTransaction) db.exec("ROLLBACK");
    process.emitWarning(`once reads every record, because it cannot create its index: ${describe(error)}`);
  }
}

// Every setting and lock ends with the transaction, and no statement has a name, so a pooler may share the connection.
const POSTGRES = {
  // At a stricter isolation level, a worker would not see the commit for which it waited. A commit must reach the disk
  // before a request is sent. The timeouts keep a frozen worker from blocking the others.
  begin: `BEGIN ISOLATION LEVEL READ COMMITTED; SET LOCAL synchronous_commit = on;
    SET LOCAL statement_timeout = '20s'; SET LOCAL idle_in_transaction_session_timeout = '15s'`,
  // A row lock would not do, because a new operation has no row.
  lock: "SELECT pg_advisory_xact_lock(hashtext('once'), hashtext($1)), to_regclass($2)::text AS found",
  // IF NOT EXISTS alone fails if two workers create the table at the same time. An existing table gets its index from
  // its owner, because building it here would block every worker.
  create: `SELECT pg_advisory_xact_lock(hashtext('once table'), 0);
    CREATE TABLE IF NOT EXISTS ${POSTGRES_TABLE} (id text PRIMARY KEY, state text NOT NULL, record text NOT NULL);
    CREATE INDEX IF NOT EXISTS ${INDEX} ON ${POSTGRES_TABLE} (state) WHERE ${POSTGRES_IS_CANDIDATE}`,
  read: `SELECT id, state, record, extract(epoch FROM clock_timestamp())::text AS seconds
    FROM (SELECT $1::text AS id) AS wanted LEFT JOIN ${POSTGRES_TABLE} USING (id)`,
  write: `INSERT INTO ${POSTGRES_TABLE} (id, state, record) VALUES ($1, $2, $3)
    ON CONFLICT (id) DO UPDATE SET state = excluded.state, record = excluded.record`,
  // Without fresh statistics, the planner expects many candidates, and would scan the table or compile the query.
  preferIndex: `SELECT set_config(name, 'off', true) FROM pg_settings
    WHERE name IN ('enable_seqscan', 'enable_bitmapscan', 'jit')`,
  // A CREATE INDEX CONCURRENTLY that has failed, or is still running, leaves an invalid index, which no query uses.
  indexStatus: `SELECT current_database()::text AS database, coalesce(
    (SELECT CASE WHEN indisvalid THEN 'valid' ELSE 'invalid' END FROM pg_index
      WHERE indexrelid = to_regclass('public.${INDEX}')), 'missing') AS status`,
  candidates: `SELECT id, state, record FROM ${POSTGRES_TABLE} WHERE ${POSTGRES_IS_CANDIDATE}`,
};

type Query = (sql: string, values?: string[]) => Promise<unknown[]>;
/** When each pool last committed a transaction of `once`. */
const committedAt = new WeakMap<Pool, number>();

/** Runs `work` in a transaction that locks the operation, even if it has no row yet. */
async function inPostgres<T>(
  database: string | Pool,
  { id, mayCreate }: { id: string; mayCreate: boolean },
  work: (query: Query) => Promise<T>,
): Promise<T> {
  let client: Client | undefined;
  let isCommitted = false;
  try {
    const connected = (client = await (typeof database === "string" ? connect(database) : borrow(database)));
    client.on("error", ignore);
    const startedAt = performance.now();
    const query: Query = async (sql, values) => (await inTime(connected.query(sql, values), () => startedAt)).rows;
    await query(POSTGRES.begin);
    const [{ found }] = (await query(POSTGRES.lock, [id, POSTGRES_TABLE])) as [{ found: string | null }];
    if (!found && !mayCreate) throw new MissingTableError(`the database has no table ${POSTGRES_TABLE}`);
    if (!found) await query(POSTGRES.create);
    const result = await work(query);
    await query("COMMIT");
    isCommitted = true;
    if (typeof database !== "string") committedAt.set(database, performance.now());
    return result;
  } catch (error) {
    throw toStorageError(error);
  } finally {
    client?.release(!isCommitted); // Closing the connection rolls back an unfinished transaction.
    client?.off("error", ignore);
  }
}

async function readFromPostgres(query: Query, id: string): Promise<{ row?: Row; nowMs: number }> {
  const [row] = (await query(POSTGRES.read, [id])) as [Row & { seconds: string }];
  return { row: row.state === null ? undefined : row, nowMs: 1000 * Number(row.seconds) };
}

async function borrow(pool: Pool): Promise<Client> {
  const askedAt = performance.now();
  const connecting = pool.connect();
  try {
    // A long queue is no stall, as long as it moves.
    return await inTime(connecting, () => Math.max(askedAt, committedAt.get(pool) ?? 0));
  } catch (error) {
    connecting.then((client) => client.release()).catch(ignore); // The connection may still arrive.
    throw error;
  }
}

/** Rejects if `work` is still pending DATABASE_TIMEOUT_MS after the time that `since` returns. */
function inTime<T>(work: Promise<T>, since: () => number): Promise<T> {
  let timer: ReturnType<typeof setTimeout> | undefined;
  const timeout = new Promise<never>((_, reject) => {
    const check = () => {
      const msLeft = since() + DATABASE_TIMEOUT_MS - performance.now();
      if (msLeft > 0) timer = setTimeout(check, msLeft);
      else reject(new Error(`no answer within ${DATABASE_TIMEOUT_MS / 1000} s`));
    };
    check();
  });
  return Promise.race([work, timeout]).finally(() => clearTimeout(timer));
}

/** Opens a connection that is closed when it is released. */
async function connect(connectionString: string): Promise<Client> {
  const driver = "pg"; // With a literal, a compiler or bundler would require this package even for SQLite.
  type Driver = { default: { Pool: new (options: object) => Pool & Pick<Client, "on"> } };
  const { default: pg } = (await import(driver)) as Driver;
  const pool = new pg.Pool({ connectionString, maxUses: 1, connectionTimeoutMillis: 10_000 });
  pool.on("error", ignore);
  return pool.connect();
}

/** Without a listener, a broken connection would end the process. The next query reports it instead. */
function ignore(): void {}
