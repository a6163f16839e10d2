"""An MCP server on stdio for the guide to the guard. It pretends to post messages to a chat, and counts them.

Its first post is slow. With --bad-gateway or --hide-cause, every post instead takes effect at once, and then
returns an error.
"""

import json
import sys
import time
from typing import Any

FIRST_POST_SECONDS = 4
TOOLS = [
    {
        "name": "post",
        "inputSchema": {"type": "object", "properties": {"release": {"type": "string"}, "text": {"type": "string"}}},
    },
    {"name": "count_posts", "inputSchema": {"type": "object"}, "annotations": {"readOnlyHint": True}},
]
posts: list[str] = []


def tool_result(text: str, is_error: bool = False) -> dict[str, Any]:
    return {"content": [{"type": "text", "text": text}], "isError": is_error}


def post(text: str) -> dict[str, Any]:
    posts.append(text)
    if "--bad-gateway" in sys.argv:
        return tool_result("502 Bad Gateway", is_error=True)
    if "--hide-cause" in sys.argv:
        return tool_result("Error executing tool post", is_error=True)
    if len(posts) == 1:
        time.sleep(FIRST_POST_SECONDS)
    return tool_result(f"Posted message {len(posts)}.")


def respond(method: str, params: dict[str, Any]) -> dict[str, Any]:
    if method == "initialize":
        server = {"name": "chat", "version": "1"}
        return {"result": {"protocolVersion": "2025-06-18", "capabilities": {"tools": {}}, "serverInfo": server}}
    if method == "tools/list":
        return {"result": {"tools": TOOLS}}
    if method == "tools/call" and params["name"] == "post":
        return {"result": post(params["arguments"]["text"])}
    if method == "tools/call" and params["name"] == "count_posts":
        return {"result": tool_result(str(len(posts)))}
    return {"error": {"code": -32601, "message": "Method not found"}}


def main() -> None:
    for line in sys.stdin:
        request = json.loads(line)
        # A notification has no id, and gets no response. A cancellation comes too late to undo a post.
        if "id" in request:
            response = respond(request["method"], request.get("params", {}))
            print(json.dumps({"jsonrpc": "2.0", "id": request["id"], **response}), flush=True)


if __name__ == "__main__":
    main()
