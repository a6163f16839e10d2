"""The tests that come with `once` pass on each store, and its files and its README stay true."""

import json
import os
import re
import shutil
import sqlite3
import subprocess
from contextlib import closing
from pathlib import Path

import pytest
from stub import stub

TESTS = {"python": "solution/test_once", "typescript": "solution/once.test"}
# The state of each operation in the files that earlier releases wrote. Never regenerate those files.
STATES = {
    "completed": "completed",
    "resolved": "completed",
    "rejected": "failed",
    "resolved-as-failed": "failed",
    "rate-limited": "ready",
    "rate-limited-with-keys": "unknown",
    "timed-out": "unknown",
    "timed-out-then-rejected": "unknown",
    "crashed": "unknown",
}


def records(database):
    with closing(sqlite3.connect(database)) as db:
        return {id: json.loads(record) for id, _, record in db.execute("SELECT * FROM operations")}


def test_the_tests_of_once_need_no_package(exercise):
    before = exercise.contents()
    result = exercise.run(TESTS[exercise.language], PYTHONDONTWRITEBYTECODE="1")
    assert result.returncode == 0, result.stdout + result.stderr
    assert exercise.contents() == before


@pytest.mark.parametrize("route", ["direct", "pgbouncer"])
def test_the_tests_of_once_pass_on_postgresql(exercise, cluster, route):
    url = cluster.url if route == "direct" else cluster.start_pgbouncer()
    (exercise.folder / "node_modules").symlink_to(os.environ["NODE_MODULES"])
    result = exercise.run(TESTS[exercise.language], ONCE_TEST_DATABASE=url, PYTHONPATH=os.environ["PSYCOPG"])
    assert result.returncode == 0, result.stdout + result.stderr
    # The tests were not skipped.
    states = {state for (state,) in cluster.query("SELECT state FROM once_operations")}
    assert states == {"sending", "unknown", "completed", "failed"}


@pytest.mark.parametrize("release", ["6debba20", "761dcb7d"])
def test_a_database_of_an_earlier_release_opens(exercise, start_worker, tmp_path, release):
    database = shutil.copy(Path(__file__).parent / exercise.language / f"once-{release}.db", tmp_path)
    stored = records(database)
    assert len(stored) >= 6
    worker = start_worker(database)
    unknown = [id for id in stored if STATES[id] == "unknown"]
    assert [each["id"] for each in worker.run()] == unknown
    with stub(200) as (url, requests):
        assert ({worker.once(id, url, has_keys=False)["outcome"] for id in unknown}, requests) == ({"unknown"}, [])
        results = {id: worker.once(id, url) for id in stored}
    sent = {request.path[1:]: request for request in requests}
    for id, result in results.items():
        is_completed = STATES[id] == "completed"
        assert (result["outcome"], result["replayed"], id not in sent) == ("completed", is_completed, is_completed)
        assert (result["key"] == stored[id]["key"]) == (STATES[id] != "failed"), id
        if STATES[id] in ("ready", "unknown"):
            assert (sent[id].key, sent[id].body) == (stored[id]["key"], stored[id]["args"])
    assert (results["completed"]["response"]["body"], results["resolved"]["reason"]) == ({"id": "ch_1"}, "Ada found ch_2")
    # The Python version of an earlier release refuses unknown fields, and may still share the file.
    assert {frozenset(record) for record in records(database).values()} <= set(map(frozenset, stored.values()))


def test_a_worker_of_the_last_release_can_share_the_file(exercise, start_worker, tmp_path):
    new = start_worker(tmp_path / "once.db")
    assert new.run() == []
    path = exercise.file("solution/once")
    show = ["git", "show", f"761dcb7d:assets/starter/{exercise.language}/solution/{path.name}"]
    path.write_bytes(subprocess.run(show, cwd=Path(__file__).parent, check=True, capture_output=True).stdout)
    old = start_worker(tmp_path / "once.db")
    for id, (first, second) in {"upgrade": (old, new), "rollback": (new, old)}.items():
        with stub(None, 201) as (url, requests):
            assert first.once(id, url)["outcome"] == "unknown"
            assert [each["id"] for each in second.run()] == [id]
            assert [worker.once(id, url)["outcome"] for worker in (second, first)] == ["completed"] * 2
        assert requests == requests[:1] * 2


def test_importing_has_no_effect(exercise):
    before = exercise.contents()
    result = exercise.run("solution/once", PYTHONDONTWRITEBYTECODE="1")
    assert (result.returncode, result.stdout + result.stderr, exercise.contents()) == (0, "", before)


def test_the_readme_lists_every_state_with_its_outcome(exercise):
    code = re.findall(r'^ +"?(\w+)"?: "(\w+)", +(?:#|//) ', exercise.file("solution/once").read_text(), re.M)
    readme = re.findall(r"^\| `(\w+)` \| `(\w+)` \|", (exercise.folder / "solution/README.md").read_text(), re.M)
    assert (readme, len(code)) == ([("state", "outcome"), *code], 5)
