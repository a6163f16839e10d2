// Runs every trial at once, each in its own copy of the folder, and prints one line per requirement.

import { spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import * as agent from "./agent.ts";
import { Failure, Sandbox, type Trial } from "./sandbox.ts";
import * as service from "./service.ts";

const EXERCISE = resolve(import.meta.dirname, "..");
const REQUIREMENTS = [...agent.REQUIREMENTS, ...service.REQUIREMENTS];
const UNTESTED = `
Not tested, so review these in your own code:
- Key expiry. After an API has forgotten a key, a retry is a new write.
- APIs that ignore keys, and SDKs that retry without telling you.
- Workers on several machines, and storage that a power cut or a redeploy loses.
- Effects outside the service's database, such as sending an email.`;
// What to do after a pass, for each value of --only that covers a whole part.
const NEXT_STEPS: Record<string, string> = {
  agent: `
Part 1 is done. Compare your \`run\` with the one in answer/agent.ts.
Part 2 of README.md fixes service.ts. Check it with:
    node check.ts --only service`,
  service: `
Part 2 is done. Compare your fix with solution/service.ts.
To check both parts, run: node check.ts`,
  "": `
Compare your fixes with answer/agent.ts and solution/service.ts.
To pin the key in your own code, read solution/README.md.`,
};
const USAGE = `Usage: node check.ts [FOLDER] [--only NAME]

Check agent.ts and service.ts. Exits with 0 if both are correct.

  FOLDER       a folder relative to check.ts, such as solution
  --only NAME  agent, service, or one requirement`;

function exit(message: string, status: number): never {
  (status ? console.error : console.log)(message);
  process.exit(status);
}

function parseOptions(): { folder: string; only?: string } {
  try {
    const options = { only: { type: "string" }, help: { type: "boolean", short: "h" } } as const;
    const { values, positionals } = parseArgs({ options, allowPositionals: true });
    if (values.help || positionals.length > 1) exit(USAGE, values.help ? 0 : 2);
    return { folder: resolve(EXERCISE, positionals[0] ?? "."), only: values.only };
  } catch {
    exit(USAGE, 2);
  }
}

async function runTrial(folder: string, trial: Trial): Promise<Failure | undefined> {
  const sandbox = new Sandbox(folder);
  try {
    await trial(sandbox);
  } catch (error) {
    if (error instanceof Failure) return error;
    throw error;
  } finally {
    await sandbox.close();
  }
}

function wrap(text: string): string {
  return text.replace(/(?=.{81})(.{1,80}) (.{1,80}$)?/g, "$1\n$2");
}

function partOf(requirement: { name: string }): string | undefined {
  return requirement.name.split("-")[0];
}

const { folder, only } = parseOptions();
const requirements = REQUIREMENTS.filter((each) => [undefined, each.name, partOf(each)].includes(only));
if (!requirements.length) {
  exit(`--only must be agent, service, or one of ${REQUIREMENTS.map((each) => each.name).join(", ")}`, 2);
}
for (const file of requirements.map((each) => join(folder, `${partOf(each)}.ts`))) {
  if (!existsSync(file)) exit(`${file} does not exist.`, 1);
}
if (spawnSync("retryscope", ["--version"]).error) {
  exit("The check needs retryscope on the PATH. Add the folder that contains it, and run the check again.", 1);
}

console.log(`Checking ${folder}`);
// Exiting, unlike dying of a signal, lets the sandboxes stop their processes.
for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => exit("Interrupted.", 1));
const running = requirements.map((each) => ({ ...each, results: each.trials.map((trial) => runTrial(folder, trial)) }));
const failures: [string, Failure][] = [];
for (const { name, text, results } of running) {
  const failure = (await Promise.all(results)).find(Boolean);
  console.log(`${failure ? "FAIL" : "pass"}  ${name.padEnd(19)} ${text}`);
  if (failure) failures.push([name, failure]);
}

console.log(`\n${requirements.length - failures.length} of ${requirements.length} requirements pass.`);
if (failures[0]) {
  const [name, failure] = failures[0];
  console.log(`\n${wrap(`${name}: ${failure.message}`)}`);
  if (failure.output) console.log(failure.output.replace(/^/gm, "    "));
  console.log(wrap(`Hint: ${failure.hint}`));
  process.exitCode = 1;
} else {
  if (!only) console.log(UNTESTED);
  const nextSteps = NEXT_STEPS[only ?? ""];
  if (folder === EXERCISE && nextSteps) console.log(nextSteps);
}
