"""A payment API with scripted responses. Unlike the lab, it can reject a charge, and it keeps each request's body."""

import json
import threading
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from http.server import BaseHTTPRequestHandler
from socketserver import ThreadingTCPServer
from typing import NamedTuple

# In place of a status: the stub closes the connection, or keeps it open until the client has gone.
NO_RESPONSE = 0
HOLD = -1


class Stub(NamedTuple):
    url: str
    bodies: list[str]


@contextmanager
def open_stub(*statuses: int) -> Iterator[Stub]:
    """Responds to charges with `statuses` in order, and then repeats the last one. A lookup finds no charge."""
    bodies: list[str] = []

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            self.respond(200, {"charges": [], "count": 0})

        def do_POST(self) -> None:
            body = self.rfile.read(int(self.headers.get("Content-Length", 0))).decode(errors="replace")
            if not self.path.startswith("/charges"):
                self.respond(200, {})
                return
            bodies.append(body)
            status = statuses[min(len(bodies), len(statuses)) - 1]
            if status == HOLD:
                self.rfile.read()
            elif status != NO_RESPONSE:
                self.respond(status, {"id": "ch_1"} if status < 300 else {"error": "rejected"})

        def respond(self, status: int, body: object) -> None:
            data = json.dumps(body).encode()
            # Unlike send_response, this does not log the request.
            self.send_response_only(status)
            self.send_header("Content-Type", "application/json")
            self.send_header("Content-Length", str(len(data)))
            self.end_headers()
            self.wfile.write(data)

        def handle(self) -> None:
            with suppress(ConnectionError):
                super().handle()

    # HTTPServer would look up the host's name, which can take seconds.
    with ThreadingTCPServer(("127.0.0.1", 0), Handler) as server:
        server.daemon_threads = True
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        try:
            yield Stub(f"http://127.0.0.1:{server.server_address[1]}", bodies)
        finally:
            server.shutdown()
