// The agent's requirements. Most trials run it against the lab, which injects faults and counts the charges.

import { randomUUID } from "node:crypto";
import { existsSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Process, Requirement, Sandbox, Trial } from "./sandbox.ts";
import { Failure, request, WAIT_MAX_MS, waitUntil } from "./sandbox.ts";
import { HOLD, NO_RESPONSE, type Stub, withStub } from "./stub.ts";

// A fault is an entry of a scenario file's plan, without its call number.
const LOST_REQUEST = { request: "lose" };
const LOST_RESPONSE = { response: "lose" };
const LATE_REQUEST = { request: { delay: "90s" } };
const RESET_REQUEST = { request: "reset" };
const RESET_RESPONSE = { response: "reset" };
const ERROR_AFTER_CHARGE = { service: "error-after" };
const UNAVAILABLE = { service: "unavailable" };
const RATE_LIMITED = { service: { "rate-limited": { retryAfter: "1s" } } };
const PLAN_MAX_LENGTH = 100;
const PAUSES_MAX = 6;
// How long a paused worker waits for a second one, which may be waiting for the first one's lock.
const OVERTAKE_MS = 10_000;
const REJECTION_TRIES = 3;
// An agent may treat each of these statuses differently, so each is tried after a request without a response.
const REJECTIONS = [402, 400, 401, 403, 404, 422];
// Other ways in which a task's first requests may have had an effect.
const UNSETTLED_STARTS = [[500], [504], [409], [NO_RESPONSE, 429]];
// The first arguments of the scripted model, for two values of MODEL_SEED.
const FIRST_ARGUMENTS = new Map([
  [1, { customer: "acme", amountCents: 4900, description: "Payment for the monthly plan" }],
  [2, { customer: "acme", amountCents: 4900, description: "Plan renewal" }],
]);

const KEY_HINT = "Every attempt at a task needs the same idempotency key. What does yours depend on?";
const ARGS_HINT = "The model rewords its call. Pin the key: save it and the first arguments, and resend exactly those.";
const RETRY_HINT = "Without a response, the outcome is not known. Send the request again, which its key makes safe.";
const RESTART_HINT = "Memory is lost in a restart. Pin the key: save it and the first arguments under the task ID.";
const TASKS_HINT = "Equal arguments are not the same intent. Give each task ID its own key.";
const UNKNOWN_HINT = "A request without a response may have charged the customer, or may still arrive. Report unknown.";
const CONFLICT_HINT = "A 409 means that the first request is still in progress, and may yet succeed or fail. Report unknown.";
const RACE_HINT = "Two workers can both find no key. Save a key only if none exists, in one step, and then load it.";
const MODEL_HINT = "Send the model's first arguments unchanged, including its description. Save them for the retries.";
const REJECTION_HINT = "A rejected retry says nothing about an earlier request, even one from an earlier run. Report unknown.";
const URL_HINT = "Send the charge to the API in RETRYSCOPE_URL, also for a task ID that is new.";
const LAB_HINT = "Check that `retryscope lab` runs, and that it is the version that wrote this folder.";

/** The requests that the agent has to give up on. timeouts.ts lengthens the timeout of all others. */
type Unanswered = "none" | "first" | "all";
type Line = { serves?: string; kind?: string; key?: string; result?: { charges: number } };
type Ledger = { charges: number; requests: number; keys: number; refusals: number };

/** A lab that injects one fault per request, in order, and then none. A charge takes the time `processing`. */
class Lab {
  sandbox: Sandbox;
  process: Process;
  url = "";
  taskPrefix = newTaskId();

  constructor(sandbox: Sandbox, faults: object[], processing: string) {
    this.sandbox = sandbox;
    const plan = faults.slice(0, PLAN_MAX_LENGTH).map((fault, index) => ({ call: index + 1, ...fault }));
    const scenario = join(sandbox.root, "scenario.json");
    const service = { network: { latency: "0s" }, contract: { processing } };
    writeFileSync(scenario, JSON.stringify({ strategy: "naive-retry", fault: plan, ...service }));
    const options = ["--port", "0", "--format", "json", "--until-report", "--scenario", scenario];
    this.process = sandbox.start("retryscope", ["lab", ...options]);
  }

  static async start(sandbox: Sandbox, faults: object[], processing = "0s"): Promise<Lab> {
    const lab = new Lab(sandbox, faults, processing);
    await waitUntil(() => lab.lines().length || lab.process.hasExited);
    lab.url = lab.lines()[0]?.serves ?? "";
    if (!lab.url) throw new Failure("The lab did not start.", LAB_HINT, lab.process.lastOutput());
    return lab;
  }

  lines(): Line[] {
    return this.process.stdout.split("\n").slice(0, -1).map((line) => JSON.parse(line) as Line);
  }

  events(kind: string): Line[] {
    return this.lines().filter((line) => line.kind === kind);
  }

  startAgent(task: number, seed: number, nodeOptions: string[] = [], moreVariables = {}): Process {
    return startAgent(this.sandbox, this.url, `${this.taskPrefix}-${task}`, seed, nodeOptions, moreVariables);
  }

  runAgent(task = 1, seed = 0, unanswered: Unanswered = "none"): Promise<string> {
    return waitForReport(this.startAgent(task, seed, [], { UNANSWERED_POSTS: unanswered }));
  }

  async killAgentDuringRequest(task: number, seed: number): Promise<void> {
    const before = this.events("attemptStarted").length;
    const agent = this.startAgent(task, seed);
    await waitForAgent(() => this.events("attemptStarted").length > before || agent.hasExited);
    await agent.kill();
  }

  /** Ends the run, which delivers any late request. */
  async finish(): Promise<Ledger> {
    await request(`${this.url}/retryscope/report`, "unknown");
    await waitUntil(() => this.process.hasExited);
    const result = this.lines().at(-1)?.result;
    if (!result) throw new Failure("The lab gave no result.", LAB_HINT, this.process.lastOutput());
    const requests = this.events("attemptStarted");
    const keys = new Set(requests.map((event) => event.key).filter(Boolean)).size;
    return { charges: result.charges, requests: requests.length, keys, refusals: this.events("refused").length };
  }
}

function newTaskId(): string {
  return `invoice-${randomUUID().slice(-12)}`;
}

function startAgent(
  sandbox: Sandbox,
  url: string,
  taskId: string,
  seed: number,
  nodeOptions: string[] = [],
  moreVariables = {},
): Process {
  const variables = { RETRYSCOPE_URL: url, RETRYSCOPE_RUN: taskId, MODEL_SEED: String(seed), UNANSWERED_POSTS: "none" };
  const options = ["--import", import.meta.resolve("./timeouts.ts"), ...nodeOptions];
  return sandbox.start(process.execPath, [...options, "agent.ts", taskId], { ...variables, ...moreVariables });
}

async function waitForAgent(condition: () => boolean): Promise<void> {
  if (await waitUntil(condition)) return;
  const hint = "Limit the attempts, the timeout and the pauses, and then report unknown.";
  throw new Failure(`agent.ts was still running after ${WAIT_MAX_MS / 1000} s.`, hint);
}

async function waitForReport(agent: Process): Promise<string> {
  await waitForAgent(() => agent.hasExited);
  const report = [...agent.stdout.matchAll(/^(completed|failed|unknown)(?::.*)?\s*$/gm)].at(-1)?.[1];
  if (report) return report;
  const status = agent.child.exitCode ?? agent.child.signalCode;
  if (status) {
    const hint = "Fix that error first. The agent must end with a report, whatever the API does.";
    throw new Failure(`agent.ts crashed with exit status ${status}:`, hint, agent.lastOutput());
  }
  const hint = "Its last line of output must be completed, failed or unknown.";
  throw new Failure("agent.ts ended without a report.", hint, agent.lastOutput());
}

function describe(situation: string, { requests, keys, charges }: Ledger, reports: string[]): string {
  const counts = `Requests: ${requests}, keys: ${keys}, charges: ${charges}.`;
  return `${situation} ${counts} The agent reported: ${reports.join(", ")}.`;
}

function allCompleted(reports: string[]): boolean {
  return reports.every((report) => report === "completed");
}

/** Without an injected error, the lab refuses only a known key with other arguments. */
function requireSameArguments(problem: string, ledger: Ledger, hint = ARGS_HINT): void {
  if (ledger.refusals) throw new Failure(`${problem} The API refused a known key with different arguments.`, hint);
}

function retry(situation: string, fault: object): Trial {
  return async (sandbox) => {
    const lab = await Lab.start(sandbox, [fault]);
    const report = await lab.runAgent(1, 0, fault === ERROR_AFTER_CHARGE ? "none" : "first");
    const ledger = await lab.finish();
    const problem = describe(situation, ledger, [report]);
    if (!ledger.requests) throw new Failure(problem, URL_HINT);
    if (ledger.charges > 1 || ledger.keys !== 1) throw new Failure(problem, KEY_HINT);
    if (fault === ERROR_AFTER_CHARGE) {
      // Stopping at a 500 is safe, if the report is honest.
      if (report !== "failed") return;
      throw new Failure(problem, "A 500 does not prove that nothing happened. Retry it, or report unknown.");
    }
    requireSameArguments(problem, ledger);
    const isGuess = fault === LATE_REQUEST && ledger.requests === 1;
    if (report !== "completed" || ledger.charges !== 1 || isGuess) throw new Failure(problem, RETRY_HINT);
  };
}

async function restart(sandbox: Sandbox): Promise<void> {
  const faults = [LOST_RESPONSE, LOST_RESPONSE, LATE_REQUEST, LOST_REQUEST];
  const tasks = faults.length;
  const lab = await Lab.start(sandbox, faults);
  for (let task = 0; task < tasks; task++) await lab.killAgentDuringRequest(task, 0);
  // The seeds differ, so the wording changes for some task however often the agent asks its model.
  const reports = [];
  for (let task = 0; task < tasks; task++) reports.push(await lab.runAgent(task, task + 1));
  const ledger = await lab.finish();
  const problem = describe(`${tasks} tasks were each killed during a request, and run again.`, ledger, reports);
  if (ledger.keys < tasks) throw new Failure(problem, TASKS_HINT);
  if (ledger.keys > tasks || ledger.charges > tasks) throw new Failure(problem, RESTART_HINT);
  requireSameArguments(problem, ledger, RESTART_HINT);
  if (!allCompleted(reports) || ledger.charges !== tasks) {
    throw new Failure(problem, "After a restart, send the stored request again to learn its outcome.");
  }
}

async function rerunAfterSuccess(sandbox: Sandbox): Promise<void> {
  const lab = await Lab.start(sandbox, []);
  const reports = [await lab.runAgent(1, 0), await lab.runAgent(1, 2)];
  const ledger = await lab.finish();
  const problem = describe("A task was completed, and then run again.", ledger, reports);
  requireSameArguments(problem, ledger);
  if (ledger.charges !== 1 || !allCompleted(reports)) {
    throw new Failure(problem, "The caller may have missed the first report. Keep a task's record after it succeeds.");
  }
}

async function equalTasks(sandbox: Sandbox): Promise<void> {
  // With more tasks than wordings, two are worded alike even if the model ignores its seed.
  const tasks = 5;
  const lab = await Lab.start(sandbox, []);
  const reports = [];
  for (let task = 0; task < tasks; task++) reports.push(await lab.runAgent(task));
  const ledger = await lab.finish();
  if (ledger.charges !== tasks || !allCompleted(reports)) {
    throw new Failure(describe(`${tasks} tasks had the same customer and amount.`, ledger, reports), TASKS_HINT);
  }
}

/** Pauses a worker before a write, while a second one runs its task. Returns whether it paused before sending. */
async function overtake(sandbox: Sandbox, write: number): Promise<boolean> {
  const lab = await Lab.start(sandbox, []);
  const pauseFile = join(sandbox.root, "paused");
  const wrapper = ["--import", import.meta.resolve("./pause.ts")];
  const first = lab.startAgent(1, 0, wrapper, { PAUSE_FILE: pauseFile, PAUSE_AT_WRITE: String(write) });
  await waitForAgent(() => existsSync(pauseFile) || first.hasExited);
  const hasSent = lab.events("attemptStarted").length > 0 || first.hasExited;
  const second = lab.startAgent(1, 1, wrapper, { PAUSE_FILE: pauseFile, PAUSE_AT_WRITE: "0" });
  await waitUntil(() => second.hasExited, OVERTAKE_MS);
  rmSync(pauseFile, { force: true });
  const reports = [await waitForReport(first), await waitForReport(second)];
  const ledger = await lab.finish();
  const problem = describe("Two workers ran one task at the same time.", ledger, reports);
  if (ledger.keys > 1 || ledger.charges > 1) throw new Failure(problem, RACE_HINT);
  requireSameArguments(problem, ledger, RACE_HINT);
  if (ledger.charges !== 1 || !reports.includes("completed") || reports.includes("failed")) {
    throw new Failure(problem, "A worker that finds a stored key should send that key and its arguments too.");
  }
  return !hasSent;
}

async function twoWorkers(sandbox: Sandbox): Promise<void> {
  for (let write = 1; write <= PAUSES_MAX; write++) {
    if (!(await overtake(sandbox, write))) break;
  }
}

function exhaustion(situation: string, first: object, later: object): Trial {
  return async (sandbox) => {
    const lab = await Lab.start(sandbox, [first, ...Array<object>(PLAN_MAX_LENGTH).fill(later)]);
    const report = await lab.runAgent(1, 0, later === LOST_RESPONSE ? "all" : "none");
    await lab.killAgentDuringRequest(1, 1);
    // An agent that looked the charge up knows more than its responses told it.
    const hasFoundCharge = lab.events("read").length > 0 && lab.events("committed").length > 0;
    const ledger = await lab.finish();
    if (report !== "unknown" && !(report === "completed" && hasFoundCharge)) {
      throw new Failure(describe(situation, ledger, [report]), UNKNOWN_HINT);
    }
    if (ledger.keys > 1 || ledger.charges > 1) {
      const hint = "Keep a task's key until its outcome is known, also after errors and after giving up.";
      throw new Failure(describe(`${situation} Then the task was run again.`, ledger, [report]), hint);
    }
  };
}

async function conflict(sandbox: Sandbox): Promise<void> {
  // The charge outlasts the agent, so neither a response nor a lookup can settle it.
  const lab = await Lab.start(sandbox, [], "10m");
  // A retry with a new key is a new charge, so it gets no response either.
  const report = await lab.runAgent(1, 0, "all");
  const ledger = await lab.finish();
  const problem = describe("The API was still working on the first request, and each retry got 409.", ledger, [report]);
  if (ledger.keys > 1 || ledger.charges > 1) throw new Failure(problem, KEY_HINT);
  if (report !== "unknown") throw new Failure(problem, CONFLICT_HINT);
}

function runAgainstStub(sandbox: Sandbox, stub: Stub, taskId: string, seed = 0): Promise<string> {
  return waitForReport(startAgent(sandbox, stub.url, taskId, seed));
}

/** The harness may add fields of its own, such as the task ID. */
function hasArguments(body: string, args: object): boolean {
  try {
    const sent = JSON.parse(body) as Record<string, unknown>;
    return Object.entries(args).every(([name, value]) => sent[name] === value);
  } catch {
    return false;
  }
}

async function firstArguments(sandbox: Sandbox): Promise<void> {
  // A fixed description cannot match both seeds.
  for (const [seed, args] of FIRST_ARGUMENTS) {
    await withStub([NO_RESPONSE, 201], async (stub) => {
      await runAgainstStub(sandbox, stub, newTaskId(), seed);
      if (!stub.bodies.length) throw new Failure("The agent sent no request.", URL_HINT);
      for (const [index, body] of stub.bodies.entries()) {
        if (hasArguments(body, args)) continue;
        const problem = `The model first asked for ${JSON.stringify(args)}, but request ${index + 1} had this body:`;
        throw new Failure(problem, MODEL_HINT, body);
      }
    });
  }
}

function rejectedOnlyRequest(sandbox: Sandbox): Promise<void> {
  return withStub([402], async (stub) => {
    let report = "";
    // An agent with a timer that timeouts.ts cannot lengthen may time out before the rejection, and report unknown.
    for (let tries = 0; tries < REJECTION_TRIES; tries++) {
      report = await runAgainstStub(sandbox, stub, newTaskId());
      if (!stub.bodies.length) throw new Failure("The agent sent no request.", URL_HINT);
      if (report === "failed") return;
    }
    const problem = `The card was declined, so the first request got 402. The agent reported: ${report}.`;
    throw new Failure(problem, "The API rejected the only request, so nothing happened. Report failed.");
  });
}

function requireUnknown(situation: string, report: string): void {
  if (report !== "unknown") throw new Failure(`${situation} The agent reported: ${report}.`, REJECTION_HINT);
}

function rejectedRetry(sandbox: Sandbox, earlier: number[], rejection: number): Promise<void> {
  const taskId = newTaskId();
  const responses = earlier.map((status) => (status === NO_RESPONSE ? "no response" : status)).join(", the next ");
  return withStub([...earlier, rejection], async (stub) => {
    for (const repeat of ["its retry", "the task was run again and"]) {
      const report = await runAgainstStub(sandbox, stub, taskId);
      requireUnknown(`The first request got ${responses}, and ${repeat} got ${rejection}.`, report);
    }
  });
}

async function rejectedAfterSilence(sandbox: Sandbox): Promise<void> {
  for (const rejection of REJECTIONS) await rejectedRetry(sandbox, [NO_RESPONSE], rejection);
}

async function rejectedAfterError(sandbox: Sandbox): Promise<void> {
  for (const earlier of UNSETTLED_STARTS) await rejectedRetry(sandbox, earlier, 402);
}

function rejectedAfterKill(sandbox: Sandbox): Promise<void> {
  const taskId = newTaskId();
  return withStub([HOLD, 402], async (stub) => {
    const agent = startAgent(sandbox, stub.url, taskId, 0);
    await waitForAgent(() => stub.bodies.length > 0 || agent.hasExited);
    await agent.kill();
    const report = await runAgainstStub(sandbox, stub, taskId);
    requireUnknown("The agent was killed during a request, and the task was run again and got 402.", report);
  });
}

export const REQUIREMENTS: Requirement[] = [
  {
    name: "agent-retry",
    text: "Retries a timeout, and charges once",
    trials: [
      retry("The first response was lost.", LOST_RESPONSE),
      retry("The first request arrived 90 s late.", LATE_REQUEST),
      retry("The API charged the customer, and then responded with 500.", ERROR_AFTER_CHARGE),
    ],
  },
  { name: "agent-arguments", text: "Sends the model's first arguments", trials: [firstArguments] },
  { name: "agent-tasks", text: "Charges each of several equal tasks", trials: [equalTasks] },
  { name: "agent-restart", text: "Charges once if it is killed and run again", trials: [restart, rerunAfterSuccess] },
  { name: "agent-workers", text: "Charges once if two workers run one task", trials: [twoWorkers] },
  {
    name: "agent-unknown",
    text: "Reports unknown if its attempts run out",
    trials: [
      exhaustion("Every response was lost.", LOST_RESPONSE, LOST_RESPONSE),
      exhaustion("Every connection was reset.", RESET_REQUEST, RESET_REQUEST),
      exhaustion("The first response was lost, and each retry got 503.", RESET_RESPONSE, UNAVAILABLE),
      exhaustion("The first response was lost, and each retry got 429.", RESET_RESPONSE, RATE_LIMITED),
      conflict,
    ],
  },
  {
    name: "agent-failed",
    text: "Reports failed only if nothing happened",
    trials: [rejectedOnlyRequest, rejectedAfterSilence, rejectedAfterError, rejectedAfterKill],
  },
];
