"""`once` with several processes, and with a PostgreSQL server that fails."""

import pytest
from stub import stub

OTHER_LANGUAGE = {"python": '{"id": "a", "openAttempts": 1}', "typescript": '{"id": "a", "open_attempts": 1}'}


@pytest.mark.parametrize("store", ["sqlite", "postgresql", "pgbouncer"])
def test_workers_that_start_together_send_one_key(start_worker, request, tmp_path, store):
    if store == "sqlite":
        database = tmp_path / "once.db"
    else:
        cluster = request.getfixturevalue("cluster")
        database = cluster.url if store == "postgresql" else cluster.start_pgbouncer()
    workers = [start_worker(database, "plain" if store == "sqlite" else "pool") for _ in range(4)]
    assert [worker.run() for worker in workers] == [[]] * 4
    for number in range(30):
        # Every second round is the first use of the database.
        if number % 2 and store == "sqlite":
            database.unlink()
        elif number % 2:
            cluster.query("DROP TABLE once_operations")
        # Workers with different operations race for the table, and workers with the same one for its key.
        ids = [f"race-{number}-{index % 2}" for index in range(4)]
        with stub(201) as (url, requests):
            for worker, id in zip(workers, ids, strict=True):
                worker.submit_once(id, url)
            results = [worker.result() for worker in workers]
        assert [each.get("outcome") or each for each in results] == ["completed"] * 4
        sent = {(each.path[1:], each.key, each.body["description"]) for each in requests}
        assert len(sent) == 2
        assert {(each["id"], each["key"], each["args"]["description"]) for each in results} == sent


@pytest.mark.parametrize("kind", ["plain", "pool"])
def test_a_database_that_goes_away(start_worker, cluster, kind):
    def look_and_kill(_):
        seen.append(cluster.query("SELECT count(*) FROM pg_locks WHERE locktype = 'advisory'"))
        seen.append(cluster.query("SELECT count(*) FROM pg_stat_activity WHERE state LIKE 'idle in transaction%'"))
        cluster.kill()
        return 201

    seen = []
    worker = start_worker(cluster.url.replace("test@", "test:secret@"), kind)
    with stub(look_and_kill, 201) as (url, requests):
        after = worker.once("a", url, has_keys=False)
        assert seen == [[(0,)], [(0,)]]
        assert (after["outcome"], after["key"], after["response"]["status"]) == ("unknown", requests[0].key, 201)
        assert "the service reported success, and then the database of once failed" in after["reason"]

        error = worker.once("b", url)["error"]
        assert error.startswith("StorageError: this call sent nothing, because the database of once failed")
        assert ("secret" in error, len(requests)) == (False, 1)

        # The key was committed durably before the request, although the server's default would have lost it.
        cluster.start()
        worker = start_worker(cluster.url, kind)
        assert [(each["key"], each["state"]) for each in worker.run()] == [(requests[0].key, "sending")]
        assert worker.run(id="a", outcome="completed")["state"] == "completed"
        assert (worker.once("a", url, has_keys=False)["replayed"], len(requests)) == (True, 1)


def test_a_table_that_an_administrator_created(exercise, start_worker, cluster):
    readme = (exercise.folder / "solution/README.md").read_text()
    cluster.query("CREATE ROLE app LOGIN")
    worker = start_worker(cluster.url.replace("test@", "app@"))
    with stub(201) as (url, requests):
        assert "permission denied" in worker.once("a", url)["error"]
        cluster.query(readme.split("```sql")[1].split("```")[0])
        cluster.query(f"INSERT INTO once_operations VALUES ('a', 'ready', '{OTHER_LANGUAGE[exercise.language]}')")
        assert ("another language" in worker.once("a", url)["error"], requests) == (True, [])
        assert worker.once("b", url)["outcome"] == "completed"
