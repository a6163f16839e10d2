// Builds the npm package from once.ts, and writes it to the current directory. It downloads TypeScript.
// Node.js does not strip types inside node_modules, so the package has JavaScript and declarations.

import { execSync } from "node:child_process";
import { copyFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { VERSION } from "./once.ts";

const FILES = ["once.ts", "../../../LICENSE", "README.md", "tsconfig.json"];
const ARCHIVE = `retryscope-once-${VERSION}.tgz`;

// The build runs in a temporary folder, so that it leaves nothing in the clone.
const folder = mkdtempSync(path.join(tmpdir(), "retryscope-once-"));
try {
  for (const file of FILES) copyFileSync(path.join(import.meta.dirname, file), path.join(folder, path.basename(file)));
  const manifest = JSON.parse(readFileSync(path.join(import.meta.dirname, "package.json"), "utf8")) as object;
  writeFileSync(path.join(folder, "package.json"), JSON.stringify({ ...manifest, version: VERSION }, null, 2));

  const run = (command: string) => execSync(command, { cwd: folder, stdio: "inherit" });
  run("npm install --loglevel error --include dev --ignore-scripts --no-audit --no-fund");
  run("node node_modules/typescript/bin/tsc");
  run("npm pack --loglevel error");
  copyFileSync(path.join(folder, ARCHIVE), ARCHIVE);
} finally {
  rmSync(folder, { recursive: true });
}
