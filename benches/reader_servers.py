"""Servers on loopback that fail in known ways, for reader_accuracy.py."""

import contextlib
import json
import os
import signal
import socket
import struct
import subprocess
import sys
import threading
import time
from collections.abc import Callable
from dataclasses import dataclass
from functools import partial
from http import HTTPStatus
from pathlib import Path
from typing import Literal

Truth = Literal["lost", "ordinary", "success", "stored"]
Handler = Callable[[socket.socket], None]

HOST = "127.0.0.1"
# A connection fails once the client has sent this word.
TRIGGER = "tea_order"
# A client without a timeout of its own sees a closed connection after this time.
HANG_SECONDS = 6
STORED_FAILURES = ("gateway timeout", "Connection reset by peer", "SMTP connection timed out", "card declined")
GRPC_SERVER = """
import grpc, sys
from concurrent.futures import ThreadPoolExecutor
def pay(request, context):
    code = getattr(grpc.StatusCode, request.decode(), None)
    return context.abort(code, "the order was not accepted") if code else b"paid"
server = grpc.server(ThreadPoolExecutor(4))
handlers = {"Pay": grpc.unary_unary_rpc_method_handler(pay)}
server.add_generic_rpc_handlers([grpc.method_handlers_generic_handler("Shop", handlers)])
server.add_insecure_port(f"127.0.0.1:{sys.argv[1]}")
server.start()
server.wait_for_termination()
"""


@dataclass(frozen=True)
class Case:
    name: str
    truth: Truth
    port: int
    statement: str = ""

    @property
    def seconds(self) -> int:
        """The client's timeout. On a busy machine, a short one would also expire in the other cases."""
        return 3 if self.name in ("hang", "stall") else 60


def listen(handler: Handler) -> int:
    server = socket.create_server((HOST, 0))

    def handle(connection: socket.socket) -> None:
        with connection, contextlib.suppress(OSError):
            handler(connection)

    def accept() -> None:
        while True:
            threading.Thread(target=handle, args=(server.accept()[0],), daemon=True).start()

    threading.Thread(target=accept, daemon=True).start()
    return int(server.getsockname()[1])


def break_connection(connection: socket.socket, fault: str) -> None:
    if fault in ("hang", "stall"):
        time.sleep(HANG_SECONDS)
    elif fault == "reset":
        connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))


def serve_http(fault: str, connection: socket.socket) -> None:
    with connection.makefile("rb") as request:
        headers = list(iter(lambda: request.readline().strip().lower(), b""))
        request.read(sum(int(line[15:]) for line in headers if line.startswith(b"content-length:")))
    if fault.isdigit():
        status = HTTPStatus(int(fault))
        body = json.dumps({"id": "ch_1"} if status < 300 else {"error": {"message": "Something went wrong"}})
        head = f"HTTP/1.1 {status.value} {status.phrase}\r\nContent-Type: application/json\r\nConnection: close"
        connection.sendall(f"{head}\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode())
    elif fault in ("short", "stall"):
        connection.sendall(b'HTTP/1.1 200 OK\r\nContent-Length: 99\r\n\r\n{"id":')
    elif fault == "short-chunk":
        connection.sendall(b'HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n6\r\n{"id":\r\n')
    break_connection(connection, fault)


def relay(port: int, fault: str, client: socket.socket) -> None:
    """Passes a connection on to `port` until the client sends the trigger."""

    def respond() -> None:
        with contextlib.suppress(OSError):
            while data := server.recv(65536):
                client.sendall(data)

    with socket.create_connection((HOST, port)) as server:
        threading.Thread(target=respond, daemon=True).start()
        while (data := client.recv(65536)) and TRIGGER.encode() not in data:
            server.sendall(data)
        break_connection(client, fault)


def serve_mongodb(connection: socket.socket) -> None:
    """Answers every message with one BSON document, which is both a handshake and the result of an insert."""
    numbers = {"ok": 1, "n": 1, "ismaster": 1, "maxWireVersion": 21}
    fields = b"".join(b"\x10" + name.encode() + b"\0" + struct.pack("<i", value) for name, value in numbers.items())
    document = struct.pack("<i", len(fields) + 5) + fields + b"\0"
    while header := connection.recv(16, socket.MSG_WAITALL):
        length, request, _, operation = struct.unpack("<4i", header)
        connection.recv(length - 16, socket.MSG_WAITALL)
        # OP_QUERY gets OP_REPLY, and OP_MSG gets OP_MSG.
        operation, prefix = (1, struct.pack("<iqii", 0, 0, 0, 1)) if operation == 2004 else (operation, bytes(5))
        body = prefix + document
        connection.sendall(struct.pack("<4i", len(body) + 16, 0, request, operation) + body)


def start(stack: contextlib.ExitStack, command: list[str], user: str | None = None) -> int:
    """Starts a server whose last argument is its port, and waits for it."""
    with socket.create_server((HOST, 0)) as reserved:
        port = int(reserved.getsockname()[1])
    quiet = subprocess.DEVNULL
    process = stack.enter_context(subprocess.Popen([*command, str(port)], user=user, stdout=quiet, stderr=quiet))
    # After SIGTERM, PostgreSQL would wait for its clients. In a shell's background job, Python ignores SIGINT.
    stack.callback(process.send_signal, signal.SIGINT if command[0] == "postgres" else signal.SIGTERM)
    while process.poll() is None:
        with contextlib.suppress(OSError), socket.create_connection((HOST, port)):
            return port
        time.sleep(0.2)
    sys.exit(f"{command[0]} did not start")


def start_postgres(stack: contextlib.ExitStack, folder: Path) -> int:
    # PostgreSQL refuses to run as root.
    user = "nobody" if os.geteuid() == 0 else None
    folder.chmod(0o777)
    data = str(folder / "postgres")
    command = ["initdb", "--no-sync", "--auth=trust", "--username=postgres", data]
    subprocess.run(command, user=user, cwd=folder, check=True, capture_output=True)
    return start(stack, ["postgres", "-D", data, "-h", HOST, "-k", data, "-p"], user)


def sql_cases(port: int) -> list[Case]:
    errors = ["SELEC 1", "SELECT * FROM orders", "SELECT timeout", "SELECT total(1, 502, 3, 4)", "SELECT 1 +"]
    rows = " UNION ALL ".join(f"SELECT {n} AS id, '{text}' AS error" for n, text in enumerate(STORED_FAILURES))
    stored = [rows, *(f"SELECT '{text}' AS error" for text in STORED_FAILURES)]
    return [
        *(Case("error", "ordinary", port, statement) for statement in errors),
        Case("row", "success", port, "SELECT 7 AS id, 500 AS amount, 30 AS timeout"),
        *(Case("stored", "stored", port, statement) for statement in stored),
    ]


def start_services(stack: contextlib.ExitStack, folder: Path) -> dict[str, list[Case]]:
    # A bound socket that does not listen refuses connections.
    closed = stack.enter_context(socket.socket())
    closed.bind((HOST, 0))

    def transport_cases(port: int, statement: str) -> list[Case]:
        lost = [Case(it, "lost", listen(partial(relay, port, it)), statement) for it in ("hang", "reset", "close")]
        return [*lost, Case("refused", "ordinary", closed.getsockname()[1], statement)]

    def http_cases(truth: Truth, faults: str) -> list[Case]:
        return [Case(fault, truth, listen(partial(serve_http, fault))) for fault in faults.split()]

    postgres = start_postgres(stack, folder)
    redis = start(stack, ["redis-server", "--save", "", "--dir", str(folder), "--bind", HOST, "--port"])
    grpc = start(stack, [sys.executable, "-c", GRPC_SERVER])
    mongodb = listen(serve_mongodb)
    return {
        "http": [
            *http_cases("lost", "hang stall reset close short short-chunk 500 502 503 504"),
            *http_cases("ordinary", "400 401 403 404 409 422 429"),
            *http_cases("success", "201"),
            Case("refused", "ordinary", closed.getsockname()[1]),
        ],
        "postgres": [
            *transport_cases(postgres, f"SELECT '{TRIGGER}'"),
            Case("statement", "lost", postgres, "SET statement_timeout = 100; SELECT pg_sleep(9)"),
            Case("terminated", "lost", postgres, "SELECT pg_terminate_backend(pg_backend_pid())"),
            *sql_cases(postgres),
        ],
        "sqlite": sql_cases(0),
        "redis": [
            *transport_cases(redis, f"INCR|{TRIGGER}"),
            *(Case("error", "ordinary", redis, it) for it in ("INCRBY|a|b", "BLPOP|a|-1", "SETT|a", "RENAME|x|y")),
            Case("set", "success", redis, "SET|a|1"),
            *(Case("stored", "stored", redis, f"ECHO|{text}") for text in STORED_FAILURES),
        ],
        "grpc": [
            *transport_cases(grpc, TRIGGER),
            *(Case(code, "lost", grpc, code) for code in ("INTERNAL", "UNAVAILABLE", "UNKNOWN")),
            *(Case(code, "ordinary", grpc, code) for code in ("INVALID_ARGUMENT", "NOT_FOUND", "PERMISSION_DENIED")),
            Case("paid", "success", grpc, "pay"),
        ],
        "mongodb": [*transport_cases(mongodb, TRIGGER), Case("insert", "success", mongodb, "pay")],
    }
