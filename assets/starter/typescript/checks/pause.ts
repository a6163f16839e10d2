// Loaded before agent.ts, to pause it before one write to a file or to SQLite. This makes a rare race certain.
//
// Before write number PAUSE_AT_WRITE, it creates the file PAUSE_FILE, and waits until the check has deleted that file.

import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { DatabaseSync, type StatementSync } from "node:sqlite";

const PAUSE_FILE = process.env.PAUSE_FILE ?? "";
const SQL_WRITE = /\b(BEGIN|INSERT|REPLACE|UPDATE)\b/i;
const FILE_WRITES = ["appendFile", "link", "rename", "writeFile"];
let writes = 0;

function beforeWrite(): void {
  if (++writes !== Number(process.env.PAUSE_AT_WRITE)) return;
  fs.writeFileSync(PAUSE_FILE, "");
  while (fs.existsSync(PAUSE_FILE)) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 20);
}

/** Makes each named method call `beforeWrite` first, if `isWrite` holds for its arguments and its object. */
function watch<T extends object>(target: T, names: string[], isWrite: (args: unknown[], self: T) => boolean): void {
  for (const name of names) {
    const apply = (method: () => unknown, self: T, args: unknown[]): unknown => {
      if (isWrite(args, self)) beforeWrite();
      return Reflect.apply(method, self, args);
    };
    Reflect.set(target, name, new Proxy(Reflect.get(target, name) as () => unknown, { apply }));
  }
}

/** A pause inside a transaction would only block the other worker. */
function isSqlWrite(sql: unknown, db: DatabaseSync): boolean {
  return SQL_WRITE.test(String(sql)) && !db.isTransaction;
}

const opensForWriting = ([, flags]: unknown[]): boolean => typeof flags === "string" && /[wa+]/.test(flags);
watch(fs, FILE_WRITES.flatMap((name) => [name, `${name}Sync`]), () => true);
watch(fs, ["open", "openSync"], opensForWriting);
watch(fs.promises, FILE_WRITES, () => true);
watch(fs.promises, ["open"], opensForWriting);
syncBuiltinESMExports();

watch(DatabaseSync.prototype, ["exec"], ([sql], db) => isSqlWrite(sql, db));
const prepare = Reflect.get(DatabaseSync.prototype, "prepare");
DatabaseSync.prototype.prepare = function (this: DatabaseSync, ...args): StatementSync {
  const statement = prepare.apply(this, args);
  watch(statement, ["all", "get", "run"], () => isSqlWrite(args[0], this));
  return statement;
};
