"""`once` with an API that reports errors inside a 200 response, as Slack does. Usage: slack_message.py CASE_ID"""

import os
import sys
from pathlib import Path

from slack_sdk import WebClient
from slack_sdk.errors import SlackApiError

from once import Args, Response, once

# In production, remove `base_url`, and supply your own token. An empty `retry_handlers` turns off the SDK's retries.
API = os.environ.get("RETRYSCOPE_URL", "http://127.0.0.1:4242")
slack = WebClient("xoxb-test", base_url=f"{API}/", retry_handlers=[], timeout=5)
# In production, use a database that every worker shares, and that survives a redeploy.
DATABASE = Path.home() / "once-recipes.db"

# Only these errors prove that nothing was posted. Slack says that `internal_error` and `fatal_error` may follow a
# partial success, so every error that is not listed becomes a 500, which leaves the outcome unknown.
STATUSES = {
    "no_text": 400,
    "invalid_auth": 401,
    "not_authed": 401,
    "is_archived": 403,
    "missing_scope": 403,
    "not_in_channel": 403,
    "channel_not_found": 404,
    "ratelimited": 429,
}


def send_message(key: str, args: Args) -> Response:
    # Slack takes no idempotency key. With the key in the message, a person can search for it.
    try:
        reply = slack.chat_postMessage(channel=args["channel"], text=f"{args['text']} (reference {key})")
    except SlackApiError as error:
        reply = error.response
    # JSON cannot hold the SDK's response object, so return only the fields that a replay needs.
    if reply.status_code >= 300:
        retry_after = next((value for name, value in reply.headers.items() if name.lower() == "retry-after"), "")
        return Response(reply.status_code, None, int(retry_after) if retry_after.isdecimal() else 0)
    if reply.get("ok") and reply.get("ts"):
        return Response(200, {"ts": reply["ts"]})
    return Response(STATUSES.get(reply.get("error", ""), 500), {"error": reply.get("error")})


if __name__ == "__main__":
    if len(sys.argv) != 2 or sys.argv[1].startswith("-"):
        sys.exit(__doc__)
    message = {"channel": "#support", "text": f"Case {sys.argv[1]} needs attention."}
    operation = once(
        f"notify:{sys.argv[1]}", message, send_message, material=["channel"], key_lifetime_seconds=0, database=DATABASE
    )
    print(f"{operation.id}, reference {operation.key}: {operation.response or operation.reason}")
    print(operation.outcome)
    sys.exit(0 if operation.outcome == "completed" else 1)
