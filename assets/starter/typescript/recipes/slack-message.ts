// `once` with an API that reports errors inside a 200 response, as Slack does. Usage: node slack-message.ts CASE_ID

import { homedir } from "node:os";
import { join } from "node:path";
import { WebAPIHTTPError, WebAPIPlatformError, WebAPIRateLimitedError, WebClient } from "@slack/web-api";
import { once, type Reply } from "./once.ts";

// In production, remove `slackApiUrl`, and supply your own token. The last two options turn off the SDK's retries.
const slack = new WebClient("xoxb-test", {
  slackApiUrl: `${process.env.RETRYSCOPE_URL ?? "http://127.0.0.1:4242"}/`,
  timeout: 5000,
  retryConfig: { retries: 0 },
  rejectRateLimitedCalls: true,
});
// In production, use a database that every worker shares, and that survives a redeploy.
const DATABASE = join(homedir(), "once-recipes.db");

// Only these errors prove that nothing was posted. Slack says that `internal_error` and `fatal_error` may follow a
// partial success, so every error that is not listed becomes a 500, which leaves the outcome unknown.
const STATUSES = new Map([
  ["no_text", 400],
  ["invalid_auth", 401],
  ["not_authed", 401],
  ["is_archived", 403],
  ["missing_scope", 403],
  ["not_in_channel", 403],
  ["channel_not_found", 404],
  ["ratelimited", 429],
]);

async function sendMessage(key: string, { channel, text }: { channel: string; text: string }): Promise<Reply> {
  try {
    // Slack takes no idempotency key. With the key in the message, a person can search for it.
    const { ts } = await slack.chat.postMessage({ channel, text: `${text} (reference ${key})` });
    return ts ? { status: 200, body: { ts } } : { status: 500 };
  } catch (error) {
    if (error instanceof WebAPIRateLimitedError) return { status: 429, retryAfterMs: 1000 * error.retryAfter };
    if (error instanceof WebAPIHTTPError && error.statusCode >= 300) return { status: error.statusCode };
    if (!(error instanceof WebAPIPlatformError)) throw error;
    return { status: STATUSES.get(error.data.error) ?? 500, body: { error: error.data.error ?? null } };
  }
}

const [caseId, ...others] = process.argv.slice(2);
if (caseId && !caseId.startsWith("-") && !others.length) {
  const message = { channel: "#support", text: `Case ${caseId} needs attention.` };
  const operation = await once(`notify:${caseId}`, message, sendMessage, {
    material: ["channel"],
    keyLifetimeMs: 0,
    database: DATABASE,
  });
  console.log(`${operation.id}, reference ${operation.key}: ${JSON.stringify(operation.response ?? operation.reason)}`);
  console.log(operation.outcome);
  process.exitCode = operation.outcome === "completed" ? 0 : 1;
} else {
  console.error("Usage: node slack-message.ts CASE_ID");
  process.exitCode = 1;
}
