"""The tests that come with `once` pass on each store, and its files and its README stay true."""

import json
import os
import re
import shutil
import sqlite3
import sys
from contextlib import closing
from pathlib import Path

import psycopg
import pytest
import releases
from stub import stub

UPGRADING = Path(__file__).parents[3] / "docs/reference/upgrading-0.1.md"
TESTS = {"python": "solution/test_once", "typescript": "solution/once.test"}
# The state of each operation in the files that earlier releases wrote.
STATES = {
    "completed": "completed",
    "resolved": "completed",
    "duplicate": "completed",
    "acknowledged": "completed",
    "crashed-then-completed": "completed",
    "final-rejection": "failed",
    "rejected": "failed",
    "resolved-as-failed": "failed",
    "rate-limited": "ready",
    "not-sent": "ready",
    "rate-limited-with-keys": "unknown",
    "timed-out": "unknown",
    "timed-out-then-rejected": "unknown",
    "timed-out-then-crashed": "unknown",
    "crashed": "unknown",
    "running": "unknown",
    "final-error": "unknown",
}


def records(database):
    with closing(sqlite3.connect(database)) as db:
        return {id: json.loads(record) for id, _, record in db.execute("SELECT * FROM operations")}


def is_within(old, new):
    """Whether `new` has every field of `old`, at any depth, with the same value."""
    if isinstance(old, dict):
        return all(name in new and is_within(value, new[name]) for name, value in old.items())
    return old == new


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
    assert states - {"ready"} == {"sending", "unknown", "completed", "failed"}


def restore(cluster, path):
    """Loads a table that COPY wrote, and returns its records."""
    cluster.query("CREATE TABLE public.once_operations (id text PRIMARY KEY, state text NOT NULL, record text NOT NULL)")
    with psycopg.connect(cluster.url) as connection, connection.cursor().copy("COPY once_operations FROM STDIN") as copy:
        copy.write(path.read_bytes())
    return {id: json.loads(record) for id, record in cluster.query("SELECT id, record FROM once_operations")}


@pytest.mark.parametrize(("release", "store"), releases.ALL)
def test_a_database_of_an_earlier_release_opens(exercise, start_worker, request, tmp_path, release, store):
    fixture = releases.fixture(exercise.language, release, store)
    if store == "sqlite":
        database = shutil.copy(fixture, tmp_path)
        stored = records(database)
    else:
        cluster = request.getfixturevalue("cluster")
        database, stored = cluster.url, restore(cluster, fixture)
    assert len(stored) >= 6
    worker = start_worker(database)
    unknown = [id for id in stored if STATES[id] == "unknown"]
    unknown.sort(key=lambda id: stored[id].get("opened_at") or stored[id]["openedAt"])
    listed = worker.run()
    assert [each["id"] for each in listed] == unknown + ["duplicate"] * ("duplicate" in stored)
    for each in listed:
        assert each["version"] and is_within(stored[each["id"]], each)
    for id, record in stored.items():
        assert is_within(record, worker.get(id)), id
    with stub(200) as (url, requests):
        assert ({worker.once(id, url, has_keys=False)["outcome"] for id in unknown}, requests) == ({"unknown"}, [])
        results = {id: worker.once(id, url) for id in stored}
    sent = {request.path[1:]: request for request in requests}
    if final_error := results.pop("final-error", None):
        assert (final_error["outcome"], "final-error" in sent) == ("unknown", False)
    for id, result in results.items():
        is_completed = STATES[id] == "completed"
        assert (result["outcome"], result["replayed"], id not in sent) == ("completed", is_completed, is_completed)
        assert (result["key"] == stored[id]["key"]) == (STATES[id] != "failed"), id
        if STATES[id] in ("ready", "unknown"):
            assert (sent[id].key, sent[id].body) == (stored[id]["key"], stored[id]["args"])
    assert (results["completed"]["response"]["body"], results["resolved"]["reason"]) == ({"id": "ch_1"}, "Ada found ch_2")
    for id, result in results.items():
        decisions = [(each["key"], each["note"]) for each in result["decisions"]]
        kept = [(each["key"], each["note"]) for each in stored[id].get("decisions", [])]
        assert decisions == (kept or [(stored[id]["key"], stored[id]["reason"])] * id.startswith("resolved")), id
        assert {stored[id]["key"], *result.get("other_keys", result.get("otherKeys"))} <= set(result["keys"]), id


@pytest.mark.parametrize(("release", "store"), releases.ALL)
def test_the_query_in_upgrading_finds_each_operation_that_a_person_resolved(
    exercise, start_worker, request, tmp_path, release, store
):
    sqlite_query, postgresql_query = re.findall(r"```sql\n(.*?)```", UPGRADING.read_text(), re.DOTALL)
    fixture = releases.fixture(exercise.language, release, store)
    if store == "sqlite":
        database = shutil.copy(fixture, tmp_path)
        ids = list(records(database))
    else:
        cluster = request.getfixturevalue("cluster")
        database, ids = cluster.url, list(restore(cluster, fixture))

    # These are today's records. Their arguments resemble a decision, and have a character that JSON functions refuse.
    worker = start_worker(database)
    args = {"amountCents": 1, "decisions": [{"by": "Ada\0"}], "response": {"text": "yes"}}
    with stub(500, 201, 201) as (url, _):
        unknown = worker.run(id="paid-after-failed", url=url, hasKeys=False, args=args)
        worker.run(id="paid-after-failed", outcome="failed", options={"version": unknown["version"]})
        for id in ("paid-after-failed", "paid-at-once"):
            assert worker.run(id=id, url=url, hasKeys=False, args=args)["outcome"] == "completed"

    if store == "sqlite":
        with closing(sqlite3.connect(database)) as db:
            rows = db.execute(sqlite_query).fetchall()
    else:
        rows = cluster.query(postgresql_query)

    expected = {"paid-after-failed", "resolved", *({"resolved-as-failed"} & set(ids))}
    if releases.version(release) > (0, 1, 1):  # Earlier releases lose a decision when they pin a new key.
        expected |= {"duplicate", "acknowledged"}
    assert {id for id, *_ in rows} == expected


def test_an_added_argument_is_no_conflict_if_the_earlier_ones_are_material(start_worker, tmp_path):
    worker = start_worker(tmp_path / "once.db")
    with_invoice = {"amountCents": 4900, "invoice": 1042}
    with stub(500, 201) as (url, requests):
        job = {"id": "a", "url": url, "hasKeys": True}
        worker.run(**job, args={"amountCents": 4900}, material=None)

        assert worker.run(**job, args=with_invoice, material=None)["error"].startswith("ConflictError")
        assert worker.run(**job, args=with_invoice, material=["amountCents"])["outcome"] == "completed"
    assert requests == requests[:1] * 2


@pytest.mark.parametrize(("release", "store"), releases.REFUSING)
def test_a_worker_of_an_earlier_release_sends_nothing_for_a_new_record(
    exercise, start_worker, request, tmp_path, release, store
):
    database = tmp_path / "once.db" if store == "sqlite" else request.getfixturevalue("cluster").url
    new = start_worker(database)
    assert new.run() == []
    exercise.use_release(release)
    needs_newer_python = (exercise.language, release) == ("python", "6debba20")
    old = start_worker(database, runner=sys.executable if needs_newer_python else None)
    for status, has_keys in [(201, True), (402, True), (429, False), (None, True)]:
        with stub(status) as (url, requests):
            outcome = new.once(f"new-{status}", url, has_keys)["outcome"]
            result = old.once(f"new-{status}", url, has_keys)
            assert "error" in result or result["outcome"] == outcome
        assert len(requests) == 1

    # The older worker still has its own operations, which the newer one takes over.
    with stub(None, None, 201) as (url, requests):
        assert [worker.once("old", url)["outcome"] for worker in (old, old, new)] == ["unknown", "unknown", "completed"]
    assert requests == requests[:1] * 3


BUGGY_SEND = {
    "python": """
import logging
from once import Response, once
logging.basicConfig(level=logging.INFO)
def buggy_send(key, args):
    raise KeyError("secret message")
for send in (buggy_send, lambda *_: Response(201, "secret body")):
    once("charge:1", {"card": "secret argument"}, send, attempts=1, key_lifetime_seconds=3600, database=":memory:")
""",
    "typescript": """
import { once } from "./once.ts";
function buggySend() {
  throw new RangeError("secret message");
}
for (const send of [buggySend, () => ({ status: 201, body: "secret body" })]) {
  await once("charge:1", { card: "secret argument" }, send, { attempts: 1, keyLifetimeMs: 3_600_000, database: ":memory:" });
}
""",
}


def test_the_log_goes_to_standard_error_and_has_no_data(exercise):
    exercise.file("solution/buggy").write_text(BUGGY_SEND[exercise.language])
    result = exercise.run("solution/buggy", NODE_DEBUG="once")
    assert (result.returncode, result.stdout, "secret" in result.stderr) == (0, "", False), result.stderr
    attempt = r"operation charge:1, key \S+, attempt 1: "
    assert re.search(attempt + r"no response: (Key|Range)Error\n.*buggy_?[sS]end", result.stderr, re.DOTALL), result.stderr
    assert re.search(attempt + "status 201", result.stderr), result.stderr


@pytest.mark.parametrize("name", [":memory:", "file::memory:?cache=shared", "file:test?mode=memory"])
def test_a_database_in_memory_ends_with_its_process(exercise, start_worker, tmp_path, monkeypatch, worker_log, name):
    folder = tmp_path / "current"
    folder.mkdir()
    monkeypatch.chdir(folder)
    with stub(201) as (url, _):
        for worker in (start_worker(name), start_worker(name)):
            assert [worker.once("a", url)["replayed"] for _ in range(2)] == [False, True]
        assert (list(folder.iterdir()), "existing file" in worker_log.read()) == ([], False)

        # An earlier release has left a file of that name, whose records must still prevent a second write.
        start_worker(folder / name).once("a", url)
        worker = start_worker(name)
        # Node.js prints a warning only after the call has returned, hence the second call.
        assert [worker.once("a", url)["replayed"] for _ in range(2)] == [True, True]
        assert f"existing file {folder / name}" in worker_log.read()


# Another connection of the process takes the lock just after `once` has created the file. In place of the first
# statement of `once`, the program runs the command that it was given, and ends.
RIVAL_CONNECTION = {
    "python": """
import os, sqlite3, sys
from once import once
connect = sqlite3.connect
class Connection(sqlite3.Connection):
    def __init__(self, path, **options):
        super().__init__(path, **options)
        self.rival = connect(path)
        self.rival.execute("BEGIN IMMEDIATE")
    def execute(self, *_):
        os._exit(os.system(sys.argv[1]) != 0)
sqlite3.connect = Connection
once("a", {}, print, key_lifetime_seconds=0, database=os.path.abspath("new.db"))
""",
    "typescript": """
import { spawnSync } from "node:child_process";
import { once } from "./once.ts";
const sqlite = process.getBuiltinModule("node:sqlite");
const { DatabaseSync } = sqlite;
sqlite.DatabaseSync = class extends DatabaseSync {
  constructor(path) {
    super(path);
    this.rival = new DatabaseSync(path);
    this.rival.exec("BEGIN IMMEDIATE");
  }
  exec() {
    process.exit(spawnSync(process.argv[2], { shell: true, stdio: "inherit" }).status);
  }
};
await once("a", {}, console.log, { keyLifetimeMs: 0, database: `${process.cwd()}/new.db` });
""",
}


def test_setting_the_mode_of_a_new_file_drops_no_lock(exercise):
    exercise.file("solution/rival").write_text(RIVAL_CONNECTION[exercise.language])
    take_lock = """python3 -c 'import sqlite3; sqlite3.connect("new.db", timeout=0).execute("BEGIN IMMEDIATE")'"""

    result = exercise.run("solution/rival", take_lock)

    assert "database is locked" in result.stderr, result.stderr
    assert (exercise.folder / "new.db").stat().st_mode & 0o777 == 0o600


@pytest.mark.parametrize("exercise", ["typescript"], indirect=True)
def test_counting_a_promise_warns(exercise, cluster):
    program = 'import { unresolved } from "./once.ts"; console.log((%s unresolved({ database: process.argv[2] })).length);'
    for keyword, length, warns in [("", "undefined", True), ("await", "0", False)]:
        exercise.file("solution/count").write_text(program % keyword)
        result = exercise.execute_with_packages(["node", "count.ts", cluster.url], "solution")
        assert (result.stdout.strip(), "returns a promise" in result.stderr) == (length, warns), result.stderr


def test_importing_has_no_effect(exercise):
    before = exercise.contents()
    result = exercise.run("solution/once", PYTHONDONTWRITEBYTECODE="1")
    assert (result.returncode, result.stdout + result.stderr, exercise.contents()) == (0, "", before)


def test_the_readme_lists_every_state_with_its_outcome(exercise):
    code = re.findall(r'^ +"?(\w+)"?: "(\w+)", +(?:#|//) ', exercise.file("solution/once").read_text(), re.MULTILINE)
    readme = re.findall(r"^\| `(\w+)` \| `(\w+)` \|", (exercise.folder / "solution/README.md").read_text(), re.MULTILINE)
    assert (readme, len(code)) == ([("state", "outcome"), *code], 5)


def test_the_table_of_rules_matches_the_code(exercise):
    text = exercise.file("solution/once").read_text()
    rows = re.findall(r"^(?:#|//) ([SCFR]\d)  \|", text, re.MULTILINE)
    branches = re.findall(r"[ ;](?:#|//) ([SCFR]\d)\b", text)
    assert (list(dict.fromkeys(branches)), len(rows)) == (rows, 26)
