// A payment API with scripted responses. Unlike the lab, it can reject a charge, and it keeps each request's body.

import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";

// In place of a status: the stub closes the connection, or keeps it open until the client has gone.
export const NO_RESPONSE = 0;
export const HOLD = -1;

export type Stub = { url: string; bodies: string[] };

/** Responds to charges with `statuses` in order, and then repeats the last one. A lookup finds no charge. */
export async function withStub<T>(statuses: number[], use: (stub: Stub) => Promise<T>): Promise<T> {
  const bodies: string[] = [];
  const server = createServer((request, response) => {
    const respond = (status: number, body: object): void => {
      response.writeHead(status, { "Content-Type": "application/json", Connection: "close" }).end(JSON.stringify(body));
    };
    let body = "";
    request.setEncoding("utf8").on("data", (text: string) => (body += text));
    request.on("end", () => {
      if (request.method !== "POST") return respond(200, { charges: [], count: 0 });
      if (!request.url?.startsWith("/charges")) return respond(200, {});
      bodies.push(body);
      const status = statuses[Math.min(bodies.length, statuses.length) - 1] ?? NO_RESPONSE;
      if (status === NO_RESPONSE) response.destroy();
      else if (status !== HOLD) respond(status, status < 300 ? { id: "ch_1" } : { error: "rejected" });
    });
  });

  await once(server.listen(0, "127.0.0.1"), "listening");
  try {
    return await use({ url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, bodies });
  } finally {
    server.close();
    server.closeAllConnections();
  }
}
