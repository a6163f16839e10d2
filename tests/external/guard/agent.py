"""A scripted agent on the official Python SDK, which speaks MCP 2026-07-28.

Each line of standard input is an order: {id, session} and one of {connect, answer}, {close} or
{tool, arguments, timeoutMs}.
Orders run concurrently, and each gets one line of output: {id, status, text}.
"""

import asyncio
import json
import os
import sys
from typing import Any

from mcp import Client, MCPError, StdioServerParameters
from mcp.types import ElicitResult

clients: dict[str, Client] = {}
closers: dict[str, asyncio.Queue[int]] = {}


def reply(order_id: int, **fields: str) -> None:
    print(json.dumps({"id": order_id, **fields}), flush=True)


async def serve_session(order: dict[str, Any]) -> None:
    """The SDK must close a client in the task that opened it."""
    command, *args = order["connect"]
    closer = closers[order["session"]] = asyncio.Queue()

    async def answer(*_: object) -> ElicitResult:
        return ElicitResult(action="accept", content={"outcome": order["answer"]})

    server = StdioServerParameters(command=command, args=args, env=dict(os.environ))
    async with Client(server, elicitation_callback=answer if order["answer"] else None) as client:
        await client.list_tools()
        clients[order["session"]] = client
        reply(order["id"])
        close_id = await closer.get()
    reply(close_id)


async def run(order: dict[str, Any]) -> None:
    if "connect" in order:
        await serve_session(order)
    elif "close" in order:
        closers[order["session"]].put_nowait(order["id"])
    else:
        client = clients[order["session"]]
        seconds = order["timeoutMs"] / 1000
        try:
            result = await client.call_tool(order["tool"], order["arguments"], read_timeout_seconds=seconds)
            reply(order["id"], status="error" if result.is_error else "ok", text=result.content[0].text)
        except MCPError as error:
            reply(order["id"], status="no result", text=str(error))


async def main() -> None:
    tasks = []
    while line := await asyncio.to_thread(sys.stdin.readline):
        tasks.append(asyncio.create_task(run(json.loads(line))))
    await asyncio.gather(*tasks)


asyncio.run(main())
