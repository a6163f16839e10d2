// An agent on Vercel's AI SDK pays through a tool, which times out, and calls it again: the SDK's own spans, and those
// of fetch, with which it asks its model as well.
//
// Usage: agent.mjs OUT. Needs ai, @ai-sdk/openai, zod, @opentelemetry/sdk-trace-node, @opentelemetry/otlp-transformer,
// @opentelemetry/instrumentation and @opentelemetry/instrumentation-undici. Speaks to 127.0.0.1 only.
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { createOpenAI } from '@ai-sdk/openai';
import { registerInstrumentations } from '@opentelemetry/instrumentation';
import { UndiciInstrumentation } from '@opentelemetry/instrumentation-undici';
import { JsonTraceSerializer } from '@opentelemetry/otlp-transformer';
import { InMemorySpanExporter, NodeTracerProvider, SimpleSpanProcessor } from '@opentelemetry/sdk-trace-node';
import { generateText, stepCountIs, tool } from 'ai';
import { z } from 'zod';

const spans = new InMemorySpanExporter();
const tracerProvider = new NodeTracerProvider({ spanProcessors: [new SimpleSpanProcessor(spans)] });
tracerProvider.register();
registerInstrumentations({ tracerProvider, instrumentations: [new UndiciInstrumentation()] });

// The model wants the charge until there is one.
const model = createServer(async (request, response) => {
  const { messages } = JSON.parse((await request.toArray()).join(''));
  const wish = { name: 'create_charge', arguments: '{"customer":"acme","amountCents":4900}' };
  const message = String(messages.at(-1).content).includes('ch_')
    ? { role: 'assistant', content: 'completed' }
    : { role: 'assistant', tool_calls: [{ id: `call_${messages.length}`, type: 'function', function: wish }] };
  response.setHeader('content-type', 'application/json');
  response.end(JSON.stringify({ choices: [{ index: 0, message, finish_reason: 'stop' }] }));
}).listen(0, '127.0.0.1');
await once(model, 'listening');

const create_charge = tool({
  inputSchema: z.object({ customer: z.string(), amountCents: z.number() }),
  execute: async charge => {
    const signal = AbortSignal.timeout(1_200);
    const url = `${process.env.RETRYSCOPE_URL}/charges`;
    return (await fetch(url, { method: 'POST', body: JSON.stringify(charge), signal })).text();
  },
});
const { text } = await generateText({
  model: createOpenAI({ baseURL: `http://127.0.0.1:${model.address().port}/v1`, apiKey: 'none' }).chat('any'),
  prompt: 'Charge acme $49.00.',
  tools: { create_charge },
  stopWhen: stepCountIs(5),
  experimental_telemetry: { isEnabled: true },
});
const told = /^(ai\.(operationId|toolCall)|http|url\.(full|path)|error|exception\.(type|message))/;
for (const span of spans.getFinishedSpans()) {
  for (const has of [span, ...span.events]) {
    has.attributes = Object.fromEntries(Object.entries(has.attributes).filter(([name]) => told.test(name)));
  }
}
writeFileSync(process.argv[2], JsonTraceSerializer.serializeRequest(spans.getFinishedSpans()));
console.log(text);
process.exit(0);
