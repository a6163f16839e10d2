// Runs a recipe with a scripted model, once per line of standard input. test_recipes.py describes the lines.

import { randomUUID } from "node:crypto";
import { createInterface } from "node:readline";
import { DATABASE, INVOICES, UnknownOutcomeError } from "./billing.ts";
import { ConflictError, get, type Operation, resolve } from "./once.ts";

type Call = { invoiceId: string; description: string };
type Run = (calls: Call[], resume: boolean) => Promise<unknown>;
type Job = { calls: [string, string][]; amountCents: number; decision?: "completed" | "failed"; resume: boolean };

async function openaiAgents(): Promise<Run> {
  const { setTracingDisabled } = await import("@openai/agents");
  const { assistantMessage, functionCall, ScriptedModel } = await import("@openai/agents/testing");
  const { runAgent } = await import("./openai-agents.ts");
  setTracingDisabled(true);
  return (calls) => {
    const steps = calls.map((call) => [functionCall("pay_invoice", call, { callId: randomUUID() })]);
    return runAgent(new ScriptedModel([...steps, [assistantMessage("done")]]), "Pay.");
  };
}

async function vercelAi(): Promise<Run> {
  const { MockLanguageModelV4 } = await import("ai/test");
  const { runAgent } = await import("./vercel-ai.ts");
  const usage = {
    inputTokens: { total: 1, noCache: 1, cacheRead: 0, cacheWrite: 0 },
    outputTokens: { total: 1, text: 1, reasoning: 0 },
  };
  return (calls) => {
    const toolCall = { type: "tool-call", toolName: "pay_invoice" } as const;
    const parts = calls.map((call) => ({ ...toolCall, toolCallId: randomUUID(), input: JSON.stringify(call) }));
    const steps = [...parts, { type: "text", text: "done" } as const].map((part) => ({
      content: [part],
      finishReason: { unified: part.type === "text" ? "stop" : "tool-calls", raw: undefined } as const,
      usage,
      warnings: [],
    }));
    return runAgent(new MockLanguageModelV4({ doGenerate: steps }), "Pay.");
  };
}

async function langgraph(): Promise<Run> {
  const { AIMessage } = await import("@langchain/core/messages");
  const { RunnableLambda } = await import("@langchain/core/runnables");
  const { Command, isInterrupted, MemorySaver } = await import("@langchain/langgraph");
  const { buildGraph } = await import("./langgraph.ts");
  let script: Call[] = [];
  const config = { configurable: { thread_id: "" } };
  const model = RunnableLambda.from(() => {
    const args = script.shift();
    if (!args) return new AIMessage("done");
    return new AIMessage({ content: "", tool_calls: [{ name: "pay_invoice", args, id: randomUUID() }] });
  });
  const graph = buildGraph(model, new MemorySaver());
  return async (calls, resume) => {
    if (!resume) [script, config.configurable.thread_id] = [calls, randomUUID()];
    const result = await graph.invoke(resume ? new Command({ resume: true }) : { messages: ["Pay."] }, config);
    if (!isInterrupted<Operation>(result)) return result.messages.at(-1)?.content;
    const operation = result.__interrupt__[0]?.value;
    return { id: operation?.id, key: operation?.key };
  };
}

const recipes: Record<string, () => Promise<Run>> = { "openai-agents": openaiAgents, "vercel-ai": vercelAi, langgraph };
const run = await recipes[process.argv[2]!]!();
for await (const line of createInterface({ input: process.stdin })) {
  const job = JSON.parse(line) as Job;
  INVOICES.set("1042", { id: "1042", customer: "acme", amountCents: job.amountCents });
  if (job.decision) {
    const listed = await get("charge:1042", { database: DATABASE });
    resolve("charge:1042", job.decision, "", { version: listed?.version, database: DATABASE });
  }
  const calls = job.calls.map(([invoiceId, description]) => ({ invoiceId, description }));
  const result = await run(calls, job.resume).catch((error: unknown) => {
    if (error instanceof UnknownOutcomeError) return { id: error.operation.id, key: error.operation.key };
    if (error instanceof ConflictError) return "conflict";
    throw error;
  });
  console.log(JSON.stringify(result));
}
