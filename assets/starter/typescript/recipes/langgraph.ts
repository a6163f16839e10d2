// `once` in LangGraph. If a person must decide, the graph's result has an `__interrupt__` with the operation:
//
//   const graph = buildGraph(model.bindTools(TOOLS), checkpointer);
//   const result = await graph.invoke({ messages: ["Pay invoice 1042"] }, config);
//   const operation = result.__interrupt__[0].value;
//   // A person follows "When the outcome is unknown" in ../solution/README.md, and decides:
//   resolve(operation.id, "completed", "", { version: operation.version, database: DATABASE });  // or "failed"
//   await graph.invoke(new Command({ resume: true }), config);

import type { BaseMessage } from "@langchain/core/messages";
import type { Runnable } from "@langchain/core/runnables";
import { tool } from "@langchain/core/tools";
import { type BaseCheckpointSaver, interrupt, MessagesAnnotation, START, StateGraph } from "@langchain/langgraph";
import { ToolNode, toolsCondition } from "@langchain/langgraph/prebuilt";
import { z } from "zod";
import { DATABASE, INVOICES, KEY_LIFETIME_MS, sendCharge } from "./billing.ts";
import { once } from "./once.ts";

const payInvoice = tool(
  async ({ invoiceId, description }): Promise<string> => {
    // The operation ID comes from the invoice, which the model may select but not invent.
    // Never use the ID of the tool call, the run or the thread.
    const invoice = INVOICES.get(invoiceId);
    if (!invoice) return `There is no invoice ${invoiceId}.`;
    const args = { invoice: invoice.id, customer: invoice.customer, amountCents: invoice.amountCents, description };
    const operation = await once(`charge:${invoice.id}`, args, sendCharge, {
      material: ["customer", "amountCents"],
      keyLifetimeMs: KEY_LIFETIME_MS,
      database: DATABASE,
    });
    // Resuming runs this tool again from the top, where `once` finds the person's decision. A resume without a
    // decision makes `interrupt` return, so the loop interrupts again.
    while (operation.outcome === "unknown") interrupt(operation);
    return `${operation.outcome}: ${JSON.stringify(operation.response ?? operation.reason)}`;
  },
  {
    name: "pay_invoice",
    description: "Charge the customer for an invoice.",
    schema: z.object({ invoiceId: z.string(), description: z.string() }),
  },
);
export const TOOLS = [payInvoice];

/** `model` has TOOLS bound. An interrupt survives a restart only with a persistent checkpointer. */
export function buildGraph(model: Runnable<BaseMessage[], BaseMessage>, checkpointer: BaseCheckpointSaver) {
  // By default ToolNode turns an exception, such as a ConflictError, into a message to the model. This stops the run.
  const toolNode = new ToolNode(TOOLS, { handleToolErrors: false });
  return new StateGraph(MessagesAnnotation)
    .addNode("model", async ({ messages }) => ({ messages: [await model.invoke(messages)] }))
    .addNode("tools", toolNode)
    .addEdge(START, "model")
    .addConditionalEdges("model", toolsCondition)
    .addEdge("tools", "model")
    .compile({ checkpointer });
}
