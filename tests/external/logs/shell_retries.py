"""Runs shell lines with the real bash, curl and wget, and compares `import --check` with a server's count of effects.

    python3 tests/external/logs/shell_retries.py target/debug/retryscope

The server fails the first request of each line, in one of several ways. A line that makes two effects for one order
must not pass. A line that shows its errors must pass if none of its tries ended ambiguously, and so must a line with
one key for all its tries.

The result does not depend on the machine's speed. A timeout is a response that never comes, and the log has the
duration that the line had, which is at least its pause of 1 s if it retried.
"""

import json
import subprocess
import sys
import threading
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from datetime import UTC, datetime, timedelta
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from tempfile import TemporaryDirectory

# After these faults, the first request has had its effect.
AMBIGUOUS = ("502-text", "502-page", "504-json", "disconnect", "timeout")
FAULTS = ("none", "429", *AMBIGUOUS)
RESPONSES = {
    "429": (429, b'{"error": "rate limit exceeded"}'),
    "502-text": (502, b"Bad Gateway"),
    "502-page": (502, b"<html>\n<head><title>502 Bad Gateway</title></head>\n</html>\n"),
    "504-json": (504, b'{"message": "Endpoint request timed out"}'),
}

# LIMIT is a time limit in the runs with a timeout, and empty in the others.
POST = "curl -fsS $LIMIT -d item=tea $URL"
KEY = "-H 'Idempotency-Key: k1'"
FOR = "for i in 1 2 3; do {} && break; sleep 1; done"
SHOW_ERRORS = (
    "curl -sS --retry 2 --retry-all-errors $LIMIT -d item=tea $URL",
    "curl -sSi --retry 2 --retry-all-errors $LIMIT -d item=tea $URL",
    "curl -sv --retry 2 --retry-all-errors $LIMIT -d item=tea $URL",
    "curl -f --retry 2 --retry-all-errors $LIMIT -d item=tea $URL",
    "curl --retry 2 $LIMIT -d item=tea $URL",
    "wget -O- $WGET_LIMIT --post-data item=tea $URL",
    "wget -S --retry-on-http-error=429,502 $WGET_LIMIT --post-data item=tea $URL",
    FOR.format("wget -t 1 -O- $WGET_LIMIT --post-data item=tea $URL"),
    FOR.format(POST),
    FOR.format(POST + ' -H "X-Attempt: $i"'),
    FOR.format(POST + ' -H "Idempotency-Key: $RANDOM$RANDOM"'),
    FOR.format(POST + ' -H "Idempotency-Key: try-$i"'),
    FOR.format("curl -fs -o /dev/null -w '%{http_code}' $LIMIT -d item=tea $URL"),
    FOR.format(f"bash -c '{POST}'"),
    f"until {POST}; do sleep 1; done",
    f"{POST} || {POST}",
    f"n=0; while [ $n -lt 3 ]; do {POST} && break; n=$((n + 1)); done",
    f"for ((i = 0; i < 3; i++)); do {POST} && break; done",
    f"ok=0; for i in 1 2 3; do if [ $ok = 0 ]; then {POST} && ok=1; fi; done",
    f"send() {{ {POST}; }}; until send; do sleep 1; done",
    f"{POST} --retry 2 --retry-all-errors | cat",
    f"{POST} --retry 2 --retry-all-errors -o out.json",
    FOR.format(f"out=$({POST})") + '; echo "$out"',
    f"options='--retry 2 --retry-all-errors'; {POST} $options",
    f'options=(--retry 2 --retry-all-errors); {POST} "${{options[@]}}"',
    f"{POST} || {POST}?again",
    f'again() {{ for i in 1 2 3; do "$@" && return; done; }}; again {POST}',
)
HIDE_ERRORS = (
    "curl -s --retry 2 --retry-all-errors $LIMIT -d item=tea $URL",
    "curl -sS --retry 2 -o out.json $LIMIT -d item=tea $URL",
    "wget -qO- $WGET_LIMIT --post-data item=tea $URL",
    "wget -nv -O- $WGET_LIMIT --post-data item=tea $URL",
    FOR.format(f"out=$({POST} 2>&1)") + '; echo "$out"',
    f"until {POST}; do sleep 1; done 2>/dev/null",
    "curl -sS --retry 2 --retry-all-errors $LIMIT -d item=tea $URL | cat",
    f"until {POST}; do sleep 1; done 2>&1 | tail -1",
)
NEVER_DUPLICATE = (
    f"curl -sS --retry 2 --retry-all-errors $LIMIT {KEY} -d item=tea $URL",
    FOR.format(f"{POST} {KEY}"),
    "key=$(date +%N); " + FOR.format(POST + ' -H "Idempotency-Key: $key"'),
    "wget -t 1 -qO- $WGET_LIMIT --post-data item=tea $URL",
    "for item in tea jam; do curl -s $LIMIT -d item=$item $URL; done",
    "set -- tea jam; while [ $# -gt 0 ]; do curl -s $LIMIT -d item=$1 $URL; shift; done",
    "printf 'tea\\njam\\n' | while read item; do echo item=$item | curl -s $LIMIT -d @- $URL; done",
)


class Shop(ThreadingHTTPServer):
    """Counts the effects of each order, and honours idempotency keys."""

    def __init__(self, fault: str) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.faults = [fault]
        self.keys: set[str] = set()
        self.effects: Counter[bytes] = Counter()


class Handler(BaseHTTPRequestHandler):
    server: Shop

    def do_POST(self) -> None:
        order = self.rfile.read(min(int(self.headers["Content-Length"]), 1024))
        fault = self.server.faults.pop() if self.server.faults else "none"
        key = self.headers["Idempotency-Key"]
        if fault != "429" and key not in self.server.keys:
            self.server.effects[order] += 1
            self.server.keys.update([key] if key else [])

        if fault == "timeout":
            # This returns when the client gives up.
            self.rfile.read(1)
        elif fault != "disconnect":
            status, body = RESPONSES.get(fault, (201, b'{"id": "ord_1"}'))
            self.send_response(status)
            self.send_header("Content-Length", str(len(body)))
            self.send_header("Keep-Alive", "timeout=5")
            self.end_headers()
            self.wfile.write(body)

    def log_message(self, *_: object) -> None:
        pass


def transcript(line: str, run: subprocess.CompletedProcess[str], seconds: float) -> str:
    """One call of a shell, as Claude Code logs it."""
    has_failed = run.returncode != 0
    output = (f"Exit code {run.returncode}\n" if has_failed else "") + run.stdout
    call = {"type": "tool_use", "id": "t", "name": "Bash", "input": {"command": line}}
    result = {"type": "tool_result", "tool_use_id": "t", "content": output, "is_error": has_failed}
    start = datetime(2027, 1, 1, tzinfo=UTC)
    entries = [("assistant", call, start), ("user", result, start + timedelta(seconds=seconds))]
    records = [
        {"sessionId": "s", "timestamp": at.isoformat(), "message": {"role": role, "content": [block]}}
        for role, block, at in entries
    ]
    return "".join(json.dumps(record) + "\n" for record in records)


def judge(program: str, template: str, fault: str) -> tuple[bool, str | None]:
    """Whether the line made a duplicate, and what is wrong with the verdict, if anything."""
    with Shop(fault) as shop, TemporaryDirectory() as directory:
        threading.Thread(target=shop.serve_forever, daemon=True).start()
        line = template.replace("$URL", f"http://127.0.0.1:{shop.server_port}/orders")
        line = line.replace("$LIMIT", "-m 3" if fault == "timeout" else "")
        line = line.replace("$WGET_LIMIT", "-T 3" if fault == "timeout" else "")
        start = time.monotonic()
        run = subprocess.run(
            ["bash", "-c", line],
            cwd=directory,
            env={"PATH": "/usr/local/bin:/usr/bin:/bin"},
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            check=False,
        )
        log = transcript(line, run, time.monotonic() - start)
        shop.shutdown()

    check = subprocess.run([program, "import", "--check", "-"], input=log, capture_output=True, text=True, check=False)
    has_duplicate = any(count > 1 for count in shop.effects.values())
    must_pass = template in NEVER_DUPLICATE or (template in SHOW_ERRORS and fault not in AMBIGUOUS)
    is_wrong = check.returncode == 0 if has_duplicate else must_pass and check.returncode != 0
    problem = f"exit {check.returncode}, effects {dict(shop.effects)}, fault {fault}: {line}\n{run.stdout}\n"
    return has_duplicate, problem if is_wrong else None


def main() -> int:
    cases = [(line, fault) for line in SHOW_ERRORS + HIDE_ERRORS + NEVER_DUPLICATE for fault in FAULTS]
    with ThreadPoolExecutor(8) as pool:
        results = list(pool.map(lambda case: judge(sys.argv[1], *case), cases))

    problems = [problem for _, problem in results if problem]
    duplicates = sum(has_duplicate for has_duplicate, _ in results)
    print(*problems, f"{len(cases)} runs, {duplicates} with a duplicate, {len(problems)} judged wrongly", sep="\n")
    return 1 if problems or not duplicates else 0


if __name__ == "__main__":
    sys.exit(main())
