"""Run the starter and the guard with the retryscope on the path, in the current directory."""

import json
import shutil
import subprocess

assert shutil.which("cargo") is None

subprocess.run(["retryscope", "starter", "python", "exercise"], check=True, stdout=subprocess.DEVNULL)
for agent, charges in [("agent.py", 2), ("solution/agent.py", 1)]:
    lab = ["retryscope", "lab", "--port", "0", "--faults", "lost-ack", "--format", "json", "--", "python3", agent]
    output = subprocess.run(lab, cwd="exercise", capture_output=True, text=True, timeout=120).stdout
    assert json.loads(output)["runs"][0]["charges"] == charges, output

server = ["retryscope", "lab", "--mcp-stdio", "--fault", "error-after"]
command = ["retryscope", "guard", "--journal", "journal.db", "--", *server]
with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as guard:

    def send(**message):
        print(json.dumps({"jsonrpc": "2.0", **message}), file=guard.stdin, flush=True)

    def request(number, method, **params):
        send(id=number, method=method, params=params)
        return next(message for message in map(json.loads, guard.stdout) if message.get("id") == number)

    request(1, "initialize", protocolVersion="2025-06-18", capabilities={}, clientInfo={"name": "ci", "version": "1"})
    send(method="notifications/initialized")
    request(2, "tools/list")
    payment = {"name": "create_charge", "arguments": {"customer": "acme", "amountCents": 4900}}
    request(3, "tools/call", **payment)
    retry = request(4, "tools/call", **payment)
    assert "unknown: escalate" in json.dumps(retry), retry

print("installed from wheel: the starter and the guard run")
