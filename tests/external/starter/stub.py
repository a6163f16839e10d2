"""An API on loopback that gives scripted responses, and records every POST."""

import json
import threading
from contextlib import contextmanager, suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import NamedTuple
from urllib.parse import parse_qsl


class Request(NamedTuple):
    path: str
    key: str | None
    body: dict


@contextmanager
def stub(*script, headers=None):
    """Follows `script` in order, and repeats its last step. Yields the URL and the requests.

    A step is a status, a JSON body to send with status 200, None to close the connection, or a function that takes the
    request and returns one of those. Every response has `headers`.
    """
    requests = []

    class Handler(BaseHTTPRequestHandler):
        timeout = 60

        def do_POST(self):
            length = int(self.headers["Content-Length"])
            data = self.rfile.read(length)
            if len(data) < length:
                return  # The client was killed.
            is_form = "urlencoded" in self.headers.get("Content-Type", "")
            body = dict(parse_qsl(data.decode())) if is_form else json.loads(data)
            requests.append(request := Request(self.path, self.headers["Idempotency-Key"], body))
            step = script[min(len(requests), len(script)) - 1]
            step = step(request) if callable(step) else step
            with suppress(ConnectionError):
                if isinstance(step, dict):
                    self.respond(200, step)
                elif step:
                    self.respond(step)

        def do_GET(self):
            """A client that follows a redirect gets what looks like a success."""
            self.respond(200)

        def respond(self, status, body=None):
            self.send_response(status)
            self.send_header("Content-Type", "application/json")
            self.send_header("Location", "/login")
            if status == 429:
                self.send_header("Retry-After", "0")
            for name, value in (headers or {}).items():
                self.send_header(name, value)
            self.end_headers()
            if status != 204:
                default = {"id": 1} if status < 300 else {"statusCode": status, "message": "scripted error"}
                self.wfile.write(json.dumps(body or default).encode())

    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        server.daemon_threads = False  # Leaving the block waits for every request.
        threading.Thread(target=server.serve_forever, args=(0.05,)).start()
        try:
            yield f"http://127.0.0.1:{server.server_port}", requests
        finally:
            server.shutdown()
