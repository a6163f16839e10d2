"""Explores every order of events through the rules of once.py. Run it with `python3 test_rules.py` or with pytest.

Two workers make three attempts, with every result. A worker may crash, or stall until its attempt is no longer in
flight. A person lists the operation, later looks at the service's ledger, and later still decides. The service keeps
that ledger without asking `once`, and may forget its keys. One kind of service stores only successes. The other also
stores rejections and errors, with or without an effect, and its responses are marked as final or running.
"""

from __future__ import annotations

import copy
import unittest
from collections import deque
from dataclasses import dataclass, replace
from functools import cache
from typing import NamedTuple

from once import Call, ConflictError, Finish, NotSentError, Resolve, Response, Start, decide, observe

WORKERS = 2
ATTEMPTS = 3
IN_FLIGHT_SECONDS = 30
KEY_LIFETIME_SECONDS = 1000
SERVICES = [{"has_keys": False}, {"has_keys": True}, {"has_keys": True, "stores_errors": True}]
RESULTS = {
    "success": Response(201),
    "timeout": TimeoutError(),
    "rejection": Response(402),
    "not sent": NotSentError(),
    "final rejection": Response(402, final=True),
    "final error": Response(500, final=True),
    "running": Response(409, running=True),
}
# What `send` can get, by the result that the service has for its request. An error without a mark is like a timeout.
POSSIBLE_RESULTS = {
    "": ["timeout", "rejection", "not sent"],
    "success": ["timeout", "success"],
    "rejection": ["timeout", "rejection", "final rejection"],
    "error": ["timeout", "final error"],
}


class Execution(NamedTuple):
    result: str
    has_effect: bool


SUCCESS = Execution("success", True)
EXECUTIONS = [SUCCESS, Execution("rejection", False), Execution("error", False), Execution("error", True)]


class Request(NamedTuple):
    key: str
    sent: int  # The record that it was sent with, or 0 if no worker waits for it.
    is_recent: bool = True  # Whether it is under 30 s old.
    result: str = ""  # The service's result, once the request has landed.


class Person(NamedTuple):
    key: str
    version: str
    finding: str | None = None


class World(NamedTuple):
    record: int = 0  # An index into `Search.records`.
    requests: tuple[Request, ...] = ()  # Those without a stored result.
    person: Person | None = None
    ledger: tuple[str, ...] = ()  # The key of each effect.
    stored_results: frozenset[tuple[str, str]] = frozenset()  # The service's result for each key that it retains.
    attempts: int = 0
    keys_have_expired: bool = False


@dataclass
class Search:
    has_keys: bool
    stores_errors: bool = False
    keys_expire: bool = False
    lands_late: bool = False  # A request may take effect after 30 s, as long as its `send` has not returned.
    passes_version: bool = True
    accepts_any_failed: bool = False  # The person uses a release up to 0.1.13, and passes no version.
    omits_lifetime: bool = False  # Any call may state no lifetime, and a record may lack one, as up to 0.1.3.

    def __post_init__(self):
        self.call = Call("a", {}, None, KEY_LIFETIME_SECONDS if self.has_keys else 0, [402])
        self.records, self.indexes = [None], {}
        self.apply = cache(self.apply)
        self.age = cache(self.age)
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

    def apply(self, record, kind, *details):
        """Returns the next record and the action. The time is always 0, because `age` moves the record instead."""
        if kind in ("start", "start without a lifetime"):
            call = self.call if kind == "start" else self.call._replace(key_lifetime_seconds=None)
            # A call that is 10 s old waits least, and waiting changes nothing.
            event = Start(call, "", *details, -10)
        elif kind == "finish":
            event = Finish(self.call, self.records[details[0]], RESULTS[details[1]], "")
        else:
            event = Resolve("a", *details)
        before = copy.deepcopy(self.records[record])
        try:
            operation, action = decide(self.records[record], event, 0)
        except ConflictError:
            return record, "refuse"
        except TypeError:
            assert kind == "start without a lifetime", "a call with a lifetime is refused"
            return record, "refuse"
        assert self.records[record] == before, "the rules changed their argument"
        return self.index(operation), action

    def index(self, operation):
        """Leaves out what no rule reads, so that equivalent records are explored only once."""
        effects = dict.fromkeys(operation.possible_effects, 1)
        operation = replace(operation, response=None, reason="", keys=[], decisions=[], possible_effects=effects)
        operation = observe(operation, 0)
        index = self.indexes.setdefault(repr(operation), len(self.records))
        if index == len(self.records):
            self.records.append(operation)
        return index

    def age(self, record, opened_at=None):
        """Returns the record with every pending attempt 30 s old."""
        if not (stored := self.records[record]):
            return record
        pending = [each | {"started_at": -IN_FLIGHT_SECONDS} for each in stored.pending]
        return self.index(replace(stored, pending=pending, opened_at=opened_at or stored.opened_at))

    def time(self, world):
        old = tuple(sorted(each._replace(is_recent=False) for each in world.requests if each.sent))
        if any(each.is_recent for each in world.requests):
            yield "30 s pass", world._replace(requests=old, record=self.age(world.record))
        elif self.has_keys and self.keys_expire and world.attempts and not world.keys_have_expired:
            record = self.age(world.record, opened_at=-KEY_LIFETIME_SECONDS)
            yield "the keys expire", world._replace(record=record, stored_results=frozenset(), keys_have_expired=True)

    def workers(self, world):
        if world.attempts < ATTEMPTS and sum(1 for each in world.requests if each.sent) < WORKERS:
            yield from self.start(world, "start")
            if self.omits_lifetime:
                yield from self.start(world, "start without a lifetime")
        if self.omits_lifetime and world.record:
            record = self.index(replace(self.records[world.record], key_lifetimes={}))
            yield "the record loses its lifetime", world._replace(record=record)

        for index, request in enumerate(world.requests):
            rest = world._replace(requests=world.requests[:index] + world.requests[index + 1 :])
            if not request.result and (request.is_recent or self.lands_late):
                yield from self.land(rest, request)
            if request.sent:
                yield from self.end(rest, request)

    def start(self, world, kind):
        record, action = self.apply(world.record, kind, f"key {world.attempts}")
        if action != "send":
            return
        key = self.records[record].key
        others = {each.key for each in world.requests if each.is_recent} - {key}
        others -= {each for each, result in world.stored_results if result != "success"}
        assert not others, "two keys are in flight"
        after = add_request(world, Request(key, record))
        step = f"{key} is sent" if kind == "start" else f"{key} is sent without a lifetime"
        yield step, after._replace(record=record, attempts=world.attempts + 1)

    def land(self, world, request):
        """The service handles a request, which `world` no longer holds."""
        key = request.key
        if key in dict(world.stored_results):
            return  # A replay changes nothing at the service. `end` offers its response.
        for result, has_effect in EXECUTIONS if self.stores_errors else [SUCCESS]:
            after = add_request(world, request._replace(result=result))
            if has_effect:
                after = after._replace(ledger=(*world.ledger, key))
            if self.has_keys:
                after = after._replace(stored_results=world.stored_results | {(key, result)})
            yield f"{key} lands as {result} {'with' if has_effect else 'without'} an effect", after

    def end(self, world, request):
        """The worker stops waiting for a request, which `world` no longer holds."""
        key = request.key
        if not self.lands_late:
            after = add_request(world, request._replace(sent=0)) if request.is_recent else world
            yield f"the worker of {key} crashes", after

        def finish(result):
            return world._replace(record=self.apply(world.record, "finish", request.sent, result)[0])

        stored_result = dict(world.stored_results).get(key, request.result)
        for result in dict.fromkeys(POSSIBLE_RESULTS[request.result] + POSSIBLE_RESULTS[stored_result]):
            yield f"{key} ends in {result}", finish(result)
        is_retry = self.records[request.sent].open_attempts > 1
        if self.stores_errors and is_retry and request.is_recent and not request.result and not self.lands_late:
            # An earlier request has outlived its `send`, and lands within the next 30 s.
            yield f"{key} ends in running", add_request(finish("running"), Request(key, sent=0))

    def person(self, world):
        stored, person = self.records[world.record], world.person
        if not person and stored and stored.outcome == "unknown":
            version = stored.version if self.passes_version else ""
            yield "the person lists", world._replace(person=Person(stored.key, version))
        elif person and not person.finding:
            finding = "completed" if world.ledger else "failed"
            yield "the person looks", world._replace(person=person._replace(finding=finding))
        elif person and person.finding == "failed" and self.accepts_any_failed:
            record = self.fail_without_version(world.record, person.key)
            yield "the person decides failed", world._replace(record=record, person=None)
        elif person:
            decision = (person.key, person.finding, "", person.version or None)
            record, _ = self.apply(world.record, "resolve", *decision)
            yield f"the person decides {person.finding}", world._replace(record=record, person=None)

    def fail_without_version(self, record, key):
        """What a release up to 0.1.13 stores. An attempt in flight stays pending."""
        stored = self.records[record]
        if stored.key != key or stored.outcome != "unknown":
            return record
        pending = [each for each in stored.pending if each["started_at"] > -IN_FLIGHT_SECONDS]
        effects = {each: count for each, count in stored.possible_effects.items() if each != key}
        failed = replace(stored, pending=pending, possible_effects=effects, revision=stored.revision + 1)
        return self.index(failed.enter("failed", ""))

    def finishes(self, record, has_effect):
        """Whether, after every worker has crashed, a person and one healthy call complete the operation."""
        record = self.age(record)
        stored = self.records[record]
        if stored and stored.outcome == "unknown":
            decision = (stored.key, "completed" if has_effect else "failed", "", stored.version)
            record, _ = self.apply(record, "resolve", *decision)
        record, action = self.apply(record, "start", "last key")
        if action == "send":
            record, _ = self.apply(record, "finish", record, "success")
        return (action, self.records[record].state) == ("replay" if has_effect else "send", "completed")


def add_request(world, request):
    if request.result and not request.sent:
        request = request._replace(result="success")  # Nobody reads this result, so one value keeps the search small.
    return world._replace(requests=tuple(sorted({*world.requests, request})))


def check_at_most_one_effect(search, world):
    stored = search.records[world.record]
    assert len(world.ledger) <= 1, "a duplicate"
    if stored and stored.outcome != "unknown":
        assert len(world.ledger) == (stored.outcome == "completed"), f"a false {stored.outcome}"
    assert search.finishes(world.record, bool(world.ledger)), "a stuck record"


def check_no_effect_is_hidden(search, world):
    stored = search.records[world.record]
    if world.ledger and not world.requests:
        assert stored.outcome != "failed", "a false failed"
        assert set(world.ledger) <= {stored.key, *stored.other_keys}, "a hidden effect"


class RuleTests(unittest.TestCase):
    def explore(self, check, services=SERVICES, worlds_min=1000, **options):
        for service in services:
            search = Search(**service, **options)
            self.assertGreater(search.run(check), worlds_min)
            states = {record.state for record in search.records[1:]}
            self.assertEqual(states, {"ready", "sending", "unknown", "completed", "failed"})

    def test_no_order_of_events_gives_a_duplicate_a_false_outcome_or_a_stuck_record(self):
        self.explore(check_at_most_one_effect, keys_expire=True)

    def test_a_request_that_lands_after_the_person_looked_is_not_hidden(self):
        self.explore(check_no_effect_is_hidden, lands_late=True)

    # The largest search is not repeated below.

    def test_without_a_lifetime_no_call_makes_a_duplicate(self):
        self.explore(check_at_most_one_effect, SERVICES[:2], keys_expire=True, omits_lifetime=True)

    def test_without_a_version_no_decision_makes_a_duplicate(self):
        # Every "failed" is refused, so this search is small.
        self.explore(check_at_most_one_effect, SERVICES[:2], worlds_min=400, passes_version=False)

    def test_with_an_earlier_releases_failed_no_new_key_is_sent_while_an_attempt_is_in_flight(self):
        # `Search.start` checks this in every search.
        self.explore(lambda *_: None, SERVICES[:2], passes_version=False, accepts_any_failed=True)


if __name__ == "__main__":
    unittest.main()
