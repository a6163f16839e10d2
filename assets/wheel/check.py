"""Install a wheel of retryscope as an attendee would, and check the program and the exercise. Runs on any system."""

from __future__ import annotations

import argparse
import json
import os
import shutil
import subprocess
import sys
import tempfile
import threading
import venv
from pathlib import Path
from typing import Any

TIMEOUT_S = 120


def require(condition: bool, problem: str) -> None:
    if not condition:
        sys.exit(problem)


def command(program: str, *arguments: str) -> list[str]:
    """Look the program up on the PATH. Windows would prefer one from the folder of the running Python."""
    return [shutil.which(program) or program, *arguments]


def run(*arguments: str, cwd: Path, status: int = 0) -> str:
    """Run a command, require its exit status, and return its standard output."""
    result = subprocess.run(
        command(*arguments),
        cwd=cwd,
        stdin=subprocess.DEVNULL,
        capture_output=True,
        encoding="utf-8",
        timeout=TIMEOUT_S,
        check=False,
    )
    problem = f"{' '.join(arguments)} exited with {result.returncode} instead of {status}"
    require(result.returncode == status, f"{problem}:\n{result.stdout}{result.stderr}")
    return result.stdout


def install(wheels: Path, environment: Path) -> None:
    """Install the wheel, and leave only its environment on the PATH: an attendee has no Rust."""
    venv.create(environment, with_pip=True, symlinks=os.name != "nt")
    os.environ["PATH"] = str(environment / ("Scripts" if os.name == "nt" else "bin"))
    run("python", "-m", "pip", "install", "--no-index", "--find-links", ".", "retryscope", cwd=wheels)


def check_simulator(folder: Path) -> None:
    summary = run("retryscope", "summary", cwd=folder)
    require("7 of" in summary, f"The summary does not report 7 of 16 runs:\n{summary}")
    # As Windows PowerShell 5.1 saves redirected output.
    (folder / "mine.json").write_text(run("retryscope", "scenario", "new", cwd=folder), encoding="utf-16")
    run("retryscope", "run", "mine.json", cwd=folder)


def check_exercise(folder: Path) -> None:
    run("retryscope", "starter", "python", "exercise", cwd=folder)
    exercise = folder / "exercise"
    lab = ["retryscope", "lab", "--port", "0", "--faults", "lost-ack", "--expect", "1", "--format", "json"]
    report = run(*lab, "--", "python", "agent.py", cwd=exercise, status=1)
    require(json.loads(report)["runs"][0]["charges"] == 2, f"The exercise's agent does not charge twice:\n{report}")
    for requirement in ["agent-retry", "service-replay"]:
        run("python", "check.py", "solution", "--only", requirement, cwd=exercise)


def check_guard(folder: Path) -> None:
    server = command("retryscope", "lab", "--mcp-stdio", "--fault", "error-after")
    arguments = command("retryscope", "guard", "--journal", "journal.db", "--", *server)
    with subprocess.Popen(arguments, cwd=folder, stdin=subprocess.PIPE, stdout=subprocess.PIPE, encoding="utf-8") as guard:
        deadline = threading.Timer(TIMEOUT_S, guard.kill)
        deadline.daemon = True
        deadline.start()

        def send(**message: Any) -> None:
            print(json.dumps({"jsonrpc": "2.0", **message}), file=guard.stdin, flush=True)

        def request(number: int, method: str, **params: Any) -> str:
            send(id=number, method=method, params=params)
            for line in guard.stdout or []:
                if json.loads(line).get("id") == number:
                    return line
            sys.exit(f"The guard did not answer {method}.")

        client = {"name": "check", "version": "1"}
        request(1, "initialize", protocolVersion="2025-06-18", capabilities={}, clientInfo=client)
        send(method="notifications/initialized")
        request(2, "tools/list")
        payment = {"name": "create_charge", "arguments": {"customer": "acme", "amountCents": 4900}}
        request(3, "tools/call", **payment)
        retry = request(4, "tools/call", **payment)
        require("unknown: escalate" in retry, f"The guard did not refuse the retry:\n{retry}")
    deadline.cancel()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("wheels", type=Path, help="directory that contains the wheel")
    parser.add_argument("--lesson", type=Path, help="save the lesson to this HTML file")
    parser.add_argument("--environment", type=Path, help="install into this directory, and keep it")
    args = parser.parse_args()
    if not args.wheels.is_dir():
        parser.error(f"{args.wheels} is not a directory")

    with tempfile.TemporaryDirectory() as temporary:
        folder = Path(temporary)
        install(args.wheels, (args.environment or folder / "workshop").absolute())
        check_simulator(folder)
        check_exercise(folder)
        check_guard(folder)
        lesson = (args.lesson or folder / "lesson.html").absolute()
        run("retryscope", "export", "--lesson", "--format", "html", "--out", str(lesson), cwd=folder)
    print("installed from wheel: the simulator, the exercise, the guard and the export run")


if __name__ == "__main__":
    main()
