"""Runs the documented pytest fixture and node:test helper in parallel, with a safe and an unsafe client.

Usage: check.py RETRYSCOPE CONTROL_API_MD
"""

import os
import subprocess
import sys
import tempfile
from pathlib import Path
from xml.etree import ElementTree

HERE = Path(__file__).parent
# Three faults for each of two customers.
TESTS_PER_CLIENT = 6


def run_suite(command: list[str]) -> tuple[subprocess.CompletedProcess[str], dict[str, str]]:
    """Run a command that writes JUnit XML to REPORT. Return each test's failure text too, empty for a pass."""
    with tempfile.TemporaryDirectory() as folder:
        report = f"{folder}/report.xml"
        command = [word.replace("=REPORT", f"={report}") for word in command]
        run = subprocess.run(command, cwd=HERE, capture_output=True, text=True, timeout=180, check=False)
        assert Path(report).exists(), run.stdout + run.stderr
        cases = [case for case in ElementTree.parse(report).iter("testcase") if case.find("skipped") is None]
    return run, {case.attrib["name"]: "".join(part.get("message", "") for part in case) for case in cases}


def pytest(pattern: str) -> list[str]:
    return [sys.executable, "-m", "pytest", "-n", "2", "-k", pattern, "--junitxml=REPORT"]


def node(pattern: str) -> list[str]:
    reporter = ["--test-reporter=junit", "--test-reporter-destination=REPORT"]
    return ["node", "--test", "--test-concurrency=2", f"--test-name-pattern={pattern}", *reporter]


def check_one_lab_per_worker() -> None:
    for runner in (pytest, node):
        run, tests = run_suite(runner("with_key"))
        assert (run.returncode, list(tests.values())) == (0, [""] * TESTS_PER_CLIENT), (run, tests)
        run, tests = run_suite(runner("_key"))
        assert (run.returncode, len(tests)) == (1, 2 * TESTS_PER_CLIENT), (run, tests)
        for name, failure in tests.items():
            assert "duplicate" in failure if "without_key" in name else not failure, (name, failure)
        print(f"{runner.__name__}, two workers: every safe test passes and every unsafe test fails")


def check_shared_lab() -> None:
    lab = ["retryscope", "lab", "--port", "0", "--format", "text", "--"]
    run, tests = run_suite([*lab, *pytest("_key"), "shared_lab.py"])
    assert run.returncode == 1 and "Test suite failed: tests overlapped" in run.stdout, run
    assert any("tests overlapped" in failure for failure in tests.values()), tests
    print("pytest, two workers on one lab: the overlap is reported")


def main() -> None:
    program, page = Path(sys.argv[1]).resolve(), Path(sys.argv[2]).read_text()
    os.environ["PATH"] = f"{program.parent}{os.pathsep}{os.environ['PATH']}"
    assert (HERE / "conftest.py").read_text() in page, "the docs do not show the current conftest.py"
    check_one_lab_per_worker()
    check_shared_lab()


if __name__ == "__main__":
    main()
