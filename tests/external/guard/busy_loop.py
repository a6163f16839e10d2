"""An asyncio timeout expires while the event loop is busy, so the Python SDK drops a reply that has already arrived.

Usage: busy_loop.py PROGRAM SCRATCH_FOLDER
"""

import asyncio
import contextlib
import os
import sys
import time
from pathlib import Path

from mcp import Client, StdioServerParameters

PROGRAM, SCRATCH = sys.argv[1], Path(sys.argv[2])
MAIL = {"to": "ada", "text": "Hello"}
# Long enough for the reply to pass the guard. If it takes longer, the cancellation is an ordinary Stop.
BUSY_S = 1


def block_while_the_server_replies(folder: Path) -> None:
    (folder / "hold").unlink()
    time.sleep(BUSY_S)


async def expire_after_the_reply(folder: Path, timeout: asyncio.Timeout) -> None:
    while not (folder / "effects").read_text():
        await asyncio.sleep(0.05)
    block_while_the_server_replies(folder)
    timeout.reschedule(0)


async def count_effects(name: str, guard: list[str]) -> int:
    """Sends one mail, and retries it after the timeout."""
    folder = SCRATCH / name
    folder.mkdir()
    for file in ("effects", "hold"):
        (folder / file).touch()

    command, *args = [*guard, "node", str(Path(__file__).with_name("server.mjs")), str(folder)]
    async with Client(StdioServerParameters(command=command, args=args, env=dict(os.environ))) as client:
        await client.list_tools()
        with contextlib.suppress(TimeoutError):
            async with asyncio.timeout(None) as timeout, asyncio.TaskGroup() as tasks:
                tasks.create_task(expire_after_the_reply(folder, timeout))
                await client.call_tool("send", MAIL)
                sys.exit("The SDK returned the reply, so nothing was tested.")
        await client.call_tool("send", MAIL)
    return len((folder / "effects").read_text().splitlines())


async def main() -> None:
    direct = await count_effects("busy-direct", [])
    guarded = await count_effects("busy-guarded", [PROGRAM, "guard", "--journal", str(SCRATCH / "busy.db"), "--"])
    if (direct, guarded) != (2, 1):
        sys.exit(f"After a dropped reply, there were {direct} effects without the guard and {guarded} with it.")
    print("The guard prevents the duplicate after a reply that the Python SDK has dropped")


asyncio.run(main())
