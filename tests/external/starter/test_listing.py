"""`unresolved` lists exactly the records that need review, and with its index it reads no others."""

import itertools
import json
import re
import sqlite3
import uuid
from contextlib import closing

import psycopg
import pytest
from stub import stub

OWN, OTHER = str(uuid.UUID(int=1)), str(uuid.UUID(int=2))
EFFECTS = [{}, {OTHER: 1}, {OTHER: 1, OWN: 1}, {"not a UUID": 1}]
EFFECTS += [{OWN: count} | others for count in (1, 2, 34, 567) for others in ({}, {OTHER: 1})]
PENDING_KEYS = [[], [OWN], [OTHER], [OWN, OTHER], [OTHER, OWN]]


class Table:
    """The table of `once` in either store, with one completed record that a worker wrote."""

    def __init__(self, exercise, start_worker, cluster, path):
        self.exercise, self.cluster, self.path = exercise, cluster, path
        self.name = "once_operations" if cluster else "operations"
        self.index = f"once_review_{exercise.language}"
        self.worker = start_worker(cluster.url if cluster else path)
        with stub(201) as (url, _):
            self.worker.once("template", url)
        self.template = json.loads(self.query(f"SELECT record FROM {self.name}")[0][0])

    def query(self, sql):
        if self.cluster:
            return self.cluster.query(sql)
        with closing(sqlite3.connect(self.path)) as db, db:
            return db.execute(sql).fetchall()

    def field(self, name):
        return name if self.exercise.language == "python" else re.sub(r"_(.)", lambda match: match[1].upper(), name)

    def row(self, id, state="completed", **fields):
        outcome = {"ready": "failed", "sending": "unknown"}.get(state, state)
        fields = {self.field(name): value for name, value in fields.items()}
        record = self.template | {"id": id, "key": OWN, "outcome": outcome, "keys": [OTHER, OWN]} | fields
        compact = {} if self.exercise.language == "python" else {"separators": (",", ":")}
        return id, state, json.dumps(record, **compact)

    def attempts(self, keys):
        return [{"key": key, "revision": -1, self.field("started_at"): 1.5} for key in keys]

    def insert(self, rows):
        connection = psycopg.connect(self.cluster.url) if self.cluster else sqlite3.connect(self.path)
        with closing(connection), connection:
            places = "%s, %s, %s" if self.cluster else "?, ?, ?"
            connection.cursor().executemany(f"INSERT INTO {self.name} VALUES ({places})", rows)

    def listed(self):
        return {each["id"] for each in self.worker.run()}

    def condition(self):
        """The index's condition, as the database has it, or None."""
        source = "indexdef FROM pg_indexes WHERE indexname" if self.cluster else "sql FROM sqlite_master WHERE name"
        found = self.query(f"SELECT {source} = '{self.index}'")
        return found[0][0].split(" WHERE ", 1)[1] if found else None


@pytest.fixture(params=["sqlite", "postgresql"])
def table(exercise, start_worker, request, tmp_path):
    cluster = request.getfixturevalue("cluster") if request.param == "postgresql" else None
    return Table(exercise, start_worker, cluster, tmp_path / "once.db")


def test_the_list_is_exact_whatever_the_arguments_and_the_body_hold(table):
    def imitation(key):
        return {"key": key, "args": {}, "pending": table.attempts([key]), table.field("possible_effects"): {key: 1}}

    contents = [{}, imitation(OWN), imitation(OTHER), {"text": 'é\0\ud800 }", "args": %', "pending": []}]
    cases = itertools.product(["completed", "failed", "ready", "sending"], EFFECTS, PENDING_KEYS, contents)
    rows, expected = [], set()
    for number, (state, effects, pending_keys, content) in enumerate(cases):
        id = f'{number} é", "args": '
        fields = {"args": content, "response": {"status": 201, "body": content}, "possible_effects": effects}
        rows.append(table.row(id, state, pending=table.attempts(pending_keys), **fields))
        if state == "sending" or {*effects, *pending_keys} - {OWN}:
            expected.add(id)
    table.insert(rows)
    assert table.listed() == expected and 0 < len(expected) < len(rows)
    table.query(f"DROP INDEX {table.index}")
    assert table.listed() == expected


def test_the_index_holds_no_ordinary_settled_record(table):
    decision = {"key": OTHER, "outcome": "failed", "note": "no charge", table.field("decided_at"): 1.5}
    histories = {
        "paid": {"possible_effects": {OWN: 1}},
        "paid after retries": {"possible_effects": {OWN: 34}},
        "paid after a crash": {"possible_effects": {OWN: 1}, "pending": table.attempts([OWN])},
        "paid after a decision": {"possible_effects": {OWN: 1}, "decisions": [decision]},
        "paid after declines": {"possible_effects": {OWN: 1}, "final_results": {OTHER: "final rejection"}},
        "paid for pending items": {"possible_effects": {OWN: 1}, "args": {"pending": [{"key": "a"}]}},
        "declined": {"state": "failed", "possible_effects": {}},
        "open": {"state": "unknown", "possible_effects": {OWN: 1}},
    }
    table.insert([table.row(id, **fields) for id, fields in histories.items()])
    assert table.query(f"SELECT id FROM {table.name} WHERE {table.condition()}") == [("open",)]


@pytest.mark.parametrize("table", ["sqlite"], indirect=True)
def test_sqlite_builds_the_index_in_a_listing_and_then_reads_no_other_row(table):
    table.insert([table.row("open", "unknown"), table.row("paid", possible_effects={OWN: 1})])
    table.query(f"DROP INDEX {table.index}")
    assert (table.worker.run(id="paid", outcome="completed")["state"], table.condition()) == ("completed", None)
    assert table.listed() == {"open"}

    # This changes a row behind the index's back, so only a scan of the table would list it.
    with closing(sqlite3.connect(table.path, isolation_level=None)) as db:
        db.execute("PRAGMA writable_schema = ON")
        definition = db.execute("SELECT * FROM sqlite_master WHERE name = ?", [table.index]).fetchone()
        db.execute("DELETE FROM sqlite_master WHERE name = ?", [table.index])
        db.execute("PRAGMA writable_schema = RESET")
        db.execute("INSERT INTO operations VALUES (?, ?, ?)", table.row("not indexed", "unknown"))
        db.execute("PRAGMA writable_schema = ON")
        db.execute("INSERT INTO sqlite_master VALUES (?, ?, ?, ?, ?)", definition)
    assert table.listed() == {"open"}


@pytest.mark.parametrize("table", ["sqlite"], indirect=True)
def test_the_list_is_complete_if_sqlite_cannot_build_the_index(table):
    table.insert([table.row("open", "unknown")])
    table.query(f"DROP INDEX {table.index}")
    table.query(f"CREATE TABLE {table.index} (name_is_taken)")
    assert table.listed() == {"open"}


@pytest.mark.parametrize("table", ["postgresql"], indirect=True)
def test_the_index_in_the_readme_is_the_one_that_postgresql_reads(table):
    table.query("ALTER TABLE once_operations SET (autovacuum_enabled = off)")  # The planner gets no statistics.
    table.insert([table.row("open", "unknown"), *(table.row(str(id), possible_effects={}) for id in range(2000))])
    created_by_once = table.condition()
    table.query(f"DROP INDEX {table.index}")
    assert (table.listed(), table.condition()) == ({"open"}, None)

    readme = (table.exercise.folder / "solution/README.md").read_text()
    table.query(re.search(r"```sql\n(CREATE INDEX CONCURRENTLY .*?)```", readme, re.DOTALL)[1])
    assert table.condition() == created_by_once

    for setting in ("session_preload_libraries = auto_explain", "auto_explain.log_min_duration = 0"):
        table.query(f"ALTER ROLE test SET {setting}")
    assert table.listed() == {"open"}
    log = table.cluster.output()
    assert f"Index Scan using {table.index}" in log and "Seq Scan on once_operations" not in log, log


def test_a_missing_or_invalid_index_gets_one_warning(exercise, start_worker, cluster, worker_log):
    def warnings():
        assert [table.listed() for _ in range(3)] == [{"a", "b"}] * 3
        return re.findall(rf"{table.index} in the database postgres is (\w+)", worker_log.read())

    table = Table(exercise, start_worker, cluster, None)
    table.insert([table.row(id, "unknown") for id in "ab"])
    assert warnings() == []
    table.query(f"DROP INDEX {table.index}")
    assert warnings() == ["missing"]
    with pytest.raises(psycopg.errors.UniqueViolation):
        table.query(f"CREATE UNIQUE INDEX CONCURRENTLY {table.index} ON once_operations (state)")
    assert warnings() == ["invalid"]
