"""Measures the false alarms of `retryscope import`, and the share of spliced timeouts that it finds.

    python3 benches/import_accuracy.py LOGS PROGRAM [--part tuning|all] [--before OLDER_PROGRAM]
    python3 benches/import_accuracy.py CLONES PROGRAM --coding-agents [--before OLDER_PROGRAM]

LOGS is a checkout of https://github.com/eval-sys/mcpmark-community-experiments at commit 92db83e. Each benchmark task
was run many times, so the logs are split by task: no task of the held-out part has a run in the tuning part.

`import_labels.json` has a model's label for each finding, under a hash of its place:

    true       the log shows two effects
    plausible  a write that is not safe to repeat was sent again, after a result that left its outcome unknown
    false      anything else

The script lists the findings that lack a label, and counts them as false. It also runs `--check` on each log, with
and without `--strict`. It counts the logs that fail, those that list an open call, and those whose exit code differs
from that of `--before`.

CLONES has a `git clone --mirror` of each repository in `import_repositories.txt`, at `OWNER/NAME`. The script checks
the largest log of each agent session in them. It also takes a fixed random sample of the logs that fail, for which
`import_labels.json` says whether the alarm is `useful`: a write may really have had a second effect.
"""

import argparse
import hashlib
import json
import re
import subprocess
import tempfile
from collections import Counter
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

Json = dict[str, Any]

LABELS = Path(__file__).with_name("import_labels.json")
REPOSITORIES = Path(__file__).with_name("import_repositories.txt")
SHELL_TOOL = re.compile(rb'"(name|toolName|tool)": ?"([Bb]ash|[Ss]hell|Execute|exec|(exec|shell|run_shell)_command)"')
SAMPLED_FAILURES = 20
# Some logs are an empty array. The figures were measured on a copy of the repository that lacks the two largest.
LOG_BYTES = range(3, 4 << 20)
SPLICES_PER_LOG = 3
# Chosen without the importer's rules, so that a write that it takes for a read counts as missed.
WRITE_WORDS = ("create", "add_issue_comment", "push_files", "post_page", "patch_block_children")
TIMEOUTS = (
    "Error: Tool call '{tool}' timed out after 60 seconds",
    "MCP error -32001: Request timed out",
    "Error: timeout of 30000ms exceeded",
    "Error: context deadline exceeded",
    "504 Gateway Timeout",
    '{"error": "upstream request timeout"}',
)


@dataclass(frozen=True)
class Splice:
    """A failed copy of a successful write, inserted before that write."""

    file: str
    line: int
    kind: str


def digest(text: str) -> bytes:
    return hashlib.sha256(text.encode()).digest()


def logs_in(root: Path, part: str) -> list[Path]:
    def part_of(log: Path) -> str:
        return "tuning" if digest(log.parent.name)[0] % 2 == 0 else "held-out"

    logs = sorted(log for log in root.rglob("messages.json") if log.stat().st_size in LOG_BYTES)
    return [log.relative_to(root) for log in logs if part in (part_of(log), "all")]


def run_import(program: Path, directory: Path, logs: list[Path]) -> Json:
    command: list[str | Path] = [program, "import", "--format", "json", *logs]
    result = subprocess.run(command, cwd=directory, stdout=subprocess.PIPE, check=False)
    if result.returncode != 0:
        raise SystemExit(f"{program} exited with status {result.returncode}")
    report: Json = json.loads(result.stdout)
    return report


def report_findings(report: Json) -> None:
    labels: dict[str, Json] = json.loads(LABELS.read_text())
    verdicts: Counter[str] = Counter()
    for finding in report["findings"]:
        place = f"{Path(finding['file']).as_posix()}:{finding['line']}"
        name = digest(place).hex()[:12]
        verdicts[labels[name]["label"] if name in labels else "unlabelled"] += 1
        if name not in labels:
            print(f"unlabelled: {name} {place} {finding['tool']}")
    calls = report["summary"]["toolCalls"]
    total = verdicts.total()
    justified = verdicts["true"] + verdicts["plausible"]
    print(f"{report['summary']['files']} logs, {calls} tool calls, {total} findings {dict(verdicts)}")
    print(f"precision: {justified} of {total}")
    print(f"false alarms: {total - justified}, or {1000 * (total - justified) / calls:.2f} per 1,000 calls")


def run_check(program: Path, log: Path, options: str) -> subprocess.CompletedProcess[bytes]:
    command: list[str | Path] = [program, "import", log, *options.split(), "--format", "json"]
    result = subprocess.run(command, capture_output=True, check=False)
    if result.returncode not in (0, 1, 2):
        raise SystemExit(f"{program} exited with status {result.returncode} on {log}")
    return result


def report_checks(program: Path, before: Path | None, root: Path, logs: list[Path], options: str) -> list[Path]:
    """Returns the logs that fail."""
    counts: Counter[str] = Counter()
    failures: dict[Path, int] = {}
    for log in logs:
        result = run_check(program, root / log, options)
        if result.returncode != 0:
            failures[log] = result.returncode
        if result.stdout and json.loads(result.stdout).get("openCalls"):
            counts["open"] += 1
            print(f"open call: {log} (exit code {result.returncode})")
        if before and (earlier := run_check(before.resolve(), root / log, options).returncode) != result.returncode:
            counts["changed"] += 1
            print(f"exit code {earlier} -> {result.returncode}: {log}")
    print(f"logs that fail {options}: {len(failures)} of {len(logs)}, by exit code {dict(Counter(failures.values()))}")
    print(f"logs that list an open call: {counts['open']} of {len(logs)}")
    if before:
        print(f"exit codes changed: {counts['changed']} of {len(logs)}")
    return list(failures)


def git(clone: Path, *arguments: str) -> bytes:
    """Empty if the clone lacks the object, as a partial copy may."""
    return subprocess.run(["git", "-C", clone, *arguments], capture_output=True, check=False).stdout


def session_logs(clone: Path) -> Iterator[bytes]:
    """The largest log of each session that has used a shell. The Entire CLI stores a copy at each checkpoint."""
    largest: dict[str, tuple[int, str]] = {}
    refs = git(clone, "for-each-ref", "--format=%(refname)").decode().split()
    for ref in (ref for ref in refs if "entire/checkpoints" in ref):
        # A line is "MODE TYPE OBJECT SIZE", a tab and the path.
        lines = (line.split("\t") for line in git(clone, "ls-tree", "-rl", ref).decode().splitlines())
        files = {Path(path): facts.split()[2:] for facts, path in lines}
        for path, (blob, size) in files.items():
            metadata = files.get(path.with_name("metadata.json"))
            if path.name == "full.jsonl" and metadata and size.isdigit():
                session = json.loads(git(clone, "cat-file", "blob", metadata[0]) or "{}").get("session_id", blob)
                largest[session] = max(largest.get(session, (0, "")), (int(size), blob))
    logs = (git(clone, "cat-file", "blob", blob) for _, blob in largest.values())
    return filter(SHELL_TOOL.search, logs)


def write_session_logs(clones: Path, target: Path) -> list[Path]:
    """Each log is named after its contents."""
    logs = set()
    for repository in (line for line in REPOSITORIES.read_text().splitlines() if not line.startswith("#")):
        if not (clones / repository).is_dir():
            raise SystemExit(f"{clones / repository} is missing")
        for contents in session_logs(clones / repository):
            log = Path(repository, f"{hashlib.sha256(contents).hexdigest()[:12]}.jsonl")
            (target / repository).mkdir(parents=True, exist_ok=True)
            (target / log).write_bytes(contents)
            logs.add(log)
    return sorted(logs)


def report_coding_agents(program: Path, before: Path | None, clones: Path) -> None:
    with tempfile.TemporaryDirectory() as scratch:
        logs = write_session_logs(clones, Path(scratch))
        failures = report_checks(program, before, Path(scratch), logs, "--check")
    labels: dict[str, Json] = json.loads(LABELS.read_text())
    # The names are hashes, so their order is random.
    sample = sorted(log.stem for log in failures)[:SAMPLED_FAILURES]
    verdicts = Counter(labels[name]["label"] if name in labels else f"unlabelled: {name}" for name in sample)
    print(f"{len(sample)} random failures: {dict(verdicts)}")


def arguments_of(call: Json) -> Json:
    try:
        arguments = json.loads(call["arguments"])
    except json.JSONDecodeError:
        return {}
    return arguments if isinstance(arguments, dict) else {}


def is_write(call: Json) -> bool:
    arguments = arguments_of(call)
    name = str(arguments.get("action_name") if call["name"] == "execute_action" else call["name"]).replace("-", "_")
    statement = str(arguments.get("sql", arguments.get("query")))
    return any(word in name for word in WRITE_WORDS) or "insert into" in statement.lower()


def successful_writes(items: list[Json]) -> Iterator[int]:
    outputs = {item["call_id"]: item["output"] for item in items if item.get("type") == "function_call_output"}
    for index, item in enumerate(items):
        if item.get("type") == "function_call" and is_write(item):
            start = outputs.get(item["call_id"], "error")[:300].lower()
            if "error" not in start.replace("iserror", "") and "failed" not in start:
                yield index


def map_strings(value: Any, change: Callable[[str], str]) -> Any:
    if isinstance(value, dict):
        return {name: map_strings(member, change) for name, member in value.items()}
    if isinstance(value, list):
        return [map_strings(item, change) for item in value]
    if isinstance(value, str) and value.startswith("{"):
        try:
            return json.dumps(map_strings(json.loads(value), change))
        except json.JSONDecodeError:
            return value
    return change(value) if isinstance(value, str) else value


def reworded(arguments: Json) -> Json:
    """Adds a comment to each statement, and a sentence to each other text of four words or more."""

    def reword(text: str) -> str:
        if "insert into" in text.lower():
            return f"-- as planned\n{text}"
        return f"{text} As planned." if len(text.split()) >= 4 else text

    changed: Json = map_strings(arguments, reword)
    return arguments if changed == map_strings(arguments, str) else changed


def failed_copy(call: Json, seed: bytes) -> tuple[list[Json], str]:
    """A call and its timeout, and the kind of splice that they are."""
    original = arguments_of(call)
    arguments = reworded(original) if seed[0] % 2 else original
    output = TIMEOUTS[seed[1] % len(TIMEOUTS)].replace("{tool}", call["name"])
    is_wrapped = seed[2] % 2 == 1
    if is_wrapped:
        output = json.dumps({"type": "text", "text": output, "annotations": None, "meta": None})
    call_id = f"{call['call_id']}-spliced"
    items: list[Json] = [
        {**call, "call_id": call_id, "arguments": json.dumps(arguments)},
        {"type": "function_call_output", "call_id": call_id, "output": output},
    ]
    retry = "identical" if arguments == original else "reworded"
    return items, f"{'text block' if is_wrapped else 'bare text'}, {retry} retry"


def write_spliced(root: Path, log: Path, target: Path) -> list[Splice]:
    """Writes the log as JSON Lines, with timeouts before some of its writes."""
    items: list[Json] = json.loads((root / log).read_text(encoding="utf-8"))
    seeds = {index: digest(f"{log.as_posix()}:{index}") for index in successful_writes(items)}
    chosen = sorted(seeds, key=lambda index: seeds[index][3:])[:SPLICES_PER_LOG]
    lines: list[Json] = []
    splices = []
    for index, item in enumerate(items):
        if index in chosen:
            copy, kind = failed_copy(item, seeds[index])
            splices.append(Splice(target.name, len(lines) + 1, kind))
            lines += copy
        lines.append(item)
    if splices:
        target.write_text("".join(f"{json.dumps(line)}\n" for line in lines))
    return splices


def report_splices(program: Path, root: Path, logs: list[Path]) -> None:
    with tempfile.TemporaryDirectory() as name:
        scratch = Path(name)
        splices = [
            splice for number, log in enumerate(logs) for splice in write_spliced(root, log, scratch / f"{number}.jsonl")
        ]
        report = run_import(program, scratch, sorted({Path(splice.file) for splice in splices}))
    reported = {(finding["file"], call["line"]) for finding in report["findings"] for call in finding["calls"]}
    totals = Counter(splice.kind for splice in splices)
    found = Counter(splice.kind for splice in splices if (splice.file, splice.line) in reported)
    print(f"spliced timeouts found: {found.total()} of {totals.total()}")
    shown = reported | {(call["file"], call["line"]) for call in report.get("openCalls", [])}
    print(f"  in a finding or listed as open: {sum((splice.file, splice.line) in shown for splice in splices)}")
    for kind in sorted(totals):
        print(f"  {kind}: {found[kind]} of {totals[kind]}")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("logs", type=Path)
    parser.add_argument("program", type=Path)
    parser.add_argument("--part", choices=["held-out", "tuning", "all"], default="held-out")
    parser.add_argument("--before", type=Path, help="another build, whose exit codes are compared")
    parser.add_argument("--coding-agents", action="store_true", help="check the logs in a folder of clones")
    options = parser.parse_args()
    program = options.program.resolve()
    if options.coding_agents:
        report_coding_agents(program, options.before, options.logs)
        return
    logs = logs_in(options.logs, options.part)
    if not logs:
        parser.error(f"{options.logs} has no messages.json")
    report_findings(run_import(program, options.logs, logs))
    for check in ("--check", "--check --strict"):
        report_checks(program, options.before, options.logs, logs, check)
    report_splices(program, options.logs, logs)


if __name__ == "__main__":
    main()
