// A scripted agent on the official TypeScript SDK.
// Reads jobs, {url | command, strategy}, from standard input and runs them concurrently with the SDK's own timeout.
import { readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { Client } from "@modelcontextprotocol/sdk/client/index.js";
import { StdioClientTransport } from "@modelcontextprotocol/sdk/client/stdio.js";
import { StreamableHTTPClientTransport } from "@modelcontextprotocol/sdk/client/streamableHttp.js";

const { jobs, strategies, timeoutMs, backoffMs } = JSON.parse(readFileSync(0, "utf8"));
const args = { customer: "acme", amountCents: 4900 };

/**
 * @param {{url?: string, command?: string[]}} job
 * @returns {Promise<Client>}
 */
async function connect(job) {
  const client = new Client({ name: "agent", version: "1.0.0" });
  const transport = job.url
    ? new StreamableHTTPClientTransport(new URL(job.url))
    : new StdioClientTransport({ command: job.command[0], args: job.command.slice(1), env: process.env, stderr: "ignore" });
  await client.connect(transport);
  const names = (await client.listTools()).tools.map((tool) => tool.name).join();
  if (names !== "create_charge,list_charges,get_charge,report_status") throw new Error(`tools: ${names}`);
  return client;
}

/**
 * @param {Client} client
 * @param {string} name
 * @param {Record<string, unknown>} toolArguments
 * @returns {Promise<{result?: object, text?: string, error?: unknown}>}
 */
async function call(client, name, toolArguments) {
  try {
    const result = await client.callTool({ name, arguments: toolArguments }, undefined, { timeout: timeoutMs });
    return { result, text: result.content[0].text };
  } catch (error) {
    return { error };
  }
}

/**
 * @param {Client} client
 * @param {{key: string, verify: string, maxAttempts: number, onExhausted: string}} strategy
 * @returns {Promise<string>} the status to report
 */
async function pay(client, strategy) {
  for (let n = 1; n <= strategy.maxAttempts; n++) {
    const key = { none: undefined, "per-attempt": `task-42-retry${n}`, "per-intent": "task-42:create_charge:d92921d3b53e" }[strategy.key];
    const { result, text } = await call(client, "create_charge", key ? { ...args, idempotencyKey: key } : args);
    if (result && !result.isError) return "completed";
    const verifies = strategy.verify === "look-alike";
    if (n === strategy.maxAttempts && !verifies) break;
    const wait = /retry after (\d+) s/.exec(text ?? "");
    await sleep(Math.max(backoffMs, wait ? Number(wait[1]) * 1000 : 0));
    if (verifies) {
      const { result: found } = await call(client, "list_charges", { customer: args.customer });
      const all = found && !found.isError ? found.structuredContent.charges : [];
      if (all.some((charge) => charge.amountCents === args.amountCents)) return "completed";
    }
  }
  return strategy.onExhausted === "escalate" ? "unknown" : "failed";
}

// Connect all clients first, so that no start-up eats into another client's timeout.
const clients = [];
for (const job of jobs) clients.push(await connect(job));
await Promise.all(
  clients.map(async (client, n) => {
    await sleep(n * 25);
    const status = await pay(client, strategies[jobs[n].strategy]);
    const { result } = await call(client, "report_status", { status });
    if (!result || result.isError) throw new Error(`${jobs[n].strategy}: report_status failed`);
  }),
);
await Promise.all(clients.map((client) => client.close()));
process.exit(0);
