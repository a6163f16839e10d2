// Calls create_charge once through @ai-sdk/mcp, with the retries of that package turned on.
// An argument names the package instead, if it is installed under an alias.
const { createMCPClient } = await import(process.argv[2] ?? "@ai-sdk/mcp");

const transport = { type: "http", url: process.env.RETRYSCOPE_MCP_URL };
const client = await createMCPClient({ transport, maxRetries: 2 });
const tools = await client.tools();
const order = { customer: "acme", amountCents: 4900 };
const result = await tools.create_charge.execute(order, { toolCallId: "call-1", messages: [] });
await client.close();
process.exit(result.isError ? 1 : 0);
