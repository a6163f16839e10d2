"""Workers of earlier releases share operations with today's. They send no second key, and erase no history."""

import threading
import time

import pytest
import releases
from stub import stub


@pytest.fixture(params=releases.SHARING)
def release(request):
    return request.param


@pytest.fixture(params=["sqlite", "postgresql"])
def workers(exercise, start_worker, request, tmp_path, release):
    database = tmp_path / "once.db" if request.param == "sqlite" else request.getfixturevalue("cluster").url
    new = start_worker(database)
    assert new.run() == []  # It has loaded its file, which may now be replaced.
    exercise.use_release(release)
    return new, start_worker(database)


def test_the_index_follows_the_writes_of_an_older_worker(workers):
    new, old = workers
    with stub(201, 500, 500, 201) as (url, requests):
        new.once("first", url)  # This creates the table, with its index.
        outcomes = [old.once(id, url)["outcome"] for id in "ab"]
        assert ([each["id"] for each in new.run()], outcomes) == (["a", "b"], ["unknown"] * 2)
        assert [new.once("a", url)["outcome"], old.once("b", url)["outcome"]] == ["completed"] * 2
    assert (new.run(), old.run(), requests[1:3]) == ([], [], requests[3:])


def test_an_older_worker_sees_a_running_request_as_in_flight(workers):
    new, old = workers
    with stub(409) as (url, _):
        new.once("a", url, running=True)
    [listed] = old.run()
    assert "in flight" in old.run(id="a", outcome="failed", options={"version": listed["version"]})["error"]


def test_an_older_worker_keeps_the_history_and_a_final_error_stays_with_its_key(workers, release):
    new, old = workers
    repeats = 1 if release == "fcd44bd1" else 0
    with stub(500, *[500] * repeats, 503, 402, 201) as (url, requests):
        new.once("a", url, final=True)
        # A worker of fcd44bd1 repeats the key, which is harmless, and replaces the response that had the mark.
        listed = old.once("a", url)
        assert (new.once("a", url)["version"], len(requests)) == (listed["version"], 1 + repeats)

        new.run(id="a", outcome="failed", options={"version": listed["version"]})
        outcomes = [old.once("a", url), new.once("a", url, final=True), old.once("a", url)]
        assert [each["outcome"] for each in outcomes] == ["unknown", "failed", "completed"]
        stored = new.once("a", url)
    first, second, third = stored["keys"]
    assert [each.key for each in requests] == [first, *[first] * repeats, second, second, third]
    assert [(each["key"], each["outcome"]) for each in stored["decisions"]] == [(first, "failed")]
    assert new.run() == old.run() == []


def test_an_older_worker_keeps_the_lifetime_and_it_stays_with_its_key(workers, release):
    new, old = workers
    with stub(429, 500, 500, 201) as (url, requests):
        assert [worker.once("a", url, has_keys=False)["state"] for worker in (new, old)] == ["ready", "unknown"]
        assert (new.once("a", url, has_keys=None)["outcome"], len(requests)) == ("unknown", 2)

        old.run(id="a", outcome="failed", options={"version": new.get("a")["version"]})
        assert old.once("a", url)["outcome"] == "unknown"
        # If the older worker stored no lifetime for its key, only a call that states one may resend it.
        stores_lifetime = releases.version(release) >= (0, 1, 4)
        assert new.once("a", url, has_keys=None)["outcome"] == ("completed" if stores_lifetime else "unknown")
        assert new.once("a", url)["outcome"] == "completed"
    assert requests[1].key != requests[2].key == requests[3].key


on_0_1_13 = pytest.mark.parametrize("release", ["c728acd9"], indirect=True)


@on_0_1_13
def test_the_stored_default_of_0_1_13_is_used_unless_a_call_passes_0(workers):
    new, old = workers
    with stub(500, 500, 201) as (url, requests):
        assert [old.once(id, url, has_keys=None)["outcome"] for id in "ab"] == ["unknown"] * 2

        assert new.once("a", url, has_keys=False)["outcome"] == "unknown"
        assert new.once("b", url, has_keys=None)["outcome"] == "completed"
    assert [each.path for each in requests] == ["/a", "/b", "/b"]


@on_0_1_13
def test_a_refusal_leaves_nothing_that_a_worker_of_0_1_13_could_misread(workers):
    new, old = workers
    with stub(500, 201) as (url, requests):
        assert new.once("a", url, has_keys=None)["error"].startswith("TypeError: ")
        listed = old.once("a", url)
        assert new.run(id="a", outcome="failed")["error"].startswith("TypeError: ")

        assert old.get("a")["version"] == listed["version"]
        assert old.once("a", url)["outcome"] == "completed"
    assert requests == requests[:1] * 2


@on_0_1_13
def test_no_new_key_is_sent_if_0_1_13_accepts_failed_during_a_request(workers, start_worker):
    new, old = workers
    third = start_worker(old.command[2])
    has_arrived, may_respond = threading.Event(), threading.Event()

    def respond_late(_):
        has_arrived.set()
        may_respond.wait(60)
        return 201

    with stub(respond_late) as (url, requests):
        third.submit_once("a", url)
        assert has_arrived.wait(60)
        assert old.run(id="a", outcome="failed")["state"] == "failed"
        new.submit_once("a", url)
        # The call is waiting by now, or on a slow machine, it finds the result.
        time.sleep(1)
        may_respond.set()

        assert [worker.result()["outcome"] for worker in (third, new)] == ["completed"] * 2
    assert len(requests) == 1
