"""Calls `once`, `get`, `resolve` or `unresolved` for each line of standard input. workers.py describes the lines."""

import json
import sys
from contextlib import closing
from dataclasses import asdict
from http.client import HTTPConnection

import once as module  # Earlier releases have no `get` or `NotSentError` to import.
from once import Response, once, resolve, unresolved

database, kind = sys.argv[1:]
if kind == "pool":
    from psycopg_pool import ConnectionPool

    database = ConnectionPool(database, min_size=1, timeout=10, check=ConnectionPool.check_connection, open=True)


def run(job):
    def send(key, args):
        if job["url"] == "not sent":
            raise module.NotSentError
        with closing(HTTPConnection(job["url"].removeprefix("http://"), timeout=120)) as connection:
            connection.request("POST", f"/{job['id']}", json.dumps(args), {"Idempotency-Key": key})
            response = connection.getresponse()
            return Response(response.status, response.read().decode(), **job.get("marks", {}))

    if "id" not in job:
        return [asdict(each) for each in unresolved(database=database)]
    if "outcome" in job:
        return asdict(resolve(job["id"], job["outcome"], **job.get("options", {}), database=database))
    if "url" not in job:
        operation = module.get(job["id"], database=database)
        return operation and asdict(operation)
    options = {"material": job.get("material", ["amountCents"]), "attempts": 1}
    if job["hasKeys"] is not None:
        options["key_lifetime_seconds"] = 1e12 if job["hasKeys"] else 0
    return asdict(once(job["id"], job["args"], send, database=database, **options))


for line in sys.stdin:
    try:
        result = run(json.loads(line))
    except Exception as error:  # noqa: BLE001 - the test checks which one it was
        result = {"error": f"{type(error).__name__}: {error}"}
    print(json.dumps(result), flush=True)
