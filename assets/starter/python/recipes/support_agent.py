"""A support agent without a framework. It sends email through Resend, and creates tickets as GitHub issues.

Usage: support_agent.py [email] [ticket]
"""

import os
import sys
from collections.abc import Mapping
from pathlib import Path
from typing import Any, NamedTuple

import requests
import resend
from github import Auth, Github, GithubException
from resend.exceptions import ResendError
from resend.http_client import HTTPClient

from once import Args, Operation, Response, once

# Both SDKs talk to the lab. In production, remove the two uses of LAB, and supply your own credentials.
LAB = os.environ.get("RETRYSCOPE_URL", "http://127.0.0.1:4242")
TIMEOUT_SECONDS = 5
# In production, use a database that every worker shares, and that survives a redeploy.
DATABASE = Path.home() / "once-recipes.db"


class SingleRequestClient(HTTPClient):
    """Resend's default client does not retry, but it follows redirects, and would report the last page's status."""

    def request(
        self,
        method: str,
        url: str,
        headers: Mapping[str, str],
        json: Args | list[object] | None = None,
        files: Args | None = None,
        data: dict[str, str] | None = None,
    ) -> tuple[bytes, int, Mapping[str, str]]:
        request: Args = {"headers": headers, "json": json, "files": files, "data": data}
        reply = requests.request(method, url, **request, timeout=TIMEOUT_SECONDS, allow_redirects=False)
        return reply.content, reply.status_code, reply.headers


resend.api_url = LAB
resend.api_key = "re_test"
resend.default_http_client = SingleRequestClient()
# By default, PyGithub repeats a POST after a timeout or a 5xx status, which can create a second issue.
github = Github(base_url=LAB, auth=Auth.Token("test"), retry=None, timeout=TIMEOUT_SECONDS, lazy=True)


class Case(NamedTuple):
    id: str
    customer_email: str


def created(body: Mapping[str, Any]) -> Response:
    """These SDKs hide the status of a success, and also return normally after a redirect. Only an ID proves a write."""
    if "id" not in body:
        raise ValueError(f"the response has no ID: {body}")
    return Response(200, {"id": body["id"]})


def error_response(status: int, body: object, headers: Mapping[str, str]) -> Response:
    retry_after = next((value for name, value in headers.items() if name.lower() == "retry-after"), "")
    return Response(status, body, int(retry_after) if retry_after.isdecimal() else 0)


def send_email(key: str, args: Args) -> Response:
    subject = f"Your support request (reference {key})"
    email: resend.Emails.SendParams = {"from": "support@example.com", "to": args["to"], "subject": subject}
    email["text"] = args["text"]
    try:
        return created(resend.Emails.send(email, {"idempotency_key": key}))
    except ResendError as error:
        # The SDK gives a timeout the code 500, but there was no response.
        if error.error_type == "HttpClientError":
            raise
        return error_response(int(error.code), error.message, error.headers)


def send_ticket(key: str, args: Args) -> Response:
    # GitHub takes no idempotency key. With the key in the issue's text, a person can search for it.
    body = f"{args['text']}\n\nReference: {key}"
    try:
        return created(github.get_repo("acme/support").create_issue(args["title"], body).raw_data)
    except GithubException as error:
        return error_response(error.status, error.data, error.headers or {})


def email_customer(case: Case, text: str) -> Operation:
    """Resend retains a key for 24 hours, so `once` may retry for a little less."""
    args = {"to": case.customer_email, "text": text}
    return once(
        f"acknowledge:{case.id}", args, send_email, material=["to"], key_lifetime_seconds=23 * 3600, database=DATABASE
    )


def create_ticket(case: Case, text: str) -> Operation:
    """With a key lifetime of 0, `once` never repeats a request that may have taken effect."""
    args = {"title": f"Support case {case.id}", "text": text}
    return once(f"ticket:{case.id}", args, send_ticket, material=["title"], key_lifetime_seconds=0, database=DATABASE)


TOOLS = {"email": email_customer, "ticket": create_ticket}


def run_agent(case: Case, tool_calls: list[tuple[str, str]]) -> str:
    """Runs the model's tool calls, and stops at the first one that does not complete. Returns the outcome."""
    for tool, text in tool_calls:
        operation = TOOLS[tool](case, text)
        print(f"{operation.id}, reference {operation.key}: {operation.reason or operation.response}")
        if operation.outcome != "completed":
            return operation.outcome
    return "completed"


if __name__ == "__main__":
    tools = sys.argv[1:] or list(TOOLS)
    if not set(tools) <= set(TOOLS):
        sys.exit(__doc__)
    # The case comes from your own data. The lab supplies a new ID for each run.
    case = Case(os.environ.get("RETRYSCOPE_RUN", "7001"), "ada@example.com")
    # A scripted model, which repeats each call in other words.
    wordings = ["We are looking into the late parcel.", "We are checking why the parcel is late."]
    outcome = run_agent(case, [(tool, text) for tool in tools for text in wordings])
    print(outcome)
    sys.exit(0 if outcome == "completed" else 1)
