"""Tests of once.py. Copy them with it, and run them with `python3 test_once.py` or with pytest.

To run them on PostgreSQL too, install psycopg[binary,pool], and set ONCE_TEST_DATABASE to the URL of a scratch
database. The tests leave their operations in its table.
"""

import asyncio
import itertools
import json
import logging
import os
import sqlite3
import sys
import tempfile
import threading
import time
import unittest
import uuid
import warnings
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, contextmanager
from pathlib import Path
from types import MappingProxyType
from unittest import mock

from once import (
    REJECTIONS,
    Call,
    ConflictError,
    Finish,
    NotSentError,
    Resolve,
    Response,
    Start,
    StorageError,
    _transaction,
    decide,
    get,
    observe,
    once,
    once_async,
    resolve,
    unresolved,
)

POSTGRES = os.environ.get("ONCE_TEST_DATABASE")
ACME = {"customer": "acme", "amountCents": 4900, "description": "first"}
MATERIAL = ["customer", "amountCents"]
NOT_SENT = "not sent"
FINAL_DECLINE, FINAL_ERROR = Response(402, final=True), Response(500, final=True)
RUNNING = Response(409, running=True)
WITH_KEYS, KEYLESS = {"key_lifetime_seconds": 23 * 3600}, {"key_lifetime_seconds": 0}
NO_LIFETIME = {"key_lifetime_seconds": None}
# Most tests make `send` raise. A handler keeps those warnings off standard error.
logging.getLogger("once").addHandler(logging.NullHandler())


def after_30_seconds():
    """No attempt is in flight any more. The clock of PostgreSQL cannot be moved."""
    return mock.patch("once.IN_FLIGHT_MAX_SECONDS", 0)


class WaitingTests(unittest.TestCase):
    def action(self, attempt_age, call_age=0, key_lifetime=1000):
        call = Call("a", ACME, None, key_lifetime, REJECTIONS)
        sent, _ = decide(None, Start(call, "", "key"), 0)
        return decide(sent, Start(call, "", "other key", attempt_age - call_age), attempt_age)[1]

    def pauses_after_a_crash(self, **options):
        """The pauses of a call that begins 0.3 s after another one crashed in `send`. Only they move the clock."""
        pauses, id = [], str(uuid.uuid4())
        with mock.patch("once.time", mock.Mock(time=lambda: 0)), self.assertRaises(SystemExit):
            once(id, ACME, lambda *_: sys.exit(), database=":memory:", **options)
        with mock.patch("once.time", mock.Mock(time=lambda: 0.3 + sum(pauses), sleep=pauses.append)):
            once(id, ACME, lambda *_: Response(201), database=":memory:", **options)
        return [pause for pause in pauses if pause]

    def test_a_waiting_call_backs_off_and_ends_its_wait_at_the_deadline(self):
        for options, deadline in [(WITH_KEYS, 10), (KEYLESS, 30)]:
            pauses = self.pauses_after_a_crash(**options)
            self.assertAlmostEqual(0.3 + sum(pauses), deadline)
            self.assertEqual((pauses[0], max(pauses)), (0.1, 2))
            self.assertLess(len(pauses), 25)

    def test_a_call_waits_until_the_attempt_or_the_call_is_ten_seconds_old(self):
        self.assertEqual([self.action(9.9), self.action(10)], ["wait", "send"])
        self.assertEqual([self.action(1, call_age=9.9), self.action(1, call_age=10)], ["wait", "send"])

    def test_a_call_does_not_wait_if_the_key_would_expire(self):
        self.assertEqual([self.action(1, key_lifetime=each) for each in (10, 12)], ["send", "wait"])

    def test_a_call_without_a_lifetime_uses_the_shorter_of_the_stored_one_and_23_hours(self):
        for stated, used in [(100, 100), (1e9, 23 * 3600)]:
            sent, _ = decide(None, Start(Call("a", ACME, None, stated, REJECTIONS), "", "key"), 0)
            retry = Start(Call("a", ACME, None, None, REJECTIONS), "", "other key")
            self.assertEqual([decide(sent, retry, now)[1] for now in (used - 1, used)], ["send", "escalate"])

    def test_without_keys_a_call_waits_while_the_attempt_is_in_flight(self):
        self.assertEqual([self.action(age, age, key_lifetime=0) for age in (29.9, 30)], ["wait", "escalate"])

    def test_a_running_request_holds_up_no_resend_of_its_key(self):
        call = Call("a", ACME, None, 1000, REJECTIONS)
        sent, _ = decide(None, Start(call, "", "key"), 0)
        running, _ = decide(sent, Finish(call, sent, RUNNING, ""), 0)
        resent, action = decide(running, Start(call, "key", "other key", 0), 1)
        self.assertEqual((action, resent.key), ("send", "key"))
        self.assertEqual(decide(resent, Start(call, "", "other key"), 2)[1], "wait")
        self.assertEqual(decide(running, Start(call._replace(key_lifetime_seconds=0), "", "other key"), 2)[1], "wait")


class AcknowledgementTests(unittest.TestCase):
    def test_it_covers_no_attempt_in_flight_and_no_later_result(self):
        call = Call("a", ACME, None, 1000, REJECTIONS)
        first, _ = decide(None, Start(call, "", "first"), 0)
        failed, _ = decide(first, Resolve("a", None, "failed", "", observe(first, 30).version), 30)
        second, _ = decide(failed, Start(call, "", "second"), 30)
        stored, _ = decide(second, Finish(call, first, Response(201), ""), 30)
        for now, needs_review in [(59, True), (60, False)]:
            stored, _ = decide(stored, Resolve("a", None, "completed", "", observe(stored, now).version), now)
            self.assertEqual(stored.needs_review, needs_review)
        self.assertTrue(decide(stored, Finish(call, second, Response(201), ""), 61)[0].needs_review)


class DurabilityTests(unittest.TestCase):
    def test_sqlite_commits_with_fullfsync(self):
        settings = []

        class Connection(sqlite3.Connection):
            def close(self):
                settings.extend(self.execute("PRAGMA fullfsync").fetchone())
                super().close()

        with tempfile.TemporaryDirectory() as folder, mock.patch("sqlite3.connect", Connection):
            once("a", ACME, lambda *_: Response(201), database=Path(folder, "once.db"), **WITH_KEYS)
        self.assertEqual(settings, [1, 1])


class FileTests(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.addCleanup(os.umask, os.umask(0o022))
        self.path = Path(folder.name, "once.db")

    def charge(self, **options):
        return once("a", ACME, lambda *_: Response(201), database=self.path, **options)

    def test_every_function_requires_a_database_and_names_the_earlier_default(self):
        send = mock.Mock()
        functions = [
            lambda **options: once("a", ACME, send, **WITH_KEYS, **options),
            lambda **options: asyncio.run(once_async("a", ACME, send, **WITH_KEYS, **options)),
            lambda **options: resolve("a", "failed", **options),
            lambda **options: get("a", **options),
            unresolved,
        ]
        earlier_default = Path(sys.modules["once"].__file__).absolute().with_name("once.db")
        for function, options in itertools.product(functions, [{}, {"database": None}, {"database": ""}]):
            with self.assertRaisesRegex(TypeError, "requires `database`") as caught:
                function(**options)
            self.assertIn(str(earlier_default), str(caught.exception))
        for function, database in itertools.product(functions, ["missing.db", Path("data", "missing.db")]):
            self.assertRaisesRegex(ValueError, "Pass an absolute path", function, database=database)
        send.assert_not_called()

    def test_a_relative_path_opens_an_existing_file(self):
        send = mock.Mock(return_value=Response(201))
        once("a", ACME, send, database=self.path, **WITH_KEYS)
        self.addCleanup(os.chdir, os.getcwd())
        os.chdir(self.path.parent)
        self.assertTrue(once("a", ACME, send, database=self.path.name, **WITH_KEYS).replayed)

    def test_a_call_without_a_lifetime_creates_no_file(self):
        self.assertRaisesRegex(TypeError, "Pass 0", self.charge)
        self.assertEqual(list(self.path.parent.iterdir()), [])

    @unittest.skipIf(os.name == "nt", "Windows has no modes")
    def test_only_the_owner_can_read_a_new_file_or_its_journal(self):
        modes = {}

        def decide_and_look(*arguments):
            modes.update({each.name: each.stat().st_mode & 0o777 for each in self.path.parent.iterdir()})
            return decide(*arguments)

        with mock.patch("once.decide", decide_and_look):
            self.charge(**WITH_KEYS)
        self.assertEqual(modes, {"once.db": 0o600, "once.db-journal": 0o600})

    @unittest.skipIf(os.name == "nt", "Windows has no modes")
    def test_an_existing_file_keeps_its_mode_even_if_it_is_empty(self):
        self.path.touch()
        self.path.chmod(0o660)
        self.charge(**WITH_KEYS)
        self.assertEqual(self.path.stat().st_mode & 0o777, 0o660)

    def test_a_file_system_without_modes_is_a_warning(self):
        with mock.patch.object(Path, "chmod", side_effect=PermissionError()), self.assertLogs("once") as logs:
            self.assertEqual(self.charge(**WITH_KEYS).outcome, "completed")
        self.assertIn("cannot change its mode", logs.output[0])


class SqliteTests(unittest.TestCase):
    def setUp(self):
        self.database = self.open_database()
        self.prefix = f"test-{uuid.uuid4()}:"
        self.sent = []
        self.pauses = []
        self.addCleanup(mock.patch.stopall)
        mock.patch("once.time", mock.Mock(time=time.time, sleep=self.pauses.append)).start()
        # Many tests call `once` inside `send`, where it would wait for its own caller.
        mock.patch("once.WAIT_MAX_SECONDS", 0).start()

    def open_database(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        return Path(folder.name, "once.db")

    def once(self, id, send, args=ACME, function=once, **options):
        return function(f"{self.prefix}{id}", args, send, **{"database": self.database, **WITH_KEYS, **options})

    def resolve(self, id, *decision, **options):
        return resolve(f"{self.prefix}{id}", *decision, database=self.database, **options)

    def fail_as_listed(self, id, *note):
        return self.resolve(id, "failed", *note, version=self.get(id).version)

    def get(self, id):
        return get(f"{self.prefix}{id}", database=self.database)

    def unresolved(self):
        return [each for each in unresolved(database=self.database) if each.id.startswith(self.prefix)]

    def call(self, *statuses, id="a", args=ACME, **options):
        """Calls `once` with one attempt per status or Response. None is a timeout."""
        remaining = list(statuses)

        def send(key, args):
            self.sent.append((key, args))
            if (status := remaining.pop(0)) is None:
                raise TimeoutError("timed out")
            if status == NOT_SENT:
                raise NotSentError("connection refused")
            return status if isinstance(status, Response) else Response(status, {"id": len(self.sent)})

        return self.once(id, send, args, **{"material": MATERIAL, "attempts": len(statuses), **options})

    def sql(self, statement, id, *values):
        """Runs a statement whose last parameter is an operation's ID. It is written for SQLite."""
        with closing(sqlite3.connect(self.database)) as db, db:
            return db.execute(statement, [*values, f"{self.prefix}{id}"]).fetchall()

    def change_record(self, id, **fields):
        [(record,)] = self.sql("SELECT record FROM operations WHERE id = ?", id)
        self.sql("UPDATE operations SET record = ? WHERE id = ?", id, json.dumps(json.loads(record) | fields))

    def crash(self, id="a", **options):
        self.assertRaises(SystemExit, self.once, id, lambda *_: sys.exit(), **options)

    def keys(self):
        return len({key for key, _ in self.sent})

    def test_the_outcome_claims_only_what_the_responses_prove(self):
        cases = {
            "completed": [[200], [201], [202], [204], [None, 201], [429, 201], [409, 201]],
            "failed": [[400], [401], [402]],
            "unknown": [[None], [303], [408], [409], [503], [500, 402], [None, 429], [429], [429, 402]],
        }
        for outcome, sequences in cases.items():
            for statuses in sequences:
                self.sent.clear()
                operation = self.call(*statuses, id=str(statuses))
                self.assertEqual(operation.outcome, outcome, statuses)
                self.assertEqual((len(self.sent), self.keys()), (len(statuses), 1), statuses)
                self.assertEqual(operation.key, self.sent[0][0])

    def test_the_record_remembers_that_the_service_has_no_keys(self):
        self.call(None, **KEYLESS)
        self.assertEqual((self.call(201, **NO_LIFETIME).outcome, len(self.sent)), ("unknown", 1))
        # The next key goes to the same service.
        self.fail_as_listed("a")
        self.assertEqual((self.call(None, 201, **NO_LIFETIME).outcome, len(self.sent)), ("unknown", 2))
        self.assertEqual(self.call(201, key_lifetime_seconds=1000).outcome, "completed")

    def test_a_retry_job_may_rely_on_the_stored_lifetime(self):
        self.call(None)
        self.assertEqual((self.call(None, 201, **NO_LIFETIME).outcome, self.keys()), ("completed", 1))

    def test_a_new_operation_needs_a_lifetime(self):
        self.call(201, id="creates the database")
        message = "needs `key_lifetime_seconds`.*Pass 0 if it keeps no keys, or if you do not know"
        send = mock.AsyncMock()
        self.assertRaisesRegex(TypeError, message, self.call, 201, **NO_LIFETIME)
        self.assertRaisesRegex(TypeError, message, asyncio.run, self.once("a", send, ACME, once_async, **NO_LIFETIME))
        self.assertEqual((len(self.sent), send.call_count, self.get("a")), (1, 0, None))

    def test_if_neither_a_call_nor_its_record_has_a_lifetime_nothing_is_sent_or_changed(self):
        for status, outcome in [(201, "completed"), (None, "unknown"), (402, None), (NOT_SENT, None)]:
            self.call(status, id=status)
            self.change_record(status, key_lifetimes={})
            before = self.get(status)
            self.sent.clear()

            if outcome:
                self.assertEqual(self.call(201, id=status, **NO_LIFETIME).outcome, outcome)
            else:
                self.assertRaisesRegex(TypeError, "Pass 0", self.call, 201, id=status, **NO_LIFETIME)
            self.assertEqual((self.get(status), self.sent), (before, []))

    def test_failed_requires_a_version_but_completed_does_not(self):
        listed = self.call(None)
        for options in ({}, {"version": None}, {"key": listed.key}):
            self.assertRaisesRegex(TypeError, "requires `version`", self.resolve, "a", "failed", **options)
        self.assertEqual(self.get("a"), listed)
        self.assertEqual(self.resolve("a", "completed").outcome, "completed")

    def test_the_result_has_the_response_or_the_reason(self):
        self.assertEqual(self.call(None).reason, "no response: TimeoutError")
        self.assertEqual(self.call(201).response, Response(201, {"id": 2}))
        self.assertEqual((self.call(500).response, len(self.sent)), (Response(201, {"id": 2}), 2))
        rejected = self.call(402, 201, id="b")
        self.assertEqual((rejected.reason, rejected.response), ("status 402", Response(402, {"id": 3})))

    def test_rewording_is_ignored_and_a_material_change_is_refused(self):
        for status in (None, 201):
            self.call(status, args=ACME | {"description": "first" if status is None else "second"})
            for change in ({"customer": "globex"}, {"amountCents": 990000}, {"amountCents": "4900"}):
                with self.assertRaisesRegex(ConflictError, next(iter(change))):
                    self.call(201, args=ACME | change)
        self.assertEqual(self.sent, [(self.sent[0][0], ACME)] * 2)

    def test_material_and_rejections_may_be_generators(self):
        self.call(201)
        with self.assertRaisesRegex(ConflictError, "amountCents"):
            self.call(201, args=ACME | {"amountCents": 990000}, material=(name for name in MATERIAL))
        self.assertEqual(self.call(418, id="b", rejections=(status for status in [418])).outcome, "failed")

    def test_every_argument_is_material_by_default(self):
        self.call(201)
        self.assertEqual(self.call(201, args=dict(reversed(ACME.items())), material=None).outcome, "completed")
        for args in (ACME | {"description": "second"}, ACME | {"currency": "eur"}, {"customer": "acme"}):
            self.assertRaises(ConflictError, self.call, 201, args=args, material=None)

    def test_send_may_change_its_arguments(self):
        def send(key, args):
            args["idempotencyKey"] = key
            return Response(201)

        operation = self.once("a", send)
        self.assertEqual((operation.outcome, operation.args), ("completed", ACME))

    def test_a_rejected_operation_starts_again_with_a_new_key(self):
        corrected = ACME | {"amountCents": 490}
        self.assertEqual([self.call(401).outcome, self.call(400).outcome], ["failed"] * 2)
        self.assertEqual(self.call(201, args=corrected).outcome, "completed")
        self.assertEqual((self.keys(), self.sent[-1][1]), (3, corrected))

    def test_a_rejection_after_a_timeout_keeps_the_key(self):
        self.assertEqual([self.call(None, 401).outcome, self.call(201).outcome], ["unknown", "completed"])
        self.assertEqual(self.keys(), 1)

    def test_a_429_is_no_reason_for_a_new_key(self):
        # An SDK's hidden retry got the 429, after its first request had taken effect.
        outcomes = [self.call(*statuses).outcome for statuses in ([429, 429], [401], [201])]
        self.assertEqual((outcomes, self.keys()), (["unknown", "unknown", "completed"], 1))
        self.call(429, id="b")
        self.assertEqual(self.call(201, id="b", key_lifetime_seconds=1e-9).outcome, "unknown")

    def test_without_keys_only_a_429_is_retried(self):
        outcomes = [self.call(*statuses, **KEYLESS).outcome for statuses in ([429, 429], [429, 201])]
        self.assertEqual((outcomes, len(self.sent), self.keys()), (["failed", "completed"], 4, 1))
        for status in (None, 303, 409, 500, 503):
            self.sent.clear()
            outcomes = [self.call(status, 201, id=str(status), **KEYLESS).outcome for _ in range(2)]
            self.assertEqual((outcomes, len(self.sent)), (["unknown"] * 2, 1))

    def test_without_keys_a_rate_limited_operation_may_be_corrected(self):
        first = self.call(429, **KEYLESS)
        second = self.call(201, args=ACME | {"amountCents": 490}, **KEYLESS)
        self.assertEqual((first.outcome, second.outcome, self.keys()), ("failed", "completed", 2))

    def test_a_parallel_call_waits_for_the_result(self):
        cases = [(201, "completed", {}), (402, "failed", {}), (200, "completed", KEYLESS), (400, "failed", KEYLESS)]
        for status, outcome, options in [*cases, (500, "unknown", KEYLESS)]:
            with self.subTest(status), ThreadPoolExecutor() as pool, mock.patch("once.WAIT_MAX_SECONDS", 25):
                first, second = self.overlap(pool, status, **options)
                self.assertEqual((first.outcome, second.outcome, self.sent), (outcome, outcome, []))
                self.assertEqual((first.replayed, second.replayed), (False, outcome != "unknown"))

    def overlap(self, pool, status, is_failed_meanwhile=False, **options):
        """Makes two calls. The first gets `status` when the second has begun to wait."""
        is_waiting, second = threading.Event(), []

        def send(*_):
            if is_failed_meanwhile:
                # A release up to 0.1.13 stores this for a "failed" without a version.
                self.change_record(status, outcome="failed")
                self.sql("UPDATE operations SET outcome = 'failed' WHERE id = ?", status)
            with mock.patch("once.time.sleep", lambda seconds: seconds and is_waiting.set()):
                second.append(pool.submit(self.call, 201, id=status, **options))
                self.assertTrue(is_waiting.wait(20))
            return Response(status)

        return self.once(status, send, attempts=1, **options), second[0].result()

    def test_after_a_crash_a_call_waits_and_then_sends_the_same_key(self):
        self.crash()
        [crashed] = self.unresolved()
        with mock.patch("once.WAIT_MAX_SECONDS", 0.3):
            self.assertEqual((self.call(201).outcome, self.sent), ("completed", [(crashed.key, ACME)]))

    def test_without_keys_a_crashed_call_is_not_repeated(self):
        self.crash(**KEYLESS)
        with mock.patch("once.IN_FLIGHT_MAX_SECONDS", 0.1):
            self.assertEqual((self.call(201, **KEYLESS).outcome, self.sent), ("unknown", []))

    def test_the_reason_keeps_the_real_error(self):
        for _ in range(2):
            self.assertIn("TimeoutError", self.call(None, 201, **KEYLESS).reason)
        self.assertIn("TimeoutError", self.unresolved()[0].reason)

    def test_only_the_types_and_frames_of_an_exception_are_stored_or_logged(self):
        def connect():
            raise ConnectionRefusedError("secret cause")

        def send(*_):
            try:
                connect()
            except OSError as error:
                raise NotSentError("secret message") from error

        with self.assertLogs("once") as logs:
            operation = self.once("a", send, attempts=1)
        self.assertEqual(operation.reason, "not sent: NotSentError from ConnectionRefusedError")
        [entry] = logs.records
        self.assertRegex(entry.getMessage(), f"(?s){operation.key}, attempt 1: not sent.* in connect.* in send")
        self.assertNotIn("secret", f"{vars(entry)} {self.sql('SELECT record FROM operations WHERE id = ?', 'a')}")

    def test_each_attempt_is_logged(self):
        with self.assertLogs("once") as logs:
            self.call(None, 503, 201)
        entries = [(each.levelname, each.getMessage().split("\n")[0].split(", attempt ")[1]) for each in logs.records]
        timeout = ("WARNING", "1: no response: TimeoutError")
        self.assertEqual(entries, [timeout, ("INFO", "2: status 503"), ("INFO", "3: status 201")])

    def test_a_broken_log_handler_does_not_lose_the_effect(self):
        with mock.patch("once._logger.info", side_effect=OSError()):
            self.assertEqual(self.call(201).outcome, "completed")

    def test_get_reads_an_operation_and_changes_nothing(self):
        unknown = self.call(None)
        self.assertEqual([self.get("a"), self.get("a"), self.get("b")], [unknown, unknown, None])
        self.assertEqual((self.sql("SELECT id FROM operations WHERE id = ?", "b"), len(self.sent)), ([], 1))
        self.resolve("a", "completed", version=self.get("a").version)
        self.assertEqual(self.get("a").outcome, "completed")

    def test_the_arguments_may_be_any_mapping(self):
        self.assertEqual(self.call(201, args=MappingProxyType(ACME)).args, ACME)

    def test_the_result_says_whether_it_was_replayed(self):
        self.assertEqual([self.call(status).replayed for status in (402, 500, 201, 201)], [False, False, False, True])

    def test_a_decision_about_an_older_key_is_refused(self):
        old = self.call(None)
        self.resolve("a", "failed", version=old.version)
        new = self.call(None)
        for outcome in ("failed", "completed"):
            for seen in ({"key": old.key, "version": new.version}, {"version": old.version}):
                self.assertRaisesRegex(ConflictError, new.key, self.resolve, "a", outcome, **seen)
        self.assertEqual(self.unresolved(), [new])

    def test_failed_is_refused_after_a_newer_attempt_but_completed_is_not(self):
        listed = self.call(None)
        self.call(None)
        self.assertRaisesRegex(ConflictError, "has changed", self.resolve, "a", "failed", version=listed.version)
        self.assertEqual(self.resolve("a", "completed", version=listed.version).outcome, "completed")

    def test_failed_is_refused_if_an_attempt_was_in_flight_when_it_was_listed(self):
        self.crash()
        [listed] = self.unresolved()
        self.assertTrue(listed.in_flight)
        self.assertRaisesRegex(ConflictError, "in flight", self.resolve, "a", "failed", version=listed.version)
        with after_30_seconds():
            self.assertRaisesRegex(ConflictError, "has changed", self.resolve, "a", "failed", version=listed.version)
            self.resolve("a", "failed", version=self.unresolved()[0].version)
        self.assertEqual(self.call(201).outcome, "completed")

    def test_after_an_earlier_releases_failed_a_call_waits_for_the_attempt_in_flight(self):
        # The late result decides whether the second call sends nothing, the same key, or a new one.
        for status, requests, is_same_key in [(201, 0, True), (504, 1, True), (402, 1, False)]:
            self.sent.clear()
            with self.subTest(status), ThreadPoolExecutor() as pool:
                first, second = self.overlap(pool, status, is_failed_meanwhile=True)
                self.assertEqual((second.outcome, len(self.sent)), ("completed", requests))
                self.assertEqual((first.key == second.key, second.other_keys), (is_same_key, []))

    def test_a_late_result_overrules_failed(self):
        for status, outcome in [(201, "completed"), (504, "unknown"), (402, "failed")]:
            self.assertEqual(self.stall(status, id=status).outcome, outcome)
        self.assertEqual([each.reason for each in self.unresolved()], ["status 504"])

    def stall(self, status, *later_statuses, id="a", **options):
        """A request stalls. A person decides "failed", another call gets `later_statuses`, and then `status` comes."""

        def send(*_):
            with after_30_seconds():
                self.fail_as_listed(id)
                if later_statuses:
                    self.call(*later_statuses, id=id, **options)
            return Response(status)

        return self.once(id, send, attempts=1)

    def test_failed_can_be_corrected(self):
        first = self.call(None)
        self.resolve("a", "failed", version=first.version)
        self.resolve("a", "completed", version=first.version)
        self.assertEqual((self.call(201).key, len(self.sent)), (first.key, 1))

    def test_every_call_warns_if_two_keys_may_have_taken_effect(self):
        for id, (late, second) in enumerate([(201, 201), (201, 504), (504, 201), (504, 504), (504, 402)]):
            self.sent.clear()
            outcome = "completed" if 201 in (late, second) else "unknown"
            with warnings.catch_warnings(record=True) as caught:
                warnings.simplefilter("default")
                operations = [self.stall(late, second, id=id), self.call(201, id=id), self.get(id)]
                self.assertEqual(([each.outcome for each in operations], len(self.sent)), ([outcome] * 3, 1))
                last = self.resolve(id, "completed")
            [other_key] = last.other_keys
            texts = [str(each.message) for each in caught if each.category is UserWarning]
            self.assertEqual([last.key in text and other_key in text for text in texts], [True] * 4)

    def test_a_late_result_is_stored_even_if_the_arguments_have_changed(self):
        corrected = ACME | {"amountCents": 490}
        self.assertRaisesRegex(ConflictError, "more than once", self.stall, 504, 504, args=corrected)
        with self.assertLogs("once") as logs:
            [listed] = self.unresolved()
        self.assertIn(listed.other_keys[0], "".join(logs.output))
        self.assertEqual(self.resolve("a", "failed", version=listed.version).other_keys, [])

    def test_a_final_rejection_settles_every_attempt_with_its_key(self):
        self.crash()
        declined = self.call(None, RUNNING, FINAL_DECLINE)
        self.assertEqual((declined.state, declined.in_flight, declined.response), ("failed", False, FINAL_DECLINE))
        paid = self.call(201)
        self.assertEqual((paid.outcome, paid.other_keys, self.keys(), self.unresolved()), ("completed", [], 2, []))

    def test_a_late_result_does_not_reopen_a_final_rejection(self):
        for id, late in enumerate([Response(504), RUNNING]):

            def send(*_, id=id, late=late):
                self.call(FINAL_DECLINE, id=id)
                self.call(201, id=id)
                return late

            operation = self.once(id, send)
            self.assertEqual((operation.outcome, operation.other_keys, self.unresolved()), ("completed", [], []))

    def test_a_final_429_is_not_retried(self):
        operation = self.call(Response(429, final=True), 201, rejections=[429])
        self.assertEqual((operation.state, len(self.sent)), ("failed", 1))

    def test_after_a_final_error_retries_send_nothing_and_keep_the_version(self):
        listed = self.call(RUNNING, FINAL_ERROR, 201)
        retry = self.call(201)
        self.assertEqual((retry.outcome, retry.version, len(self.sent)), ("unknown", listed.version, 2))
        self.assertIn("has stored an error", retry.reason)
        self.resolve("a", "failed", version=listed.version)
        self.assertEqual((self.call(500, 201).outcome, self.keys()), ("completed", 2))

    def test_failed_is_refused_while_the_service_is_still_working(self):
        # The mark outranks the status, and the other mark.
        for id, response in enumerate([RUNNING, Response(202, running=True), Response(400, final=True, running=True)]):
            listed = self.call(None, response, response, id=id)
            self.assertEqual((listed.outcome, listed.in_flight, len(listed.pending)), ("unknown", True, 1))
            self.assertRaisesRegex(ConflictError, "in flight", self.resolve, id, "failed", version=listed.version)
            with after_30_seconds():
                self.assertEqual(self.resolve(id, "failed", version=self.unresolved()[0].version).outcome, "failed")

    def test_a_record_keeps_its_keys_and_decisions(self):
        first = self.call(None)
        self.resolve("a", "failed", "no charge", version=first.version)
        second = self.call(None)
        self.assertRaises(ConflictError, self.resolve, "a", "failed", "refused", version=first.version)
        self.resolve("a", "completed", "found ch_1")
        stored = self.call(201)
        self.assertEqual(stored.keys, [first.key, second.key])
        decisions = [(each["key"], each["outcome"], each["note"]) for each in stored.decisions]
        self.assertEqual(decisions, [(first.key, "failed", "no charge"), (second.key, "completed", "found ch_1")])
        self.assertTrue(first.opened_at <= stored.decisions[0]["decided_at"] <= second.opened_at)

    @mock.patch("once.HISTORY_MAX", 3)
    def test_the_history_is_limited_and_new_keys_displace_no_decision(self):
        first = self.call(None)
        self.fail_as_listed("a")
        declined = [self.call(FINAL_DECLINE) for _ in range(5)]
        self.assertEqual(declined[-1].keys, [each.key for each in declined[2:]])
        self.assertEqual([each["key"] for each in declined[-1].decisions], [first.key])
        self.assertEqual(len(declined[-1].final_results), len(declined[-2].final_results))
        notes = ["one", "two", "three"]
        last = [self.fail_as_listed("a", note) for note in notes][-1]
        self.assertEqual([each["note"] for each in last.decisions], notes)

    def test_two_keys_are_listed_until_a_person_has_seen_both(self):
        with warnings.catch_warnings(), self.assertLogs("once"):
            warnings.simplefilter("ignore")
            duplicate = self.stall(201, 201)
            self.assertEqual([each.other_keys for each in self.unresolved()], [duplicate.other_keys])
            self.assertTrue(self.resolve("a", "completed").needs_review)
            self.assertTrue(self.resolve("a", "completed", version=duplicate.version).needs_review)
            self.resolve("a", "completed", "refunded one", version=self.unresolved()[0].version)
            self.assertEqual((self.resolve("a", "completed").other_keys, self.unresolved()), (duplicate.other_keys, []))

    def test_an_acknowledged_duplicate_no_longer_warns(self):
        with self.assertWarnsRegex(UserWarning, "more than once"):
            duplicate = self.stall(201, 201)
        with warnings.catch_warnings():
            warnings.simplefilter("error", UserWarning)
            operations = [self.resolve("a", "completed", version=duplicate.version), self.call(201), self.get("a")]
        self.assertEqual([each.other_keys for each in operations], [duplicate.other_keys] * 3)
        self.assertRaisesRegex(ConflictError, "not 1$", self.call, 201, args=ACME | {"amountCents": 1})

    def test_once_async_rejects_a_synchronous_send_but_keeps_its_result(self):
        for result, outcome in [(Response(201), "completed"), (TimeoutError(), "unknown")]:
            send = mock.Mock(side_effect=[result])
            with self.assertRaisesRegex(TypeError, "not async"):
                asyncio.run(self.once(outcome, send, function=once_async))
            self.assertEqual((send.call_count, self.call(500, id=outcome).outcome), (1, outcome))
        call = self.once("lambda", lambda *_: asyncio.sleep(0, Response(201)), function=once_async)
        self.assertEqual(asyncio.run(call).outcome, "completed")

    def test_a_number_and_its_text_are_one_id(self):
        number = uuid.uuid4().int
        options = {"database": self.database, **WITH_KEYS}
        keys = [once(id, ACME, lambda *_: Response(201), **options).key for id in (number, str(number))]
        self.assertEqual(keys[0], keys[1])

    def test_misuse_sends_nothing(self):
        send = mock.Mock()
        self.call(201, id="creates the database")
        for id in ("", None):
            self.assertRaises(ValueError, once, id, ACME, send, database=self.database)
        for options in (
            {"material": ["amount"]},
            {"material": "customer"},
            {"rejections": [200]},
            {"rejections": ["402"]},
            {"database": "postgresql+psycopg://127.0.0.1/app"},
            {"database": "host=127.0.0.1 dbname=app"},
        ):
            self.assertRaises(ValueError, self.once, "a", send, **options)
        self.assertRaisesRegex(TypeError, "once_async", self.once, "a", asyncio.sleep)
        self.assertEqual((send.call_count, self.unresolved()), (0, []))
        self.assertRaisesRegex(TypeError, "must return", self.once, "a", lambda *_: 201)

    def test_a_key_that_may_have_expired_is_not_sent(self):
        self.assertEqual(self.call(429, None, 201, **KEYLESS).outcome, "unknown")
        time.sleep(0.02)
        self.assertEqual((self.call(201, key_lifetime_seconds=0.01).outcome, len(self.sent)), ("unknown", 2))

    def test_ages_come_from_the_databases_clock(self):
        self.call(None)
        with mock.patch("once.time.time", return_value=time.time() + 48 * 3600):
            # The clock of SQLite is that of this host, by which the key has expired.
            self.assertEqual(self.call(201).outcome, "unknown" if isinstance(self.database, Path) else "completed")

    def test_retry_after_is_honoured_up_to_a_limit(self):
        for seconds in (7, "8", 7000, None, "Wed, 21 Oct 2026 07:28:00 GMT"):
            self.once(seconds, mock.Mock(return_value=Response(429, retry_after_seconds=seconds)), attempts=2)
        self.assertEqual([int(pause) for pause in self.pauses if pause], [7, 8, 60, 0, 0])

    def test_a_request_that_was_not_sent_needs_no_person(self):
        for id, options in enumerate([{}, KEYLESS]):
            self.sent.clear()
            operation = self.call(NOT_SENT, NOT_SENT, id=id, **options)
            self.assertEqual((operation.state, operation.outcome, self.unresolved()), ("ready", "failed", []))
            self.assertEqual(operation.reason, "not sent: NotSentError")
            operation = self.call(NOT_SENT, 201, id=id, **options)
            self.assertEqual((operation.outcome, len(self.sent), self.keys()), ("completed", 4, 1))

    def test_a_request_that_was_not_sent_says_nothing_about_an_earlier_one(self):
        self.assertEqual([self.call(None, NOT_SENT).outcome, self.call(NOT_SENT).outcome], ["unknown"] * 2)

    def test_the_rejections_are_an_argument(self):
        for statuses, rejections, outcome in [
            ([409], [409], "failed"),
            ([402], [409], "unknown"),
            ([None, 409], [409], "unknown"),
            ([429, 402], [402, 429], "failed"),
        ]:
            self.assertEqual(self.call(*statuses, id=statuses, rejections=rejections).outcome, outcome, statuses)

    def test_a_body_that_json_cannot_hold_is_recorded_with_a_warning(self):
        cycle = []
        cycle.append(cycle)
        cases = [(object(), None), ({"id": 1, "raw": b""}, {"id": 1, "raw": None}), ((1,), [1]), ({1: 2}, {"1": 2})]
        for id, (body, stored) in enumerate([*cases, (cycle, None), ({(1,): 2}, None)]):
            send = mock.Mock(return_value=Response(201, body))
            with self.assertWarnsRegex(UserWarning, "JSON cannot hold"):
                self.assertIs(self.once(id, send).response.body, body)
            with self.assertWarnsRegex(UserWarning, "JSON cannot hold"):
                replay = self.once(id, send)
            self.assertEqual((replay.outcome, replay.response.body, send.call_count), ("completed", stored, 1))

    def test_a_warning_that_is_an_error_does_not_lose_the_effect(self):
        with warnings.catch_warnings():
            warnings.simplefilter("error")
            self.once("json", lambda *_: Response(201, {"list": [1, 1.5, True, None, "\0\ud800"]}))
            self.assertRaises(UserWarning, self.once, "other", lambda *_: Response(201, object()))
        self.assertEqual(self.unresolved(), [])

    def test_a_success_after_a_wrong_decision_is_still_recorded(self):
        late = self.stall(201, 402)
        self.assertEqual(late.other_keys, [])
        self.assertEqual((late.outcome, self.call(201).key, len(self.sent)), ("completed", late.key, 1))

    def test_a_database_that_fails_before_the_request_stops_it(self):
        with mock.patch("once.decide", side_effect=OSError("disk full")):
            self.assertRaisesRegex(StorageError, "sent nothing.*disk full", self.call, 201)
        self.assertEqual(self.sent, [])

    def test_a_database_that_fails_after_a_request_leaves_it_unknown(self):
        # The steps are: start the first attempt, finish it, start the second, and finish that.
        for good_steps, requests in [(1, 1), (2, 1), (3, 2)]:
            self.sent.clear()
            steps = iter([decide] * good_steps + [mock.Mock(side_effect=OSError("disk full"))])
            with mock.patch("once.decide", lambda *arguments, steps=steps: next(steps)(*arguments)):
                operation = self.call(500, 201, id=good_steps)
            self.assertEqual((operation.outcome, len(self.sent)), ("unknown", requests))
            self.assertIn("disk full", operation.reason)
            self.assertEqual([each.key for each in self.unresolved()], [operation.key])
            self.assertEqual((self.call(201, id=good_steps).outcome, self.keys()), ("completed", 1))

    def test_a_person_resolves_an_unknown_operation(self):
        first, second = self.call(None, id=1), self.call(None, id=2)
        self.assertEqual(self.unresolved(), [first, second])
        self.resolve(1, "completed", "found ch_1")
        self.fail_as_listed(2)
        self.assertEqual(self.unresolved(), [])
        self.assertEqual((self.call(201, id=1).reason, len(self.sent)), ("found ch_1", 2))
        self.assertEqual((self.call(201, id=2).outcome, self.keys()), ("completed", 3))
        self.assertRaises(ConflictError, self.fail_as_listed, 1)
        self.assertRaises(ConflictError, self.resolve, 3, "completed")
        self.assertRaises(ValueError, self.resolve, 1, "done")

    def test_a_worker_sees_another_workers_success(self):
        for status in (402, 409):

            def send(*_, status=status):
                self.call(201, id=status)
                return Response(status)

            operation = self.once(status, send, attempts=1)
            self.assertEqual((operation.response.status, operation.replayed), (201, True))

    def test_a_rejection_is_no_failure_while_another_worker_waits(self):
        def send(*_):
            self.assertEqual(self.call(402).outcome, "unknown")
            return Response(402)

        self.assertEqual(self.once("a", send).outcome, "failed")

    def test_threads_share_one_key_per_operation(self):
        with ThreadPoolExecutor(16) as pool:
            operations = list(pool.map(lambda number: self.call(201, id=number % 4), range(32)))
        self.assertEqual(({each.outcome for each in operations}, self.keys()), ({"completed"}, 4))

    def test_fields_of_a_newer_version_are_kept(self):
        def record(id):
            return json.loads(self.sql("SELECT record FROM operations WHERE id = ?", id)[0][0])

        self.call(201)
        self.call(None, id="b")
        for id in "ab":
            newer = record(id) | {"tenant": 7, "response": {"status": 201 if id == "a" else 500, "headers": {}}}
            self.sql("UPDATE operations SET record = ? WHERE id = ?", id, json.dumps(newer))
        self.assertEqual(self.call(500).response, Response(201))
        self.resolve("b", "failed", version=self.unresolved()[0].version)
        self.call(201, id="b")
        self.assertEqual([record(id)["tenant"] for id in "ab"], [7, 7])

    def test_an_unreadable_record_does_not_hide_the_others(self):
        readable = self.call(None)
        damage = {"text": "record = 'x'", "list": "record = '[]'", "empty": "record = '{}'", "new": "outcome = 'held'"}
        for id, change in damage.items():
            self.call(None, id=id)
            self.sql(f"UPDATE operations SET {change} WHERE id = ?", id)
            self.addCleanup(self.sql, "DELETE FROM operations WHERE id = ?", id)
            self.assertRaises(StorageError, self.call, 201, id=id)
            self.assertRaises(StorageError, self.get, id)
        with self.assertLogs("once") as logs:
            self.assertEqual(self.unresolved(), [readable])
        self.assertTrue(all(f"{self.prefix}{id} " in "".join(logs.output) for id in damage))

    def test_a_missing_file_is_named_and_not_created(self):
        with tempfile.TemporaryDirectory() as folder:
            path = Path(folder, "missing.db")
            for contents in ([], [b""]):
                with self.assertLogs("once") as logs:
                    self.assertEqual((unresolved(database=path), get("a", database=path)), ([], None))
                self.assertEqual(["missing.db" in each for each in logs.output], [True, True])
                self.assertRaisesRegex(ConflictError, "missing.db", resolve, "a", "completed", database=path)
                self.assertEqual([each.read_bytes() for each in Path(folder).iterdir()], contents)
                path.touch()

    def test_an_object_that_is_no_pool_is_refused_untouched(self):
        class Session:
            connection = commit = mock.Mock()

        class AsyncPool:
            async def connection(self): ...

        for database in (Session(), AsyncPool(), None, object()):
            self.assertRaises(TypeError, self.call, 201, database=database)
            self.assertRaises(TypeError, unresolved, database=database)
        self.assertEqual((Session.connection.call_count, self.sent), (0, []))

    def cancel(self, id, stalled_step=None):
        """Cancels a call while the database stalls after its step of that number, or else during `send`."""
        steps, is_stalled, may_continue, has_ended = itertools.count(1), *(threading.Event() for _ in range(3))

        @contextmanager
        def transaction(*arguments, **options):
            with _transaction(*arguments, **options) as table:
                yield table
            step = next(steps)
            if step == stalled_step:
                is_stalled.set()
                may_continue.wait(60)
            if step == 2:
                has_ended.set()

        async def send(key, args):
            self.sent.append((key, args))
            if not stalled_step:
                is_stalled.set()
                await asyncio.sleep(60)
            return Response(201)

        async def main():
            task = asyncio.create_task(self.once(id, send, function=once_async, **KEYLESS))
            await asyncio.to_thread(is_stalled.wait, 60)
            task.cancel()
            await asyncio.wait([task], timeout=10)
            return task.cancelled()

        with mock.patch("once._transaction", transaction):
            self.assertTrue(asyncio.run(main()))
            may_continue.set()
            self.assertTrue(has_ended.wait(60))
        return self.sql("SELECT outcome FROM operations WHERE id = ?", id)[0][0], len(self.sent)

    def test_cancelling_stores_what_is_known_and_does_not_wait_for_the_database(self):
        self.assertEqual(self.cancel("before", stalled_step=1), ("ready", 0))
        self.assertEqual(self.cancel("during"), ("unknown", 1))
        self.assertEqual(self.cancel("after", stalled_step=2), ("completed", 2))

    def test_a_long_queue_for_a_healthy_database_is_no_stall(self):
        def decide_slowly(*arguments):
            clock.return_value += 0.5
            return decide(*arguments)

        async def main():
            calls = [self.once(id, lambda *_: asyncio.sleep(0, Response(201)), function=once_async) for id in range(60)]
            return await asyncio.gather(*calls)

        with mock.patch("once.monotonic", return_value=0) as clock, mock.patch("once.decide", decide_slowly):
            with mock.patch("once.POSTGRES_THREADS_MAX", 1):
                self.assertEqual({each.outcome for each in asyncio.run(main())}, {"completed"})

    def test_async_calls_overlap_and_survive_cancellation(self):
        async def main():
            arrivals, everyone = itertools.count(1), asyncio.Event()

            async def send(key, args):
                self.sent.append((key, args))
                if next(arrivals) == 40:
                    everyone.set()
                await everyone.wait()
                return Response(201)

            cancelled = asyncio.create_task(self.once(0, send, function=once_async))
            while not self.sent:
                await asyncio.sleep(0.01)
            cancelled.cancel()
            await asyncio.wait([cancelled])
            calls = [self.once(number % 3, send, function=once_async) for number in range(39)]
            return await asyncio.wait_for(asyncio.gather(*calls), 60)

        self.assertEqual(({each.outcome for each in asyncio.run(main())}, self.keys()), ({"completed"}, 3))


class MemoryTests(unittest.TestCase):
    def test_threads_and_async_calls_share_the_database(self):
        id, send = str(uuid.uuid4()), mock.Mock(return_value=Response(201))
        with ThreadPoolExecutor(8) as pool:
            keys = set(pool.map(lambda _: once(id, ACME, send, database=":memory:", **WITH_KEYS).key, range(32)))
        replay = asyncio.run(once_async(id, ACME, mock.AsyncMock(), database=Path(":memory:")))
        self.assertEqual((keys, replay.replayed, send.call_count), ({replay.key}, True, 1))
        self.assertRaises(ConflictError, resolve, id, "failed", version=replay.version, database=":memory:")
        self.assertEqual((get(id, database=":memory:").outcome, unresolved(database=":memory:")), ("completed", []))


@unittest.skipUnless(POSTGRES, "ONCE_TEST_DATABASE is not set")
class PostgresUrlTests(SqliteTests):
    def open_database(self):
        return POSTGRES

    def sql(self, statement, id, *values):
        import psycopg

        statement = statement.replace("operations", "once_operations").replace("outcome", "state").replace("?", "%s")
        with psycopg.connect(POSTGRES) as connection:
            cursor = connection.execute(statement, [*values, f"{self.prefix}{id}"])
            return cursor.fetchall() if cursor.description else []


@unittest.skipUnless(POSTGRES, "ONCE_TEST_DATABASE is not set")
class PostgresPoolTests(PostgresUrlTests):
    def open_database(self):
        from psycopg.rows import dict_row
        from psycopg_pool import ConnectionPool

        # One connection is enough, because none is held during a request. The application's settings must not matter.
        settings = {"row_factory": dict_row, "prepare_threshold": 0}
        pool = ConnectionPool(POSTGRES, min_size=1, kwargs=settings, open=True)
        self.addCleanup(pool.close)
        return pool

    def test_a_pool_that_cannot_commit_the_key_is_refused(self):
        from psycopg_pool import AsyncConnectionPool

        pool = AsyncConnectionPool(POSTGRES, open=False)
        self.assertRaisesRegex(TypeError, "synchronous", self.call, 201, database=pool)
        with self.database.connection() as connection, connection.transaction():
            pool = mock.MagicMock()
            pool.connection().__enter__.return_value = connection
            self.assertRaisesRegex(StorageError, "inside a transaction", self.call, 201, database=pool)
        self.assertEqual(self.sent, [])


if __name__ == "__main__":
    unittest.main()
