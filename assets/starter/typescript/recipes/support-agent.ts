// A support agent without a framework. It sends email through Resend, and creates tickets as GitHub issues.
//
// Usage: node support-agent.ts [email] [ticket]

import { homedir } from "node:os";
import { join } from "node:path";
import { Octokit, RequestError } from "octokit";
import { Resend } from "resend";
import { once, type Reply, type Result } from "./once.ts";

// Both SDKs talk to the lab. In production, remove the two uses of LAB, and supply your own credentials.
const LAB = process.env.RETRYSCOPE_URL ?? "http://127.0.0.1:4242";
const TIMEOUT_MS = 5000;
// In production, use a database that every worker shares, and that survives a redeploy.
const DATABASE = join(homedir(), "once-recipes.db");

// Resend's SDK does not retry.
const resend = new Resend("re_test", { baseUrl: LAB });
// By default, two plugins of Octokit repeat a POST. After a timeout or a 5xx status, that can create a second issue.
const github = new Octokit({ baseUrl: LAB, auth: "test", retry: { enabled: false }, throttle: { enabled: false } });

type Case = { id: string; customerEmail: string };

/** Both SDKs pass these to `fetch`. After a redirect, they would report the last page's status. */
function fetchOptions(): { signal: AbortSignal; redirect: "manual" } {
  return { signal: AbortSignal.timeout(TIMEOUT_MS), redirect: "manual" };
}

function errorReply(status: number, body: unknown, retryAfter: unknown): Reply {
  return { status, body, retryAfterMs: 1000 * (Number(retryAfter) || 0) };
}

async function sendEmail(key: string, { to, text }: { to: string; text: string }): Promise<Reply> {
  const email = { from: "support@example.com", to, subject: `Your support request (reference ${key})`, text };
  const { data, error, headers } = await resend.emails.send(email, { idempotencyKey: key, ...fetchOptions() });
  // This SDK returns its errors instead of throwing them. An error without a status proves nothing.
  if (error?.statusCode) return errorReply(error.statusCode, error.message, headers?.["retry-after"]);
  if (!data?.id) throw new Error(error?.message ?? `Resend returned no ID: ${JSON.stringify(error ?? data)}`);
  return { status: 200, body: { id: data.id } };
}

async function sendTicket(key: string, { title, text }: { title: string; text: string }): Promise<Reply> {
  // GitHub takes no idempotency key. With the key in the issue's text, a person can search for it.
  const issue = { owner: "acme", repo: "support", title, body: `${text}\n\nReference: ${key}` };
  try {
    const { status, data } = await github.rest.issues.create({ ...issue, request: fetchOptions() });
    return { status, body: { id: data.id } };
  } catch (error) {
    // The SDK gives a timeout the status 500, but there was no response.
    if (!(error instanceof RequestError) || !error.response) throw error;
    return errorReply(error.status, error.message, error.response.headers["retry-after"]);
  }
}

/** Resend retains a key for 24 hours, so `once` may retry for a little less. */
function emailCustomer({ id, customerEmail }: Case, text: string): Promise<Result> {
  const args = { to: customerEmail, text };
  return once(`acknowledge:${id}`, args, sendEmail, {
    material: ["to"],
    keyLifetimeMs: 23 * 3_600_000,
    database: DATABASE,
  });
}

/** With a key lifetime of 0, `once` never repeats a request that may have taken effect. */
function createTicket({ id }: Case, text: string): Promise<Result> {
  const args = { title: `Support case ${id}`, text };
  return once(`ticket:${id}`, args, sendTicket, { material: ["title"], keyLifetimeMs: 0, database: DATABASE });
}

const TOOLS = { email: emailCustomer, ticket: createTicket };
type Tool = keyof typeof TOOLS;

/** Runs the model's tool calls, and stops at the first one that does not complete. Returns the outcome. */
async function runAgent(supportCase: Case, toolCalls: { tool: Tool; text: string }[]): Promise<string> {
  for (const { tool, text } of toolCalls) {
    const { id, key, outcome, reason, response } = await TOOLS[tool](supportCase, text);
    console.log(`${id}, reference ${key}: ${reason || JSON.stringify(response)}`);
    if (outcome !== "completed") return outcome;
  }
  return "completed";
}

const tools = process.argv.length > 2 ? process.argv.slice(2) : Object.keys(TOOLS);
if (tools.every((name): name is Tool => Object.hasOwn(TOOLS, name))) {
  // The case comes from your own data. The lab supplies a new ID for each run.
  const supportCase = { id: process.env.RETRYSCOPE_RUN ?? "7001", customerEmail: "ada@example.com" };
  // A scripted model, which repeats each call in other words.
  const wordings = ["We are looking into the late parcel.", "We are checking why the parcel is late."];
  const outcome = await runAgent(supportCase, tools.flatMap((tool) => wordings.map((text) => ({ tool, text }))));
  console.log(outcome);
  process.exitCode = outcome === "completed" ? 0 : 1;
} else {
  console.error("Usage: node support-agent.ts [email] [ticket]");
  process.exitCode = 1;
}
