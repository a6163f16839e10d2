"""Runs real clients against the lab and compares the results with the tables in two pages.

Usage: table.py PROGRAM SUMMARY_PAGE DETAILS_PAGE. Set UPDATE_CLIENTS=1 to rewrite the tables.
"""

import json
import os
import re
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from difflib import unified_diff
from pathlib import Path
from typing import Any

from catalog import CHECKOUTS, Client, SingleRun, clients, single_calls, single_tasks

PROGRAM = sys.argv[1]
PAGES = [Path(name) for name in sys.argv[2:4]]
UPDATE = "UPDATE_CLIENTS" in os.environ
BEGIN = "<!-- clients: measured, and kept current, by .ci/clients -->\n"
END = "<!-- end of clients -->"
# At this scale an outage (6 s) outlasts most clients, and a 1.5 s timeout fires long before a late request arrives.
TIME_SCALE = "0.1"
# Both limits only stop a hang. They are generous because a loaded machine can be ten times slower.
CLIENT_TIMEOUT = "10m"
LAB_TIMEOUT_S = 1_800
# Clients mostly wait, but starting one takes CPU time.
CONCURRENCY = 6
KEY_USE = {"none": "no key", "same": "same key", "new-each-time": "new key each", "mixed": "mixed keys"}

# One entry of "runs" in the lab's JSON output.
Run = dict[str, Any]
# A client's runs under every fault, by mode.
Results = dict[str, list[Run]]

# The result of each run in which the lab compared a retry with its first attempt.
compared_retries: list[str] = []


def measure(command: list[str], faults: str, *options: str) -> list[Run]:
    """Runs a client once under each fault."""
    lab = [PROGRAM, "lab", "--port", "0", "--time-scale", TIME_SCALE, "--faults", faults, "--for", CLIENT_TIMEOUT]
    lab += [*options, "--format", "json", "--", *command]
    process = subprocess.run(lab, capture_output=True, text=True, timeout=LAB_TIMEOUT_S, check=False)
    if process.returncode not in (0, 1):
        sys.exit(f"{' '.join(lab)}\nexited with {process.returncode}:\n{process.stderr}")
    runs: list[Run] = json.loads(process.stdout)["runs"]
    compared_retries.extend(run["retryBody"] for run in runs if run["retryBody"])
    # None of these clients loses anything in a retry.
    if alarms := [run["notes"] for run in runs if run["retryBody"] == "lost"]:
        sys.exit(f"{' '.join(lab)}\nraised a needless alarm: {alarms}")
    return runs


def measure_mode(client: Client, mode: str) -> list[Run]:
    return measure([*client.command, mode], "all", "--lost", "hold", "--contract", "keyed")


def measure_client(client: Client) -> Results:
    return {mode: measure_mode(client, mode) for mode in client.modes}


def measure_row(case: SingleRun) -> str:
    (run,) = measure(case.command, case.fault, "--lost", "reset", *case.options)
    executed = {0: "never", 1: "once", 2: "**twice**"}.get(run["charges"], f"**{run['charges']} times**")
    return f"| {case.client} | {case.settings} | {run['attempts']} | {executed} | `{run['report']}` |"


def check_checkout(command: list[str]) -> None:
    """A checkout of two orders for one customer passes, also when the first payment meets a fault."""
    options = ["--lost", "reset", "--key", "metadata[order]", "--contract", "keyed"]
    for run in measure(command, "none,lost-ack,error-after", *options):
        if (run["charges"], run["verdict"], run["report"]) != (2, "exactly-once", "completed"):
            sys.exit(f"{' '.join(command)} failed: {run}")


def plural(count: int, noun: str) -> str:
    return f"{count} {noun}" if count == 1 else f"{count} {noun}s"


def cell(run: Run) -> str:
    charges = plural(run["charges"], "charge")
    if run["charges"] > 1:
        charges = f"**{charges}**"
    key = "a key" if (run["keyUse"], run["attempts"]) == ("same", 1) else KEY_USE[run["keyUse"]]
    return f"{charges}, {plural(run['attempts'], 'attempt')}, {key}, {run['report']}"


def client_table(client: Client, results: Results) -> str:
    rows = [f"| fault | {' | '.join(client.modes.values())} |", "|---" * (len(client.modes) + 1) + "|"]
    for runs in zip(*results.values(), strict=True):
        rows.append(f"| `{runs[0]['fault']}` | {' | '.join(map(cell, runs))} |")
    return f"\n## {client.name}\n\n" + "\n".join(rows) + "\n"


def portable(text: str) -> str:
    """Removes the versions of programs that come with the machine."""
    return re.sub(r"(Chromium|Java|OkHttp|curl|HAProxy|nginx) [0-9.]+", r"\1", text)


def needs_rerun(text: str) -> bool:
    """CPU load can make a client time out, so a result that differs from the page is measured once more, alone."""
    return not UPDATE and not any(portable(text) in portable(page.read_text()) for page in PAGES)


def single_run_section(pool: ThreadPoolExecutor, cases: list[SingleRun]) -> str:
    rows = list(pool.map(measure_row, cases))
    rows = [measure_row(case) if needs_rerun(row) else row for case, row in zip(cases, rows, strict=True)]
    header = "| client | settings | requests sent | executed | reported status |\n|---|---|--:|---|---|"
    return "\n".join(["", header, *rows, "", ""])


def all_faults_section(pool: ThreadPoolExecutor) -> str:
    tested = clients()
    jobs = [{mode: pool.submit(measure_mode, client, mode) for mode in client.modes} for client in tested]
    measured = [{mode: job.result() for mode, job in modes.items()} for modes in jobs]
    tables = ""
    for client, first in zip(tested, measured, strict=True):
        results = measure_client(client) if needs_rerun(client_table(client, first)) else first
        tables += client_table(client, results)
    return f"{tables}\n"


def main() -> None:
    with ThreadPoolExecutor(CONCURRENCY) as pool:
        list(pool.map(check_checkout, CHECKOUTS))
        sections = [single_run_section(pool, cases) for cases in (single_calls(), single_tasks())]
        sections.append(all_faults_section(pool))
    if UPDATE and re.search(r"\| 0 \| never|, 0 attempts", "".join(sections)):
        sys.exit("A client sent no request, so it probably did not start. The pages were not changed.")
    for page in PAGES:
        old = page.read_text()
        new = re.sub(f"{BEGIN}.*?{END}", lambda _: BEGIN + sections.pop(0) + END, old, flags=re.DOTALL)
        if UPDATE:
            page.write_text(new)
        elif portable(new) != portable(old):
            sys.stderr.writelines(unified_diff(portable(old).splitlines(True), portable(new).splitlines(True)))
            sys.exit(f"The results differ from {page}. If they are right, run UPDATE_CLIENTS=1 .ci/clients")
    print(f"The lab compared the retries of {len(compared_retries)} runs, and raised no needless alarm")


main()
