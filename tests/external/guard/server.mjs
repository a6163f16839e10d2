// A mail server on the official TypeScript SDK. Usage: server.mjs FOLDER
// Each effect is a line in FOLDER/effects. A send waits while FOLDER/hold exists, and fails after its effect with the text of FOLDER/fail.
import { appendFileSync, existsSync, readFileSync, rmSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { McpServer } from "@modelcontextprotocol/sdk/server/mcp.js";
import { StdioServerTransport } from "@modelcontextprotocol/sdk/server/stdio.js";
import { z } from "zod";

const folder = process.argv[2];
const count = () => readFileSync(`${folder}/effects`, "utf8").split("\n").length - 1;
/** @param {string} text */
const result = (text) => ({ content: [{ type: "text", text }] });

// One case kills the client while a send is held.
process.stdout.on("error", () => process.exit(0));

const server = new McpServer({ name: "mail", version: "1.0.0" });
server.registerTool("send", { inputSchema: { to: z.string(), text: z.string() } }, async () => {
  appendFileSync(`${folder}/effects`, "sent\n");
  const number = count();
  while (existsSync(`${folder}/hold`)) await sleep(50);
  if (existsSync(`${folder}/fail`)) {
    const message = readFileSync(`${folder}/fail`, "utf8");
    rmSync(`${folder}/fail`);
    throw new Error(message);
  }
  return result(`sent ${number}`);
});
server.registerTool("count", { annotations: { readOnlyHint: true } }, async () => result(String(count())));
await server.connect(new StdioServerTransport());
