"""Makes one call for capture_once.py: once_call.py DATABASE JOB. The service's reply comes from standard input."""

import json
import sys

from once import NotSentError, Response, get, once, resolve


def send(key: str, args: object) -> Response:
    print("sending", flush=True)
    reply = json.load(sys.stdin)
    if reply == "timeout":
        raise TimeoutError
    if reply == "not sent":
        raise NotSentError

    retry_after_ms = reply.pop("retryAfterMs", 0)
    return Response(**reply, retry_after_seconds=retry_after_ms / 1000)


database = sys.argv[1]
job = json.loads(sys.argv[2])
if "outcome" in job:
    version = get(job["id"], database=database).version
    resolve(job["id"], job["outcome"], job["note"], version=version, database=database)
else:
    lifetime = 23 * 3600 if job["hasKeys"] else 0
    once(job["id"], job["args"], send, attempts=1, key_lifetime_seconds=lifetime, database=database)
