"""Runs opencode and pydantic-ai with and without the guard, against a scripted model on loopback and server.mjs.

Usage: frameworks.py PROGRAM SCRATCH_FOLDER
"""

import asyncio
import json
import os
import subprocess
import sys
import tempfile
import threading
from collections.abc import Callable
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any, NamedTuple

from fastmcp.client.transports import StdioTransport
from pydantic_ai import Agent, UnexpectedModelBehavior
from pydantic_ai.mcp import MCPToolset
from pydantic_ai.models.openai import OpenAIChatModel
from pydantic_ai.providers.openai import OpenAIProvider

PROGRAM, SCRATCH = sys.argv[1], Path(sys.argv[2])
HERE = Path(__file__).parent
TIMEOUT_S = 20


class Script(NamedTuple):
    """The model sends each text, whatever the results are."""

    texts: list[str]
    # The effects of opencode without and with the guard, and then those of pydantic-ai.
    expected: list[str]
    # The server's error after the first effect.
    error: str = ""
    is_first_slow: bool = False


SCRIPTS = {
    "Eight deliberate calls": Script(["ping"] * 4 + ["a", "b", "a", "b"], ["8", "8", "8", "8"]),
    # The server also counts the call that ends in an error.
    "Ordinary error, corrected call": Script(["Helo", "Hello"], ["2", "2", "2", "2"], error="Unknown word"),
    "Ordinary error after the commit, identical retry": Script(
        ["Hello"] * 2, ["2", "1", "2", "1, run ends"], error="Receipt template not found"
    ),
    "Timeout, identical retry": Script(["Hello"] * 2, ["2", "1", "2", "1"], is_first_slow=True),
}


def start_model(script: Script, folder: Path) -> ThreadingHTTPServer:
    """An OpenAI-compatible endpoint, which counts the tool results in the conversation to find its place."""

    class Handler(BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            request = json.loads(self.rfile.read(int(self.headers["content-length"])))
            names = [tool["function"]["name"] for tool in request.get("tools", [])]
            name = next((name for name in names if name.endswith("send")), None)
            step = sum(message["role"] == "tool" for message in request["messages"])
            message: dict[str, Any] = {"role": "assistant", "content": "Finished."}
            if name and step < len(script.texts):
                function = {"name": name, "arguments": json.dumps({"to": "ada", "text": script.texts[step]})}
                call = {"index": 0, "id": f"call{step}", "type": "function", "function": function}
                message = {"role": "assistant", "content": None, "tool_calls": [call]}
            if step == 1 and script.is_first_slow:
                threading.Timer(2, (folder / "hold").unlink).start()
            self.reply(message, request.get("stream", False))

        def reply(self, message: dict[str, Any], is_stream: bool) -> None:
            reason = "tool_calls" if "tool_calls" in message else "stop"
            choice = {"index": 0, "delta" if is_stream else "message": message, "finish_reason": reason}
            kind = "chat.completion.chunk" if is_stream else "chat.completion"
            body = json.dumps({"id": "r", "object": kind, "created": 1, "model": "script", "choices": [choice]})
            self.send_response(200)
            self.send_header("content-type", "text/event-stream" if is_stream else "application/json")
            self.end_headers()
            self.wfile.write((f"data: {body}\n\ndata: [DONE]\n\n" if is_stream else body).encode())

        def log_message(self, *_: object) -> None:
            pass

    server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    return server


def opencode(url: str, command: list[str], folder: Path) -> bool:
    provider = {"npm": "@ai-sdk/openai-compatible", "options": {"baseURL": url}, "models": {"script": {}}}
    config = {
        "provider": {"local": provider},
        "enabled_providers": ["local"],
        "model": "local/script",
        "share": "disabled",
        # It would otherwise ask before a third identical call.
        "permission": {"doom_loop": "allow"},
        "mcp": {"mail": {"type": "local", "command": command, "timeout": TIMEOUT_S * 1000}},
    }
    (folder / "opencode.json").write_text(json.dumps(config))
    offline = {f"OPENCODE_DISABLE_{name}": "1" for name in ["AUTOUPDATE", "MODELS_FETCH", "DEFAULT_PLUGINS", "LSP_DOWNLOAD"]}
    environment = {"PATH": os.environ["PATH"], "HOME": str(folder), "npm_config_offline": "true", **offline}
    arguments = [str(HERE / "node_modules/.bin/opencode"), "run", "Send the mail."]
    done = subprocess.run(arguments, cwd=folder, env=environment, input=b"", capture_output=True, timeout=300, check=False)
    return b"Finished." in done.stdout


def pydantic_ai(url: str, command: list[str], _: Path) -> bool:
    async def run() -> bool:
        model = OpenAIChatModel("script", provider=OpenAIProvider(base_url=url, api_key="none"))
        tools = MCPToolset(StdioTransport(command[0], command[1:], keep_alive=False), read_timeout=TIMEOUT_S, init_timeout=60)
        try:
            return (await Agent(model, toolsets=[tools]).run("Send the mail.")).output == "Finished."
        except UnexpectedModelBehavior:
            return False

    return asyncio.run(run())


def cell(client: Callable[[str, list[str], Path], bool], script: Script, is_guarded: bool) -> str:
    """The number of effects, and whether the run reached the end of its script."""
    folder = Path(tempfile.mkdtemp(dir=SCRATCH))
    (folder / "effects").touch()
    if script.error:
        (folder / "fail").write_text(script.error)
    if script.is_first_slow:
        (folder / "hold").touch()
    guard = [PROGRAM, "guard", "--journal", str(folder / "guard.db"), "--"] if is_guarded else []
    model = start_model(script, folder)
    command = [*guard, "node", str(HERE / "server.mjs"), str(folder)]
    has_finished = client(f"http://127.0.0.1:{model.server_port}/v1", command, folder)
    model.shutdown()
    return f"{len((folder / 'effects').read_text().splitlines())}{'' if has_finished else ', run ends'}"


def main() -> None:
    failures = []
    for name, script in SCRIPTS.items():
        cells = [cell(client, script, is_guarded) for client in [opencode, pydantic_ai] for is_guarded in [False, True]]
        if cells != script.expected:
            failures.append(f"{name}: expected {script.expected}, found {cells}")
    if failures:
        sys.exit("\n".join(failures))
    print("opencode and pydantic-ai have the expected effects.")


main()
