// An order service behind express-idempotency with default settings. Prints its port.
const { setTimeout: sleep } = require("node:timers/promises");
const express = require("express");
const { getSharedIdempotencyService, idempotency } = require("express-idempotency");
const { Database } = require("node-sqlite3-wasm");

const HANDLER_MS = 30;
const db = new Database(process.env.DATABASE);
db.exec("pragma synchronous = off");

/** @type {import("express").RequestHandler} */
async function create(request, response, next) {
  const service = getSharedIdempotencyService();
  if (service.isHit(request)) return;
  await sleep(HANDLER_MS);
  const { item } = request.body;
  if (item === "boom") {
    // The package requires handlers to report their failures, which releases the key.
    await service.reportError(request);
    next(new Error("the handler failed"));
    return;
  }
  const key = request.get("Idempotency-Key") ?? null;
  const id = db.run("insert into orders (key, item) values (?, ?)", [key, item]).lastInsertRowid;
  response.status(201).location(`/orders/${id}`).json({ id, item });
}

const app = express();
app.get("/orders", (request, response) => response.json(db.get("select count(*) as count from orders")));
app.post(["/orders", "/refunds"], express.json(), idempotency(), create);
const server = app.listen(0, "127.0.0.1", () => console.log(String(server.address().port)));
