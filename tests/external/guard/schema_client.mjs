// Fetches each result of schema_server.py with the TypeScript SDK, and prints those on which it throws.
// Usage: schema_client.mjs TOOLS_FILE SERVER_COMMAND...
import { readFileSync } from "node:fs";
import { Client } from "@modelcontextprotocol/sdk/client/index.js";
import { StdioClientTransport } from "@modelcontextprotocol/sdk/client/stdio.js";

// Ajv warns about every unknown format.
console.warn = () => {};

const [file, command, ...args] = process.argv.slice(2);
const client = new Client({ name: "schemas", version: "1.0.0" });
await client.connect(new StdioClientTransport({ command, args }));

for (const [name, { results }] of Object.entries(JSON.parse(readFileSync(file, "utf8")))) {
  // If the SDK cannot compile a schema, it throws here, before any effect.
  await client.listTools({ cursor: name }).catch(() => {});
  for (const number of results.keys()) {
    await client.callTool({ name, arguments: { number } }).catch(() => console.log(`${name} ${number}`));
  }
}
await client.close();
