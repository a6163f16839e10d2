import assert from "node:assert";
import test from "node:test";

const url = process.env.RETRYSCOPE_URL;

/** @param {string} route @param {object} [body] */
async function control(route, body) {
  const response = await fetch(`${url}/retryscope/${route}`, body && { method: "POST", body: JSON.stringify(body) });
  assert.ok(response.ok, await response.clone().text());
  return response.json();
}

/** Runs a test once per fault. @param {string} name @param {(url: string) => Promise<unknown>} run */
export function testExactlyOnce(name, run, faults = ["lost-ack", "late-commit", "redelivery"]) {
  for (const fault of faults) {
    test(`${name} [${fault}]`, async () => {
      await control("reset", { fault });
      await run(url);
      const result = await control("result");
      assert.ok(result.passed, result.failure);
    });
  }
}
