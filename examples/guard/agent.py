"""A scripted MCP agent for the guide to the guard. It announces a release, and retries after any failure."""

import argparse
import json
import queue
import subprocess
import sys
import threading
from typing import IO, Any

FIRST_ATTEMPT_SECONDS = 2
TIMEOUT_SECONDS = 60


class Client:
    """Speaks MCP over a server's standard input and output."""

    def __init__(self, to_server: IO[str], from_server: IO[str]) -> None:
        self.to_server = to_server
        self.last_id = 0
        # None marks the end of the server's output.
        self.lines: queue.Queue[str | None] = queue.Queue()
        self.reader = threading.Thread(target=self.read, args=[from_server], daemon=True)
        self.reader.start()

        client = {"name": "agent", "version": "1"}
        self.request("initialize", {"protocolVersion": "2025-06-18", "capabilities": {}, "clientInfo": client})
        self.send(method="notifications/initialized")
        self.request("tools/list", {})

    def read(self, from_server: IO[str]) -> None:
        for line in from_server:
            self.lines.put(line)
        self.lines.put(None)

    def send(self, **message: object) -> None:
        print(json.dumps({"jsonrpc": "2.0", **message}), file=self.to_server, flush=True)

    def request(self, method: str, params: dict[str, Any], timeout_seconds: int = TIMEOUT_SECONDS) -> Any:
        self.last_id += 1
        self.send(id=self.last_id, method=method, params=params)
        try:
            while line := self.lines.get(timeout=timeout_seconds):
                response = json.loads(line)
                # A late response to an earlier request is dropped.
                if response.get("id") == self.last_id:
                    return response["result"]
        except queue.Empty:
            self.send(method="notifications/cancelled", params={"requestId": self.last_id, "reason": "Timed out"})
            raise TimeoutError from None
        sys.exit("The server has exited.")

    def close(self) -> None:
        self.to_server.close()
        self.reader.join()


def text_of(result: dict[str, Any]) -> str:
    return "\n".join(block["text"] for block in result["content"])


def announce(client: Client, attempt: int, text: str) -> bool:
    """Makes one attempt, prints its result, and returns whether it succeeded."""
    call = {"name": "post", "arguments": {"release": "2.0", "text": text}}
    try:
        result = client.request("tools/call", call, FIRST_ATTEMPT_SECONDS if attempt == 1 else TIMEOUT_SECONDS)
    except TimeoutError:
        print(f"Attempt {attempt}: timed out")
        return False
    print(f"Attempt {attempt}: {text_of(result)}")
    return not result.get("isError")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--reword", action="store_true", help="retry in other words, as a model may")
    parser.add_argument("--attempts", type=int, default=2, help="how often to try [default: 2]")
    parser.add_argument("server", nargs=argparse.REMAINDER, help="the command that starts the MCP server")
    options = parser.parse_args()
    if not options.server:
        parser.error("give the server's command, such as: python3 server.py")

    with subprocess.Popen(options.server, stdin=subprocess.PIPE, stdout=subprocess.PIPE, encoding="utf-8") as server:
        assert server.stdin and server.stdout
        client = Client(server.stdin, server.stdout)
        try:
            for attempt in range(1, options.attempts + 1):
                text = "We have released 2.0" if options.reword and attempt > 1 else "2.0 is out"
                if announce(client, attempt, text):
                    break
            count = client.request("tools/call", {"name": "count_posts", "arguments": {}})
            print(f"New posts: {text_of(count)}")
        finally:
            client.close()


if __name__ == "__main__":
    main()
