// Makes one call for capture_once.py: once-call.ts DATABASE JOB. The service's reply comes from standard input.

import { json } from "node:stream/consumers";
import { get, NotSentError, once, type Pool, type Reply, resolve } from "./once.ts";

type Job =
  | { id: string; args: object; hasKeys: boolean }
  | { id: string; outcome: "completed" | "failed"; note: string };

async function send(): Promise<Reply> {
  console.log("sending");
  const reply = await json(process.stdin);
  if (reply === "timeout") throw new DOMException("The request timed out.", "TimeoutError");
  if (reply === "not sent") throw new NotSentError();
  return reply as Reply;
}

const database = process.argv[2] as string | Pool;
const job = JSON.parse(process.argv[3]!) as Job;
if ("outcome" in job) {
  const { version } = (await get(job.id, { database }))!;
  await resolve(job.id, job.outcome, job.note, { version, database });
} else {
  const keyLifetimeMs = job.hasKeys ? 23 * 3_600_000 : 0;
  await once(job.id, job.args, send, { attempts: 1, keyLifetimeMs, database });
}
