"""Imports logs of many shapes just below the limits, and fails if one exhausts 2 GB. Needs Linux.

Usage: import_memory.py PROGRAM [SHAPE...]

Every task in these logs is a timeout and its retry, or else a call without a result, because findings and open calls
take the most memory.
"""

import itertools
import json
import os
import resource
import subprocess
import sys
import tempfile
from collections.abc import Callable, Iterable
from dataclasses import dataclass
from functools import partial
from typing import Any

ADDRESS_SPACE_BYTES = 2_048_000_000
# The pipe and the program's buffers hold less than this when the program refuses a log.
UNREAD_BYTES = 4 << 20
# Stands for the task's number in a template. It has no leading zero, so that it can be part of a JSON number.
TASK = "10000000"
TIMEOUT = "Error: the request timed out"

Record = dict[str, Any]


def http_spans(attempt: int, attributes: Record, error: str = TIMEOUT) -> list[Record]:
    result: Record = {"http.response.status_code": 201} if attempt else {"error.type": "timeout"}
    request = {"http.request.method": "POST", "url.full": "http://shop.test/orders"}
    return [span(attempt, {**request, **result, **attributes}, error)]


def tool_spans(attempt: int, arguments: Record) -> list[Record]:
    tool = {"gen_ai.operation.name": "execute_tool", "gen_ai.tool.name": "create_order"}
    return [span(attempt, {**tool, "gen_ai.tool.call.arguments": json.dumps(arguments)}, TIMEOUT)]


def span(attempt: int, attributes: Record, error: str) -> Record:
    return {
        "traceId": TASK * 4,
        "spanId": f"{TASK}0000000{attempt}",
        "name": "order",
        "kind": 3,
        "startTimeUnixNano": f"1{TASK}{attempt * 2}000000000",
        "endTimeUnixNano": f"1{TASK}{attempt * 2 + 1}000000000",
        "attributes": attributes,
        "status": {} if attempt else {"code": 2, "message": error},
    }


def messages(attempt: int, arguments: Record, name: str = "create_order", text: str = "") -> list[Record]:
    call = f"{TASK}-{attempt}"
    use = {"type": "tool_use", "id": call, "name": name, "input": arguments}
    content = f"Created. {text}" if attempt else f"{TIMEOUT}. {text}"
    result = {"type": "tool_result", "tool_use_id": call, "content": content, "is_error": not attempt}
    return [{"role": "assistant", "content": [use]}, {"role": "user", "content": [result]}]


def sessions(attempt: int) -> list[Record]:
    return [{"sessionId": TASK, "type": message["role"], "message": message} for message in messages(attempt, ORDER)]


def events(attempt: int, arguments: Record, name: str = TASK) -> list[Record]:
    call = f"{name}-{attempt}"
    return [
        {"event": "sent", "at": attempt * 5000, "call": call, "task": name, "key": call, "args": arguments},
        {"event": "effect", "at": attempt * 5000 + 10, "call": call},
    ]


def unanswered_event(attempt: int) -> list[Record]:
    return [{"event": "sent", "at": 0, "call": f"{TASK}-{attempt}", "args": {"order_id": f"{TASK}{attempt}"}}]


def unanswered_message(attempt: int) -> list[Record]:
    return messages(attempt, {"order_id": f"{TASK}{attempt}"})[:1]


def runs(attempt: int, error: str) -> list[Record]:
    run = {"id": f"{TASK}-{attempt}", "trace_id": TASK, "run_type": "tool", "name": "create_order", "inputs": ORDER}
    result: Record = {"outputs": {"output": "Created."}} if attempt else {"error": error}
    return [{**run, **result, "start_time": f"2026-01-01T00:00:0{attempt}Z"}]


ORDER = {"order_id": TASK}
ROWS = {**ORDER, "rows": [{"n": row} for row in range(100)]}
REQUESTS = [f"curl -d order={TASK} shop.test/{name}" for name in "abcdefgh"]
PATH = f"http://shop.test/customers/{TASK * 4}/orders"
LONG = TASK + "z" * 2000
SHAPES: dict[str, Callable[[int], list[Record]]] = {
    "spans": partial(http_spans, attributes={}),
    "spans-one-attribute": partial(http_spans, attributes={"order.id": TASK}),
    "spans-some-attributes": partial(http_spans, attributes={"order.id": TASK, "url.full": PATH, "a.id": 1, "b.id": 2}),
    "spans-many-attributes": partial(http_spans, attributes={f"a{index}.id": 1 for index in range(40)}),
    "spans-long-paths": partial(http_spans, attributes={"url.full": f"http://shop.test/{LONG}"}),
    "spans-long-errors": partial(http_spans, attributes={}, error=f"{TIMEOUT} {'遅' * 240}"),
    "spans-long-keys": lambda attempt: http_spans(attempt, {"idempotency_key": f"{LONG}{attempt}"}),
    "tool-spans": partial(tool_spans, arguments=ORDER),
    "transcript": partial(messages, arguments=ORDER),
    "transcript-rows": partial(messages, arguments=ROWS),
    "transcript-long-results": partial(messages, arguments=ORDER, text="遅" * 240),
    "transcript-sessions": sessions,
    "transcript-commands": partial(messages, name="Bash", arguments={"command": "; ".join(REQUESTS)}),
    "transcript-unanswered": unanswered_message,
    "runs": partial(runs, error=TIMEOUT),
    "runs-long-errors": partial(runs, error=f"{TIMEOUT}\n{LONG * 8}"),
    "events": partial(events, arguments=ORDER),
    "events-long-names": partial(events, arguments={}, name=LONG),
    "events-unanswered": unanswered_event,
}


@dataclass
class Result:
    tasks: int
    status: int
    peak_bytes: int
    errors: str


def run(program: str, template: bytes, tasks: Iterable[int]) -> Result:
    """Pipes tasks to `import` until they end, or until it stops reading."""
    with tempfile.TemporaryFile("w+") as errors:
        command = [program, "import", "-", "--format", "json"]
        child = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.DEVNULL, stderr=errors, bufsize=0)
        resource.prlimit(child.pid, resource.RLIMIT_AS, (ADDRESS_SPACE_BYTES, ADDRESS_SPACE_BYTES))
        assert child.stdin is not None
        written = 0
        try:
            for task in tasks:
                child.stdin.write(template.replace(TASK.encode(), b"%d" % (int(TASK) + task)))
                written += 1
        except BrokenPipeError:
            pass
        child.stdin.close()
        _, status, usage = os.wait4(child.pid, 0)
        errors.seek(0)
        return Result(written, os.waitstatus_to_exitcode(status), usage.ru_maxrss * 1024, errors.read(300))


def fits(program: str, shape: str) -> bool:
    """Finds the limit with an endless log, and then imports a log just below it."""
    records = [*SHAPES[shape](0), *SHAPES[shape](1)]
    template = "".join(json.dumps(record, ensure_ascii=False) + "\n" for record in records).encode()
    endless = run(program, template, itertools.count())
    if endless.status != 2 or "split the log" not in endless.errors:
        print(f"{shape} was not refused: {endless}")
        return False
    full = run(program, template, range(endless.tasks - UNREAD_BYTES // len(template)))
    problem = "" if full.status == 0 else f"  status {full.status}: {full.errors}"
    print(f"{shape:<26}{2 * full.tasks:>10,} calls{full.peak_bytes // 1_000_000:>7,} MB{problem}", flush=True)
    return full.status == 0


if __name__ == "__main__":
    results = [fits(sys.argv[1], shape) for shape in sys.argv[2:] or SHAPES]
    sys.exit(0 if all(results) else 1)
