"""Probes a correct and a defective tool on each official MCP SDK and transport, and compares each report with its ledger.

Usage: check.py RETRYSCOPE
"""

import json
import subprocess
import sys
import tempfile
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from itertools import product
from pathlib import Path
from typing import Any

HERE = Path(__file__).parent
SERVERS = [[sys.executable, "server.py"], ["node", "server.mjs"]]
# No option names the key: the probe finds it in each tool's input schema.
OPTIONS = [
    "--tool=create_order",
    "--count-tool=count_orders",
    '--data={"item":"book"}',
    '--other-data={"item":"lamp"}',
    "--format=json",
]


def probe(*target: str) -> dict[str, Any]:
    arguments = [sys.argv[1], "probe", *OPTIONS, *target]
    run = subprocess.run(arguments, cwd=HERE, capture_output=True, text=True, timeout=180, check=False)
    assert run.returncode in (0, 1), f"{target}: exit {run.returncode}\n{run.stderr}"
    return json.loads(run.stdout)


def probe_over_http(command: list[str]) -> dict[str, Any]:
    with subprocess.Popen(command, cwd=HERE, stdout=subprocess.PIPE, text=True) as server:
        try:
            port = server.stdout.readline().strip() if server.stdout else ""
            assert port.isdigit(), f"{command} did not start"
            return probe(f"http://127.0.0.1:{port}/mcp")
        finally:
            server.kill()


def check(server: list[str], quality: str, transport: str) -> str:
    with tempfile.TemporaryDirectory() as folder:
        ledger = Path(folder, "ledger")
        command = [*server, quality, transport, str(ledger)]
        report = probe("--", *command) if transport == "stdio" else probe_over_http(command)
        effects = Counter(ledger.read_text().split())
    name = f"{server[-1]} {quality} {transport}"
    found = {check["id"]: check for check in report["checks"] if check["status"] not in ("pass", "skipped")}
    details = name, {id: check["summary"] for id, check in found.items()}
    assert report["effects"] == effects.total(), (details, report["effects"], effects.total())
    assert (max(effects.values()) > 1) == (quality == "defective"), details
    if quality == "correct":
        assert not found, details
    else:
        assert "concurrent" in found and all(check["defect"] == "duplicate" for check in found.values()), details
    return f"{name}: {', '.join(found) + ' fail' if found else 'every check passes'}"


def main() -> None:
    cases = product(SERVERS, ["correct", "defective"], ["http", "stdio"])
    with ThreadPoolExecutor(4) as pool:
        for line in pool.map(lambda case: check(*case), cases):
            print(line)


if __name__ == "__main__":
    main()
