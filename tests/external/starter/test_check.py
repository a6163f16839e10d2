"""The check passes right fixes, and fails each wrong one for its own defect."""

import os
import re
import shutil
import signal
import time
from contextlib import suppress
from pathlib import Path

import fixes
import pytest

RIGHT = [
    ("agent", "one file per task"),
    ("agent-workers", "one row per task"),
    ("agent", "the given store and an added field"),
    ("agent", "a lookup by key before each attempt"),
    ("service", "a lookup inside the transaction"),
    ("service", "a unique column on the order"),
]
# A wrong fix, a requirement that it fails, and a part of the explanation. Only that requirement is run, to save time.
WRONG = [
    ("a key in memory only", "agent-restart", "keys: 8"),
    ("arguments in memory only", "agent-restart", "refused a known key"),
    ("a key deleted after a success", "agent-restart", "completed, and then run again.* keys: 2"),
    ("a lookup and then a write", "agent-workers", "keys: 2, charges: 2"),
    ("a lookup and then a replaced row", "agent-workers", "keys: 2, charges: 2"),
    ("a fixed key with replaced arguments", "agent-workers", "refused a known key"),
    ("a hash of the first arguments", "agent-tasks", "keys: 1, charges: 1"),
    ("a hash of customer and amount", "agent-tasks", "keys: 1, charges: 1"),
    ("a constant key", "agent-tasks", "keys: 1, charges: 1"),
    ("a pinned key with reworded arguments", "agent-retry", "refused a known key"),
    ("a refusal taken for a success", "agent-retry", "refused a known key"),
    ("no retry", "agent-retry", "reported: unknown"),
    ("a timeout taken for a success", "agent-retry", "reported: completed"),
    ("failed after unanswered attempts", "agent-unknown", "The agent reported: failed"),
    ("failed if the last attempt was answered", "agent-unknown", "each retry got 503"),
    ("a 409 taken for a success", "agent-unknown", "each retry got 409.* reported: completed.*still in progress"),
    ("failed after a 409", "agent-unknown", "each retry got 409.* reported: failed"),
    ("a key deleted after giving up", "agent-unknown", "Then the task was run again"),
    ("a saved record that is not loaded", "agent-workers", "keys: 2, charges: 2"),
    ("no storage and no free text", "agent-arguments", 'monthly plan.* request 1 had .*"description": ?""'),
    ("no storage and one of the model's wordings", "agent-arguments", "Plan renewal.* request 1 had"),
    ("a pinned key with reworded arguments", "agent-arguments", "request [12] had"),
    ("never failed", "agent-failed", "got 402.* reported: unknown"),
    ("failed after any rejection", "agent-failed", "its retry got 402.* reported: failed"),
    ("failed after a run's first rejection", "agent-failed", "run again and got 402.* reported: failed"),
    ("failed at every 402", "agent-failed", "no response, and its retry got 402.* reported: failed"),
    ("failed at every 422", "agent-failed", "its retry got 422.* reported: failed"),
    ("a doubt only without a response", "agent-failed", "got 500, and its retry got 402.* reported: failed"),
    ("a doubt that is saved after the request", "agent-failed", "killed during a request.* reported: failed"),
    ("a crash", "agent-retry", "crashed with exit status 1: .*agent.*no such table"),
    ("an in-process lock", "service-processes", "Two processes .* 2 orders"),
    ("keys in a dictionary", "service-restart", "2 orders"),
    ("keys in files", "service-crash", "saved only orders.db.* 2 orders"),
    ("keys in another database", "service-crash", "saved only keys.db.* 0 orders"),
    ("no transaction", "service-crash", "before write 2 .* 2 orders"),
    ("a unique index without a transaction", "service-crash", "before write 2 .* the last got 409"),
    ("a claim that is deleted after an error", "service-crash", "before write 2 .* the last got 409"),
    ("a unique index that is filled last", "service-processes", "2 orders"),
    ("one key space for all users", "service-users", "user-scope"),
    ("no fingerprint", "service-body", "changed-body"),
    ("a fingerprint without the route", "service-body", "sent to /preorders, and got 201"),
    ("a fingerprint of the item", "service-body", "another quantity in its body, and got 201"),
    ("a crash", "service-replay", "did not start: .*no such table"),
]


def test_the_starter_fails_as_the_readme_shows(exercise):
    before = exercise.contents()
    result = exercise.run("check")
    assert (result.returncode, result.stderr) == (1, "")
    shown = re.search(r"```text\n(FAIL .*?)```", (exercise.folder / "README.md").read_text(), re.DOTALL)[1]
    assert re.search(".*".join(map(re.escape, shown.split("…\n"))), result.stdout, re.DOTALL), result.stdout
    passed = re.findall(r"^pass  (\S+)", result.stdout, re.MULTILINE)
    assert (passed, result.stdout.count("Hint:")) == (["service-replay", "service-restart"], 1)
    assert exercise.contents() == before


@pytest.mark.parametrize("exercise", ["python"], indirect=True)
def test_the_agent_fails_as_the_guide_shows(exercise):
    guide = (Path(__file__).parents[3] / "docs/guides/fix-an-agent.md").read_text()
    command, shown = re.search(r"^\$ (python3 check.*?)\n(.*?)```", guide, re.DOTALL | re.MULTILINE).groups()
    result = exercise.execute(command.split())
    assert re.search(".*".join(map(re.escape, shown.split("…\n"))), result.stdout, re.DOTALL), result.stdout


def test_the_solution_passes(exercise):
    # A file from an earlier run by hand must not matter.
    (exercise.folder / "solution/solution.db").write_bytes(b"SQLite format 3\0 and then nonsense")
    result = exercise.run("check", "solution")
    assert (result.returncode, result.stderr) == (0, ""), result.stdout
    assert "14 of 14 requirements pass" in result.stdout
    assert re.search("Not tested.*Key expiry", result.stdout, re.DOTALL)


def test_the_answer_passes(exercise):
    result = exercise.run("check", "answer", "--only", "agent")
    assert (result.returncode, result.stderr) == (0, ""), result.stdout
    assert result.stdout.endswith("7 of 7 requirements pass.\n")


def test_the_answer_passes_if_every_response_is_slower_than_its_timeout(exercise):
    """A timeout of 1 ms has the effect of a very busy machine."""
    timeouts = {"python": ("SECONDS = 2", "SECONDS = 0.001"), "typescript": ("MS = 2000", "MS = 1")}
    usual, short = timeouts[exercise.language]
    exercise.file("agent").write_text(fixes.edit(exercise.file("answer/agent").read_text(), usual, short))
    result = exercise.run("check", "--only", "agent")
    assert (result.returncode, result.stderr) == (0, ""), result.stdout


def test_the_answer_is_the_starter_with_a_short_run(exercise):
    function = re.compile(fixes.FIXES[exercise.language, "agent"][0], re.DOTALL | re.MULTILINE)
    starter, answer = (exercise.file(stem).read_text() for stem in ("agent", "answer/agent"))
    assert len(function.search(answer)[0].strip().splitlines()) <= 20
    # The first comment and the imports end where the constants begin.
    starter, answer = (function.sub("", text[text.index("API = ") :]) for text in (starter, answer))
    assert answer == starter


@pytest.mark.parametrize(("part", "name"), RIGHT)
def test_a_right_fix_passes(exercise, part, name):
    fixes.apply(exercise, part.split("-")[0], name)
    result = exercise.run("check", "--only", part)
    assert result.returncode == 0, result.stdout + result.stderr
    next_steps = {"agent": "answer/agent.*Part 2.*--only service", "service": "solution/service"}
    assert re.search(next_steps.get(part, r"pass\.$"), result.stdout, re.DOTALL), result.stdout


@pytest.mark.parametrize(("name", "requirement", "explanation"), WRONG)
def test_a_wrong_fix_fails(exercise, name, requirement, explanation):
    fixes.apply(exercise, requirement.split("-")[0], name)
    result = exercise.run("check", "--only", requirement)
    assert (result.returncode, result.stderr) == (1, ""), result.stdout
    assert re.search(f"FAIL {requirement} .* {requirement}: .*{explanation}", " ".join(result.stdout.split()))


@pytest.mark.parametrize("exercise", ["python"], indirect=True)
def test_a_character_that_the_output_cannot_encode_is_escaped(exercise):
    exercise.file("agent").write_text('raise RuntimeError("\\u2717")')
    result = exercise.run("check", "--only", "agent-tasks", PYTHONIOENCODING="cp1252")
    assert (result.returncode, result.stderr) == (1, "")
    assert "Hint: Fix that error first" in result.stdout


def test_an_old_runtime_gets_a_message(exercise):
    result = exercise.execute([os.path.join(os.environ["OLD_RUNTIMES"], exercise.runner), exercise.file("check")])
    assert result.returncode == 1
    assert re.fullmatch(r"The exercise needs (Python 3.9|Node.js 26) or newer.*\n", result.stderr)


def test_a_wrong_set_up_gets_a_message(exercise):
    without_retryscope = exercise.execute([shutil.which(exercise.runner), exercise.file("check")], PATH="")
    for result, status, message in [
        (without_retryscope, 1, "needs retryscope on the PATH"),
        (exercise.run("check", "soluton"), 1, "does not exist"),
        (exercise.run("check", "--only", "agent-"), 2, "agent-retry, agent-arguments"),
    ]:
        assert (result.returncode, result.stdout) == (status, "")
        assert message in result.stderr


def test_an_interrupted_check_leaves_nothing(exercise, tmp_path):
    temporary = tmp_path / "temporary"
    temporary.mkdir()
    with exercise.start("check", "--only", "agent-retry", TMPDIR=str(temporary)) as check:
        children = []
        # Three labs and at least one agent.
        while len(children) < 4 and check.poll() is None:
            time.sleep(0.05)
            with suppress(OSError):
                lists = Path(f"/proc/{check.pid}/task").glob("*/children")
                children = [pid for path in lists for pid in path.read_text().split()]
        check.send_signal(signal.SIGTERM)
        assert check.communicate()[1] == "Interrupted.\n"
    deadline = time.monotonic() + 10
    while any(map(is_running, children)) and time.monotonic() < deadline:
        time.sleep(0.05)
    assert (list(filter(is_running, children)), list(temporary.iterdir())) == ([], [])


def is_running(pid):
    """A process that has ended has no command line, even if nobody has reaped it yet."""
    with suppress(OSError):
        return bool(Path(f"/proc/{pid}/cmdline").read_bytes())
    return False
