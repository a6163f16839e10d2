// An order tool on the official TypeScript SDK. Appends the key of each effect to LEDGER.
//
// Usage: server.mjs correct|defective http|stdio LEDGER
// Over HTTP, it prints its port. The defective server stores a key only after the effect.
import { randomUUID } from "node:crypto";
import { appendFileSync } from "node:fs";
import { createServer } from "node:http";
import { setTimeout as sleep } from "node:timers/promises";
import { McpServer } from "@modelcontextprotocol/sdk/server/mcp.js";
import { StdioServerTransport } from "@modelcontextprotocol/sdk/server/stdio.js";
import { StreamableHTTPServerTransport } from "@modelcontextprotocol/sdk/server/streamableHttp.js";
import { z } from "zod";

const HANDLER_MS = 30;
const [quality, transport, ledger] = process.argv.slice(2);
/** @type {Map<string, { item: string, id: Promise<number> }>} */
const calls = new Map();
let orders = 0;

/** @param {unknown} value */
const result = (value) => ({ content: [{ type: "text", text: JSON.stringify(value) }] });

/** @param {string} key */
async function place(key) {
  await sleep(HANDLER_MS);
  appendFileSync(ledger, `${key}\n`);
  orders += 1;
  return orders;
}

/** @param {{ item: string, idempotencyKey: string }} call */
async function createOrder({ item, idempotencyKey }) {
  if (!calls.has(idempotencyKey)) {
    const id = place(idempotencyKey);
    if (quality === "defective") await id;
    calls.set(idempotencyKey, { item, id });
  }
  const first = calls.get(idempotencyKey);
  if (first.item !== item) throw new Error("this key was used with other arguments");
  return result({ id: await first.id, item });
}

function shop() {
  const server = new McpServer({ name: "shop", version: "1.0.0" });
  server.registerTool("create_order", { inputSchema: { item: z.string(), idempotencyKey: z.string() } }, createOrder);
  server.registerTool("count_orders", {}, () => result(orders));
  return server;
}

if (transport === "stdio") {
  await shop().connect(new StdioServerTransport());
} else {
  /** @type {Map<string, StreamableHTTPServerTransport>} */
  const sessions = new Map();
  const http = createServer(async (request, response) => {
    let session = sessions.get(request.headers["mcp-session-id"]);
    if (!session) {
      session = new StreamableHTTPServerTransport({
        sessionIdGenerator: randomUUID,
        onsessioninitialized: (id) => sessions.set(id, session),
      });
      await shop().connect(session);
    }
    await session.handleRequest(request, response);
  });
  http.listen(0, "127.0.0.1", () => console.log(String(http.address().port)));
}
