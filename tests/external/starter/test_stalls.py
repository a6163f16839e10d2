"""A PostgreSQL server that stops answering, or a pool that has no connection, holds up no call for long."""

import json
import os
import re
import time
from contextlib import ExitStack

import pytest
from stub import stub

TIMEOUT_SECONDS = 5
# Generous, for a busy machine, but below every timeout of the drivers and the server.
LIMIT_SECONDS = 15


@pytest.fixture(autouse=True)
def short_timeout(exercise):
    path = exercise.file("solution/once")
    text, count = re.subn(r"(DATABASE_TIMEOUT_\w+ = )20", rf"\g<1>{TIMEOUT_SECONDS}", path.read_text())
    assert count == 1
    path.write_text(text)


@pytest.mark.parametrize("stall", ["frozen", "without_standby"])
@pytest.mark.parametrize("kind", ["plain", "pool"])
def test_a_stalled_database(start_worker, cluster, kind, stall):
    def stall_and_respond(_):
        stalls.enter_context(getattr(cluster, stall)())
        times.append(time.monotonic())
        return 201

    worker, times = start_worker(cluster.url, kind), []
    with stub(stall_and_respond, 201) as (url, requests):
        with ExitStack() as stalls:
            after = worker.once("a", url)
            times.append(time.monotonic())
            before = worker.once("b", url)
            times.append(time.monotonic())
        assert (after["outcome"], after["response"]["status"], len(requests)) == ("unknown", 201, 1)
        assert before["error"].startswith("StorageError: this call sent nothing")
        assert max(times[1] - times[0], times[2] - times[1]) < LIMIT_SECONDS

        # The same process recovers.
        assert (worker.once("a", url)["outcome"], {each.key for each in requests}) == ("completed", {after["key"]})


CANCELLED_CALLS = """
import asyncio, json, os, sys, threading
import once
import psycopg

# A thread that has not begun to connect would end with the cancellation, so the test waits for all of them.
connecting, connect = [], psycopg.connect
psycopg.connect = lambda **options: connecting.append(options) or connect(**options)

# A call that waited for the database would now outlast the test.
once.DATABASE_TIMEOUT_SECONDS = 3600

async def main():
    options = {"key_lifetime_seconds": 0, "database": sys.argv[1]}
    calls = [asyncio.create_task(once.once_async(id, {}, sys.exit, **options)) for id in range(1, 101)]
    while len(connecting) < once.POSTGRES_THREADS_MAX:
        await asyncio.sleep(0.01)
    for call in calls:
        call.cancel()
    await asyncio.wait(calls)
    threads = threading.active_count()
    await asyncio.to_thread(int)
    print(json.dumps([all(call.cancelled() for call in calls), threads]), flush=True)
    os._exit(0)

asyncio.run(main())
"""


@pytest.mark.parametrize("exercise", ["python"], indirect=True)
def test_cancelled_calls_do_not_use_up_the_threads(exercise, cluster):
    exercise.file("solution/calls").write_text(CANCELLED_CALLS)
    with cluster.frozen():
        result = exercise.run("solution/calls", cluster.url, PYTHONPATH=os.environ["PSYCOPG"])
    assert (json.loads(result.stdout), result.stderr) == ([True, 11], "")


HELD_CONNECTIONS = """
import pg from "pg";
import { once } from "./once.ts";

const pool = new pg.Pool({ connectionString: process.argv[2], max: 1 });
const held = await pool.connect();
for (const database of [pool, held, new pg.Client()]) {
  await once("a", {}, () => process.exit(1), { keyLifetimeMs: 0, database }).catch((error) => console.log(error.name));
}
held.release();
console.log((await once("a", {}, () => ({ status: 201 }), { keyLifetimeMs: 0, database: pool })).outcome);
await pool.end();
"""


@pytest.mark.parametrize("exercise", ["typescript"], indirect=True)
def test_a_handler_that_holds_the_only_connection(exercise, cluster):
    path = exercise.file("solution/held")
    path.write_text(HELD_CONNECTIONS)
    result = exercise.execute_with_packages(["node", path, cluster.url], "solution")
    assert result.stdout.split() == ["StorageError", "TypeError", "TypeError", "completed"], result.stderr
