"""A stand-in for Stripe's PaymentIntents on loopback, with a ledger of its own.

As Stripe documents, it stores the first result of each key once execution has begun, also a decline or a 500, and
replays it with a header. It stores no 401, 409 or 429, and refuses a known key with other parameters.
"""

import json
import threading
from contextlib import contextmanager, suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import parse_qsl

DECLINE = {"type": "card_error", "code": "card_declined", "decline_code": "stolen_card", "message": "Declined."}


def error(status, kind, code=None):
    return status, {"error": {"type": kind, "code": code, "message": code or kind}}


class Stripe:
    """The card decides the result: pm_declined, pm_broken (500), pm_processing, or any other, which is charged."""

    def __init__(self):
        self.url = ""
        # One per coming POST: "lost request", "lost response", "held" until `release`, a status, or None.
        self.faults = []
        self.keys = []  # The key of each POST.
        self.charges = []  # The card of each charge.
        self.intents = {}
        self.read_status = 200
        self.parameters = {}
        self.results = {}

    def post(self, key, parameters):
        """Returns the status, the body and whether it is a replay, or None to close the connection."""
        self.keys.append(key)
        fault = self.faults.pop(0) if self.faults else None
        if fault == "lost request":
            return None
        if isinstance(fault, int):
            return *error(fault, "invalid_request_error"), False

        if key not in self.parameters:
            self.parameters[key] = parameters
            if fault == "held":
                return None
            response = *self.execute(key), False
        elif parameters != self.parameters[key]:
            response = *error(400, "idempotency_error"), False
        elif key not in self.results:
            response = *error(409, "invalid_request_error", "idempotency_key_in_use"), False
        else:
            response = *self.results[key], True
        return None if fault == "lost response" else response

    def execute(self, key):
        card, id = self.parameters[key]["payment_method"], f"pi_{len(self.intents) + 1}"
        intent = {"object": "payment_intent", "id": id, "client_secret": f"{id}_secret", "payment_method": card}
        self.intents[id] = intent | {"status": "processing"}
        if card == "pm_broken":
            self.results[key] = error(500, "api_error")
        elif card == "pm_declined":
            self.results[key] = 402, {"error": DECLINE | {"payment_intent": self.decline(id)}}
        else:
            self.results[key] = 200, self.intents[id] if card == "pm_processing" else self.charge(id)
        return self.results[key]

    def release(self):
        for key in self.parameters.keys() - self.results.keys():
            self.execute(key)

    def charge(self, id):
        self.charges.append(self.intents[id]["payment_method"])
        self.intents[id] = self.intents[id] | {"status": "succeeded"}
        return self.intents[id]

    def decline(self, id):
        self.intents[id] = self.intents[id] | {"status": "requires_payment_method", "last_payment_error": DECLINE}
        return self.intents[id]

    def get(self, id):
        return (200, self.intents[id]) if self.read_status == 200 else error(self.read_status, "invalid_request_error")


@contextmanager
def stand_in():
    stripe, lock = Stripe(), threading.Lock()

    class Handler(BaseHTTPRequestHandler):
        protocol_version = "HTTP/1.1"  # Connections stay open, as at Stripe.

        def do_POST(self):
            parameters = dict(parse_qsl(self.rfile.read(int(self.headers["Content-Length"])).decode()))
            with lock:
                response = stripe.post(self.headers["Idempotency-Key"], parameters)
            if response:
                self.respond(*response)
            else:
                self.close_connection = True

        def do_GET(self):
            self.respond(*stripe.get(self.path.rpartition("/")[2]))

        def respond(self, status, body, is_replay=False):
            data = json.dumps(body).encode()
            self.send_response(status)
            self.send_header("Content-Length", str(len(data)))
            if is_replay:
                self.send_header("idempotent-replayed", "true")
            with suppress(ConnectionError):
                self.end_headers()
                self.wfile.write(data)

    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, args=(0.05,)).start()
        stripe.url = f"http://127.0.0.1:{server.server_port}"
        try:
            yield stripe
        finally:
            server.shutdown()
