// A scripted agent on the official TypeScript SDK. It follows the same protocol as agent.py.
import { createInterface } from "node:readline";
import { Client } from "@modelcontextprotocol/sdk/client/index.js";
import { StdioClientTransport } from "@modelcontextprotocol/sdk/client/stdio.js";
import { ElicitRequestSchema } from "@modelcontextprotocol/sdk/types.js";

/** @type {Map<string, Client>} */
const clients = new Map();

/**
 * @param {{session: string, connect?: string[], answer?: string, close?: boolean, tool?: string, arguments?: object, timeoutMs?: number}} order
 * @returns {Promise<object>}
 */
async function run(order) {
  if (order.connect) {
    const client = new Client({ name: "agent", version: "1.0.0" }, { capabilities: order.answer ? { elicitation: {} } : {} });
    if (order.answer) {
      client.setRequestHandler(ElicitRequestSchema, () => ({ action: "accept", content: { outcome: order.answer } }));
    }
    const [command, ...args] = order.connect;
    await client.connect(new StdioClientTransport({ command, args, env: process.env }), { timeout: 600_000 });
    await client.listTools();
    clients.set(order.session, client);
    return {};
  }
  const client = clients.get(order.session);
  if (order.close) {
    await client.close();
    return {};
  }
  try {
    const call = { name: order.tool, arguments: order.arguments };
    const result = await client.callTool(call, undefined, { timeout: order.timeoutMs });
    return { status: result.isError ? "error" : "ok", text: result.content[0]?.text ?? "" };
  } catch (error) {
    return { status: "no result", text: String(error) };
  }
}

for await (const line of createInterface({ input: process.stdin })) {
  const order = JSON.parse(line);
  run(order).then((reply) => console.log(JSON.stringify({ id: order.id, ...reply })));
}
process.exit(0);
