// Checks the exercise: `node check.ts` for the files beside it, `node check.ts solution` for the solution.
//
// An old Node.js can run this file only while it is plain JavaScript, and no package.json beside it sets "type".

if (process.features.typescript && Number.parseInt(process.versions.node) >= 26) {
  void import("./checks/main.ts");
} else {
  console.error(`The exercise needs Node.js 26 or newer, with TypeScript support on. This is ${process.version}.`);
  process.exitCode = 1;
}
