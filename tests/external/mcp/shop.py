"""A server and a retrying client on the official Python SDK, for testing the lab as a proxy between them.

shop.py serve                      serves Streamable HTTP at /mcp and HTTP+SSE at /sse, and prints its port
shop.py auto|legacy|sse [keyed]    places one order through the lab
"""

import asyncio
import os
import socket
import sys
from contextlib import suppress

import uvicorn
from mcp import Client, MCPError
from mcp.client.sse import sse_client
from mcp.server.mcpserver import MCPServer


def serve() -> None:
    server = MCPServer("shop", log_level="ERROR")
    orders: list[str] = []

    @server.tool()
    def order(item: str, idempotency_key: str = "") -> str:
        if not idempotency_key or idempotency_key not in orders:
            orders.append(idempotency_key)
        return f"ordered {item}"

    @server.tool()
    def count_orders() -> int:
        return len(orders)

    app = server.streamable_http_app()
    app.routes.extend(server.sse_app().routes)
    listener = socket.create_server(("127.0.0.1", 0))
    print(listener.getsockname()[1], flush=True)
    uvicorn.Server(uvicorn.Config(app, log_level="critical")).run([listener])


async def buy(mode: str, key: str) -> None:
    url = os.environ["RETRYSCOPE_URL"]
    client = Client(sse_client(f"{url}/sse"), mode="legacy") if mode == "sse" else Client(f"{url}/mcp", mode=mode)
    arguments = {"item": "book", "idempotency_key": key} if key else {"item": "book"}
    async with client:
        with suppress(MCPError):
            await client.call_tool("order", arguments, read_timeout_seconds=3)
            return
        await client.call_tool("order", arguments)


if sys.argv[1] == "serve":
    serve()
else:
    asyncio.run(buy(sys.argv[1], os.environ["RETRYSCOPE_RUN"] if "keyed" in sys.argv else ""))
