// One safe and one unsafe client. The unsafe one runs second, so it must get its own faults.
import { testExactlyOnce } from "./lab.mjs";

/** @param {string} url @param {Record<string, string>} headers */
async function pay(url, headers) {
  const body = JSON.stringify({ customer: "acme", amountCents: 4900 });
  for (let attempt = 0; attempt < 5; attempt++) {
    const options = { method: "POST", headers, body, signal: AbortSignal.timeout(1000) };
    const response = await fetch(`${url}/charges`, options).catch(() => null);
    if (response?.ok) return;
  }
  throw new Error("no attempt succeeded");
}

testExactlyOnce("with_key", (url) => pay(url, { "Idempotency-Key": "order-1" }));
testExactlyOnce("without_key", (url) => pay(url, {}));
