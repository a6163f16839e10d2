"""Runs the documented pytest fixture and node:test helper under the lab, with a safe and an unsafe client.

Usage: check.py RETRYSCOPE TEST_SUITES_MD
"""

import subprocess
import sys
import tempfile
from pathlib import Path
from xml.etree import ElementTree

HERE = Path(__file__).parent
FAULTS = 3


def run_suite(program: str, runner: str, pattern: str) -> tuple[int, dict[str, str]]:
    """Run the tests that match. Return the lab's exit status and each test's failure text, empty for a pass."""
    with tempfile.TemporaryDirectory() as folder:
        report = f"{folder}/report.xml"
        if runner == "pytest":
            command = [sys.executable, "-m", "pytest", "-k", pattern, f"--junitxml={report}"]
        else:
            reporter = ["--test-reporter=junit", f"--test-reporter-destination={report}"]
            command = ["node", "--test", "--test-concurrency=1", f"--test-name-pattern={pattern}", *reporter]
        lab = [program, "lab", "--port", "0", "--format", "text", "--", *command]
        run = subprocess.run(lab, cwd=HERE, capture_output=True, text=True, timeout=180, check=False)
        assert Path(report).exists(), run.stdout + run.stderr
        cases = [case for case in ElementTree.parse(report).iter("testcase") if case.find("skipped") is None]
    return run.returncode, {case.attrib["name"]: "".join(part.get("message", "") for part in case) for case in cases}


def main() -> None:
    program, page = sys.argv[1], Path(sys.argv[2]).read_text()
    for helper in ("conftest.py", "lab.mjs"):
        assert (HERE / helper).read_text() in page, f"the docs do not show the current {helper}"
    for runner in ("pytest", "node"):
        status, tests = run_suite(program, runner, "with_key")
        assert (status, list(tests.values())) == (0, [""] * FAULTS), (runner, status, tests)
        status, tests = run_suite(program, runner, "_key")
        assert (status, len(tests)) == (1, 2 * FAULTS), (runner, status, tests)
        for name, failure in tests.items():
            assert "duplicate" in failure if "without_key" in name else not failure, (runner, name, failure)
        print(f"{runner}: the safe client passes and the unsafe client fails, under {FAULTS} faults each")


if __name__ == "__main__":
    main()
