"""Explores every order of events through the rules of once.py. Run it with `python3 test_rules.py` or with pytest.

Two workers make three attempts, with every result. A worker may crash, or stall until its attempt is no longer in
flight. A person lists the operation, later looks at the service's ledger, and later still decides. The service keeps
that ledger without asking `once`, and may forget its keys.
"""

from __future__ import annotations

import copy
import unittest
from collections import deque
from dataclasses import replace
from functools import cache
from typing import NamedTuple

from once import Call, ConflictError, Finish, NotSentError, Resolve, Response, Start, decide, observe

WORKERS = 2
ATTEMPTS = 3
IN_FLIGHT_SECONDS = 30
KEY_LIFETIME_SECONDS = 1000
RESULTS = {
    "success": Response(201),
    "timeout": TimeoutError(),
    "rejection": Response(402),
    "not sent": NotSentError(),
}
# What `send` can get, by whether its request has taken effect.
POSSIBLE_RESULTS = {True: ["success", "timeout"], False: ["timeout", "rejection", "not sent"]}


class Request(NamedTuple):
    key: str
    sent: int  # The record that it was sent with, or 0 if its worker has crashed.
    is_recent: bool = True  # Whether it is under 30 s old.
    has_landed: bool = False


class Person(NamedTuple):
    key: str
    version: str
    finding: str | None = None


class World(NamedTuple):
    record: int = 0  # An index into `Search.records`.
    requests: tuple[Request, ...] = ()  # Those without a stored result.
    person: Person | None = None
    ledger: tuple[str, ...] = ()  # The key of each effect.
    retained_keys: frozenset[str] = frozenset()
    attempts: int = 0
    now: int = 0


class Search:
    def __init__(self, has_keys, passes_version=True, lands_late=False, keys_expire=False):
        """With `lands_late`, a request may take effect after 30 s, as long as its `send` has not returned."""
        self.call = Call("a", {}, None, KEY_LIFETIME_SECONDS if has_keys else 0, [402])
        self.has_keys, self.passes_version, self.lands_late = has_keys, passes_version, lands_late
        self.keys_expire = has_keys and keys_expire
        self.records, self.indexes = [None], {}
        self.apply = cache(self.apply)
        self.finishes = cache(self.finishes)

    def run(self, check):
        """Calls `check(search, world)` in every reachable world, and reports the shortest way to a failure."""
        origins, queue = {World(): None}, deque([World()])
        while queue:
            world = queue.popleft()
            try:
                check(self, world)
                steps = [*self.time(world), *self.workers(world), *self.person(world)]
            except AssertionError as error:
                story = []
                while origins[world]:
                    step, world = origins[world]
                    story.insert(0, step)
                raise AssertionError(f"{error}, after: {', '.join(story)}") from None
            for step, after in steps:
                if after not in origins:
                    origins[after] = (step, world)
                    queue.append(after)
        return len(origins)

    def apply(self, record, now, kind, *details):
        """Returns the next record and the action."""
        if kind == "start":
            # A call that is 10 s old waits least, and waiting changes nothing.
            event = Start(self.call, "", *details, now - 10)
        elif kind == "finish":
            event = Finish(self.call, self.records[details[0]], RESULTS[details[1]], "")
        else:
            event = Resolve("a", *details)
        before = copy.deepcopy(self.records[record])
        try:
            operation, action = decide(self.records[record], event, now)
        except ConflictError:
            return record, "refuse"
        assert self.records[record] == before, "the rules changed their argument"
        operation = replace(operation, response=None, reason="")
        index = self.indexes.setdefault(repr(operation), len(self.records))
        if index == len(self.records):
            self.records.append(operation)
        return index, action

    def time(self, world):
        old = tuple(sorted(each._replace(is_recent=False) for each in world.requests if each.sent))
        if any(each.is_recent for each in world.requests):
            yield "30 s pass", world._replace(requests=old, now=world.now + IN_FLIGHT_SECONDS)
        elif self.keys_expire and world.attempts and world.now < KEY_LIFETIME_SECONDS:
            yield "the keys expire", world._replace(retained_keys=frozenset(), now=2 * KEY_LIFETIME_SECONDS)

    def workers(self, world):
        def with_requests(*requests, **changes):
            return world._replace(requests=tuple(sorted(requests)), **changes)

        if world.attempts < ATTEMPTS and sum(1 for each in world.requests if each.sent) < WORKERS:
            record, action = self.apply(world.record, world.now, "start", f"key {world.attempts}")
            if action == "send":
                key = self.records[record].key
                assert all(each.key == key for each in world.requests if each.is_recent), "two keys are in flight"
                after = with_requests(*world.requests, Request(key, record), record=record, attempts=world.attempts + 1)
                yield f"{key} is sent", after

        for index, request in enumerate(world.requests):
            others = world.requests[:index] + world.requests[index + 1 :]
            if not request.has_landed and (request.is_recent or self.lands_late):
                ledger = world.ledger if request.key in world.retained_keys else (*world.ledger, request.key)
                retained_keys = world.retained_keys | {request.key} if self.has_keys else frozenset()
                landed = request._replace(has_landed=True)
                yield f"{request.key} lands", with_requests(*others, landed, ledger=ledger, retained_keys=retained_keys)
            if not request.sent:
                continue
            if not self.lands_late:
                orphans = [request._replace(sent=0)] if request.is_recent else []
                yield f"the worker of {request.key} crashes", with_requests(*others, *orphans)
            for result in POSSIBLE_RESULTS[request.has_landed]:
                record, _ = self.apply(world.record, world.now, "finish", request.sent, result)
                yield f"{request.key} ends in {result}", with_requests(*others, record=record)

    def person(self, world):
        stored, person = self.records[world.record], world.person
        if not person and stored and stored.outcome == "unknown":
            version = observe(stored, world.now).version if self.passes_version else ""
            yield "the person lists", world._replace(person=Person(stored.key, version))
        elif person and not person.finding:
            finding = "completed" if world.ledger else "failed"
            yield "the person looks", world._replace(person=person._replace(finding=finding))
        elif person:
            decision = (person.key, person.finding, "", person.version or None)
            record, _ = self.apply(world.record, world.now, "resolve", *decision)
            yield f"the person decides {person.finding}", world._replace(record=record, person=None)

    def finishes(self, record, now, has_effect):
        """Whether, after every worker has crashed, a person and one healthy call complete the operation."""
        now += IN_FLIGHT_SECONDS
        stored = self.records[record]
        if stored and stored.outcome == "unknown":
            decision = (stored.key, "completed" if has_effect else "failed", "", observe(stored, now).version)
            record, _ = self.apply(record, now, "resolve", *decision)
        record, action = self.apply(record, now, "start", "last key")
        if action == "send":
            record, _ = self.apply(record, now, "finish", record, "success")
        return (action, self.records[record].state) == ("replay" if has_effect else "send", "completed")


def check_at_most_one_effect(search, world):
    stored = search.records[world.record]
    assert len(world.ledger) <= 1, "a duplicate"
    if stored and stored.outcome != "unknown":
        assert len(world.ledger) == (stored.outcome == "completed"), f"a false {stored.outcome}"
    assert search.finishes(world.record, world.now, bool(world.ledger)), "a stuck record"


def check_no_effect_is_hidden(search, world):
    stored = search.records[world.record]
    if world.ledger and not world.requests:
        assert stored.outcome != "failed", "a false failed"
        assert set(world.ledger) <= {stored.key, *stored.other_keys}, "a hidden effect"


class RuleTests(unittest.TestCase):
    def explore(self, check, **options):
        for has_keys in (False, True):
            search = Search(has_keys, **options)
            self.assertGreater(search.run(check), 1000)
            states = {record.state for record in search.records[1:]}
            self.assertEqual(states, {"ready", "sending", "unknown", "completed", "failed"})

    def test_no_order_of_events_gives_a_duplicate_a_false_outcome_or_a_stuck_record(self):
        self.explore(check_at_most_one_effect, keys_expire=True)

    def test_a_request_that_lands_after_the_person_looked_is_not_hidden(self):
        self.explore(check_no_effect_is_hidden, lands_late=True)

    def test_without_a_version_no_new_key_is_sent_while_an_attempt_is_in_flight(self):
        self.explore(lambda *_: None, passes_version=False)  # `Search.workers` checks this in every search.


if __name__ == "__main__":
    unittest.main()
