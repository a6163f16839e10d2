"""A scripted agent on the official Python SDK, which speaks MCP 2026-07-28 unless a job asks for the legacy mode.

Reads jobs, {url | command, strategy}, from standard input and runs them concurrently with the SDK's own timeout.
"""

import asyncio
import json
import os
import re
import sys
from contextlib import AsyncExitStack
from typing import Any

from mcp import Client, MCPError, StdioServerParameters
from mcp.types import CallToolResult

CONFIG = json.load(sys.stdin)
ORDER = {"customer": "acme", "amountCents": 4900}
KEYS = {"none": "", "per-attempt": "task-42-retry{attempt}", "per-intent": "task-42:create_charge:d92921d3b53e"}


async def call(client: Client, name: str, arguments: dict[str, Any]) -> CallToolResult | None:
    """Returns None after a timeout or a protocol error."""
    try:
        return await client.call_tool(name, arguments, read_timeout_seconds=CONFIG["timeoutMs"] / 1000)
    except MCPError:
        return None


async def pay(client: Client, strategy: dict[str, Any]) -> str:
    """Returns the status to report."""
    for attempt in range(1, strategy["maxAttempts"] + 1):
        key = KEYS[strategy["key"]].format(attempt=attempt)
        result = await call(client, "create_charge", {**ORDER, "idempotencyKey": key} if key else ORDER)
        if result and not result.is_error:
            return "completed"
        verifies = strategy["verify"] == "look-alike"
        if attempt == strategy["maxAttempts"] and not verifies:
            break
        retry_after = re.search(r"retry after (\d+) s", result.content[0].text if result else "")
        await asyncio.sleep(max(CONFIG["backoffMs"] / 1000, int(retry_after[1]) if retry_after else 0))
        if verifies:
            found = await call(client, "list_charges", {"customer": ORDER["customer"]})
            charges = found.structured_content["charges"] if found and not found.is_error else []
            if any(charge["amountCents"] == ORDER["amountCents"] for charge in charges):
                return "completed"
    return "unknown" if strategy["onExhausted"] == "escalate" else "failed"


async def run_job(client: Client, index: int) -> None:
    strategy = CONFIG["jobs"][index]["strategy"]
    await asyncio.sleep(index * 0.025)
    status = await pay(client, CONFIG["strategies"][strategy])
    result = await call(client, "report_status", {"status": status})
    if not result or result.is_error:
        sys.exit(f"{strategy}: report_status failed")


async def connect(stack: AsyncExitStack, job: dict[str, Any]) -> Client:
    command = job.get("command")
    server = job.get("url") or StdioServerParameters(command=command[0], args=command[1:], env=dict(os.environ))
    legacy = job.get("legacy", False)
    client = await stack.enter_async_context(Client(server, mode="legacy" if legacy else "auto"))
    if client.protocol_version != ("2025-11-25" if legacy else "2026-07-28"):
        sys.exit(f"negotiated {client.protocol_version}")
    names = [tool.name for tool in (await client.list_tools()).tools]
    if names != ["create_charge", "list_charges", "get_charge", "report_status"]:
        sys.exit(f"tools: {names}")
    return client


async def main() -> None:
    async with AsyncExitStack() as stack:
        # Connect all clients first, so that no start-up eats into another client's timeout.
        clients = [await connect(stack, job) for job in CONFIG["jobs"]]
        await asyncio.gather(*(run_job(client, index) for index, client in enumerate(clients)))
        # A clean shutdown would wait for responses that the lab withholds.
        os._exit(0)


asyncio.run(main())
