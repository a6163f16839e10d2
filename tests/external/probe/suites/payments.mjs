import { testExactlyOnce } from "./lab.mjs";

/** @param {string} url @param {string} customer @param {Record<string, string>} headers */
async function pay(url, customer, headers) {
  const body = JSON.stringify({ customer, amountCents: 4900 });
  for (let attempt = 0; attempt < 5; attempt++) {
    const options = { method: "POST", headers, body, signal: AbortSignal.timeout(1000) };
    const response = await fetch(`${url}/charges`, options).catch(() => null);
    if (response?.ok) return;
  }
  throw new Error("no attempt succeeded");
}

/** A safe and an unsafe client. The unsafe one runs second, so it must get its own faults. @param {string} customer */
export function testPayments(customer) {
  testExactlyOnce(`with_key ${customer}`, (url) => pay(url, customer, { "Idempotency-Key": `order-${customer}` }));
  testExactlyOnce(`without_key ${customer}`, (url) => pay(url, customer, {}));
}
