// A client with a timeout and retries against the lab: its spans, by OpenTelemetry's own SDK for Node.
//
// Usage: RETRYSCOPE_URL=... node client.mjs OUT. Needs @opentelemetry/sdk-trace-node, instrumentation-undici,
// exporter-trace-otlp-http. Speaks to 127.0.0.1 only.
import { createServer } from 'node:http';
import { once } from 'node:events';
import { appendFileSync, writeFileSync } from 'node:fs';
import { registerInstrumentations } from '@opentelemetry/instrumentation';
import { UndiciInstrumentation } from '@opentelemetry/instrumentation-undici';
import { OTLPTraceExporter } from '@opentelemetry/exporter-trace-otlp-http';
import { NodeTracerProvider, SimpleSpanProcessor } from '@opentelemetry/sdk-trace-node';
import { resourceFromAttributes } from '@opentelemetry/resources';

const out = process.argv[2];
writeFileSync(out, '');
// As the collector's file exporter writes: a request a line.
const collector = createServer(async (request, response) => {
  let body = '';
  for await (const part of request) body += part;
  appendFileSync(out, `${body.trim()}\n`);
  response.setHeader('content-type', 'application/json').end('{}');
}).listen(0, '127.0.0.1');
await once(collector, 'listening');
const exporter = new OTLPTraceExporter({ url: `http://127.0.0.1:${collector.address().port}/v1/traces` });
const provider = new NodeTracerProvider({
  resource: resourceFromAttributes({ 'service.name': 'agent' }),
  spanProcessors: [new SimpleSpanProcessor(exporter)],
});
provider.register();
registerInstrumentations({
  tracerProvider: provider,
  instrumentations: [new UndiciInstrumentation({
    headersToSpanAttributes: { requestHeaders: ['idempotency-key'] },
    ignoreRequestHook: (request) => request.path === '/v1/traces',
  })],
});

const body = JSON.stringify({ customer: 'acme', amountCents: 4900 });
await provider.getTracer('agent').startActiveSpan('pay', async (span) => {
  for (let attempt = 1; attempt <= 3; attempt += 1) {
    try {
      const answer = await fetch(`${process.env.RETRYSCOPE_URL}/charges`, {
        method: 'POST', body, headers: { 'content-type': 'application/json', 'idempotency-key': 'task-42-pinned' },
        signal: AbortSignal.timeout(400),
      });
      if (answer.ok) { await answer.text(); break; }
    } catch { /* a timeout */ }
    await new Promise((resolve) => setTimeout(resolve, 100));
  }
  span.end();
});
await provider.forceFlush();
await provider.shutdown();
collector.close();
collector.closeAllConnections();
