"""Tests of once.py. Copy them with it, and run them with `python3 test_once.py` or with pytest.

To run them on PostgreSQL too, install psycopg[binary,pool], and set ONCE_TEST_DATABASE to the URL of a scratch
database. The tests leave their operations in its table.
"""

import asyncio
import copy
import itertools
import os
import sys
import tempfile
import threading
import time
import unittest
import uuid
import warnings
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from unittest import mock

from once import (
    REJECTIONS,
    Call,
    ConflictError,
    Finish,
    NotSentError,
    Response,
    Start,
    StorageError,
    decide,
    once,
    once_async,
    resolve,
    unresolved,
)

POSTGRES = os.environ.get("ONCE_TEST_DATABASE")
ACME = {"customer": "acme", "amountCents": 4900, "description": "first"}
MATERIAL = ["customer", "amountCents"]
NOT_SENT = "not sent"
KEYLESS = {"key_lifetime_seconds": 0}


class RuleTests(unittest.TestCase):
    """Explores every order of three attempts by two workers, with every result, against a model of the service."""

    # Whether the request takes effect, and what `send` gets. A worker may also die, or never get to its next step.
    RESULTS = (
        (True, Response(201)),
        (True, Response(500)),
        (False, TimeoutError()),
        (False, Response(402)),
        (False, Response(429)),
        (False, NotSentError()),
    )

    def test_no_order_of_events_gives_a_duplicate_or_a_false_outcome(self):
        for lifetime, rejections in [(100, REJECTIONS), (100, [402, 429]), (0, REJECTIONS)]:
            self.call, self.states, self.seen = Call("a", ACME, None, lifetime, rejections), set(), set()
            self.explore(None, workers=[("", None)] * 2, effects=frozenset(), attempts=0, now=0)
            self.assertEqual(self.states, {"ready", "sending", "unknown", "completed", "failed"})

    def explore(self, stored, workers, effects, attempts, now):
        """A worker is the key that it knows, and its request in flight: the record sent, its time and its number."""
        if (situation := repr((stored, workers, sorted(effects), attempts, now))) in self.seen:
            return
        self.seen.add(situation)
        self.assertLessEqual(len(effects), 1, situation)
        if stored:
            self.states.add(stored.state)
            if stored.outcome != "unknown":
                self.assertEqual(len(effects), int(stored.outcome == "completed"), situation)
        self.explore(stored, workers, effects, attempts, now=1000)  # The service forgets its keys.
        for index, (known_key, request) in enumerate(workers):
            other = workers[1 - index]
            if request:
                sent, sent_at, number = request
                # The service merges requests only while it retains their key.
                effect = f"{sent.key} at {sent_at}" if self.call.key_lifetime_seconds else f"request {number}"
                for has_effect, result in self.RESULTS:
                    after = effects | {effect} if has_effect else effects
                    operation, _ = self.decide(stored, Finish(self.call, sent, result, ""), now)
                    for key in (known_key, ""):  # The call goes on, or a new one begins.
                        self.explore(operation, [(key, None), other], after, attempts, now)
            elif attempts < 3:
                operation, action = self.decide(stored, Start(self.call, known_key, f"key {attempts}"), now)
                request = (operation, now, attempts) if action == "send" else None
                self.explore(operation, [(operation.key, request), other], effects, attempts + bool(request), now)

    def decide(self, stored, event, now):
        before = copy.copy(stored)
        decision = decide(stored, event, now)
        self.assertEqual(stored, before)
        return decision


class SqliteTests(unittest.TestCase):
    def setUp(self):
        self.database = self.open_database()
        self.prefix = f"test-{uuid.uuid4()}:"
        self.sent = []
        self.pauses = []
        self.addCleanup(mock.patch.stopall)
        mock.patch("once.time", mock.Mock(time=time.time, sleep=self.pauses.append)).start()

    def open_database(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        return Path(folder.name, "once.db")

    def once(self, id, send, args=ACME, function=once, **options):
        return function(f"{self.prefix}{id}", args, send, **{"database": self.database, **options})

    def resolve(self, id, *decision, **options):
        return resolve(f"{self.prefix}{id}", *decision, database=self.database, **options)

    def unresolved(self):
        return [each for each in unresolved(database=self.database) if each.id.startswith(self.prefix)]

    def call(self, *statuses, id="a", args=ACME, **options):
        """Calls `once` with one attempt per status. None is a timeout."""
        remaining = list(statuses)

        def send(key, args):
            self.sent.append((key, args))
            if (status := remaining.pop(0)) is None:
                raise TimeoutError("timed out")
            if status == NOT_SENT:
                raise NotSentError("connection refused")
            return Response(status, {"id": len(self.sent)})

        return self.once(id, send, args, **{"material": MATERIAL, "attempts": len(statuses), **options})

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

    def test_the_result_has_the_response_or_the_reason(self):
        self.assertIn("timed out", self.call(None).reason)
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

    def test_without_keys_a_parallel_call_waits_for_the_result(self):
        for status, outcome in [(201, "completed"), (402, "failed"), (500, "unknown")]:
            with self.subTest(status), ThreadPoolExecutor() as pool:
                first, second = self.overlap(pool, status)
                self.assertEqual((first.outcome, second.outcome, self.sent), (outcome, outcome, []))
                self.assertEqual((first.replayed, second.replayed), (False, outcome != "unknown"))

    def overlap(self, pool, status):
        """Makes two calls without keys. The first gets `status` when the second has begun to wait."""
        is_waiting, second = threading.Event(), []

        def send(*_):
            with mock.patch("once.time.sleep", lambda seconds: seconds and is_waiting.set()):
                second.append(pool.submit(self.call, 201, id=status, **KEYLESS))
                is_waiting.wait(20)
            return Response(status)

        return self.once(status, send, **KEYLESS), second[0].result()

    def test_without_keys_a_crashed_call_is_not_repeated(self):
        self.assertRaises(SystemExit, self.once, "a", lambda *_: sys.exit(), **KEYLESS)
        with mock.patch("once.IN_FLIGHT_MAX_SECONDS", 0.1):
            self.assertEqual((self.call(201, **KEYLESS).outcome, self.sent), ("unknown", []))

    def test_the_reason_keeps_the_real_error(self):
        for _ in range(2):
            self.assertIn("timed out", self.call(None, 201, **KEYLESS).reason)
        self.assertIn("timed out", self.unresolved()[0].reason)

    def test_the_result_says_whether_it_was_replayed(self):
        self.assertEqual([self.call(status).replayed for status in (402, 500, 201, 201)], [False, False, False, True])

    def test_a_decision_about_an_older_key_is_refused(self):
        old = self.call(None)
        self.resolve("a", "failed", key=old.key)
        new = self.call(None)
        for outcome in ("failed", "completed"):
            self.assertRaisesRegex(ConflictError, new.key, self.resolve, "a", outcome, key=old.key)
        self.assertEqual(self.unresolved(), [new])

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
        keys = [once(id, ACME, lambda *_: Response(201), database=self.database).key for id in (number, str(number))]
        self.assertEqual(keys[0], keys[1])

    def test_misuse_sends_nothing(self):
        send = mock.Mock()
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
        for seconds in (7, 7000):
            self.once(seconds, mock.Mock(return_value=Response(429, retry_after_seconds=seconds)), attempts=2)
        self.assertEqual(list(filter(None, self.pauses)), [7, 60])

    def test_a_request_that_was_not_sent_needs_no_person(self):
        for id, options in enumerate([{}, KEYLESS]):
            self.sent.clear()
            operation = self.call(NOT_SENT, NOT_SENT, id=id, **options)
            self.assertEqual((operation.state, operation.outcome, self.unresolved()), ("ready", "failed", []))
            self.assertIn("connection refused", operation.reason)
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
        def send(*_):
            self.resolve("a", "failed")
            self.call(402)
            return Response(201)

        late = self.once("a", send)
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
        self.resolve(2, "failed")
        self.assertEqual(self.unresolved(), [])
        self.assertEqual((self.call(201, id=1).reason, len(self.sent)), ("found ch_1", 2))
        self.assertEqual((self.call(201, id=2).outcome, self.keys()), ("completed", 3))
        self.assertRaises(ConflictError, self.resolve, 1, "failed")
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
            self.assertEqual([each.state for each in self.unresolved()], ["sending"])
            calls = [self.once(number % 3, send, function=once_async) for number in range(39)]
            return await asyncio.wait_for(asyncio.gather(*calls), 60)

        self.assertEqual(({each.outcome for each in asyncio.run(main())}, self.keys()), ({"completed"}, 3))


@unittest.skipUnless(POSTGRES, "ONCE_TEST_DATABASE is not set")
class PostgresUrlTests(SqliteTests):
    def open_database(self):
        return POSTGRES


@unittest.skipUnless(POSTGRES, "ONCE_TEST_DATABASE is not set")
class PostgresPoolTests(SqliteTests):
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
