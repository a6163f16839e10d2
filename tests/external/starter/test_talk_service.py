"""The service's code on the talk's page about keys gives the outcomes of that page and of the next one."""

import json
import subprocess
import textwrap
from collections import namedtuple
from contextlib import nullcontext

import pytest

Stored = namedtuple("Stored", ["args", "response"])


class Database(dict):
    def transaction(self, lock):
        return nullcontext()

    def __setitem__(self, key, value):
        super().__setitem__(key, Stored(*value))


class Ledger(list):
    def add(self, args):
        self.append(args)
        return f"ch_{len(self)}"


def retryscope(*arguments):
    return json.loads(subprocess.run(["retryscope", *arguments], capture_output=True, check=True, text=True).stdout)


def page(title):
    (chapter,) = (each for each in retryscope("lesson", "new", "--full")["chapters"] if each["title"] == title)
    return chapter["beats"][0]


def service(ledger):
    listing = "\n".join(page("Idempotency keys")["code"]["lines"])
    names = {"db": Database(), "ledger": ledger, "refuse": lambda: "refused"}
    exec(f"def handle(key, args):\n{textwrap.indent(listing, '  ')}", names)
    return names["handle"]


def arguments_of(scenario, attempt):
    drift = scenario["strategy"].get("drift") if isinstance(scenario["strategy"], dict) else None
    changes = drift["args"] if drift and attempt >= drift["fromAttempt"] else {}
    return scenario["task"]["args"] | changes


@pytest.mark.parametrize(
    ("title", "expected"),
    [("Idempotency keys", ["ch_1", "ch_1"]), ("The same key, another request", ["ch_1", "refused"])],
)
def test_the_listing_answers_every_request_as_the_page_shows(title, expected, tmp_path):
    file = tmp_path / "run.json"
    file.write_text(json.dumps(page(title)["run"]))
    run = retryscope("run", "--scenario", file, "--format", "json")
    decisions = [event for event in run["events"] if event["kind"] in ("committed", "replayed", "refused")]
    keys = {attempt["number"]: attempt["key"] for attempt in run["attempts"]}

    ledger = Ledger()
    handle = service(ledger)
    answers = [handle(keys[event["attempt"]], arguments_of(run["scenario"], event["attempt"])) for event in decisions]

    assert answers == [event.get("charge", "refused") for event in decisions] == expected
    assert len(ledger) == run["charges"]
