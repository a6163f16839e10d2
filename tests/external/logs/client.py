"""A client with a timeout and retries, and a service that commits late: spans of both, by OpenTelemetry's own SDK.

Usage: client.py OUT. Needs requests, opentelemetry-sdk, opentelemetry-instrumentation-requests and
opentelemetry-exporter-otlp-proto-common. Speaks to 127.0.0.1 only.
"""

import base64
import json
import sqlite3
import sys
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import requests
from google.protobuf.json_format import MessageToDict
from opentelemetry import propagate
from opentelemetry.exporter.otlp.proto.common.trace_encoder import encode_spans
from opentelemetry.instrumentation.requests import RequestsInstrumentor
from opentelemetry.sdk.resources import Resource
from opentelemetry.sdk.trace import TracerProvider
from opentelemetry.sdk.trace.export import SimpleSpanProcessor
from opentelemetry.sdk.trace.export.in_memory_span_exporter import InMemorySpanExporter
from opentelemetry.trace import SpanKind

SPANS = InMemorySpanExporter()


def provider(name):
    made = TracerProvider(resource=Resource({"service.name": name}), shutdown_on_exit=False)
    made.add_span_processor(SimpleSpanProcessor(SPANS))
    return made


AGENT, SERVICE = provider("agent"), provider("payments")
DATABASE = sqlite3.connect(":memory:", check_same_thread=False)
DATABASE.execute("CREATE TABLE charges (customer TEXT, cents INTEGER)")
SERVED = threading.Semaphore(0)
LOCK = threading.Lock()


class Handler(BaseHTTPRequestHandler):
    calls = 0

    def do_POST(self):
        with LOCK:
            Handler.calls += 1
            late = Handler.calls == 1
        body = json.loads(self.rfile.read(int(self.headers["content-length"])))
        tracer, context = SERVICE.get_tracer("service"), propagate.extract(dict(self.headers.items()))
        said = {"http.request.method": "POST", "url.path": self.path, "http.route": "/charges"}
        with tracer.start_as_current_span("POST /charges", context, SpanKind.SERVER, said) as span:
            if late:
                time.sleep(0.9)
            store = {"db.system.name": "sqlite", "db.operation.name": "INSERT", "db.collection.name": "charges"}
            with tracer.start_as_current_span("INSERT charges", kind=SpanKind.CLIENT, attributes=store), LOCK:
                DATABASE.execute("INSERT INTO charges VALUES (?, ?)", (body["customer"], body["amountCents"]))
            span.set_attribute("http.response.status_code", 201)
            try:
                self.send_response(201)
                self.send_header("content-length", "0")
                self.end_headers()
            except OSError:
                pass  # The client has hung up.
        SERVED.release()

    def log_message(self, *_):
        pass


def tell_key(span, request):
    span.set_attribute("http.request.header.idempotency-key", [request.headers["Idempotency-Key"]])


def main(out):
    server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    url = f"http://127.0.0.1:{server.server_port}/charges"
    RequestsInstrumentor().instrument(tracer_provider=AGENT, request_hook=tell_key)
    charge = {"customer": "acme", "amountCents": 4900}
    with AGENT.get_tracer("agent").start_as_current_span("pay"):
        for attempt in (1, 2, 3):
            try:
                key = f"task-42-retry{attempt}"
                requests.post(url, json=charge, timeout=0.4, headers={"Idempotency-Key": key}).raise_for_status()
                break
            except requests.Timeout:
                time.sleep(0.1)
    for _ in range(2):
        assert SERVED.acquire(timeout=60)
    server.shutdown()
    form = MessageToDict(encode_spans(SPANS.get_finished_spans()))
    for resource in form["resourceSpans"]:
        for span in (span for scope in resource["scopeSpans"] for span in scope["spans"]):
            # OTLP has ids in hex, where Protocol Buffers' own JSON has base64; and kinds as numbers.
            for name in ("traceId", "spanId", "parentSpanId"):
                if name in span:
                    span[name] = base64.b64decode(span[name]).hex()
    with open(out, "w", encoding="utf-8") as file:
        json.dump(form, file, indent=1)
        file.write("\n")


main(sys.argv[1])
