// `once` in the OpenAI Agents SDK. `await runAgent(model, "Pay invoice 1042")` throws if a person must decide.

import { Agent, type Model, run, tool, ToolCallError } from "@openai/agents";
import { z } from "zod";
import { DATABASE, INVOICES, KEY_LIFETIME_MS, sendCharge, UnknownOutcomeError } from "./billing.ts";
import { once } from "./once.ts";

const payInvoice = tool({
  name: "pay_invoice",
  description: "Charge the customer for an invoice.",
  parameters: z.object({ invoiceId: z.string(), description: z.string() }),
  // By default the SDK turns an exception into a message to the model, which then retries. This stops the run.
  errorFunction: null,
  async execute({ invoiceId, description }): Promise<string> {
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
    if (operation.outcome === "unknown") throw new UnknownOutcomeError(operation);
    return `${operation.outcome}: ${JSON.stringify(operation.response ?? operation.reason)}`;
  },
});

export async function runAgent(model: Model | string, prompt: string): Promise<string | undefined> {
  const agent = new Agent({ name: "Billing", instructions: "Pay the invoices.", model, tools: [payInvoice] });
  try {
    return (await run(agent, prompt)).finalOutput;
  } catch (error) {
    throw error instanceof ToolCallError ? error.error : error;
  }
}
