"""Checks the lab against real MCP software. Usage: check.py PROGRAM SCRATCH_FOLDER"""

import json
import shlex
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from functools import cache
from pathlib import Path
from typing import Any, NamedTuple

PROGRAM = sys.argv[1]
SCRATCH = Path(sys.argv[2])
HERE = Path(__file__).parent
INSPECTOR = f"{HERE}/node_modules/.bin/mcp-inspector"
AGENTS = {"TypeScript SDK": ["node", f"{HERE}/agent.mjs"], "Python SDK": [sys.executable, f"{HERE}/agent.py"]}
STRATEGIES = {
    "naive-retry": {"key": "none", "verify": "none", "maxAttempts": 3, "onExhausted": "failed"},
    "verify-then-retry": {"key": "none", "verify": "look-alike", "maxAttempts": 3, "onExhausted": "failed"},
    "new-key-per-attempt": {"key": "per-attempt", "verify": "none", "maxAttempts": 3, "onExhausted": "failed"},
    "pinned-intent-key": {"key": "per-intent", "verify": "none", "maxAttempts": 3, "onExhausted": "escalate"},
}
# At this scale, the closest events that race are still a second apart.
TIME_SCALE = 0.1
# Only stops a hang. It is generous because a loaded machine can be ten times slower.
TIMEOUT_S = 900

failures: list[str] = []


class Case(NamedTuple):
    strategy: str
    fault: str


class Outcome(NamedTuple):
    charges: int
    report: str


def outcome(run: dict[str, Any]) -> Outcome:
    return Outcome(run["charges"], (run["report"] or "none").split(":")[0])


def expect(name: str, found: object, expected: object) -> None:
    if found != expected:
        failures.append(f"{name}: found {found}, expected {expected}")


def json_output(*command: str) -> dict[str, Any]:
    process = subprocess.run(command, capture_output=True, text=True, timeout=TIMEOUT_S, check=False)
    # The lab exits with 1 after a duplicate.
    if process.returncode not in (0, 1) or not process.stdout:
        sys.exit(f"{shlex.join(command)} exited with {process.returncode}:\n{process.stderr}")
    return json.loads(process.stdout)


@cache
def simulate(case: Case) -> Outcome:
    """The simulator's result with zero latency, as on loopback."""
    scenario = SCRATCH / f"{case.strategy}-{case.fault}.json"
    scenario.write_text(json.dumps({**case._asdict(), "network": {"latency": "0s"}}))
    return outcome(json_output(PROGRAM, "run", "--scenario", str(scenario), "--format", "json"))


class Lab:
    """A lab that runs until its agent reports."""

    def __init__(self, fault: str, *options: str) -> None:
        command = [PROGRAM, "lab", "--port", "0", "--fault", fault, "--time-scale", str(TIME_SCALE), *options]
        command += ["--format", "json", "--until-report", "--for", f"{TIMEOUT_S}s"]
        self.process = subprocess.Popen(command, stdout=subprocess.PIPE, text=True)
        self.url = json.loads(self.process.stdout.readline())["serves"] + "/mcp"

    def wait(self) -> Outcome:
        lines = self.process.communicate(timeout=TIMEOUT_S)[0].splitlines()
        return outcome(json.loads(lines[-1])["result"])


def run_client(fault: str, *arguments: str) -> dict[str, Any]:
    return json_output(PROGRAM, "lab", "--port", "0", "--format", "json", "--faults", fault, *arguments)["runs"][0]


def run_agent(agent: str, jobs: list[dict[str, Any]]) -> None:
    config = {"jobs": jobs, "strategies": STRATEGIES, "timeoutMs": 30_000 * TIME_SCALE, "backoffMs": 1_000 * TIME_SCALE}
    process = subprocess.run(
        AGENTS[agent], input=json.dumps(config), text=True, capture_output=True, timeout=TIMEOUT_S, check=False
    )
    if process.returncode != 0:
        sys.exit(f"{agent}: {process.stderr or process.stdout}")


def commits(record: Path) -> int:
    lines = map(json.loads, record.read_text().splitlines())
    return sum("committed" in line["event"]["what"] for line in lines if "event" in line)


def check_http(agent: str, cases: list[Case]) -> None:
    labs = {case: Lab(case.fault) for case in cases}
    run_agent(agent, [{"url": lab.url, "strategy": case.strategy} for case, lab in labs.items()])
    for case, lab in labs.items():
        expect(f"{agent} over HTTP, {case}", lab.wait(), simulate(case))


def check_stdio(agent: str) -> None:
    records = {strategy: SCRATCH / f"{agent}-{strategy}.json" for strategy in STRATEGIES}
    command = [PROGRAM, "lab", "--mcp-stdio", "--fault", "lost-ack", "--until-report", "--out"]
    run_agent(agent, [{"command": [*command, str(record)], "strategy": name} for name, record in records.items()])
    for strategy, record in records.items():
        expect(f"{agent} over stdio, {strategy}", commits(record), simulate(Case(strategy, "lost-ack")).charges)


def check_resumption() -> None:
    """A resumed stream delivers the lost response, so a naive retry charges once. 2026-07-28 cannot resume."""
    for agent, legacy, charges in [("TypeScript SDK", True, 1), ("Python SDK", True, 1), ("Python SDK", False, 2)]:
        lab = Lab("lost-ack", "--lost", "resume")
        run_agent(agent, [{"url": lab.url, "strategy": "naive-retry", "legacy": legacy}])
        expect(f"{agent} after a broken stream, {legacy=}", lab.wait(), Outcome(charges, "completed"))


def check_http_errors() -> None:
    """@ai-sdk/mcp 1.0.102 retries an HTTP error, but not a tool error. The latest version retries neither."""
    for package, errors, expected in [
        ("ai-sdk-mcp-1", "http", Outcome(2, "completed")),
        ("ai-sdk-mcp-1", "result", Outcome(1, "failed")),
        ("@ai-sdk/mcp", "http", Outcome(1, "failed")),
        ("@ai-sdk/mcp", "result", Outcome(1, "failed")),
    ]:
        run = run_client("error-after", "--errors", errors, "--", "node", f"{HERE}/ai-sdk.mjs", package)
        expect(f"{package} with --errors {errors}", outcome(run), expected)


def check_inspector() -> None:
    lab = Lab("none")
    inspector = [INSPECTOR, "--cli", lab.url, "--transport", "http", "--method"]
    arguments = ["--tool-name", "create_charge", "--tool-arg", "customer=acme", "amountCents=4900"]
    expect("inspector, tools/list", json_output(*inspector, "tools/list")["tools"][0]["name"], "create_charge")
    expect("inspector, call", json_output(*inspector, "tools/call", *arguments)["structuredContent"]["id"], "ch_1")
    lab.process.kill()


def check_stdio_proxy() -> None:
    """The lab between the inspector and the reference server."""
    record = SCRATCH / "proxy.json"
    command = [PROGRAM, "lab", "--mcp-stdio", "--fault", "redelivery", "--time-scale", "0.05", "--match", "echo"]
    command += ["--out", str(record), "--", f"{HERE}/node_modules/.bin/mcp-server-everything"]
    # A script, because the inspector would consume the "--".
    script = SCRATCH / "proxy.sh"
    script.write_text(f"exec {shlex.join(command)}\n")
    call = ["--method", "tools/call", "--tool-name", "echo", "--tool-arg", "message=hi"]
    result = json_output(INSPECTOR, "--cli", "sh", str(script), *call)
    expect("stdio proxy, result", result["content"][0]["text"], "Echo: hi")
    expect("stdio proxy, executions", commits(record), 2)


def check_http_proxy(mode: str) -> None:
    """The lab between the Python SDK's client and server, counting orders with a tool."""
    shop = [sys.executable, f"{HERE}/shop.py"]
    with subprocess.Popen([*shop, "serve"], stdout=subprocess.PIPE, text=True) as server:
        try:
            upstream = f"http://127.0.0.1:{server.stdout.readline().strip()}"
            for key, verdict in [("plain", "duplicate"), ("keyed", "exactly-once")]:
                options = ["--upstream", upstream, "--count-tool", "count_orders"]
                run = run_client("lost-ack", *options, "--", *shop, mode, key)
                found = (run["verdict"], run["attempts"], run["report"])
                expect(f"HTTP proxy, {mode}, {key}, {run['notes']}", found, (verdict, 2, "completed"))
        finally:
            server.kill()


def main() -> None:
    summary = json_output(PROGRAM, "summary", "--faults", "all", "--format", "json")["runs"]
    cases = list(dict.fromkeys(Case(run["strategy"], run["fault"]) for run in summary))
    for agent in AGENTS:
        check_http(agent, cases)
        check_stdio(agent)
    check_resumption()
    check_http_errors()
    check_inspector()
    check_stdio_proxy()
    with ThreadPoolExecutor() as pool:
        list(pool.map(check_http_proxy, ["auto", "legacy", "sse"]))
    if failures:
        sys.exit("\n".join(failures))
    print(f"Both SDKs match the simulator in {len(cases)} cases each. The inspector and proxy checks pass.")


main()
