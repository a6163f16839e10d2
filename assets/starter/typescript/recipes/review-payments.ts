// Lists the payments that need a person, or records a decision.

import { ConflictError, type PostgresUrl, resolve, unresolved } from "./once.ts";

const USAGE = `Usage: node review-payments.ts
       node review-payments.ts OPERATION_ID VERSION completed|failed NOTE

Take the steps under "When the outcome is unknown" in ../solution/README.md.
This script needs a version, so for a payment by hand, call resolve directly.
DATABASE_URL names the database of once.`;

const database = process.env.DATABASE_URL as PostgresUrl | undefined;
const words = process.argv.slice(2);
const [operationId = "", version, outcome, note] = words;

if (database && !words.length) {
  for (const operation of await unresolved({ database })) {
    const state = operation.inFlight ? "in flight, so list it again later" : operation.state;
    const minutes = Math.round((Date.now() - operation.openedAt) / 60_000);
    console.log(`${operation.id}  version ${operation.version}  ${state}  first sent ${minutes} min ago`);
    console.log(`  look up: ${[operation.key, ...operation.otherKeys].join(", ")}`);
    if (operation.otherKeys.length) console.log("  warning: the customer may have paid more than once");
    console.log(`  arguments: ${JSON.stringify(operation.args)}`);
    console.log(`  last result: ${JSON.stringify([operation.reason, operation.response?.body])}`);
    for (const earlier of operation.decisions) {
      console.log(`  decided ${earlier.outcome} for ${earlier.key}: ${JSON.stringify(earlier.note)}`);
    }
  }
} else if (database && words.length === 4 && (outcome === "completed" || outcome === "failed")) {
  try {
    const operation = await resolve(operationId, outcome, note, { version, database });
    console.log(`${operation.id} is ${operation.outcome}`);
    if (operation.needsReview) {
      console.log("It is still listed, because it was in flight or has changed. Start the review again.");
    }
  } catch (error) {
    if (!(error instanceof ConflictError)) throw error;
    console.error(`refused: ${error.message}`);
    process.exitCode = 1;
  }
} else {
  console.error(USAGE);
  process.exitCode = 1;
}
