"""Measures how the time and memory of `retryscope import` grow with one long shell line, or its output.

    python3 benches/import_shell.py PROGRAM

Each shape is imported at two sizes, of which the second is four times the first. So linear growth gives ratios of 4 or
less. The time is processor time. Needs Linux.
"""

import json
import os
import subprocess
import sys
import tempfile
from collections.abc import Callable

POST = "curl -fsS -d item=tea https://shop.test/orders"
LOOP = f"until {POST}; do sleep 1; done"
SIZES = (5_000, 20_000)

# Each shape gives a line and its output.
SHAPES: dict[str, Callable[[int], tuple[str, str]]] = {
    "a long loop body": lambda n: ("for i in 1 2; do " + f"x=$i; {POST} -H X:$x | cat; " * n + "done", ""),
    "a chain of variables": lambda n: (
        "while read v0; do " + "".join(f"v{i + 1}=${{v{i}%x}}; " for i in range(n)) + f"{POST} -d v=$v{n}; done",
        "",
    ),
    "many loops": lambda n: (f"{LOOP} 2>/dev/null; " * n, ""),
    "many calls of a function": lambda n: (f"send_order() {{ {POST}; }}; " + "send_order || " * n + "exit", ""),
    "many lines of output": lambda n: (LOOP, "Waiting for the shop to open its doors again, which may take long\n" * n * 2),
    "many objects on a line": lambda n: (LOOP, json.dumps({"id": 1, "note": "x" * 100}) * n * 2),
    "indented comments": lambda n: ("python3 - <<'E'\n" + "        # a comment\n" * n * 2 + "E", ""),
    "many variables in code": lambda n: (
        "python3 - <<'E'\n" + "".join(f"v{i} = 'a'; requests.post(url, auth=(v{i}, ''))\n" for i in range(n)) + "E",
        "Error: timed out",
    ),
    # The cost per byte rises once below 2 MB, so both sizes are at least that.
    "unclosed objects": lambda n: (LOOP, '{"a":' * n * 80),
}


def measure(program: str, line: str, output: str) -> tuple[float, int]:
    """The seconds and the kilobytes that one import takes."""
    call = {"id": "c", "function": {"name": "Bash", "arguments": {"command": line}}}
    messages = [{"role": "assistant", "tool_calls": [call]}, {"role": "tool", "tool_call_id": "c", "content": output}]
    with tempfile.NamedTemporaryFile("w", suffix=".json") as log:
        json.dump(messages, log)
        log.flush()
        child = subprocess.Popen([program, "import", log.name], stdout=subprocess.DEVNULL)
        _, status, usage = os.wait4(child.pid, 0)
    if status != 0:
        sys.exit("The import failed.")
    return usage.ru_utime + usage.ru_stime, usage.ru_maxrss


def main() -> None:
    print(f"{'':26}{'MB':>6}{'seconds':>9}{'time ratio':>12}{'memory ratio':>14}")
    for name, shape in SHAPES.items():
        small, large = (shape(size) for size in SIZES)
        small_time, small_memory = measure(sys.argv[1], *small)
        time, memory = measure(sys.argv[1], *large)
        megabytes = sum(map(len, large)) / 1e6
        print(f"{name:26}{megabytes:6.1f}{time:9.2f}{time / small_time:12.1f}{memory / small_memory:14.1f}")


if __name__ == "__main__":
    main()
