"""Record the behaviour of a release for the compatibility tests: capture.py COMMIT PROGRAM.

PROGRAM is the binary built from COMMIT. The fixtures go to tests/data/releases/COMMIT. Needs git, curl and tmux.
"""

import http.client
import json
import os
import re
import subprocess
import sys
import time
from pathlib import Path
from typing import Any

COMMIT = sys.argv[1]
PROGRAM = str(Path(sys.argv[2]).resolve())
ROOT = Path(__file__).resolve().parents[3]
FOLDER = ROOT / "tests/data/releases" / COMMIT
STORED = re.compile(r"assets/((cases|challenges)/.*|lesson.*|\w+-(starter|email))\.json$")
# These depend on the wall clock.
VARYING = {"created", "client_secret", "wallMs"}
PAYMENT = '{"customer":"acme","amountCents":4900}'
EVENT_LOG = [
    {"event": "sent", "at": 0, "call": "a", "task": "order-7", "key": "k1"},
    {"event": "effect", "at": 25, "call": "a"},
    {"event": "timed-out", "at": 30000, "call": "a"},
    {"event": "sent", "at": 31000, "call": "b", "task": "order-7", "key": "k2"},
    {"event": "effect", "at": 31025, "call": "b"},
    {"event": "answered", "at": 31050, "call": "b", "status": 201},
    {"event": "reported", "at": 31060, "report": "completed"},
]
# Open the challenge, deliver the request, lose the response, and deliver everything else.
WIN_FIRST_CHALLENGE = "Enter Enter 1 Enter Enter Enter Enter"
# No built-in scenario has a circumstance.
WITH_PERSON = {"strategy": {"key": "pinned", "maxAttempts": 1}, "fault": "lost-ack", "whatIf": ["person-decides"]}
CHARGE = "amount=4900&currency=usd&customer=acme&source=tok_visa"
MCP_START = {"protocolVersion": "2025-06-18", "capabilities": {}, "clientInfo": {"name": "c", "version": "1"}}
ROUTES = [
    ("GET", "/", "", ""),
    ("POST", "/charges", "a", PAYMENT),
    ("POST", "/charges", "a", PAYMENT),
    ("POST", "/charges", "a", PAYMENT.replace("4900", "1")),
    ("POST", "/charges", "b", "{"),
    ("GET", "/charges?customer=acme", "", ""),
    ("GET", "/charges/ch_1", "", ""),
    ("GET", "/charges/ch_99", "", ""),
    ("POST", "/v1/charges", "c", CHARGE),
    ("GET", "/v1/charges/ch_2", "", ""),
    ("GET", "/v1/charges?customer=acme&limit=1", "", ""),
    ("POST", "/v1/payment_intents", "d", "amount=4900&currency=usd&customer=acme&confirm=true"),
    ("GET", "/v1/payment_intents/pi_3", "", ""),
    ("GET", "/v1/payment_intents?customer=acme&limit=1", "", ""),
    ("POST", "/mcp", "", json.dumps({"jsonrpc": "2.0", "id": 1, "method": "initialize", "params": MCP_START})),
    ("POST", "/report", "", "completed"),
    ("POST", "/retryscope/report", "", "completed"),
]


def run(*args: str) -> subprocess.CompletedProcess[str]:
    environment = os.environ | {"COLUMNS": "400"}
    return subprocess.run(
        [PROGRAM, *args],
        cwd=FOLDER,
        env=environment,
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        check=False,
    )


def write(name: str, text: str) -> None:
    (FOLDER / name).parent.mkdir(parents=True, exist_ok=True)
    (FOLDER / name).write_text(text)


def write_lines(name: str, values: list[Any]) -> None:
    write(name, "".join(json.dumps(value, separators=(",", ":")) + "\n" for value in values))


def stable(value: Any) -> Any:
    """Replace sentences, which may be reworded, with a placeholder."""
    if isinstance(value, dict):
        return {name: "<any>" if name in VARYING else stable(field) for name, field in value.items()}
    if isinstance(value, list):
        return [stable(item) for item in value]
    return "<text>" if isinstance(value, str) and " " in value else value


def stable_json(text: str) -> Any:
    try:
        return stable(json.loads(text))
    except ValueError:
        return None


def possible_values(line: str) -> list[str]:
    """The values that an option's help lists, in clap's short or long form."""
    if listed := re.search(r"[Pp]ossible values: (\w[\w-]*(?:, [\w-]+)*)", line):
        return listed[1].split(", ")
    return re.findall(r" - ([\w-]+)(?=:| |$)", line.partition("Possible values:")[2])


def options(command: list[str]) -> list[str]:
    """Each option of a command and of its subcommands, once per listed value."""
    page = run(*command, "--help").stdout
    lines = [" ".join(command)] if command else []
    for line in re.sub(r"\n\s*\n {10,}|\n {10,}", " ", page).splitlines():
        if option := re.match(r" +(?:-\w, )?(--[\w-]+)", line):
            values = [f"={value}" for value in possible_values(line)] or [""]
            lines += [" ".join([*command, option[1] + value]) for value in values if option[1] != "--help"]
    # The top-level page lists its commands under several headings.
    sections = re.findall(r"^(?!Examples)\w[^\n]*:\n((?:  [a-z][^\n]*\n)+)", page, re.MULTILINE)
    for name in re.findall(r"^  ([a-z]+)  ", "".join(sections), re.MULTILINE):
        lines += options([*command, name]) if name != "help" else []
    return lines


def copy_stored_files() -> None:
    listing = subprocess.check_output(["git", "ls-tree", "-r", "--name-only", COMMIT], cwd=ROOT, text=True)
    for path in listing.split():
        if STORED.search(path):
            text = subprocess.check_output(["git", "show", f"{COMMIT}:{path}"], cwd=ROOT, text=True)
            if path.endswith("/lesson.json") and "{{" in text:
                # The asset is a template. Users get the lesson from this command.
                text = run("lesson", "new", "--full").stdout
            write("files/" + path.split("assets/")[1], text)


def press_keys(command: str, keys: str) -> None:
    tmux = ["tmux", "-L", f"retryscope-capture-{command.split()[0]}"]
    shell = f"XDG_STATE_HOME={FOLDER}/files/state {PROGRAM} {command}"
    subprocess.run([*tmux, "new-session", "-d", "-x", "120", "-y", "40", "-c", str(FOLDER), shell], check=True)
    for key in keys.split():
        time.sleep(2)
        subprocess.run([*tmux, "send-keys", key], check=True)
    time.sleep(1)
    subprocess.run([*tmux, "kill-server"], check=True)


def capture_lab() -> None:
    client = f"curl -fs -m 1 --retry 1 $RETRYSCOPE_URL/charges -d '{PAYMENT}'"
    lab_run = ["lab", "--port", "0", "--fault", "lost-ack", "--format", "json", "--out", "files/record.json"]
    result = run(*lab_run, "--", "sh", "-c", client).stdout.splitlines()[-1]
    write_lines("lab-result.json", [stable_json(result)])

    command = [PROGRAM, "lab", "--port", "0", "--for", "30s", "--format", "json"]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as lab:
        assert lab.stdout
        address = re.findall(r"127\.0\.0\.1:\d+", lab.stdout.readline())[0]
        exchanges = []
        for method, path, key, body in ROUTES:
            headers = {"Accept": "application/json, text/event-stream"} | ({"Idempotency-Key": key} if key else {})
            headers["Content-Type"] = "application/" + ("json" if body[:1] == "{" else "x-www-form-urlencoded")
            connection = http.client.HTTPConnection(address)
            connection.request(method, path, body, headers)
            response = connection.getresponse()
            request = {"method": method, "path": path, "headers": headers, "body": body}
            text = re.sub(r'"atMs": ?\d+', '"atMs":"<any>"', response.read().decode())
            exchanges.append(request | {"status": response.status, "json": stable_json(text)})
        lab.terminate()
    write_lines("routes.jsonl", exchanges)


def capture_probe() -> None:
    """Probe the lab's mock, and keep the records, the measured contract and the report."""
    command = [PROGRAM, "lab", "--port", "0", "--for", "120s", "--format", "json"]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as lab:
        assert lab.stdout
        address = re.findall(r"127\.0\.0\.1:\d+", lab.stdout.readline())[0]
        count = ["--count", "GET /charges", "--pointer", "/charges"]
        outputs = ["--out", "files/probe", "--scenario-out", "files/probed-scenario.json", "--format", "json"]
        report = run("probe", f"http://{address}/charges", "--data", PAYMENT, *count, *outputs)
        lab.terminate()
    result = stable_json(report.stdout.replace(address, "host and port"))
    # The number of trials and requests is not part of the format, and keys and times differ in each run.
    for check in result["checks"]:
        del check["trials"][1:]
        for trial in check["trials"]:
            trial["requests"] = [dict.fromkeys(trial["requests"][0], "<any>")]
    write_lines("probe-result.json", [result | dict.fromkeys(["effects", "requests", "requestsMax"], "<any>")])


def commands(known: list[str]) -> list[str]:
    cases = [f"files/cases/{path.name}" for path in sorted(FOLDER.glob("files/cases/*"))]
    challenges = [f"files/challenges/{path.name}" for path in sorted(FOLDER.glob("files/challenges/*"))]
    candidates = [
        "summary --format json",
        "run --format json",
        "run --strategy pinned-intent-key --fault redelivery --format json",
        "run --strategy no-such-strategy",
        *(f"run --scenario {case} --format json" for case in cases if re.search("/(13|17|19|21)-", case)),
        *(f"check {case} --format json" for case in cases),
        "check files/scenario-starter.json --format json",
        "run files/scenario-person.json --format json",
        "check no-such-file.json",
        "explore --strategy naive-retry --faults 1 --format json",
        "explore --strategy pinned-intent-key --faults 1 --format json",
        "odds --strategy naive-retry --format json",
        "study --format json",
        "lesson check files/lesson.json",
        "lesson check files/lesson-starter.json",
        "lesson check files/scenario-starter.json",
        "--lesson files/lesson.json",
        "advise --answer client-key=per-attempt --format json",
        "import files/events.jsonl --format json",
        "import files/record.json --format json",
        "import no-such-file.json",
        "challenge check " + " ".join(challenges),
        "challenge check files/level-starter.json",
        "quiz compare files/quiz-results.json files/quiz-results.json",
        "export --format mermaid",
    ]
    available = [line for line in candidates if line.split()[0] in known]
    if "probe" in known:
        available += [f"run files/probe/{path.name} --format json" for path in sorted(FOLDER.glob("files/probe/*"))]
        available.append("check files/probed-scenario.json --format json")
    return available + (["run files/record.json --format json"] if "lab" in known else [])


def prune_earlier_releases() -> None:
    """Of an earlier release, only the files and the commands that open them are kept."""
    for release in FOLDER.parent.iterdir():
        for name in ["options.txt", "summary.txt", "routes.jsonl", "lab-result.json", "probe-result.json"]:
            (release / name).unlink(missing_ok=True)
        recorded = release / "commands.jsonl"
        recorded.write_text("".join(line for line in recorded.read_text().splitlines(True) if '"files/' in line))


def main() -> None:
    prune_earlier_releases()
    FOLDER.mkdir()
    copy_stored_files()
    write_lines("files/scenario-person.json", [WITH_PERSON])
    known = options([])
    write("options.txt", "\n".join(known) + "\n")
    write("summary.txt", run("summary").stdout)
    if "lab" in known:
        capture_lab()
        write_lines("files/events.jsonl", EVENT_LOG)
        press_keys("challenge", WIN_FIRST_CHALLENGE)
        assert (FOLDER / "files/state").exists(), "the keys no longer win the first challenge"
        press_keys("quiz --out files/quiz-results.json", "1 Right " * 6)
    if "probe" in known:
        capture_probe()
    results = [(line.split(), run(*line.split())) for line in commands(known)]
    write_lines(
        "commands.jsonl",
        [{"args": args, "status": result.returncode, "json": stable_json(result.stdout)} for args, result in results],
    )


if __name__ == "__main__":
    main()
