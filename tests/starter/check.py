"""Prove that each starter fails and each solution passes: check.py PROGRAM python|typescript.

Effects are counted here too, from the service's database or from the requests that a stub receives.
"""

import json
import os
import re
import shlex
import signal
import socket
import sqlite3
import subprocess
import sys
import tempfile
import threading
import time
from contextlib import closing, contextmanager, suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

PROGRAM, LANGUAGE = sys.argv[1:]
RUNNER, EXTENSION = {"python": ("python3", "py"), "typescript": ("node", "ts")}[LANGUAGE]
AGENT = [RUNNER, f"agent.{EXTENSION}"]
os.environ["PATH"] = f"{Path(PROGRAM).parent}{os.pathsep}{os.environ['PATH']}"


def run(command, folder, **environment):
    return subprocess.run(command, cwd=folder, env=os.environ | environment, capture_output=True, text=True, timeout=300)


def free_port():
    with socket.create_server(("127.0.0.1", 0)) as listener:
        return listener.getsockname()[1]


@contextmanager
def service(folder):
    """Run the folder's service. Yields its port, and a command that kills it, after which it starts again."""
    port = free_port()
    pid_file = folder / f"{port}.pid"
    loop = f"while :; do {RUNNER} service.{EXTENSION} {port} & echo $! >{pid_file.name}; wait; done"
    supervisor = subprocess.Popen(
        ["sh", "-c", loop], cwd=folder, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, start_new_session=True
    )
    try:
        assert b"Listening" in supervisor.stdout.readline()
        yield port, f"kill -9 $(cat {shlex.quote(str(pid_file))})"
    finally:
        os.killpg(supervisor.pid, signal.SIGKILL)
        supervisor.communicate()


def count(database, table):
    with closing(sqlite3.connect(database)) as db:
        return db.execute(f"SELECT count(*) FROM {table}").fetchone()[0]


def check_readme(root):
    """Each step prints what the README shows. It fails for the starter and passes for the solution."""
    steps = re.findall(r"```sh\n(.*?)```\n\n```text\n(.*?)```", (root / "README.md").read_text(), re.S)
    assert len(steps) == 3
    for folder in (root, root / "solution"):
        is_solution = folder != root
        with service(folder) as (port, _):
            for number, (command, expected) in enumerate(steps, 1):
                result = run(["sh", "-c", command.replace(":3000", f":{port}")], folder)
                assert result.returncode == (0 if is_solution else 1), (command, result.stdout, result.stderr)
                # Steps 1 and 2 show the starter's output, and step 3 the solution's.
                for line in expected.splitlines() if is_solution == (number == 3) else []:
                    pattern = ".*".join(re.escape(part.strip()) for part in line.split("…"))
                    assert re.search(f"^{pattern}", result.stdout, re.M), (line, result.stdout)
    assert count(root / "orders.db", "orders") > count(root / "orders.db", "(SELECT DISTINCT key FROM idempotency_keys)")


def check_every_probe_check(solution):
    before = count(solution / "solution.db", "orders")
    with service(solution) as (port, restart), service(solution) as (second_port, _):
        options = {
            "--header": "Authorization: Bearer alice",
            "--other-user": "Authorization: Bearer bob",
            "--data": '{"item":"book","gift":{"to":"Ada","wrap":true}}',
            "--other-data": '{"item":"pen"}',
            "--failing-data": '{"item":"not in the catalogue"}',
            "--other-url": "/preorders",
            "--second-url": f"http://127.0.0.1:{second_port}/orders",
            "--count": "GET /orders/count",
            "--retention": "1s",
            "--restart-command": restart,
            "--format": "json",
        }
        arguments = [word for option in options.items() for word in option]
        result = run([PROGRAM, "probe", f"http://127.0.0.1:{port}/orders", *arguments], solution)
    assert result.stdout, result.stderr
    report = json.loads(result.stdout)
    others = [(check["id"], check["status"], check["summary"]) for check in report["checks"] if check["status"] != "pass"]
    assert (result.returncode, others) == (0, []), others
    orders = count(solution / "solution.db", "orders")
    assert orders - before == report["effects"]
    assert orders == count(solution / "solution.db", "idempotency_keys")


def check_every_fault(solution):
    options = ["--port", "0", "--faults", "all", "--expect", "1", "--time-scale", "0.1", "--format", "json"]
    runs = json.loads(run([PROGRAM, "lab", *options, "--", *AGENT], solution).stdout)["runs"]
    assert len(runs) >= 13
    for row in runs:
        # The outage outlasts the attempts, and the agent must then say that it does not know.
        allowed = [(1, "completed")] + [(0, "unknown: escalate")] * (row["fault"] == "outage")
        assert (row["charges"], row["report"]) in allowed, row


@contextmanager
def stub(statuses):
    """An API that responds with each status in turn, or never for None. Yields its URL and its requests."""
    requests = []
    closed = threading.Event()

    class Handler(BaseHTTPRequestHandler):
        def do_POST(self):
            requests.append((self.headers["Idempotency-Key"], self.rfile.read(int(self.headers["Content-Length"]))))
            status = statuses[min(len(requests), len(statuses)) - 1]
            if status is None:
                closed.wait()
                return
            with suppress(ConnectionError):
                self.send_response(status)
                self.send_header("Location", "/login")
                self.send_header("Content-Length", "0")
                self.end_headers()

        def do_GET(self):
            self.send_response(200)
            self.end_headers()

        def log_message(self, *_):
            pass

    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever).start()
        try:
            yield f"http://127.0.0.1:{server.server_port}", requests
        finally:
            closed.set()
            server.shutdown()


def report_of(solution, task, url):
    result = run([RUNNER, solution / AGENT[1], task], solution.parent, RETRYSCOPE_URL=url)
    report = result.stdout.splitlines()[-1]
    assert result.returncode == {"completed": 0, "unknown": 1, "failed": 3}[report]
    return report


def check_reports(solution):
    """The report claims no more than the responses prove, and a final report is not sent again."""
    cases = [([402], "failed", 1), ([500, 402], "unknown", 2), ([303, 202, 409, 408], "unknown", 4), ([429, 201], "completed", 2)]
    for statuses, expected, attempts in cases:
        with stub(statuses) as (url, requests):
            assert report_of(solution, f"task {statuses}", url) == expected, statuses
            if expected != "unknown":
                assert report_of(solution, f"task {statuses}", url) == expected, statuses
            assert (len(requests), len(set(requests))) == (attempts, 1), requests


def check_crash(solution):
    """An agent that is killed mid-request resends the same key and arguments, unless the key may have expired."""
    for task, last_status, age, expected in [("a", 201, 0, "completed"), ("b", 402, 0, "unknown"), ("c", 201, 10**9, "unknown")]:
        with stub([None, last_status]) as (url, requests):
            environment = os.environ | {"RETRYSCOPE_URL": url}
            quiet = {"stdout": subprocess.DEVNULL, "stderr": subprocess.DEVNULL}
            with subprocess.Popen([*AGENT, task], cwd=solution, env=environment, **quiet) as agent:
                while not requests and agent.poll() is None:
                    time.sleep(0.01)
                agent.kill()
            with closing(sqlite3.connect(solution / "agent.db")) as db, db:
                db.execute("UPDATE intents SET created_at = created_at - ? WHERE task_id = ?", (age, task))
            assert report_of(solution, task, url) == expected, task
            assert (len(requests), len(set(requests))) == (1 if age else 2, 1), requests


def main():
    with tempfile.TemporaryDirectory() as scratch:
        root = Path(scratch, "exercise")
        subprocess.run([PROGRAM, "starter", LANGUAGE, root], check=True, stdout=subprocess.DEVNULL)
        check_readme(root)
        for check in (check_every_probe_check, check_every_fault, check_reports, check_crash):
            check(root / "solution")
    print(f"{LANGUAGE}: the starters fail and the solutions pass")


if __name__ == "__main__":
    main()
