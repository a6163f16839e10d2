"""Pin the key: send a write once per operation, across retries, restarts and hosts.

    operation = once(
        f"charge:{invoice.id}", args, send, material=["customer", "amountCents"],
        key_lifetime_seconds=23 * 3600,  # A little less than the API keeps keys, or 0 if it keeps none.
        database=DATABASE,  # Every worker must use the same one, and it must survive a redeploy.
    )
    if operation.outcome == "unknown":
        ...  # Stop and tell a person, who follows "When the outcome is unknown" in the manual.

`send` must make exactly one request. Turn off your SDK's own retries, which hide attempts, and follow no redirect.

Review the four parts separately. The rules decide everything, and use no clock, database or network. The calls do
what the rules say. The storage applies a rule to one record at a time, and commits before anything is sent. The threads
limit how long a call waits for the storage.

This file is part of retryscope, and is also the package retryscope-once. `__version__` names its release.
Copyright (c) 2026 The retryscope contributors. SPDX-License-Identifier: MIT
"""

from __future__ import annotations

import asyncio
import concurrent.futures
import contextvars
import copy
import inspect
import json
import logging
import math
import os
import random
import re
import socket
import sqlite3
import threading
import time
import traceback
import uuid
import warnings
from collections import deque
from collections.abc import Awaitable, Callable, Collection, Iterator, Mapping, Sequence
from contextlib import AbstractContextManager, closing, contextmanager, suppress
from dataclasses import asdict, dataclass, field, replace
from functools import cache, partial
from importlib import import_module
from pathlib import Path
from time import monotonic
from typing import Any, Generic, Literal, NamedTuple, Protocol, TypedDict, TypeVar, Union, cast

__version__ = "0.2.4"

POSTGRES_TABLE = "public.once_operations"
ATTEMPTS = 4
# The longest key lifetime that a call takes from a record. A call that states its own has no such limit.
STORED_LIFETIME_MAX_SECONDS = 23 * 3600
# The statuses with which most services reject a request before any effect. Pass those of your API as `rejections`.
REJECTIONS = (400, 401, 402, 403, 404, 405, 413, 415, 422)
RATE_LIMITED = 429
PAUSE_MAX_SECONDS = 60
# How long an attempt without a result counts as in flight. Keep this well above the timeout in `send`.
IN_FLIGHT_MAX_SECONDS = 30
# How long a call waits for an attempt in flight before it sends the same key itself.
WAIT_MAX_SECONDS = 10
# The shortest and the longest pause before a waiting call reads the record again.
_POLL_MIN_SECONDS = 0.1
_POLL_MAX_SECONDS = 2
DATABASE_TIMEOUT_SECONDS = 20
# How long a cancelled call waits for its record to be stored. After that, a thread stores it in the background.
CANCEL_MAX_SECONDS = 0.9
POSTGRES_THREADS_MAX = 10
# A record keeps this many of its newest keys, and as many decisions.
HISTORY_MAX = 50
# How many exceptions of a chain are named in a reason and in the log.
CAUSES_MAX = 5

# Part 1: the rules
#
# An attempt is *in flight* until its result is stored, or for 30 s. It is *rejected* if its status is in `rejections`,
# or is 429 and the service has no keys. Such a service's key counts as expired. In each section, the first row that
# matches applies. The code names its rows.
#
# Row | If                                                                | Then
# ----+-------------------------------------------------------------------+--------------------------------------------
#       Start: a call wants to make an attempt
# S1  | failed, and an attempt is in flight                               | wait
# S2  | no record; failed before this call; ready, but S3 would apply     | pin a new key -> ready, and read on
# S3  | a material argument differs                                       | refuse
# S4  | completed or failed                                               | return the record
# S5  | ready                                                             | send -> sending; refuse without a lifetime
# S6  | the key expired or has a final error, or another may have worked  | wait while in flight, then return unknown
# S7  | attempt in flight (not C4) and call under 10 s old; the key lasts | wait
# S8  | otherwise                                                         | send the same key -> sending
#       Classify: an attempt has ended. A success or an unclear result is always counted under the key that was sent.
# C1  | 2xx, and not marked running                                       | success
# C2  | rejected, marked final, and not marked running                    | no effect, for every attempt with the key
# C3  | not sent, or C2 has applied to the key                            | no effect
# C4  | marked running                                                    | unclear, and in flight for another 30 s
# C5  | rejected                                                          | no effect
# C6  | marked final                                                      | unclear, and the key has a final error
# C7  | otherwise                                                         | unclear
#       Finish: the result is classified
# F1  | completed                                                         | return the record
# F2  | success                                                           | -> completed, with the key that was sent
# F3  | unclear, even if the state is failed                              | -> unknown, and retry if there are keys
# F4  | no effect; the state is failed, or a newer key is pinned          | return the record
# F5  | no effect, but another attempt may have had one                   | -> unknown
# F6  | no effect                                                         | -> failed; ready if not sent or 429
#       Resolve: a person has looked the key up at the service. Each decision that is not refused is kept.
# R1  | no record, or the given key or version belongs to an older key    | refuse
# R2  | "completed"                                                       | -> completed
# R3  | "failed", but the state is completed                              | refuse
# R4  | "failed" without the current version, or while in flight          | refuse
# R5  | "failed"                                                          | -> failed; ready stays ready
#
# After F5 and F6, the call retries if the request was not sent or got a 429. A final response is never retried, so
# a final 429 is failed in F6. C1, C2 and C6 end the 30 s of C4. S1, S6 and R4 count those 30 s, but S7 does not.
#
# A key's *lifetime* is the one that the call states. If it states none, it is the one that was stored for the record's
# key, but at most 23 hours. S5 and S8 store it, so a new key inherits the lifetime of the key before it. There is no
# default: if neither states a lifetime, S5 refuses, and S6 counts the key as expired.
#
# S1 is for a database that is shared with a release up to 0.1.13, which accepts "failed" during an attempt.
#
# A record *needs review* if its outcome is unknown, or if another key may have worked. A decision with the current
# version and nothing in flight acknowledges the other keys, until the next attempt begins or ends.

Args = dict[str, Any]
Outcome = Literal["completed", "failed", "unknown"]
State = Literal["ready", "sending", "unknown", "completed", "failed"]
Action = Literal["send", "wait", "retry", "return", "replay", "escalate"]
FinalResult = Literal["final rejection", "final error"]
Result = Literal["success", "no effect", "unclear", "running", FinalResult]

# What a caller is told in each state. `failed` means that nothing took effect, and `unknown` that a person must decide.
OUTCOMES: dict[State, Outcome] = {
    "ready": "failed",  # The key is pinned, nothing has taken effect, and the key may be sent.
    "sending": "unknown",  # An attempt has no result yet, or its worker died.
    "unknown": "unknown",  # An attempt may have taken effect.
    "completed": "completed",  # The write took effect.
    "failed": "failed",  # Nothing has taken effect, and the next call pins a new key.
}


@dataclass
class Response:
    status: int
    body: Any = None  # Text, or a value that JSON can hold.
    retry_after_seconds: float | str | None = 0  # A Retry-After header may be passed as it is. A date is ignored.
    final: bool = False  # The service has stored this response, and gives it to every request with this key.
    running: bool = False  # The service is still working on an earlier request with this key.


class Attempt(TypedDict):
    key: str
    revision: int  # The revision of the record that it began with, or RUNNING_REVISION.
    started_at: float


# A running request is stored as a pending attempt that no worker finishes, so that release 0.1.1 waits for it too.
RUNNING_REVISION = -1


class Resolution(TypedDict):
    """A person's decision."""

    key: str
    outcome: Outcome
    note: str
    decided_at: float | None  # None if an earlier release stored the decision.


@dataclass
class Operation:
    """The record of one operation. Times are in seconds since the epoch, on the database's clock."""

    id: str
    key: str
    args: Args
    outcome: Outcome = "unknown"
    response: Response | None = None  # The response to the last attempt.
    reason: str = ""  # An explanation for people. No rule reads it.
    open_attempts: int = 0  # Attempts with this key that may have taken effect. Set by `observe`.
    opened_at: float = 0  # When the first of those was sent.
    replayed: bool = False  # Whether another call, or a person, settled the outcome. This field is not stored.
    state: State = "unknown"
    revision: int = 0  # Counts the changes to the record.
    pending: list[Attempt] = field(default_factory=list)  # Attempts whose result is not stored.
    possible_effects: dict[str, int] = field(default_factory=dict)  # Successes and unclear results, by key.
    in_flight: bool = False  # Whether an attempt is in flight. Set by `observe`.
    other_keys: list[str] = field(default_factory=list)  # Other keys that may have taken effect. Set by `observe`.
    version: str = ""  # Pass this to `resolve`. Set by `observe`.
    keys: list[str] = field(default_factory=list)  # The keys that were pinned, oldest first. Extended by `observe`.
    decisions: list[Resolution] = field(default_factory=list)  # Oldest first.
    final_results: dict[str, FinalResult] = field(default_factory=dict)  # By key.
    acknowledged_revision: int = 0  # The revision at which a person had seen `other_keys`.
    needs_review: bool = False  # Whether `unresolved` lists the operation. Set by `observe`.
    key_lifetimes: dict[str, float] = field(default_factory=dict)  # By key. Only the latest is kept.

    def enter(self, state: State, reason: str, response: Response | None = None) -> Operation:
        return replace(self, state=state, outcome=OUTCOMES[state], reason=reason, response=response)


class ConflictError(Exception):
    """The call contradicts the stored operation."""


class NotSentError(Exception):
    """Raise this from `send` only if the request cannot have reached the service, as after a refused connection."""


class _MissingLifetimeError(TypeError):
    """The call would send, but neither it nor its record states a key lifetime."""


class Call(NamedTuple):
    """What one call of `once` asks for."""

    id: str
    args: Args
    material: Sequence[str] | None
    key_lifetime_seconds: float | None  # None if the call states none.
    rejections: Collection[int]


class Start(NamedTuple):
    """A call wants to make an attempt."""

    call: Call
    known_key: str  # The key that this call has sent or waited for, if any.
    new_key: str  # The key to pin if one is needed.
    called_at: float | None = None  # The time of this call's first Start, unless this is the first.


class Finish(NamedTuple):
    """An attempt has ended."""

    call: Call
    sent: Operation  # The record that the attempt sent.
    result: Response | Exception
    reason: str


class Resolve(NamedTuple):
    """A person has looked the key up at the service."""

    id: str
    key: str | None
    outcome: Literal["completed", "failed"]
    note: str
    version: str | None = None


def decide(stored: Operation | None, event: Start | Finish | Resolve, now: float) -> tuple[Operation, Action]:
    """Returns the next record and what to do, or raises ConflictError or TypeError. It changes no argument."""
    stored = stored and observe(stored, now)
    if isinstance(event, Start):
        operation, action = _start(stored, event, now)
    elif isinstance(event, Finish):
        operation, action = _finish(stored or event.sent, event, now)
    else:
        operation, action = _resolve(stored, event, now), "return"
    if operation is not stored:
        operation = observe(replace(operation, revision=operation.revision + 1), now)
    return operation, action


def observe(stored: Operation, now: float) -> Operation:
    """Sets the fields that follow from the record and the time."""
    in_flight = _in_flight(stored, now)
    pending_keys = [attempt["key"] for attempt in stored.pending]
    other_keys = sorted({*stored.possible_effects, *pending_keys} - {stored.key})
    return replace(
        stored,
        open_attempts=stored.possible_effects.get(stored.key, 0) + pending_keys.count(stored.key),
        in_flight=bool(in_flight),
        other_keys=other_keys,
        keys=list(dict.fromkeys([*stored.keys, *other_keys, stored.key]))[-HISTORY_MAX:],
        needs_review=stored.outcome == "unknown" or bool(other_keys and not _is_acknowledged(stored)),
        # The revision changes when an attempt begins or ends, and the last number when one stops being in flight.
        version=f"{_version_prefix(stored)}{stored.revision}.{len(in_flight)}",
    )


def _version_prefix(stored: Operation) -> str:
    return f"{stored.key[:8]}."


def _is_acknowledged(stored: Operation) -> bool:
    return stored.acknowledged_revision == stored.revision


def _in_flight(stored: Operation, now: float) -> list[Attempt]:
    return [attempt for attempt in stored.pending if abs(now - attempt["started_at"]) < IN_FLIGHT_MAX_SECONDS]


def _start(stored: Operation | None, event: Start, now: float) -> tuple[Operation, Action]:
    call = event.call
    lifetime = _key_lifetime(stored, call)
    if stored and stored.state == "failed" and stored.in_flight:  # S1
        return stored, "wait"
    if stored is None or _needs_new_key(stored, event):  # S2
        stored = stored or Operation(call.id, event.new_key, call.args)
        stored = replace(stored, key=event.new_key, args=call.args, pending=[]).enter("ready", "")
    _require_same_write(stored, call)  # S3
    if stored.state in ("completed", "failed"):  # S4
        return stored, "replay"
    if stored.state == "ready":  # S5
        if lifetime is None:
            raise _MissingLifetimeError
        return _begin_attempt(replace(stored, opened_at=now), lifetime, now), "send"

    lifetime = lifetime or 0
    key_seconds_left = lifetime - abs(now - stored.opened_at)
    if not key_seconds_left > 0 or _has_final_error(stored) or stored.other_keys:  # S6
        return stored, "wait" if stored.in_flight else "escalate"
    # The last second of the key's lifetime is left for sending it.
    if 0 < _wait_seconds(stored, event.called_at, now) < key_seconds_left - 1:  # S7
        return stored, "wait"
    return _begin_attempt(stored, lifetime, now), "send"  # S8


def _key_lifetime(stored: Operation | None, call: Call) -> float | None:
    if call.key_lifetime_seconds is not None:
        return call.key_lifetime_seconds
    if stored is None or stored.key not in stored.key_lifetimes:
        return None
    return min(stored.key_lifetimes[stored.key], STORED_LIFETIME_MAX_SECONDS)


def _has_keys(event: Finish) -> bool:
    return (_key_lifetime(event.sent, event.call) or 0) > 0


def _needs_new_key(stored: Operation, event: Start) -> bool:
    """Under the old key, the service may replay its rejection, or refuse corrected arguments."""
    if stored.state == "failed":
        return stored.key != event.known_key
    return stored.state == "ready" and bool(_changed_arguments(stored, event.call))


def _has_final_error(stored: Operation) -> bool:
    return stored.final_results.get(stored.key) == "final error"


def _wait_seconds(stored: Operation, called_at: float | None, now: float) -> float:
    """The time until the newest attempt in flight, or the call, is WAIT_MAX_SECONDS old."""
    # No worker will store the result of a running request, so waiting for it cannot help.
    awaited = [attempt for attempt in _in_flight(stored, now) if attempt["revision"] != RUNNING_REVISION]
    attempt_age = min((abs(now - attempt["started_at"]) for attempt in awaited), default=math.inf)
    call_age = 0 if called_at is None else abs(now - called_at)
    return WAIT_MAX_SECONDS - max(attempt_age, call_age)


def _begin_attempt(stored: Operation, lifetime: float, now: float) -> Operation:
    # JSON holds neither infinity nor NaN, and no call takes more than this from the record.
    storable = float(min(lifetime, STORED_LIFETIME_MAX_SECONDS)) if lifetime > 0 else 0
    stored = replace(stored, key_lifetimes={stored.key: storable})
    attempt = Attempt(key=stored.key, revision=stored.revision + 1, started_at=now)
    return replace(stored, pending=[*stored.pending, attempt]).enter("sending", "no response yet")


def _classify(stored: Operation, event: Finish) -> Result:
    response = event.result if isinstance(event.result, Response) else Response(0)
    status, call = response.status, event.call
    # A 429 may answer an SDK's hidden retry, so by default it is trusted only if there is no other way to retry.
    is_rejected = status in call.rejections or (status == RATE_LIMITED and not _has_keys(event))

    if 200 <= status < 300 and not response.running:  # C1
        return "success"
    if is_rejected and response.final and not response.running:  # C2
        return "final rejection"
    if isinstance(event.result, NotSentError) or stored.final_results.get(event.sent.key) == "final rejection":  # C3
        return "no effect"
    if response.running:  # C4
        return "running"
    if is_rejected:  # C5
        return "no effect"
    if response.final:  # C6
        return "final error"
    return "unclear"  # C7


def _end_attempt(stored: Operation, sent: Operation, result: Result, now: float) -> Operation:
    """Stores what the result proves about the key that was sent."""
    key = sent.key
    ended = [sent.revision] if result in ("no effect", "unclear") else [sent.revision, RUNNING_REVISION]
    pending = [each for each in stored.pending if each["key"] != key or each["revision"] not in ended]
    effects = dict(stored.possible_effects)
    final_results = dict(list(stored.final_results.items())[-HISTORY_MAX:])

    if result == "final rejection":
        pending = [each for each in pending if each["key"] != key]
        effects.pop(key, None)
    elif result != "no effect":
        effects[key] = effects.get(key, 0) + 1
    if result == "running":
        pending.append(Attempt(key=key, revision=RUNNING_REVISION, started_at=now))
    if result == "final rejection" or result == "final error":
        final_results[key] = result
    return replace(stored, pending=pending, possible_effects=effects, final_results=final_results)


def _finish(stored: Operation, event: Finish, now: float) -> tuple[Operation, Action]:
    sent, reason = event.sent, event.reason
    response = event.result if isinstance(event.result, Response) else None
    result = _classify(stored, event)
    stored = _end_attempt(stored, sent, result, now)

    if stored.state == "completed":  # F1
        return stored, "replay"
    if result == "success":  # F2
        stored = replace(stored, key=sent.key, args=sent.args, opened_at=sent.opened_at)
        return stored.enter("completed", reason, response), "return"
    if result in ("unclear", "running", "final error"):  # F3
        may_retry = _has_keys(event) and result != "final error"
        return stored.enter("unknown", reason, response), "retry" if may_retry else "return"
    if stored.state == "failed" or stored.key != sent.key:  # F4
        return stored, "replay" if stored.state == "failed" else "return"

    is_temporary = result == "no effect" and (response is None or response.status == RATE_LIMITED)
    action: Action = "retry" if is_temporary else "return"
    if stored.pending or stored.possible_effects:  # F5
        return stored.enter("unknown", reason, response), action
    return stored.enter("ready" if is_temporary else "failed", reason, response), action  # F6


def _resolve(stored: Operation | None, event: Resolve, now: float) -> Operation:
    if stored is None:  # R1
        raise ConflictError(f"there is no operation {event.id} in this database")
    if event.key is not None and event.key != stored.key:  # R1
        raise ConflictError(f"operation {event.id} now has key {stored.key}, not {event.key}")
    if event.version is not None and not event.version.startswith(_version_prefix(stored)):  # R1
        raise ConflictError(f"operation {event.id} now has key {stored.key}, which has no version {event.version!r}")
    stored = _keep_decision(stored, event, now)
    if event.outcome == "completed":  # R2
        return stored if stored.state == "completed" else stored.enter("completed", event.note)
    if stored.state == "completed":  # R3
        raise ConflictError(f"operation {event.id} is already completed")
    if stored.in_flight or event.version != stored.version:  # R4
        problem = "has an attempt in flight" if stored.in_flight else "has changed since it was listed"
        raise ConflictError(f"operation {event.id} {problem}; list it again, wait, and check the service again")
    if stored.outcome == "failed":  # R5
        return stored
    # The version proves that the person has seen every key, and that no attempt has begun or ended since.
    return replace(stored, pending=[], possible_effects={}).enter("failed", event.note)


def _keep_decision(stored: Operation, event: Resolve, now: float) -> Operation:
    decision = Resolution(key=stored.key, outcome=event.outcome, note=event.note, decided_at=now)
    has_seen_all = event.version == stored.version and not stored.in_flight
    if stored.other_keys and (has_seen_all or _is_acknowledged(stored)):
        stored = replace(stored, acknowledged_revision=stored.revision + 1)
    return replace(stored, decisions=[*stored.decisions, decision][-HISTORY_MAX:])


def _changed_arguments(stored: Operation, call: Call) -> list[str]:
    names = sorted(stored.args.keys() | call.args.keys()) if call.material is None else call.material
    return [name for name in names if stored.args.get(name) != call.args.get(name)]


def _require_same_write(stored: Operation, call: Call) -> None:
    if changed := _changed_arguments(stored, call):
        before, given = stored.args.get(changed[0]), call.args.get(changed[0])
        problem = f"operation {call.id} is {stored.outcome} with {changed[0]} {before!r}, not {given!r}"
        warning = _duplicate_warning(stored)
        raise ConflictError(f"{problem}; {warning}" if warning else problem)


def _duplicate_warning(stored: Operation) -> str | None:
    if not stored.other_keys or _is_acknowledged(stored):
        return None
    keys = ", ".join([stored.key, *stored.other_keys])
    return f"operation {stored.id} may have taken effect more than once, so look up each of these keys: {keys}"


# Part 2: the calls

T = TypeVar("T")
_logger = logging.getLogger(__name__)
# Stands in for a missing `database`, so that the error can say more than Python's own does.
_REQUIRED: Any = None


def once(
    operation_id: str | int,
    args: Mapping[str, Any],
    send: Callable[[str, Any], Response],
    *,
    material: Sequence[str] | None = None,
    attempts: int = ATTEMPTS,
    key_lifetime_seconds: float | None = None,
    rejections: Collection[int] = REJECTIONS,
    database: Database = _REQUIRED,
) -> Operation:
    """Calls `send(key, args)` with the operation's pinned key and arguments, and retries it.

    `operation_id` names the business object and the action, such as "charge:invoice-1042". `send` makes one request
    with a timeout, and returns a Response for any status. If it raises anything but NotSentError, the request may have
    taken effect. `material` names the arguments that must not change (default: all). Changes to the others are ignored.
    `key_lifetime_seconds` is a little less than the service keeps keys, or 0 if it keeps none or you do not know. Only
    a retry may omit it, and then uses the stored lifetime, up to 23 hours. `rejections` are the statuses that prove no
    effect. `database` is required: a SQLite file, a postgresql:// URL, a pool, or ":memory:" for a test.
    Calling again is always safe: a completed operation is returned, an unknown one resumed, and a failed one restarted.
    """
    if inspect.iscoroutinefunction(send):
        raise TypeError("send is async: use `await once_async(...)`")
    call = _check_call(operation_id, args, material, key_lifetime_seconds, rejections)
    run = _Run(call, attempts, _check_database(database))
    while run.pause_seconds is not None:
        time.sleep(run.pause_seconds)
        run.start().run()
        if run.after_start():
            run.finish(run.try_send(send)).run()
            run.after_finish()
    return run.result()


async def once_async(
    operation_id: str | int,
    args: Mapping[str, Any],
    send: Callable[[str, Any], Awaitable[Response]],
    *,
    material: Sequence[str] | None = None,
    attempts: int = ATTEMPTS,
    key_lifetime_seconds: float | None = None,
    rejections: Collection[int] = REJECTIONS,
    database: Database = _REQUIRED,
) -> Operation:
    """`once` for an async `send`. It does not block the event loop. If it is cancelled, it stores what it knows."""
    call = _check_call(operation_id, args, material, key_lifetime_seconds, rejections)
    run = _Run(call, attempts, _check_database(database))
    while run.pause_seconds is not None:
        await asyncio.sleep(run.pause_seconds)
        try:
            await run.start().submit().wait()
        except asyncio.CancelledError:
            await run.withdraw().submit().wait(CANCEL_MAX_SECONDS)
            raise
        if run.after_start():
            await _send_async(run, send)
    return run.result()


async def _send_async(run: _Run, send: Callable[[str, Args], Awaitable[Response]]) -> None:
    request = run.try_send(send)
    try:
        result = await request if inspect.isawaitable(request) else request
    except asyncio.CancelledError:
        # Unlike that of asyncio, this type is an Exception.
        await run.finish(concurrent.futures.CancelledError()).submit().wait(CANCEL_MAX_SECONDS)
        raise
    except Exception as error:
        result = error

    job = run.finish(result).submit()
    try:
        await job.wait()
    except asyncio.CancelledError:
        await job.wait(CANCEL_MAX_SECONDS)
        raise
    run.after_finish()
    if not inspect.isawaitable(request):
        # Only calling `send` shows this, because a plain function may return an awaitable.
        raise TypeError(f"send is not async: use `once(...)`. Its result was {request!r}")


def resolve(
    operation_id: str | int,
    outcome: Literal["completed", "failed"],
    note: str = "",
    *,
    key: str | None = None,
    version: str | None = None,
    database: Database = _REQUIRED,
) -> Operation:
    """Records a person's decision, with the `version` that was listed.

    First take the steps under "When the outcome is unknown" in the manual, which `retryscope starter` writes.
    After "failed", `once` starts again with a new key. So "failed" requires `version`, and raises ConflictError if a
    request has been in flight since the listing. Either decision is refused if `version` or `key` belongs to an older
    key. "completed" may correct "failed". With the listed `version`, it also acknowledges `other_keys`.
    """
    database = _check_database(database)
    if outcome not in ("completed", "failed"):
        raise ValueError(f'the outcome must be "completed" or "failed", not {outcome!r}')
    if not isinstance(version, (str, type(None))):
        raise TypeError(f"the version must be the text in the record's field `version`, not {version!r}")
    if outcome == "failed" and version is None:
        raise TypeError(
            '"failed" requires `version`, because a retry may have taken effect since you looked. '
            "Read the record's version with `get`, wait, check the service, and then pass that version."
        )
    event = Resolve(_check_id(operation_id), key, outcome, note or "resolved by a person", version)
    job: _Job[_Step] = _Job(database, partial(_apply, event))
    try:
        operation = job.run().result().operation
    except _MissingTableError as error:
        raise ConflictError(f"there is no operation {event.id}, because {error}") from None
    _warn_of_other_keys(operation)
    return operation


def get(operation_id: str | int, *, database: Database = _REQUIRED) -> Operation | None:
    """Reads an operation, or returns None if it has no record. It sends nothing and changes nothing."""
    job: _Job[Operation | None] = _Job(_check_database(database), partial(_read, _check_id(operation_id)))
    try:
        operation = job.run().result()
    except _MissingTableError as error:
        _logger.warning("once has nothing to read, because %s. Pass the database that your workers use.", error)
        return None
    if operation:
        _warn_of_other_keys(operation)
    return operation


def unresolved(*, database: Database = _REQUIRED) -> list[Operation]:
    """The operations that need a person, oldest first.

    Either the outcome is unknown, which includes those that are running or were cut short, or `other_keys` may have
    taken effect and nobody has acknowledged that.
    A missing database and an unreadable record are logged as warnings, so that neither hides the rest.
    """
    try:
        rows, now = _Job(_check_database(database), _list).run().result()
    except _MissingTableError as error:
        _logger.warning("once has nothing to list, because %s. Pass the database that your workers use.", error)
        return []
    operations = []
    for row in rows:
        try:
            operations.append(observe(_parse(row), now))
        except Exception:
            problem = "its record is damaged, or was written by another language or a newer version of once"
            _logger.warning("operation %s may be unresolved, but is not listed: %s", row.id, problem)
    operations = [operation for operation in operations if operation.needs_review]
    for operation in operations:
        if warning := _duplicate_warning(operation):
            _logger.warning("%s", warning)
    return sorted(operations, key=lambda operation: operation.opened_at)


@dataclass
class _Run:
    """The progress of one call. Each step reads the record again, because another worker may have changed it.

    `start` and `finish` return a job for the database. The caller runs it, and then calls the matching `after_` method.
    """

    call: Call
    attempts_max: int
    database: Database
    attempts: int = 0
    pause_seconds: float | None = 0  # The pause before the next step, or None if the call is over.
    known_key: str = ""
    called_at: float | None = None
    operation: Operation = field(init=False)
    job: _Job[_Step] = field(init=False)
    storable: Response | Exception = field(init=False)  # The result of the last attempt, as it is stored.

    def start(self) -> _Job[_Step]:
        """The job stores the key, the arguments and the attempt before anything is sent."""
        event = Start(self.call, self.known_key, str(uuid.uuid4()), self.called_at)
        self.job = _Job(self.database, partial(_apply, event))
        return self.job

    def after_start(self) -> bool:
        """Returns whether to send."""
        self.pause_seconds = None
        action = self.read_step()
        if self.operation.state != "failed":  # After waiting at S1, the call must still pin a new key.
            self.known_key = self.operation.key
        if action == "escalate" and not self.operation.other_keys:
            why = "has stored an error for" if _has_final_error(self.operation) else "may not recognise"
            self.operation.reason += f"; not sent again, because the service {why} the key"
        return action == "send"

    def withdraw(self) -> _Job[None]:
        """Abandons the job of `start`. If it commits even so, the returned job stores that nothing was sent."""
        started = self.job
        started.is_abandoned = True

        def store_not_sent(job: _Job[None]) -> None:
            sent, action, _ = started.future.result()
            if action == "send":
                _apply(Finish(self.call, sent, NotSentError(), "not sent: the call was cancelled"), job)

        return _Job(self.database, store_not_sent)

    def try_send(self, send: Callable[[str, Args], T]) -> T | Exception:
        self.attempts += 1
        try:
            return send(self.operation.key, copy.deepcopy(self.operation.args))
        except Exception as error:
            return error

    def finish(self, result: object) -> _Job[_Step]:
        """The job stores what the attempt proved."""
        if not isinstance(result, (Response, Exception)):
            raise TypeError(f"send must return a once.Response, not {type(result).__name__}")
        self.storable, reason = _describe(result)
        self.log_attempt(result, reason)
        self.job = _Job(self.database, partial(_apply, Finish(self.call, self.operation, self.storable, reason)))
        # This is the result if the database has gone away.
        self.operation = self.operation.enter("unknown", reason, result if isinstance(result, Response) else None)
        return self.job

    def log_attempt(self, result: Response | Exception, reason: str) -> None:
        attempt = f"operation {self.call.id}, key {self.operation.key}, attempt {self.attempts}"
        with suppress(Exception):  # No log handler may keep the result from being stored.
            if isinstance(result, Exception):
                _logger.warning("%s: %s%s", attempt, reason, _stack_frames(result))
            else:
                _logger.info("%s: %s", attempt, f"status {result.status}" if 200 <= result.status < 300 else reason)

    def after_finish(self) -> None:
        """Sets a pause if a retry should follow."""
        response = self.operation.response
        action = self.read_step()
        _require_same_write(self.operation, self.call)  # Another call may have pinned other arguments by now.
        if self.operation.response is self.storable:
            self.operation.response = response
        if action == "retry" and self.attempts < self.attempts_max:
            backoff_seconds = random.uniform(0.25, 0.5) * 2 ** (self.attempts - 1)
            self.pause_seconds = min(max(backoff_seconds, _retry_after_seconds(response)), PAUSE_MAX_SECONDS)

    def read_step(self) -> Action:
        try:
            self.operation, action, now = self.job.result()
        except (_MissingLifetimeError, _MissingTableError):  # A call without a lifetime creates no table.
            raise TypeError(
                f"operation {self.call.id} needs `key_lifetime_seconds`: pass a little less than the time for which "
                "the API keeps idempotency keys. Pass 0 if it keeps no keys, or if you do not know."
            ) from None
        except StorageError as error:
            if not self.attempts:
                raise StorageError(f"this call sent nothing, because {error}") from error
            _logger.warning("operation %s is unknown, because the database failed: %s", self.call.id, _types(error))
            reason = f"{self.operation.reason or 'the service reported success'}, and then {error}"
            self.operation = self.operation.enter("unknown", reason, self.operation.response)
            return "return"
        if self.called_at is None:
            self.called_at = now
        if action == "wait":
            self.pause_seconds = _poll_seconds(self.operation, self.called_at, now)
        self.operation.replayed = action == "replay"
        return action

    def result(self) -> Operation:
        _warn_of_other_keys(self.operation)
        # A successful response comes with a reason only if its body could not be stored as it was.
        if self.operation.state == "completed" and self.operation.response and self.operation.reason:
            warnings.warn(f"operation {self.call.id} is completed, but {self.operation.reason}", stacklevel=3)
        return self.operation


def _poll_seconds(stored: Operation, called_at: float, now: float) -> float:
    """The pause of a waiting call. Each read takes the write lock, so the pause grows, but it passes no deadline."""
    backoff = min(max(abs(now - called_at) / 2, _POLL_MIN_SECONDS), _POLL_MAX_SECONDS)
    in_flight = [IN_FLIGHT_MAX_SECONDS - abs(now - attempt["started_at"]) for attempt in stored.pending]
    return min(seconds for seconds in [backoff, _wait_seconds(stored, called_at, now), *in_flight] if seconds > 0)


def _warn_of_other_keys(operation: Operation) -> None:
    if warning := _duplicate_warning(operation):
        # By default, `warnings.warn` would show the text only once per process.
        warnings.warn_explicit(warning, UserWarning, __file__, 0, module=__name__)


def _retry_after_seconds(response: Response | None) -> float:
    try:
        seconds = float(response and response.retry_after_seconds or 0)
    except (TypeError, ValueError):
        return 0
    return seconds if math.isfinite(seconds) else 0


def _describe(result: Response | Exception) -> tuple[Response | Exception, str]:
    """Returns the result in a form that can be stored, and its reason. No body may keep an effect from being stored."""
    if isinstance(result, Exception):
        return result, f"{'not sent' if isinstance(result, NotSentError) else 'no response'}: {_types(result)}"
    try:
        body, is_exact = json.loads(json.dumps(result.body, default=lambda _: None)), _is_json(result.body)
    except Exception:
        body, is_exact = None, False
    reasons = [] if 200 <= result.status < 300 else [f"status {result.status}"]
    if result.running:
        reasons.append("the service is still working on this key")
    if not is_exact:
        reasons.append("JSON cannot hold the response's body, so the stored body differs from it")
    storable = Response(result.status, body, _retry_after_seconds(result), bool(result.final), bool(result.running))
    return storable, "; ".join(reasons)


def _causes(error: BaseException | None) -> list[BaseException]:
    """The exception, and each one that it was raised from."""
    chain: list[BaseException] = []
    while error is not None and len(chain) < CAUSES_MAX:
        chain.append(error)
        error = error.__cause__
    return chain


def _types(error: Exception) -> str:
    """Only the types of exceptions are stored or logged, because a message may quote a credential."""
    return " from ".join(type(each).__name__ for each in _causes(error))


def _stack_frames(error: Exception) -> str:
    """A traceback without messages, and without the lines of source that may spell them out."""
    text = ""
    for each in reversed(_causes(error)):
        text += f"\n  {type(each).__name__} (most recent call last):" if each.__traceback__ else ""
        for frame, line in traceback.walk_tb(each.__traceback__):
            text += f'\n    File "{frame.f_code.co_filename}", line {line}, in {frame.f_code.co_name}'
    return text


def _is_json(value: object) -> bool:
    if type(value) is dict:
        return all(type(name) is str and _is_json(item) for name, item in value.items())
    if type(value) is list:
        return all(map(_is_json, value))
    return value is None or type(value) in (str, int, float, bool)


def _check_call(
    operation_id: object,
    given: object,
    material: Sequence[str] | None,
    lifetime: float | None,
    rejections: Collection[int],
) -> Call:
    args = json.loads(json.dumps(dict(given) if isinstance(given, Mapping) else given, allow_nan=False))
    # Each is read only once, because a generator would be empty the second time.
    material = None if material is None else tuple(material)
    rejections = tuple(rejections)
    if missing := [name for name in material or () if name not in args]:
        raise ValueError(f"material names arguments that are missing: {missing}")
    if not all(status in range(300, 600) for status in rejections):
        raise ValueError(f"rejections must be statuses from 300 to 599, not {rejections!r}")
    return Call(_check_id(operation_id), args, material, lifetime, rejections)


def _check_id(operation_id: object) -> str:
    if not isinstance(operation_id, (str, int)) or operation_id == "":
        raise ValueError(f"the operation ID must be a non-empty string or an integer, not {operation_id!r}")
    return str(operation_id)


# Part 3: the storage


class Pool(Protocol):
    """A `psycopg_pool.ConnectionPool`."""

    def connection(self) -> AbstractContextManager[Any]: ...


Database = Union[str, Path, Pool]  # A SQLite file, a postgresql:// URL, or a pool.
# Release 0.1.1 keeps the top-level fields that it does not know, also when it pins a new key. So a fact about a key
# must name that key, and must not be stored only in `response`, which that release replaces.
_STORED_FIELDS = """id key args outcome response reason opened_at revision pending possible_effects
    keys decisions final_results acknowledged_revision key_lifetimes""".split()
# SQLite's names for a database in memory.
_MEMORY_NAME = r"(file:)?:memory:(\?.*)?|file:.*[?&]mode=memory(&.*)?"

# A partial index holds the *candidates* for review, so `unresolved` reads no other row. A row is a candidate if its
# state is not known to be settled, or if a possible effect or a pending attempt has another key. To find that, the
# conditions delete the record's own key from its text, and look for a key that is left:
#
#     "possible_effects": {: 2}              {"key": , "revision": 1, "started_at": ...        only its own key
#     "possible_effects": {: 2, "b": 1}      {"key": "b", "revision": 1, "started_at": ...     another key
#
# Arguments that look like this make a needless candidate, which `observe` drops, but they cannot hide one. JSON
# functions would fail on some stored bodies. If you change a condition, give the index a new name.
_INDEX = "once_review_python"
_IS_UNSETTLED = "NOT IN ('ready', 'completed', 'failed')"
# The record's own key is the UUID before "args". This includes its quotes.
_SQLITE_OWN_KEY = """'"' || substr(record, instr(record, '", "args": ') - 36, 37)"""
_POSTGRES_OWN_KEY = _SQLITE_OWN_KEY.replace("instr", "strpos")
# GLOB cannot repeat a class, so a count of 100 or more makes a candidate too.
_SQLITE_IS_CANDIDATE = f"""coalesce(outcome, '') {_IS_UNSETTLED}
    OR replace(record, {_SQLITE_OWN_KEY}, '') GLOB '*"possible_effects": {{"*'
    OR replace(record, {_SQLITE_OWN_KEY}, '') GLOB '*"possible_effects": {{: [0-9],*'
    OR replace(record, {_SQLITE_OWN_KEY}, '') GLOB '*"possible_effects": {{: [0-9][0-9][^}}]*'
    OR replace(record, {_SQLITE_OWN_KEY}, '') GLOB '*", "revision": *, "started_at": *'"""
# A regular expression is slow, so the part in brackets first rules out the records that needed only one attempt.
_POSTGRES_IS_CANDIDATE = f"""state {_IS_UNSETTLED}
    OR (strpos(record, '"pending": [{{') > 0
        OR strpos(replace(record, '{{' || {_POSTGRES_OWN_KEY} || ': 1}}', ''), '"possible_effects": {{"') > 0)
    AND replace(record, {_POSTGRES_OWN_KEY}, '')
        ~ '"possible_effects": [{{][^}}]*"|", "revision": [-0-9]+, "started_at"'"""


class StorageError(Exception):
    """The database could not be reached, read or written."""


class _MissingTableError(Exception):
    """No call of `once` has used this database."""


class _Row(NamedTuple):
    id: str
    state: str
    record: str  # The rest of the operation, as JSON.


class _Step(NamedTuple):
    operation: Operation
    action: Action
    now: float


def _check_database(database: object) -> Database:
    """Returns a Path for SQLite, which is relative only for a database in memory.

    It calls no method of an object, which may hold the application's transaction.
    """
    if database is None or (isinstance(database, str) and not database):
        earlier_default = Path(__file__).absolute().with_name("once.db")
        raise TypeError(
            "retryscope-once requires `database`: pass a file that survives a redeploy, a URL or a pool. "
            f"The default of earlier releases was {earlier_default}. If you have such a file, move it to a lasting "
            "place while no worker runs, and pass it: without its records, earlier writes would be repeated."
        )
    if isinstance(database, str) and re.match("postgres(ql)?://", database):
        return database
    if isinstance(database, (str, os.PathLike)) and not hasattr(database, "connection"):
        if re.search(r"://|\b(host|dbname)=", str(database)):
            # As a file name, it would silently give each host its own database.
            raise ValueError("the database must be a file, a pool, or a URL that starts with postgresql://")
        path = Path(database)
        if re.fullmatch(_MEMORY_NAME, os.fspath(database)):
            if not os.path.exists(path):
                return path
            # Earlier releases made a file of that name, and its records may be all that prevents a second write.
            _logger.warning("once uses the existing file %s instead of a database in memory", path.absolute())
        if not path.is_absolute() and not path.exists():
            raise ValueError(
                f"the database {path} does not exist in this folder. Pass an absolute path, because a run from another "
                "folder would create an empty database, and repeat earlier writes"
            )
        return path.absolute()

    pool: Any = database
    is_session = hasattr(type(pool), "commit") or hasattr(type(pool), "rollback")
    if is_session or not callable(getattr(pool, "connection", None)):
        raise TypeError(f"the database must be a file, a URL or a psycopg ConnectionPool, not {type(pool).__name__}")
    methods = [inspect.unwrap(pool.connection), getattr(pool, "getconn", None)]
    if any(inspect.iscoroutinefunction(method) or inspect.isasyncgenfunction(method) for method in methods):
        raise TypeError("the pool must be a synchronous ConnectionPool, also for once_async")
    return cast(Pool, pool)


def _apply(event: Start | Finish | Resolve, job: _Job[Any]) -> _Step:
    """The only place where a record changes. It returns after the commit, and then holds no lock or connection."""
    operation_id = event.id if isinstance(event, Resolve) else event.call.id
    with _transaction(job, operation_id, may_create=_may_create_record(event)) as table:
        row, now = table.read(operation_id)
        stored = _parse(row) if row else None
        operation, action = decide(stored, event, now)
        if stored is None or operation.revision != stored.revision:
            job.require_time_left()
            fields = {name: value for name, value in asdict(operation).items() if name in _STORED_FIELDS}
            if stored and operation.response is stored.response:
                del fields["response"]
            # Fields that a newer version wrote are kept.
            record = (json.loads(row.record) if row else {}) | fields
            record.pop("open_attempts", None)  # Earlier versions refuse a record without it, and send nothing.
            table.write(_Row(operation_id, operation.state, json.dumps(record, default=repr)))
    return _Step(operation, action, now)


def _may_create_record(event: Start | Finish | Resolve) -> bool:
    """An event that needs an existing record must not leave a new file or table behind."""
    if isinstance(event, Start):
        return event.call.key_lifetime_seconds is not None
    return isinstance(event, Finish)


def _read(operation_id: str, job: _Job[Any]) -> Operation | None:
    with _transaction(job, operation_id, may_create=False) as table:
        row, now = table.read(operation_id)
        return observe(_parse(row), now) if row else None


def _list(job: _Job[Any]) -> tuple[list[_Row], float]:
    with _transaction(job, "", may_create=False) as table:
        rows = table.candidates()
        _, now = table.read("")
        return rows, now


def _parse(row: _Row) -> Operation:
    fields = json.loads(row.record)
    if row.state not in OUTCOMES or not isinstance(fields.get("opened_at"), (int, float)):
        raise ValueError(f"operation {row.id} was written by another language or a newer version of once")
    known = {name: fields[name] for name in _STORED_FIELDS if name in fields}
    if response := known["response"]:
        names = ("body", "retry_after_seconds", "final", "running")
        known["response"] = Response(response["status"], **{name: response[name] for name in names if name in response})
    operation = Operation(**known, state=row.state)
    return _recover_decision(operation if "revision" in fields else _upgrade(operation, fields["open_attempts"]))


def _recover_decision(stored: Operation) -> Operation:
    """Earlier releases keep a person's note only as the reason of a settled record that has no response."""
    is_kept = any((each["key"], each["outcome"]) == (stored.key, stored.state) for each in stored.decisions)
    if stored.state not in ("completed", "failed") or stored.response or is_kept:
        return stored
    decision = Resolution(key=stored.key, outcome=stored.outcome, note=stored.reason, decided_at=None)
    return replace(stored, decisions=[*stored.decisions, decision][-HISTORY_MAX:])


def _upgrade(stored: Operation, open_attempts: int) -> Operation:
    """Converts a record of an earlier version, which only counted its attempts and timed the first."""
    if stored.state == "failed" and stored.response and stored.response.status == RATE_LIMITED:
        stored = replace(stored, state="ready")  # The earliest versions had no name for this state.
    pending = [Attempt(key=stored.key, revision=0, started_at=stored.opened_at)] if stored.state == "sending" else []
    ended = open_attempts - len(pending)
    effects = {stored.key: ended} if ended > 0 else {}
    return replace(stored, revision=open_attempts + ended, pending=pending, possible_effects=effects)


@contextmanager
def _transaction(job: _Job[Any], operation_id: str, *, may_create: bool) -> Iterator[_Sqlite | _Postgres]:
    """Locks the operation, even if it has no row yet. Commits at the end, or rolls back after an exception."""
    opening: AbstractContextManager[_Sqlite | _Postgres]
    if isinstance(job.database, Path):
        opening = _open_sqlite(job.database, job, may_create)
    else:
        opening = _open_postgres(job.database, job, operation_id, may_create)
    try:
        job.require_time_left()
        with opening as table:
            yield table
    except (ConflictError, StorageError, _MissingLifetimeError, _MissingTableError):
        raise
    except Exception as error:
        raise StorageError(f"the database of once failed: {error}") from error


@contextmanager
def _open_sqlite(path: Path, job: _Job[Any], may_create: bool) -> Iterator[_Sqlite]:
    if not may_create and path.is_absolute() and not path.exists():
        raise _MissingTableError(f"the file {path} does not exist")
    with _connect_to_sqlite(path, job) as db, db:
        db.execute("PRAGMA synchronous = EXTRA")
        db.execute("PRAGMA fullfsync = ON")  # Without this, macOS leaves a commit in the drive's cache.
        db.execute("BEGIN IMMEDIATE")  # This locks the whole file.
        if not db.execute("SELECT 1 FROM sqlite_master WHERE name = 'operations'").fetchall():
            if not may_create:
                raise _MissingTableError(f"{path} has no table of operations")
            # The column `outcome` holds the state. It keeps the name that it has in the files of earlier versions.
            db.execute("CREATE TABLE IF NOT EXISTS operations (id TEXT PRIMARY KEY, outcome TEXT, record TEXT)")
            db.execute(_SQLITE_CREATE_INDEX)
        yield _Sqlite(db)
        db.execute(f"PRAGMA busy_timeout = {1000 * job.seconds_left():.0f}")  # The commit may wait for a reader.


_SQLITE_CREATE_INDEX = f"CREATE INDEX IF NOT EXISTS {_INDEX} ON operations (outcome) WHERE {_SQLITE_IS_CANDIDATE}"
_memory_lock = threading.Lock()
_memory_connections: dict[Path, sqlite3.Connection] = {}


@contextmanager
def _connect_to_sqlite(path: Path, job: _Job[Any]) -> Iterator[sqlite3.Connection]:
    if path.is_absolute():
        is_new = not path.exists()
        # Each step has its own connection, so any thread may call it. There is no WAL mode: two processes that switch
        # a new file to it at once fail with "database is locked", whatever the timeout.
        with closing(sqlite3.connect(path, timeout=job.seconds_left(), isolation_level=None)) as db:
            if is_new:
                _restrict_to_owner(path)
            yield db
        return
    # A database in memory ends with its connection, so the threads take turns with one that stays open.
    with _memory_lock:
        if path not in _memory_connections:
            _memory_connections[path] = sqlite3.connect(":memory:", isolation_level=None, check_same_thread=False)
        yield _memory_connections[path]


def _restrict_to_owner(path: Path) -> None:
    """Never open the file outside SQLite: closing it would drop the locks of every connection in this process."""
    try:
        path.chmod(0o600)
    except OSError as error:  # Some file systems have no modes.
        _logger.warning("other users may be able to read %s, because once cannot change its mode: %s", path, error)


class _Sqlite(NamedTuple):
    db: sqlite3.Connection

    def read(self, operation_id: str) -> tuple[_Row | None, float]:
        row = self.db.execute("SELECT id, outcome, record FROM operations WHERE id = ?", [operation_id]).fetchone()
        return _Row(*row) if row else None, time.time()

    def write(self, row: _Row) -> None:
        self.db.execute("REPLACE INTO operations VALUES (?, ?, ?)", row)

    def candidates(self) -> list[_Row]:
        # The file of an earlier release gets its index here, because a call of `once` should not wait for the build.
        try:
            self.db.execute(_SQLITE_CREATE_INDEX)
            self.db.commit()
        except sqlite3.OperationalError as error:
            self.db.rollback()
            _logger.warning("once reads every record, because it cannot create its index: %s", error)
        sql = f"SELECT id, outcome, record FROM operations WHERE {_SQLITE_IS_CANDIDATE}"
        return [_Row(*row) for row in self.db.execute(sql)]


# Every setting and lock ends with the transaction, and no statement is prepared, so a pooler may share the connection.
# At a stricter isolation level, a worker would not see the commit for which it waited. A commit must reach the disk
# before a request is sent. The timeouts keep a frozen worker from blocking the others.
_POSTGRES_SETTINGS = """SET TRANSACTION ISOLATION LEVEL READ COMMITTED; SET LOCAL synchronous_commit = on;
    SET LOCAL statement_timeout = '20s'; SET LOCAL idle_in_transaction_session_timeout = '15s'"""
_POSTGRES_COLUMNS = "id text PRIMARY KEY, state text NOT NULL, record text NOT NULL"
# Without fresh statistics, the planner expects many candidates, and would scan the table or compile the query.
_POSTGRES_PREFER_INDEX = """SELECT set_config(name, 'off', true) FROM pg_settings
    WHERE name IN ('enable_seqscan', 'enable_bitmapscan', 'jit')"""
# A CREATE INDEX CONCURRENTLY that has failed, or is still running, leaves an invalid index, which no query uses.
_POSTGRES_INDEX_STATUS = f"""SELECT current_database()::text, coalesce(
    (SELECT CASE WHEN indisvalid THEN 'valid' ELSE 'invalid' END FROM pg_index
        WHERE indexrelid = to_regclass('public.{_INDEX}')), 'missing')"""


@contextmanager
def _open_postgres(database: str | Pool, job: _Job[Any], operation_id: str, may_create: bool) -> Iterator[_Postgres]:
    psycopg = import_module("psycopg")  # Only PostgreSQL needs this package.
    if isinstance(database, str):
        timeouts = {"connect_timeout": 10, "keepalives_idle": 10, "tcp_user_timeout": 30_000}
        connecting = psycopg.connect(**timeouts | psycopg.conninfo.conninfo_to_dict(database))
    else:
        connecting = database.connection()
    with connecting as connection, _disconnect_at_deadline(connection.fileno(), job):
        if connection.info.transaction_status != psycopg.pq.TransactionStatus.IDLE:
            raise ValueError("the pool's connection is inside a transaction, so the key could not be committed")
        with connection.transaction(), psycopg.Cursor(connection, row_factory=psycopg.rows.tuple_row) as cursor:
            table = _Postgres(cursor)
            table.run(_POSTGRES_SETTINGS)
            # A row lock would not do, because a new operation has no row.
            lock = "SELECT pg_advisory_xact_lock(hashtext('once'), hashtext(%s)), to_regclass(%s) IS NULL"
            [(_, is_missing)] = table.run(lock, operation_id, POSTGRES_TABLE)
            if is_missing and not may_create:
                raise _MissingTableError(f"the database {connection.info.dbname} has no table {POSTGRES_TABLE}")
            if is_missing:
                # IF NOT EXISTS alone fails if two workers create the table at the same time.
                table.run("SELECT pg_advisory_xact_lock(hashtext('once table'), 0)")
                table.run(f"CREATE TABLE IF NOT EXISTS {POSTGRES_TABLE} ({_POSTGRES_COLUMNS})")
                # An existing table gets its index from its owner, because building it here would block every worker.
                index = f"{_INDEX} ON {POSTGRES_TABLE} (state) WHERE {_POSTGRES_IS_CANDIDATE}"
                table.run(f"CREATE INDEX IF NOT EXISTS {index}")
            yield table


@contextmanager
def _disconnect_at_deadline(descriptor: int, job: _Job[Any]) -> Iterator[None]:
    """Frees the thread. No setting does that if the server is frozen, or if a commit waits for a standby."""

    def disconnect() -> None:
        with suppress(OSError):
            duplicate.shutdown(socket.SHUT_RDWR)

    job.require_time_left()
    with socket.fromfd(descriptor, socket.AF_INET, socket.SOCK_STREAM) as duplicate:
        timer = threading.Timer(job.seconds_left(), disconnect)
        timer.start()
        try:
            yield
        except Exception:
            job.require_time_left()  # This names the cause better than the driver's error does.
            raise
        finally:
            timer.cancel()
            timer.join()


class _Postgres(NamedTuple):
    cursor: Any

    def run(self, sql: str, *values: str) -> list[Any]:
        self.cursor.execute(sql, values or None, prepare=False)
        return list(self.cursor) if self.cursor.description else []

    def read(self, operation_id: str) -> tuple[_Row | None, float]:
        sql = f"""SELECT state, record, extract(epoch FROM clock_timestamp())::float8
            FROM (SELECT %s::text AS id) AS wanted LEFT JOIN {POSTGRES_TABLE} USING (id)"""
        [(state, record, now)] = self.run(sql, operation_id)
        return _Row(operation_id, state, record) if state is not None else None, now

    def write(self, row: _Row) -> None:
        sql = f"""INSERT INTO {POSTGRES_TABLE} (id, state, record) VALUES (%s, %s, %s)
            ON CONFLICT (id) DO UPDATE SET state = excluded.state, record = excluded.record"""
        self.run(sql, *row)

    def candidates(self) -> list[_Row]:
        [(database_name, status)] = self.run(_POSTGRES_INDEX_STATUS)
        if status == "valid":
            self.run(_POSTGRES_PREFER_INDEX)
        else:
            _warn_of_index(database_name, status)
        sql = f"SELECT id, state, record FROM {POSTGRES_TABLE} WHERE {_POSTGRES_IS_CANDIDATE}"
        return [_Row(*row) for row in self.run(sql)]


@cache  # Each warning is logged once per process.
def _warn_of_index(database_name: str, status: str) -> None:
    problem = f"the index {_INDEX} in the database {database_name} is {status}"
    remedy = "create it" if status == "missing" else "drop it and create it again, unless it is still being built"
    _logger.warning("once reads every record, because %s. Have the table's owner %s.", problem, remedy)


# Part 4: the threads
#
# A driver can block for ever, for example while a pool checks a connection to a frozen server. So a caller waits for a
# job only until its deadline, and the job runs in a thread that belongs to `once` and cannot keep the process alive.


class _Job(Generic[T]):
    """Work for one database, with a deadline."""

    def __init__(self, database: Database, work: Callable[[_Job[T]], T]) -> None:
        self.database = database
        self.work = work
        self.context = contextvars.copy_context()
        self.future: concurrent.futures.Future[T] = concurrent.futures.Future()
        self.counted_from = monotonic()
        self.queue: _Queue | None = None  # Set while the job waits for a thread.
        self.is_abandoned = False

    def seconds_left(self) -> float:
        if queue := self.queue:
            # A long queue is no stall, as long as it moves.
            self.counted_from = max(self.counted_from, queue.succeeded_at)
        return 0 if self.is_abandoned else max(0, self.counted_from + DATABASE_TIMEOUT_SECONDS - monotonic())

    def require_time_left(self) -> None:
        if not self.seconds_left():
            raise StorageError(f"the database of once failed: no answer within {DATABASE_TIMEOUT_SECONDS} s")

    def execute(self) -> None:
        self.seconds_left()  # This fixes the deadline.
        self.queue = None
        try:
            self.future.set_result(self.context.run(self.work, self))
        except Exception as error:
            self.future.set_exception(error)

    def submit(self) -> _Job[T]:
        _Queue.add(self)
        return self

    def run(self) -> _Job[T]:
        """Blocks until the job is done or its deadline has passed. SQLite keeps the deadline without a thread."""
        if isinstance(self.database, Path):
            self.execute()
        else:
            self.submit()
        while not self.future.done() and (seconds := self.seconds_left()):
            concurrent.futures.wait([self.future], seconds)
        return self

    async def wait(self, limit_seconds: float = math.inf) -> None:
        """Waits for a submitted job. Cancelling this does not stop the job."""
        loop, wake = asyncio.get_running_loop(), asyncio.Event()
        limit = monotonic() + limit_seconds

        def notify(_: object) -> None:
            with suppress(RuntimeError):  # The loop may have closed.
                loop.call_soon_threadsafe(wake.set)

        self.future.add_done_callback(notify)
        # Before Python 3.12, `asyncio.wait_for` could swallow a cancellation.
        while not self.future.done() and (seconds := min(self.seconds_left(), limit - monotonic())) > 0:
            wake.clear()
            timer = loop.call_later(seconds, wake.set)
            try:
                await wake.wait()
            finally:
                timer.cancel()

    def result(self) -> T:
        """Call this after `run` or `wait`. A job that is not done by then is abandoned, and begins no write."""
        if not self.future.done():
            self.is_abandoned = True
            self.require_time_left()
        return self.future.result()


class _Queue:
    """The jobs for one database, and the threads that execute them. A thread ends when no job is left."""

    lock = threading.Lock()
    by_database: dict[object, _Queue] = {}

    def __init__(self) -> None:
        self.jobs: deque[_Job[Any]] = deque()
        self.threads = 0
        self.succeeded_at = -math.inf

    @classmethod
    def add(cls, job: _Job[Any]) -> None:
        # A forked process has none of its parent's threads.
        name = (os.getpid(), job.database if isinstance(job.database, (str, Path)) else id(job.database))
        with cls.lock:
            queue = job.queue = cls.by_database.setdefault(name, cls())
            # SQLite has one lock for the whole file, so a second thread would only wait.
            if queue.threads < (1 if isinstance(job.database, Path) else POSTGRES_THREADS_MAX):
                threading.Thread(target=queue.serve, args=[name], name="once", daemon=True).start()
                queue.threads += 1
            queue.jobs.append(job)

    def serve(self, name: object) -> None:
        while job := self.take(name):
            job.execute()
            if not job.future.exception():
                self.succeeded_at = monotonic()

    def take(self, name: object) -> _Job[Any] | None:
        with self.lock:
            if self.jobs:
                return self.jobs.popleft()
            self.threads -= 1
            if not self.threads:
                del self.by_database[name]
            return None
