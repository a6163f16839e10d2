"""Probes three real middlewares, and compares each report with the SQLite rows and with the table in the docs.

Usage: check.py RETRYSCOPE PROBE_MD
"""

import json
import os
import sqlite3
import subprocess
import sys
import tempfile
from collections import Counter
from contextlib import closing
from pathlib import Path
from typing import Any

HERE = Path(__file__).parent
SERVICES = [
    [sys.executable, "django_service.py"],
    [sys.executable, "asgi_service.py"],
    ["node", "express_service.cjs"],
]
OPTIONS = [
    '--data={"item":"book {{unique}}"}',
    "--header=Authorization: Bearer ann",
    "--count=GET /orders",
    "--pointer=/count",
    '--other-data={"item":"lamp {{unique}}"}',
    "--other-user=Authorization: Bearer bob",
    "--other-url=/refunds",
    '--failing-data={"item":"boom"}',
    "--retention=1s",
    "--format=json",
]
# A second row under these checks is a separate, intended operation.
SEPARATE_OPERATIONS = {"missing-key", "user-scope", "route-scope"}


def probe(program: str, command: list[str]) -> dict[str, str]:
    """Probe one service, verify the report against its rows, and return the status of each check."""
    with tempfile.TemporaryDirectory() as folder, closing(sqlite3.connect(f"{folder}/orders.db")) as db:
        db.execute("create table orders (id integer primary key, key text, item text)")
        env = {**os.environ, "DATABASE": f"{folder}/orders.db"}
        log = Path(folder, "log")
        with log.open("w") as errors:
            service = subprocess.Popen(command, cwd=HERE, env=env, stdout=subprocess.PIPE, stderr=errors, text=True)
        try:
            port = service.stdout.readline().strip() if service.stdout else ""
            assert port.isdigit(), f"{command} did not start:\n{log.read_text()}"
            arguments = [program, "probe", f"http://127.0.0.1:{port}/orders", *OPTIONS]
            run = subprocess.run(arguments, capture_output=True, text=True, timeout=180, check=False)
        finally:
            service.kill()
            service.wait()
        assert run.returncode == 1, f"{command}: exit {run.returncode}\n{run.stderr}\n{log.read_text()}"
        rows = Counter(key for (key,) in db.execute("select key from orders"))
    report = json.loads(run.stdout)
    assert report["effects"] == rows.total(), f"{command}: counted {report['effects']}, wrote {rows.total()}"
    print(command[-1])
    for check in report["checks"]:
        verify(check, rows)
    return {check["id"]: check["status"] for check in report["checks"] if check["status"] != "skipped"}


def verify(check: dict[str, Any], rows: Counter[str | None]) -> None:
    written = [sum(rows[key] for key in {sent["key"] for sent in trial["requests"]}) for trial in check["trials"]]
    print(f"  {check['id']:<17}{check['status']:<8}rows {written}: {check['summary']}")
    assert written == [trial["effects"] for trial in check["trials"]], check
    if check["id"] == "missing-key" and check["status"] == "pass":
        assert rows[None] in (0, 2), check  # Either a key is required, or both requests were carried out.
    if check["id"] not in SEPARATE_OPERATIONS:
        keys = {sent["key"] for trial in check["trials"] for sent in trial["requests"]}
        assert (check["defect"] == "duplicate") == any(rows[key] > 1 for key in keys), check


def documented(page: Path) -> list[dict[str, str]]:
    """The statuses in the docs, per service. Each cell starts with its status."""
    section = page.read_text().split("## Three real middlewares")[1].split("\n## ")[0]
    table = [line.strip("| ").split(" | ") for line in section.splitlines() if line.startswith("| `")]
    return [{row[0].strip("`"): row[column].split(":")[0].strip("*") for row in table} for column in (1, 2, 3)]


def main() -> None:
    for command, expected in zip(SERVICES, documented(Path(sys.argv[2])), strict=True):
        # A busy machine can miss a 30 ms race. Every run must still agree with its rows.
        assert any(probe(sys.argv[1], command) == expected for _ in range(3)), f"the docs say {expected}"


if __name__ == "__main__":
    main()
