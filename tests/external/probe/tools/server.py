"""An order tool on the official Python SDK. Appends the key of each effect to LEDGER.

Usage: server.py correct|defective http|stdio LEDGER
Over HTTP, it prints its port. The defective server stores a key only after the effect.
"""

import asyncio
import socket
import sys
from pathlib import Path

import uvicorn
from mcp.server.mcpserver import MCPServer
from mcp.server.mcpserver.exceptions import ToolError

HANDLER_SECONDS = 0.03
quality, transport, ledger = sys.argv[1:]
server = MCPServer("shop", log_level="CRITICAL")
orders: list[str] = []
calls: dict[str, tuple[str, asyncio.Task[str]]] = {}


async def place(item: str, key: str) -> str:
    await asyncio.sleep(HANDLER_SECONDS)
    orders.append(item)
    with Path(ledger).open("a") as file:  # noqa: ASYNC230 - the order and its line are one step
        print(key, file=file)
    return f"created order {len(orders)}"


@server.tool()
async def create_order(item: str, idempotency_key: str) -> str:
    if idempotency_key not in calls:
        task = asyncio.create_task(place(item, idempotency_key))
        if quality == "defective":
            await asyncio.shield(task)
        calls[idempotency_key] = item, task
    first_item, task = calls[idempotency_key]
    if item != first_item:
        raise ToolError("this key was used with other arguments")
    # A cancelled call must not cancel the work that other calls have joined.
    return await asyncio.shield(task)


@server.tool()
async def count_orders() -> int:
    return len(orders)


if transport == "stdio":
    server.run()
else:
    listener = socket.create_server(("127.0.0.1", 0))
    print(listener.getsockname()[1], flush=True)
    uvicorn.Server(uvicorn.Config(server.streamable_http_app(), log_level="critical")).run([listener])
