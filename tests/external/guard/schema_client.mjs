// Fetches each result of schema_server.py with the TypeScript SDK, and prints those on which it throws.
// Usage: schema_client.mjs MAJOR_VERSION TOOLS_FILE SERVER_COMMAND...
import { readFileSync } from "node:fs";

const [version, file, command, ...args] = process.argv.slice(2);
const modules = { 1: ["sdk/client/index.js", "sdk/client/stdio.js"], 2: ["client", "client/stdio"] }[version];
const [{ Client }, { StdioClientTransport }] = await Promise.all(modules.map((path) => import(`@modelcontextprotocol/${path}`)));

// Ajv warns about every unknown format.
console.warn = () => {};

const client = new Client({ name: "schemas", version: "1.0.0" });
await client.connect(new StdioClientTransport({ command, args }));

for (const [name, { results }] of Object.entries(JSON.parse(readFileSync(file, "utf8")))) {
  // If version 1 cannot compile a schema, it throws here, before any effect.
  const page = await client.listTools({ cursor: name }).catch(() => {});
  // Version 2 does not remember the tools of a single page.
  const options = version === "2" ? { toolDefinition: page?.tools[0] } : undefined;
  for (const number of results.keys()) {
    // The SDK drops a malformed response and waits for its timeout, so end that wait at once.
    const dropped = new Promise((_, reject) => {
      client.onerror = reject;
    });
    const call = client.callTool({ name, arguments: { number } }, options);
    await Promise.race([call, dropped]).catch(() => console.log(`${name} ${number}`));
  }
}
await client.close();
