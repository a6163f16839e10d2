"""Drives agent.mjs and agent.py, the scripted agents on the official SDKs."""

import itertools
import json
import subprocess
import threading
from concurrent.futures import Future
from typing import Any, NamedTuple

# Only stops a hang. It is generous because a loaded machine can be ten times slower.
PATIENCE_S = 300
NUMBERS = itertools.count(1)


class Reply(NamedTuple):
    status: str = ""
    text: str = ""


class Agent:
    """An SDK's process, which runs any number of sessions."""

    def __init__(self, *command: str) -> None:
        self.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        self.replies: dict[int, Future[Reply]] = {}
        self.lock = threading.Lock()
        threading.Thread(target=self.read, daemon=True).start()

    def read(self) -> None:
        for fields in map(json.loads, self.process.stdout):
            self.replies.pop(fields.pop("id")).set_result(Reply(**fields))

    def order(self, **fields: object) -> Future[Reply]:
        with self.lock:
            number = next(NUMBERS)
            reply = self.replies[number] = Future()
            print(json.dumps({"id": number, **fields}), file=self.process.stdin, flush=True)
        return reply


class Session:
    def __init__(self, agent: Agent, command: list[str], answer: str | None = None) -> None:
        """With `answer`, the client supports elicitation, and its user always chooses that outcome."""
        self.agent = agent
        self.name = str(next(NUMBERS))
        agent.order(session=self.name, connect=command, answer=answer).result(PATIENCE_S)

    def start(self, tool: str, arguments: dict[str, Any], timeout_s: float = PATIENCE_S) -> Future[Reply]:
        return self.agent.order(session=self.name, tool=tool, arguments=arguments, timeoutMs=timeout_s * 1000)

    def call(self, tool: str, arguments: dict[str, Any], timeout_s: float = PATIENCE_S) -> Reply:
        return self.start(tool, arguments, timeout_s).result()

    def close(self) -> None:
        self.agent.order(session=self.name, close=True).result(PATIENCE_S)
