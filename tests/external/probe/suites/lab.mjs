import assert from "node:assert";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import test from "node:test";

// Each test file runs in its own process, and so starts its own lab.
const lab = spawn("retryscope", ["lab", "--port", "0", "--format", "json"], { stdio: ["ignore", "pipe", "inherit"] });
process.on("exit", () => lab.kill("SIGKILL"));
lab.on("exit", (status) => assert.fail(`the lab exited with status ${status}`));
const [line] = await once(createInterface({ input: lab.stdout }), "line");
const url = JSON.parse(line).serves;
lab.unref();
/** @type {import("node:net").Socket} */ (lab.stdout).unref();

/** @param {string} route @param {object} [body] */
async function control(route, body) {
  const response = await fetch(`${url}/retryscope/${route}`, body && { method: "POST", body: JSON.stringify(body) });
  assert.ok(response.ok, await response.clone().text());
  return response.json();
}

/** Runs a test once per fault. @param {string} name @param {(url: string) => Promise<unknown>} run */
export function testExactlyOnce(name, run, { effects = 1, faults = ["lost-ack", "late-commit", "redelivery"] } = {}) {
  for (const fault of faults) {
    test(`${name} [${fault}]`, async (context) => {
      await control("reset", { fault, expect: effects });
      let result;
      try {
        await run(url);
      } finally {
        result = await control("result");
      }
      for (const note of result.notes) context.diagnostic(note);
      assert.ok(result.passed, result.failure);
    });
  }
}
