"""Runs every trial at once, each in its own copy of the folder, and prints one line per requirement."""

from __future__ import annotations

import argparse
import io
import shutil
import signal
import sys
import textwrap
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from . import agent, service
from .sandbox import Failure, Trial, interrupted, open_sandbox

EXERCISE = Path(__file__).absolute().parent.parent
REQUIREMENTS = agent.REQUIREMENTS + service.REQUIREMENTS
UNTESTED = """
Not tested, so review these in your own code:
- Key expiry. After an API has forgotten a key, a retry is a new write.
- APIs that ignore keys, and SDKs that retry without telling you.
- Workers on several machines, and storage that a power cut or a redeploy loses.
- Effects outside the service's database, such as sending an email."""
PYTHON = "python" if sys.platform == "win32" else "python3"
# What to do after a pass, for each value of --only that covers a whole part.
NEXT_STEPS = {
    "agent": f"""
Part 1 is done. Compare your `run` with the one in answer/agent.py.
Part 2 of README.md fixes service.py. Check it with:
    {PYTHON} check.py --only service""",
    "service": f"""
Part 2 is done. Compare your fix with solution/service.py.
To check both parts, run: {PYTHON} check.py""",
    "": """
Compare your fixes with answer/agent.py and solution/service.py.
To pin the key in your own code, read solution/README.md.""",
}


def run_trial(folder: Path, trial: Trial) -> Failure | None:
    try:
        with open_sandbox(folder) as sandbox:
            trial(sandbox)
    except Failure as failure:
        return failure
    return None


def wrap(text: str) -> str:
    return textwrap.fill(text, 80, break_on_hyphens=False, break_long_words=False)


def main() -> int:
    # On Windows, redirected output has a code page that may lack a character of a path or an error message.
    if isinstance(sys.stdout, io.TextIOWrapper):
        sys.stdout.reconfigure(errors="backslashreplace")
    parser = argparse.ArgumentParser(description="Check agent.py and service.py. Exits with 0 if both are correct.")
    parser.add_argument("folder", nargs="?", default=".", help="a folder relative to check.py, such as solution")
    parser.add_argument("--only", metavar="NAME", default="", help="agent, service, or one requirement")
    options = parser.parse_args()
    folder = (EXERCISE / options.folder).resolve()
    requirements = [each for each in REQUIREMENTS if options.only in ("", each.name, each.name.split("-")[0])]
    if not requirements:
        parser.error(f"--only must be agent, service, or one of {', '.join(each.name for each in REQUIREMENTS)}")
    for part in sorted({each.name.split("-")[0] for each in requirements}):
        if not (folder / f"{part}.py").is_file():
            sys.exit(f"{folder / part}.py does not exist.")
    if not shutil.which("retryscope"):
        sys.exit("The check needs retryscope on the PATH. Add the folder that contains it, and run the check again.")

    print(f"Checking {folder}", flush=True)
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    failures: dict[str, Failure] = {}
    with ThreadPoolExecutor(sum(len(each.trials) for each in requirements)) as pool:
        try:
            running = [[pool.submit(run_trial, folder, trial) for trial in each.trials] for each in requirements]
            for requirement, trials in zip(requirements, running):
                failure = next(filter(None, [trial.result() for trial in trials]), None)
                print(f"{'FAIL' if failure else 'pass'}  {requirement.name:<19} {requirement.text}", flush=True)
                if failure:
                    failures[requirement.name] = failure
        except KeyboardInterrupt:
            sys.exit("Interrupted.")
        finally:
            interrupted.set()

    print(f"\n{len(requirements) - len(failures)} of {len(requirements)} requirements pass.")
    if not failures:
        if not options.only:
            print(UNTESTED)
        if folder == EXERCISE.resolve() and options.only in NEXT_STEPS:
            print(NEXT_STEPS[options.only])
        return 0
    name, failure = next(iter(failures.items()))
    print("\n" + wrap(f"{name}: {failure.problem}"))
    if failure.output:
        print(textwrap.indent(failure.output, "    "))
    print(wrap(f"Hint: {failure.hint}"))
    return 1
