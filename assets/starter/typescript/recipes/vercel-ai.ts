// `once` in the Vercel AI SDK. `await runAgent(model, "Pay invoice 1042")` throws if a person must decide.

import { generateText, isStepCount, type LanguageModel, type StepResult, tool } from "ai";
import { z } from "zod";
import { DATABASE, INVOICES, KEY_LIFETIME_MS, sendCharge, UnknownOutcomeError } from "./billing.ts";
import { once } from "./once.ts";

const payInvoice = tool({
  description: "Charge the customer for an invoice.",
  inputSchema: z.object({ invoiceId: z.string(), description: z.string() }),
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
const tools = { pay_invoice: payInvoice };

/** The exception of a tool that ran in the last step. A malformed call is "dynamic", and the model may correct it. */
function toolError(steps: StepResult<typeof tools>[]): Error | undefined {
  const errors = steps.at(-1)?.content.filter((part) => part.type === "tool-error");
  return errors?.find((part) => !part.dynamic)?.error as Error | undefined;
}

export async function runAgent(model: LanguageModel, prompt: string): Promise<string> {
  const result = await generateText({
    model,
    prompt,
    tools,
    // By default the SDK turns an exception into a message to the model, which then retries. This stops the run.
    stopWhen: [isStepCount(10), ({ steps }) => toolError(steps) !== undefined],
  });
  const error = toolError(result.steps);
  if (error) throw error;
  return result.text;
}
