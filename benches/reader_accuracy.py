"""Measures how the guard reads the messages of real HTTP and database clients.

    python3 benches/reader_accuracy.py provoke NODE_FOLDER messages.json
    python3 benches/reader_accuracy.py measure PROGRAM messages.json [--part tuning] [--list]

`provoke` runs each client of reader_clients.toml against servers on loopback that time out, break the connection or
return an error, and saves what the client says. An exception gives two messages: with and without the name of its type.
It needs Linux, Python 3.11, Node, curl, wget, PostgreSQL and Redis, and these packages:

    pip install aiohttp boto3 grpcio httpx openai psycopg[binary] pymongo redis requests sqlalchemy stripe urllib3
    npm install --prefix NODE_FOLDER axios got ioredis node-fetch pg superagent

`measure` returns each message from a tool behind the guard, and then makes a reworded call. The clients are assigned to
the tuning part and the held-out part in turn, in the order of their names.
"""

import argparse
import contextlib
import json
import os
import re
import subprocess
import sys
import tempfile
import tomllib
from collections import Counter
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

from reader_servers import HOST, Case, start_services

Json = dict[str, Any]

CLIENTS: dict[str, Json] = tomllib.loads(Path(__file__).with_name("reader_clients.toml").read_text())
# Each driver prints a line for each case: whether it failed, and its messages.
PYTHON_DRIVER = """
import json, os, sys
SETUP
for case in json.loads(sys.argv[1]):
    globals().update(case)
    try:
        result = [False, [str(CALL)]]
    except Exception as error:
        result = [True, [str(error), f"{type(error).__name__}: {error}"]]
    print(json.dumps(result), flush=True)
os._exit(0)
"""
NODE_DRIVER = """
SETUP;
(async () => {
    for (const { url, port, ms, statement } of JSON.parse(process.argv[1])) {
        try {
            const value = await (CALL)
            console.log(JSON.stringify([false, [typeof value === 'string' ? value : JSON.stringify(value)]]))
        } catch (error) {
            console.log(JSON.stringify([true, [error.message, String(error)]]))
        }
    }
    process.exit(0)
})()
"""
LABELS = {
    "lost": "Timeouts, broken connections and 5xx responses",
    "ordinary": "Ordinary errors",
    "success": "Successes",
    "stored": "Successes that return a stored error",
}


def variables(case: Case) -> Json:
    url = f"http://{HOST}:{case.port}"
    return {
        "url": url,
        "port": case.port,
        "seconds": case.seconds,
        "ms": case.seconds * 1000,
        "statement": case.statement,
    }


def run_client(client: Json, cases: list[Case], node_folder: Path) -> Iterator[tuple[bool, list[str]]]:
    def run(command: list[str]) -> "subprocess.CompletedProcess[str]":
        # Without the user's proxies and credentials, every request stays on loopback.
        environment = {"PATH": os.environ["PATH"], "HOME": str(node_folder), "AWS_EC2_METADATA_DISABLED": "true"}
        return subprocess.run(command, cwd=node_folder, env=environment, capture_output=True, text=True, check=False)

    if client["language"] == "command":
        for case in cases:
            parts = [
                case.statement.split("|") if it == "{words}" else [it.format(**variables(case))]
                for it in client["call"].split()
            ]
            done = run([word for part in parts for word in part])
            yield done.returncode != 0, [(done.stderr or done.stdout) if done.returncode else done.stdout]
        return
    is_python = client["language"] == "python"
    program = (PYTHON_DRIVER if is_python else NODE_DRIVER).replace("SETUP", client.get("setup", ""))
    interpreter = [sys.executable, "-c"] if is_python else ["node", "-e"]
    done = run([*interpreter, program.replace("CALL", client["call"]), json.dumps([variables(case) for case in cases])])
    if done.returncode != 0:
        sys.exit(done.stderr)
    for line in done.stdout.splitlines():
        is_error, texts = json.loads(line)
        yield is_error, texts


def provoke(node_folder: Path) -> list[Json]:
    def collect(name: str) -> list[Json]:
        cases = services[CLIENTS[name]["service"]]
        # Messages that differ only in a port or a duration count once.
        distinct = {}
        for case, (is_error, texts) in zip(cases, run_client(CLIENTS[name], cases, node_folder), strict=True):
            if is_error != (case.truth in ("lost", "ordinary")):
                print(f"skipped: {name} did not end as expected in the case {case.name}", file=sys.stderr)
                continue
            for text in texts:
                message = {"client": name, "case": case.name, "truth": case.truth, "statement": case.statement}
                distinct[case.truth, re.sub(r"\d{4,}|0x\w+", "", text)] = {**message, "isError": is_error, "text": text}
        return list(distinct.values())

    with tempfile.TemporaryDirectory() as folder, contextlib.ExitStack() as stack, ThreadPoolExecutor(3) as pool:
        services = start_services(stack, Path(folder))
        return [message for messages in pool.map(collect, sorted(CLIENTS)) for message in messages]


def serve(messages: list[Json]) -> None:
    """An MCP server whose tool N returns message N."""
    for line in sys.stdin:
        request = json.loads(line)
        result: Json = {"tools": []}
        if request["method"] == "tools/call":
            message = messages[int(request["params"]["name"])]
            result = {"content": [{"type": "text", "text": message["text"]}], "isError": message["isError"]}
        print(json.dumps({"jsonrpc": "2.0", "id": request["id"], "result": result}), flush=True)


def judge(program: str, file: Path, messages: dict[int, Json]) -> dict[int, str]:
    """What the guard does after each message: `none`, `warning` or `person`."""
    with tempfile.TemporaryDirectory() as folder:
        guard = [program, "guard", "--journal", f"{folder}/guard.db"]
        command = [*guard, "--", sys.executable, __file__, "serve", "-", str(file)]
        pipe = subprocess.PIPE
        with subprocess.Popen(command, stdin=pipe, stdout=pipe, stderr=subprocess.DEVNULL, text=True) as process:

            def is_withheld(tool: int, note: str) -> bool:
                assert process.stdout
                params = {"name": str(tool), "arguments": {"statement": messages[tool]["statement"], "note": note}}
                request = {"jsonrpc": "2.0", "id": 1, "method": "tools/call", "params": params}
                print(json.dumps(request), file=process.stdin, flush=True)
                return "retryscope guard:" in process.stdout.readline()

            warned = {tool for tool in messages if is_withheld(tool, "first") or is_withheld(tool, "second")}
        listed = json.loads(subprocess.check_output([*guard, "list", "--format", "json"]))["calls"]
    unknown = {int(call["tool"]) for call in listed}
    return {tool: "person" if tool in unknown else "warning" if tool in warned else "none" for tool in messages}


def measure(program: str, file: Path, part: str, lists_mistakes: bool) -> None:
    clients = sorted(CLIENTS)[part == "held-out" :: 2]
    messages = {tool: it for tool, it in enumerate(json.loads(file.read_text())) if it["client"] in clients}
    actions = judge(program, file, messages)
    print(f"{part}: {', '.join(clients)}")
    for truth, label in LABELS.items():
        counts = Counter(actions[tool] for tool, message in messages.items() if message["truth"] == truth)
        print(f"{label}: {counts.total()}; need a person: {counts['person']}; one warning: {counts['warning']}")
    for tool, message in messages.items():
        if lists_mistakes and (actions[tool] == "none") == (message["truth"] == "lost"):
            print(actions[tool], message["truth"], message["client"], message["case"], repr(message["text"]))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("command", choices=["provoke", "measure", "serve"])
    parser.add_argument("path", type=Path, help="NODE_FOLDER or PROGRAM")
    parser.add_argument("messages", type=Path)
    parser.add_argument("--part", choices=["held-out", "tuning"], default="held-out")
    parser.add_argument("--list", action="store_true", help="list each message that is missed or needlessly doubted")
    options = parser.parse_args()
    if options.command == "provoke":
        options.messages.write_text(json.dumps(provoke(options.path.resolve()), indent=1))
    elif options.command == "measure":
        measure(str(options.path.resolve()), options.messages, options.part, options.list)
    else:
        serve(json.loads(options.messages.read_text()))


if __name__ == "__main__":
    main()
