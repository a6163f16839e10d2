// Loaded before agent.ts, to lengthen its timeouts. A busy machine then cannot add a timeout that the trial did not plan.
//
// UNANSWERED_POSTS says which of the agent's requests get no response: none, first or all. Those keep the agent's timeout.

import { subscribe } from "node:diagnostics_channel";

const UNANSWERED_POSTS = process.env.UNANSWERED_POSTS;
const TIMEOUT_MIN_MS = 30_000;

let hasPosted = false;
const firstPost = new Promise<void>((resolve) => {
  subscribe("undici:request:bodySent", (message) => {
    if ((message as { request: { method: string } }).request.method !== "POST") return;
    hasPosted = true;
    resolve();
  });
});

function plannedTimeout(ms: number): AbortSignal {
  const controller = new AbortController();
  const abort = (): void => controller.abort(new DOMException("The operation was aborted due to timeout", "TimeoutError"));
  setTimeout(abort, Math.max(ms, TIMEOUT_MIN_MS)).unref();
  // The first call of `fetch` loads its code, which can outlast the timeout. So the time counts from the sending.
  if (UNANSWERED_POSTS === "first" && !hasPosted) void firstPost.then(() => setTimeout(abort, ms).unref());
  return controller.signal;
}

if (UNANSWERED_POSTS !== "all") AbortSignal.timeout = plannedTimeout;
