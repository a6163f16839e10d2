"""An MCP server that returns prepared results. It uses no SDK, because an SDK would refuse to send the invalid ones.

Usage: schema_server.py TOOLS_FILE EFFECTS_FILE
Each tool has its own page of the list, because one schema that the TypeScript SDK cannot compile fails its whole page.
"""

import json
import sys
from pathlib import Path
from typing import Any

TOOLS = json.loads(Path(sys.argv[1]).read_text())


def respond(method: str, params: dict[str, Any]) -> dict[str, Any]:
    if method == "initialize":
        server = {"name": "schemas", "version": "1"}
        return {"result": {"protocolVersion": "2025-11-25", "capabilities": {"tools": {}}, "serverInfo": server}}
    if method == "tools/list":
        tool = {"name": params["cursor"], "inputSchema": {"type": "object"}}
        if schema := TOOLS[params["cursor"]]["schema"]:
            tool["outputSchema"] = schema
        return {"result": {"tools": [tool]}}
    if method == "tools/call":
        name, number = params["name"], params["arguments"]["number"]
        with open(sys.argv[2], "a") as effects:
            print(name, number, file=effects)
        return {"result": TOOLS[name]["results"][number]}
    return {"error": {"code": -32601, "message": "Method not found"}}


for request in map(json.loads, sys.stdin):
    if "id" in request:
        response = respond(request["method"], request.get("params", {}))
        print(json.dumps({"jsonrpc": "2.0", "id": request["id"], **response}), flush=True)
