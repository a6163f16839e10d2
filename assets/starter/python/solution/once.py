"""Pin the key: send a write once per operation, across retries, restarts and hosts. Copy this file into your project.

    operation = once(f"charge:{invoice.id}", args, send, material=["customer", "amountCents"])
    if operation.outcome == "unknown":
        ...  # Stop and tell a person, who looks up operation.key at the service and calls resolve().

`send` must make exactly one request. Turn off your SDK's own retries, which hide attempts, and follow no redirect.

Review the three parts separately. The rules decide everything, and use no clock, database or network. The calls do
what the rules say. The storage applies a rule to one record at a time, and commits before anything is sent.
"""

from __future__ import annotations

import asyncio
import copy
import inspect
import json
import random
import re
import sqlite3
import time
import uuid
import warnings
from collections.abc import Awaitable, Callable, Collection, Iterator, Sequence
from contextlib import AbstractContextManager, closing, contextmanager
from dataclasses import asdict, dataclass, field, replace
from importlib import import_module
from pathlib import Path
from typing import Any, Literal, NamedTuple, Protocol, TypeVar, Union

# Every worker must use the same database, and it must survive a redeploy.
DATABASE = Path(__file__).absolute().with_name("once.db")
POSTGRES_TABLE = "public.once_operations"
ATTEMPTS = 4
# Keep this below the time for which the service retains keys. After that, a retry is a new write.
KEY_LIFETIME_SECONDS = 23 * 3600
# The statuses with which most services reject a request before any effect. Pass those of your API as `rejections`.
REJECTIONS = (400, 401, 402, 403, 404, 405, 413, 415, 422)
RATE_LIMITED = 429
PAUSE_MAX_SECONDS = 60
# How long a request may be in flight before other calls stop waiting for it. Keep this above the timeout in `send`.
IN_FLIGHT_MAX_SECONDS = 30

# Part 1: the rules

Args = dict[str, Any]
Outcome = Literal["completed", "failed", "unknown"]
State = Literal["ready", "sending", "unknown", "completed", "failed"]
Action = Literal["send", "wait", "retry", "return", "replay", "escalate"]

# What a caller is told in each state. `failed` means that nothing took effect, and `unknown` that a person must decide.
OUTCOMES: dict[State, Outcome] = {
    "ready": "failed",  # The key is pinned, nothing has taken effect, and the key may be sent.
    "sending": "unknown",  # An attempt has no result yet, or its worker died.
    "unknown": "unknown",  # An attempt may have taken effect.
    "completed": "completed",  # The write took effect.
    "failed": "failed",  # Nothing has taken effect, and the key is never sent again.
}


@dataclass
class Response:
    status: int
    body: Any = None  # Text, or a value that JSON can hold.
    retry_after_seconds: float = 0


@dataclass
class Operation:
    """The stored record."""

    id: str
    key: str
    args: Args
    outcome: Outcome = "unknown"
    response: Response | None = None  # The response to the last attempt.
    reason: str = ""  # An explanation for people. No rule reads it.
    open_attempts: int = 0  # Attempts that may have taken effect.
    opened_at: float = 0  # When the first of those was sent, in seconds since the epoch on the database's clock.
    replayed: bool = False  # Whether another call, or a person, settled the outcome. This field is not stored.
    state: State = "unknown"

    def enter(self, state: State, reason: str, response: Response | None = None) -> Operation:
        return replace(self, state=state, outcome=OUTCOMES[state], reason=reason, response=response)


class ConflictError(Exception):
    """The call contradicts the stored operation, which stays as it is."""


class NotSentError(Exception):
    """Raise this from `send` only if the request cannot have reached the service, as after a refused connection."""


class Call(NamedTuple):
    """What one call of `once` asks for."""

    id: str
    args: Args
    material: Sequence[str] | None
    key_lifetime_seconds: float
    rejections: Collection[int]


class Start(NamedTuple):
    """A call wants to make an attempt."""

    call: Call
    known_key: str  # The key that this call has sent or waited for, if any.
    new_key: str  # The key to pin if one is needed.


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


def decide(stored: Operation | None, event: Start | Finish | Resolve, now: float) -> tuple[Operation, Action]:
    """Returns the next record and what to do, or raises ConflictError. It changes none of its arguments."""
    if isinstance(event, Start):
        return _start(stored, event, now)
    if isinstance(event, Finish):
        return _finish(stored or event.sent, event)
    return _resolve(stored, event), "return"


def _start(stored: Operation | None, event: Start, now: float) -> tuple[Operation, Action]:
    call = event.call
    if stored is None or _needs_new_key(stored, event):
        stored = Operation(call.id, event.new_key, call.args).enter("ready", "")
    _require_same_write(stored, call)
    if stored.state in ("completed", "failed"):
        return stored, "replay"
    if stored.state == "ready":
        stored = replace(stored, opened_at=now)
    elif (age_seconds := abs(now - stored.opened_at)) >= call.key_lifetime_seconds:
        # An attempt may have taken effect, and the service would not recognise a retry. Waiting never allows one.
        return stored, "wait" if stored.state == "sending" and age_seconds < IN_FLIGHT_MAX_SECONDS else "escalate"
    return replace(stored.enter("sending", "no response yet"), open_attempts=stored.open_attempts + 1), "send"


def _needs_new_key(stored: Operation, event: Start) -> bool:
    """Under the old key, the service may replay its rejection, or refuse corrected arguments."""
    if stored.state == "failed":
        return stored.key != event.known_key
    return stored.state == "ready" and bool(_changed_arguments(stored, event.call))


def _finish(stored: Operation, event: Finish) -> tuple[Operation, Action]:
    call, sent, result, reason = event
    response = result if isinstance(result, Response) else None
    status = response.status if response else 0
    if 200 <= status < 300 and stored.state != "completed":
        return sent.enter("completed", reason, response), "return"
    _require_same_write(stored, call)
    if stored.state in ("completed", "failed"):
        return stored, "replay"
    if stored.key != sent.key:
        return stored, "return"

    has_keys = call.key_lifetime_seconds > 0
    is_temporary = status == RATE_LIMITED or isinstance(result, NotSentError)
    # A 429 may answer an SDK's hidden retry, so by default it is trusted only if there is no other way to retry.
    is_rejected = status in call.rejections or (status == RATE_LIMITED and not has_keys)
    if not is_rejected and not isinstance(result, NotSentError):
        return stored.enter("unknown", reason, response), "retry" if has_keys else "return"
    # This attempt had no effect, but that proves nothing about any other.
    stored = replace(stored, open_attempts=max(0, stored.open_attempts - 1))
    state: State = "unknown" if stored.open_attempts else "ready" if is_temporary else "failed"
    return stored.enter(state, reason, response), "retry" if is_temporary else "return"


def _resolve(stored: Operation | None, event: Resolve) -> Operation:
    if stored is None:
        raise ConflictError(f"there is no operation {event.id} in this database")
    if event.key is not None and event.key != stored.key:
        raise ConflictError(f"operation {event.id} now has key {stored.key}, not {event.key}")
    if stored.outcome == "unknown":
        return replace(stored.enter(event.outcome, event.note), open_attempts=0)
    if stored.outcome != event.outcome:
        raise ConflictError(f"operation {event.id} is already {stored.outcome}")
    return stored


def _changed_arguments(stored: Operation, call: Call) -> list[str]:
    names = sorted(stored.args.keys() | call.args.keys()) if call.material is None else call.material
    return [name for name in names if stored.args.get(name) != call.args.get(name)]


def _require_same_write(stored: Operation, call: Call) -> None:
    if changed := _changed_arguments(stored, call):
        before, given = stored.args.get(changed[0]), call.args.get(changed[0])
        raise ConflictError(f"operation {call.id} is {stored.outcome} with {changed[0]} {before!r}, not {given!r}")


# Part 2: the calls

T = TypeVar("T")


def once(
    operation_id: str | int,
    args: Args,
    send: Callable[[str, Args], Response],
    *,
    material: Sequence[str] | None = None,
    attempts: int = ATTEMPTS,
    key_lifetime_seconds: float = KEY_LIFETIME_SECONDS,
    rejections: Collection[int] = REJECTIONS,
    database: Database = DATABASE,
) -> Operation:
    """Calls `send(key, args)` with the operation's pinned key and arguments, and retries it.

    `operation_id` names the business object and the action, such as "charge:invoice-1042". `send` makes one request
    with a timeout, and returns a Response for any status. If it raises anything but NotSentError, the request may have
    taken effect. `material` names the arguments that must not change (default: all). Changes to the others are ignored.
    If the service ignores keys, pass `key_lifetime_seconds=0`. `rejections` are the statuses that prove no effect.
    Calling again is always safe: a completed operation is returned, an unknown one resumed, and a failed one restarted.
    """
    if inspect.iscoroutinefunction(send):
        raise TypeError("send is async: use `await once_async(...)`")
    run = _Run(_check_call(operation_id, args, material, key_lifetime_seconds, rejections), attempts, database)
    while run.pause_seconds is not None:
        time.sleep(run.pause_seconds)
        if run.start():
            run.finish(run.try_send(send))
    return run.result()


async def once_async(
    operation_id: str | int,
    args: Args,
    send: Callable[[str, Args], Awaitable[Response]],
    *,
    material: Sequence[str] | None = None,
    attempts: int = ATTEMPTS,
    key_lifetime_seconds: float = KEY_LIFETIME_SECONDS,
    rejections: Collection[int] = REJECTIONS,
    database: Database = DATABASE,
) -> Operation:
    """`once` for an async `send`. It does not block the event loop, and cancelling it is as safe as a crash."""
    run = _Run(_check_call(operation_id, args, material, key_lifetime_seconds, rejections), attempts, database)
    while run.pause_seconds is not None:
        await asyncio.sleep(run.pause_seconds)
        if await asyncio.to_thread(run.start):
            request = run.try_send(send)
            if not inspect.isawaitable(request):
                # Only calling `send` shows this, because a plain function may return an awaitable. Keep its result.
                await asyncio.to_thread(run.finish, request)
                raise TypeError(f"send is not async: use `once(...)`. Its result was {request!r}")
            try:
                result: Response | Exception = await request
            except Exception as error:
                result = error
            await asyncio.to_thread(run.finish, result)
    return run.result()


def resolve(
    operation_id: str | int,
    outcome: Literal["completed", "failed"],
    note: str = "",
    *,
    key: str | None = None,
    database: Database = DATABASE,
) -> Operation:
    """Records a person's decision about an unknown operation.

    Pass the `key` that the person looked up. The decision is refused if the operation has a newer key by now.
    After "failed", `once` starts again with a new key, so choose it only when no request can still arrive.
    """
    if outcome not in ("completed", "failed"):
        raise ValueError(f'the outcome must be "completed" or "failed", not {outcome!r}')
    event = Resolve(_check_id(operation_id), key, outcome, note or "resolved by a person")
    return _apply(database, event.id, event)[0]


def unresolved(*, database: Database = DATABASE) -> list[Operation]:
    """The operations whose outcome is unknown, oldest first, including those that are running or were cut short."""
    with _transaction(database, "") as table:
        return sorted((_parse(*row) for row in table.unresolved()), key=lambda operation: operation.opened_at)


@dataclass
class _Run:
    """The progress of one call. Each step reads the record again, because another worker may have changed it."""

    call: Call
    attempts_max: int
    database: Database
    attempts: int = 0
    pause_seconds: float | None = 0  # The pause before the next step, or None if the call is over.
    known_key: str = ""
    operation: Operation = field(init=False)

    def start(self) -> bool:
        """Stores the key, the arguments and the attempt before anything is sent. Returns whether to send."""
        action = self.step(Start(self.call, self.known_key, str(uuid.uuid4())))
        self.known_key = self.operation.key
        self.pause_seconds = 0.1 if action == "wait" else None
        if action == "escalate":
            self.operation.reason += "; not sent again, because the service may not recognise the key"
        return action == "send"

    def try_send(self, send: Callable[[str, Args], T]) -> T | Exception:
        self.attempts += 1
        try:
            return send(self.operation.key, copy.deepcopy(self.operation.args))
        except Exception as error:
            return error

    def finish(self, result: Response | Exception) -> None:
        """Stores what the attempt proved, and sets a pause if a retry should follow."""
        if not isinstance(result, (Response, Exception)):
            raise TypeError(f"send must return a once.Response, not {type(result).__name__}")
        response = result if isinstance(result, Response) else None
        storable, reason = _describe(result)
        sent = self.operation
        self.operation = sent.enter("unknown", reason, response)  # This is the result if the database has gone away.
        action = self.step(Finish(self.call, sent, storable, reason))
        if self.operation.response is storable:
            self.operation.response = response
        if action == "retry" and self.attempts < self.attempts_max:
            backoff_seconds = random.uniform(0.25, 0.5) * 2 ** (self.attempts - 1)
            retry_after_seconds = response.retry_after_seconds if response else 0
            self.pause_seconds = min(max(backoff_seconds, retry_after_seconds), PAUSE_MAX_SECONDS)

    def step(self, event: Start | Finish) -> Action:
        try:
            self.operation, action = _apply(self.database, self.call.id, event)
        except StorageError as error:
            if not self.attempts:
                raise StorageError(f"this call sent nothing, because {error}") from error
            reason = f"{self.operation.reason or 'the service reported success'}, and then {error}"
            self.operation, action = self.operation.enter("unknown", reason, self.operation.response), "return"
        self.operation.replayed = action == "replay"
        return action

    def result(self) -> Operation:
        # A successful response comes with a reason only if its body could not be stored as it was.
        if self.operation.state == "completed" and self.operation.response and self.operation.reason:
            warnings.warn(f"operation {self.call.id} is completed, but {self.operation.reason}", stacklevel=3)
        return self.operation


def _describe(result: Response | Exception) -> tuple[Response | Exception, str]:
    """Returns the result in a form that can be stored, and its reason. No body may keep an effect from being stored."""
    if isinstance(result, Exception):
        return result, f"{'not sent' if isinstance(result, NotSentError) else 'no response'}: {result!r}"
    try:
        body, is_exact = json.loads(json.dumps(result.body, default=lambda _: None)), _is_json(result.body)
    except Exception:
        body, is_exact = None, False
    reasons = [] if 200 <= result.status < 300 else [f"status {result.status}"]
    if not is_exact:
        reasons.append("JSON cannot hold the response's body, so the stored body differs from it")
    return Response(result.status, body, result.retry_after_seconds), "; ".join(reasons)


def _is_json(value: object) -> bool:
    if type(value) is dict:
        return all(type(name) is str and _is_json(item) for name, item in value.items())
    if type(value) is list:
        return all(map(_is_json, value))
    return value is None or type(value) in (str, int, float, bool)


def _check_call(
    operation_id: object, args: Args, material: Sequence[str] | None, lifetime: float, rejections: Collection[int]
) -> Call:
    args = json.loads(json.dumps(args, allow_nan=False))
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
Row = tuple[str, str]  # A state, and the rest of the record as JSON.


class StorageError(Exception):
    """The database could not be reached, read or written."""


def _apply(database: Database, operation_id: str, event: Start | Finish | Resolve) -> tuple[Operation, Action]:
    """The only place where a record changes. It returns after the commit, and then holds no lock or connection."""
    with _transaction(database, operation_id) as table:
        row, now = table.read(operation_id)
        stored = _parse(*row) if row else None
        operation, action = decide(stored, event, now)
        if operation is not stored:
            fields = {name: value for name, value in asdict(operation).items() if name not in ("state", "replayed")}
            table.write(operation_id, operation.state, json.dumps(fields, default=repr))
    return operation, action


def _parse(state: str, record: str) -> Operation:
    fields = json.loads(record)
    if state not in OUTCOMES or "open_attempts" not in fields:
        raise ValueError(f"operation {fields['id']} was written by another language or a newer version of once")
    response = fields["response"] and Response(**fields["response"])
    if state == "failed" and response and response.status == RATE_LIMITED:
        state = "ready"  # Earlier versions had no name for this state.
    return Operation(**fields | {"response": response, "state": state})


@contextmanager
def _transaction(database: Database, operation_id: str) -> Iterator[_Sqlite | _Postgres]:
    """Locks the operation, even if it has no row yet. Commits at the end, or rolls back after an exception."""
    opening: AbstractContextManager[_Sqlite | _Postgres]
    if not isinstance(database, str) and hasattr(database, "connection"):
        if inspect.iscoroutinefunction(getattr(database, "getconn", None)):
            raise TypeError("the pool must be a synchronous ConnectionPool, also for once_async")
        opening = _open_postgres(database, operation_id)
    elif isinstance(database, str) and re.match("postgres(ql)?://", database):
        opening = _open_postgres(database, operation_id)
    elif re.search(r"://|\b(host|dbname)=", str(database)):
        # As a file name, it would silently give each host its own database.
        raise ValueError("the database must be a file, a pool, or a URL that starts with postgresql://")
    else:
        opening = _open_sqlite(Path(database))
    try:
        with opening as table:
            yield table
    except ConflictError:
        raise
    except Exception as error:
        raise StorageError(f"the database of once failed: {error}") from error


@contextmanager
def _open_sqlite(path: Path) -> Iterator[_Sqlite]:
    # Each step has its own connection, so any thread may call it. There is no WAL mode: two processes that switch a
    # new file to it at once fail with "database is locked", whatever the timeout.
    with closing(sqlite3.connect(path.absolute(), timeout=30, isolation_level=None)) as db, db:
        db.execute("PRAGMA synchronous = EXTRA")
        db.execute("BEGIN IMMEDIATE")  # This locks the whole file.
        # The column `outcome` holds the state. It keeps its name, so that earlier versions can share the file.
        db.execute("CREATE TABLE IF NOT EXISTS operations (id TEXT PRIMARY KEY, outcome TEXT, record TEXT)")
        yield _Sqlite(db)


class _Sqlite(NamedTuple):
    db: sqlite3.Connection

    def read(self, operation_id: str) -> tuple[Row | None, float]:
        row = self.db.execute("SELECT outcome, record FROM operations WHERE id = ?", [operation_id]).fetchone()
        return row, time.time()

    def write(self, operation_id: str, state: State, record: str) -> None:
        self.db.execute("REPLACE INTO operations VALUES (?, ?, ?)", [operation_id, state, record])

    def unresolved(self) -> list[Row]:
        sql = "SELECT outcome, record FROM operations WHERE outcome IN ('sending', 'unknown')"
        return self.db.execute(sql).fetchall()


# Every setting and lock ends with the transaction, and no statement is prepared, so a pooler may share the connection.
# At a stricter isolation level, a worker would not see the commit for which it waited. A commit must reach the disk
# before a request is sent. The timeouts keep a frozen worker from blocking the others.
_POSTGRES_SETTINGS = """SET TRANSACTION ISOLATION LEVEL READ COMMITTED; SET LOCAL synchronous_commit = on;
    SET LOCAL statement_timeout = '30s'; SET LOCAL idle_in_transaction_session_timeout = '15s'"""
_POSTGRES_COLUMNS = "id text PRIMARY KEY, state text NOT NULL, record text NOT NULL"


@contextmanager
def _open_postgres(database: str | Pool, operation_id: str) -> Iterator[_Postgres]:
    psycopg = import_module("psycopg")  # Only PostgreSQL needs this package.
    if isinstance(database, str):
        timeouts = {"connect_timeout": 10, "keepalives_idle": 10, "tcp_user_timeout": 30_000}
        connecting = psycopg.connect(**timeouts | psycopg.conninfo.conninfo_to_dict(database))
    else:
        connecting = database.connection()
    with connecting as connection:
        if connection.info.transaction_status != psycopg.pq.TransactionStatus.IDLE:
            raise ValueError("the pool's connection is inside a transaction, so the key could not be committed")
        with connection.transaction(), psycopg.Cursor(connection, row_factory=psycopg.rows.tuple_row) as cursor:
            table = _Postgres(cursor)
            table.run(_POSTGRES_SETTINGS)
            # A row lock would not do, because a new operation has no row.
            lock = "SELECT pg_advisory_xact_lock(hashtext('once'), hashtext(%s)), to_regclass(%s) IS NULL"
            [(_, is_missing)] = table.run(lock, operation_id, POSTGRES_TABLE)
            if is_missing:
                # IF NOT EXISTS alone fails if two workers create the table at the same time.
                table.run("SELECT pg_advisory_xact_lock(hashtext('once table'), 0)")
                table.run(f"CREATE TABLE IF NOT EXISTS {POSTGRES_TABLE} ({_POSTGRES_COLUMNS})")
            yield table


class _Postgres(NamedTuple):
    cursor: Any

    def run(self, sql: str, *values: str) -> list[Any]:
        self.cursor.execute(sql, values or None, prepare=False)
        return list(self.cursor) if self.cursor.description else []

    def read(self, operation_id: str) -> tuple[Row | None, float]:
        sql = f"""SELECT state, record, extract(epoch FROM clock_timestamp())::float8
            FROM (SELECT %s::text AS id) AS wanted LEFT JOIN {POSTGRES_TABLE} USING (id)"""
        [(state, record, now)] = self.run(sql, operation_id)
        return (state, record) if state else None, now

    def write(self, operation_id: str, state: State, record: str) -> None:
        sql = f"""INSERT INTO {POSTGRES_TABLE} (id, state, record) VALUES (%s, %s, %s)
            ON CONFLICT (id) DO UPDATE SET state = excluded.state, record = excluded.record"""
        self.run(sql, operation_id, state, record)

    def unresolved(self) -> list[Row]:
        return self.run(f"SELECT state, record FROM {POSTGRES_TABLE} WHERE state IN ('sending', 'unknown')")
