"""Workers of fcd44bd1 share operations with today's. They send no second key, and erase no history."""

import pytest
from stub import stub


@pytest.fixture(params=["sqlite", "postgresql"])
def workers(exercise, start_worker, request, tmp_path):
    database = tmp_path / "once.db" if request.param == "sqlite" else request.getfixturevalue("cluster").url
    new = start_worker(database)
    assert new.run() == []  # It has loaded its file, which may now be replaced.
    exercise.use_release("fcd44bd1")
    return new, start_worker(database)


def test_an_older_worker_sees_a_running_request_as_in_flight(workers):
    new, old = workers
    with stub(409) as (url, _):
        new.once("a", url, running=True)
    [listed] = old.run()
    assert "in flight" in old.run(id="a", outcome="failed", options={"version": listed["version"]})["error"]


def test_an_older_worker_keeps_the_history_and_a_final_error_stays_with_its_key(workers):
    new, old = workers
    with stub(500, 500, 503, 402, 201) as (url, requests):
        new.once("a", url, final=True)
        # The older worker repeats the key, which is harmless, and replaces the response that had the mark.
        listed = old.once("a", url)
        assert (new.once("a", url)["version"], len(requests)) == (listed["version"], 2)

        new.run(id="a", outcome="failed", options={"version": listed["version"]})
        outcomes = [old.once("a", url), new.once("a", url, final=True), old.once("a", url)]
        assert [each["outcome"] for each in outcomes] == ["unknown", "failed", "completed"]
        stored = new.once("a", url)
    first, second, third = stored["keys"]
    assert [each.key for each in requests] == [first, first, second, second, third]
    assert [(each["key"], each["outcome"]) for each in stored["decisions"]] == [(first, "failed")]
    assert new.run() == old.run() == []
