"""The support agent runs with the vendors' real SDKs, against the lab and against a stub that counts requests."""

import re
import shlex

import pytest
from fixes import edit
from stub import stub

STEM = {"python": "recipes/support_agent", "typescript": "recipes/support-agent"}
RETRIES_OFF = {"python": "retry=None, ", "typescript": "retry: { enabled: false }, "}


def readme_command(exercise, tool):
    readme = (exercise.folder / "recipes/README.md").read_text()
    return shlex.split(re.search(f"^retryscope lab .* {tool}$", readme, re.MULTILINE)[0])


def run(exercise, url, *tools):
    """Returns the outcome, and the line about the last operation."""
    command = [exercise.runner, exercise.file(STEM[exercise.language]), *tools]
    result = exercise.execute_with_packages(command, "recipes", RETRYSCOPE_URL=url)
    *_, details, outcome = result.stdout.splitlines() or ["", result.stderr]
    assert result.returncode == (0 if outcome == "completed" else 1)
    return outcome, details


@pytest.mark.parametrize("tool", ["email", "ticket"])
def test_the_readme_command_passes(exercise, tool):
    result = exercise.execute_with_packages(readme_command(exercise, tool), "recipes")
    assert result.returncode == 0, result.stdout + result.stderr


def test_the_readme_command_fails_if_the_sdk_retries(exercise):
    path = exercise.file(STEM[exercise.language])
    path.write_text(edit(path.read_text(), RETRIES_OFF[exercise.language], ""))
    command = ["error-after" if word == "all" else word for word in readme_command(exercise, "ticket")]
    result = exercise.execute_with_packages(command, "recipes")
    assert result.returncode == 1 and re.search(r"error-after +2 ", result.stdout), result.stdout


def test_each_write_carries_its_key_as_a_reference(exercise):
    with stub(None, 200, 429, 201) as (url, requests):
        outcome, details = run(exercise, url)
    email, ticket = requests[0], requests[-1]
    assert (outcome, requests) == ("completed", [email, email, ticket, ticket])
    assert (email.path, ticket.path) == ("/emails", "/repos/acme/support/issues")
    assert email.key in email.body["subject"]
    assert re.search(r"reference (\S+):", details)[1] in ticket.body["body"]


@pytest.mark.parametrize(
    ("tool", "status", "outcome", "attempts"),
    [
        ("email", 422, "failed", 1),
        ("email", 302, "unknown", 4),
        ("ticket", 422, "failed", 1),
        ("ticket", 302, "unknown", 1),
        ("ticket", None, "unknown", 1),
    ],
)
def test_an_error_becomes_the_right_outcome(exercise, tool, status, outcome, attempts):
    with stub(status) as (url, requests):
        assert (run(exercise, url, tool)[0], len(requests)) == (outcome, attempts)
