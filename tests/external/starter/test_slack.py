"""The Slack recipe runs with the real SDK, against a stub that reports errors inside a 200 response."""

import pytest
from stub import stub

STEM = {"python": "recipes/slack_message", "typescript": "recipes/slack-message"}
POSTED = {"ok": True, "ts": "1700000000.000100"}


@pytest.mark.parametrize(
    ("script", "outcome", "attempts"),
    [
        ([429, POSTED], "completed", 2),
        ([{"ok": False, "error": "channel_not_found"}], "failed", 1),
        ([{"ok": False, "error": "internal_error"}], "unknown", 1),
        ([302], "unknown", 1),
        ([204], "unknown", 1),
        ([None], "unknown", 1),
    ],
)
def test_only_a_posted_message_is_completed(exercise, script, outcome, attempts):
    with stub(*script) as (url, requests):
        command = [exercise.runner, exercise.file(STEM[exercise.language]), "7001"]
        result = exercise.execute_with_packages(command, "recipes", RETRYSCOPE_URL=url)
    assert (result.stdout.splitlines()[-1:], len(requests)) == ([outcome], attempts), result.stdout + result.stderr
    assert requests[0].body["text"].split("(")[1].rstrip(")") in result.stdout
    assert "JSON cannot hold" not in result.stderr
