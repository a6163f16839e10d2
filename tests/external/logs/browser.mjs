// A page with a timeout and retries against the lab: the HAR that Chromium's own network log gives, by Playwright.
//
// Usage: RETRYSCOPE_URL=... CHROMIUM=... node browser.mjs OUT. Needs playwright-core. Speaks to 127.0.0.1 only.
import { chromium } from 'playwright-core';

const browser = await chromium.launch({ executablePath: process.env.CHROMIUM, args: ['--no-sandbox'] });
const context = await browser.newContext({ recordHar: { path: process.argv[2], content: 'omit' } });
const page = await context.newPage();
await page.goto(`${process.env.RETRYSCOPE_URL}/`);
await page.evaluate(async () => {
  for (let attempt = 1; attempt <= 3; attempt += 1) {
    try {
      const answer = await fetch('/charges', {
        method: 'POST', body: JSON.stringify({ customer: 'acme', amountCents: 4900 }),
        headers: { 'content-type': 'application/json', 'idempotency-key': 'task-42-pinned' },
        signal: AbortSignal.timeout(400),
      });
      if (answer.ok) { await answer.text(); return; }
    } catch { /* a timeout */ }
    await new Promise((resolve) => setTimeout(resolve, 100));
  }
});
await context.close();
await browser.close();
