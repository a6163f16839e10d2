"""Checks that the guard withholds the repeat of every generated result on which an official SDK throws.

Usage: schemas.py PROGRAM SCRATCH_FOLDER PAGE [SEED SCALE]
The Python SDK makes each call twice through the guard, and the server counts the effects. The guard does not know its
client's SDK, so both major versions of the TypeScript SDK call the server directly.
With a seed, the table is not compared with the page.
"""

import asyncio
import contextlib
import json
import os
import subprocess
import sys
import tempfile
import warnings
from collections import Counter
from pathlib import Path

from mcp import ClientSession, StdioServerParameters
from mcp.client.stdio import stdio_client
from mcp.types import PaginatedRequestParams
from schema_cases import Tool, generate

HERE = Path(__file__).parent
PROGRAM, SCRATCH, PAGE = sys.argv[1], Path(tempfile.mkdtemp(dir=sys.argv[2])), Path(sys.argv[3])
SEED, SCALE = map(int, sys.argv[4:] or [1, 1])
TOOLS_FILE = SCRATCH / "tools.json"


def server(effects: str) -> list[str]:
    return [sys.executable, str(HERE / "schema_server.py"), str(TOOLS_FILE), str(SCRATCH / effects)]


def typescript_throws(version: int) -> set[str]:
    """Leaves out the calls that the SDK refused to send."""
    effects = f"typescript-{version}"
    command = ["node", str(HERE / "schema_client.mjs"), str(version), str(TOOLS_FILE), *server(effects)]
    throws = subprocess.check_output(command, text=True).splitlines()
    return set(throws) & set((SCRATCH / effects).read_text().splitlines())


async def python_throws(tools: dict[str, Tool]) -> set[str]:
    arguments = ["guard", "--journal", str(SCRATCH / "journal.db"), "--", *server("guarded")]
    guard = StdioServerParameters(command=PROGRAM, args=arguments, env=dict(os.environ))
    throws = set()
    with open(SCRATCH / "guard.log", "w") as log:  # noqa: ASYNC230 - nothing else runs yet
        async with stdio_client(guard, errlog=log) as streams, ClientSession(*streams) as session:
            await session.initialize()
            for name, tool in tools.items():
                await session.list_tools(params=PaginatedRequestParams(cursor=name))
                for number in range(len(tool.results)):
                    if await call_and_repeat(session, name, number):
                        throws.add(f"{name} {number}")
    return throws


async def call_and_repeat(session: ClientSession, name: str, number: int) -> bool:
    """Returns whether the SDK threw on the server's result."""
    effects = SCRATCH / "guarded"
    size_before = effects.stat().st_size
    has_thrown = False
    try:
        await session.call_tool(name, {"number": number})
        if effects.stat().st_size == size_before:
            # The guard has warned about the unknown outcome of this tool's previous call.
            await session.call_tool(name, {"number": number})
    except Exception:  # noqa: BLE001 - any exception of the SDK counts
        has_thrown = True
    if effects.stat().st_size == size_before:
        sys.exit(f"Call {number} of {name} did not reach the server.")

    with contextlib.suppress(Exception):
        await session.call_tool(name, {"number": number})
    return has_thrown


def main() -> None:
    # Python warns about patterns such as [[:alpha:]].
    warnings.simplefilter("ignore", FutureWarning)
    listed = [(group, tool) for group, tools in generate(SEED, SCALE).items() for tool in tools]
    tools = {f"save_{number}": tool for number, (_, tool) in enumerate(listed)}
    TOOLS_FILE.write_text(json.dumps({name: tool._asdict() for name, tool in tools.items()}))
    (SCRATCH / "guarded").touch()

    throws = typescript_throws(1) | asyncio.run(python_throws(tools))
    only_version_2 = typescript_throws(2) - throws
    if not only_version_2:
        sys.exit("No result tests a rule that only version 2 of the TypeScript SDK has.")
    throws |= only_version_2
    effects = Counter((SCRATCH / "guarded").read_text().splitlines())

    problems = []
    counts: dict[str, Counter[str]] = {group: Counter() for group, _ in listed}
    for name, (group, tool) in zip(tools, listed, strict=True):
        for number, result in enumerate(tool.results):
            has_thrown, was_repeated = f"{name} {number}" in throws, effects[f"{name} {number}"] > 1
            counts[group]["throws" if has_thrown else "accepted"] += 1
            if has_thrown and was_repeated:
                counts[group]["silent"] += 1
                problems.append(f"Silent repeat: {json.dumps(result)} under {json.dumps(tool.schema)}")
            elif not has_thrown and not was_repeated:
                counts[group]["needless"] += 1
                if os.environ.get("SHOW_NEEDLESS"):
                    print(f"Needless warning: {json.dumps(result)} under {json.dumps(tool.schema)}")

    for group, count in counts.items():
        row = f"| {group} | {count['throws']} | {count['silent']} | {count['accepted']} | {count['needless']} |"
        print(row)
        if not sys.argv[4:] and row not in PAGE.read_text():
            problems.append(f"{PAGE} lacks the row {row}")
    if problems:
        sys.exit("\n".join(problems))


main()
