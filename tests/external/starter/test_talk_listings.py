"""The listings of the talk are real Python, and give the outcomes that its pages show."""

import functools
import hashlib
import json
import subprocess
import uuid
from contextlib import contextmanager
from dataclasses import dataclass
from types import SimpleNamespace
from urllib.parse import quote

import pytest

SERVICE = "How does a service keep keys?"
INVOICE = {"customer": "acme", "amountCents": 4900, "description": "March invoice"}
REWORDED = INVOICE | {"description": "Bill for March"}
MATERIAL = ("customer", "amountCents")
DEARER = INVOICE | {"amountCents": 9900}


def retryscope(*arguments):
    return json.loads(subprocess.run(["retryscope", *arguments], capture_output=True, check=True, text=True).stdout)


@functools.cache
def pages(title):
    """The beats of a chapter. A run's task states only how it differs from the lesson's, so it is completed here."""
    lesson = retryscope("lesson", "new", "--full")
    (chapter,) = (each for each in lesson["chapters"] if each["title"] == title)
    for run in (beat["run"] for beat in chapter["beats"] if "run" in beat):
        for agent in (run, *run.get("others", ())):
            if "task" in agent:
                args = lesson["task"]["args"] | agent["task"].get("args", {})
                agent["task"] = lesson["task"] | agent["task"] | {"args": args}
    return chapter["beats"]


def load(title, **names):
    """Runs the listing that opens a chapter, and returns all names."""
    exec("\n".join(pages(title)[0]["code"]["lines"]), names)  # noqa: S102 - this is the code under test
    return names


@pytest.fixture
def simulate(tmp_path):
    def run(scenario):
        file = tmp_path / "run.json"
        file.write_text(json.dumps(scenario))
        return retryscope("run", "--scenario", file, "--format", "json")

    return run


def decisions(run):
    return [event for event in run["events"] if event["kind"] in ("committed", "replayed", "refused")]


def responses(run):
    return [event.get("charge", "refused") for event in decisions(run)]


class Service:
    """The service's listing, with a database and a ledger that work only inside a transaction."""

    def __init__(self):
        self.rows, self.ledger, self.lock = {}, [], None
        self.handle = load(SERVICE, db=self, ledger=self, refuse=lambda key: "refused")["handle"]

    def send(self, key, args):
        return self.handle("our account", key, args)

    @contextmanager
    def transaction(self, lock):
        self.lock = lock
        yield
        self.lock = None

    def get(self, account, key):
        assert self.lock == (account, key)
        return self.rows.get((account, key))

    def insert(self, account, key, args, response):
        assert self.lock == (account, key)
        self.rows[account, key] = SimpleNamespace(args=args, response=response)

    def add(self, args):
        assert self.lock
        self.ledger.append(args)
        return f"ch_{len(self.ledger)}"


@dataclass
class Operation:
    key: uuid.UUID
    args: dict
    attempts: int = 0
    outcome: str = ""

    def may_send(self, key_lifetime):
        return self.attempts < (3 if key_lifetime else 1)

    def count_attempt(self):
        self.attempts += 1

    def save_outcome(self, outcome):
        self.outcome = outcome


class Operations(dict):
    def insert_if_absent(self, operation_id, key, args):
        self.setdefault(operation_id, Operation(key, args))


def harness(send):
    return load(
        "Pin the key in code",
        db=Operations(),
        new_key=uuid.uuid4,
        more_than_wording_changed=lambda new, saved: any(new[name] != saved[name] for name in MATERIAL),
        ask_person=lambda op: "asks a person",
        send=send,
    )


@pytest.mark.parametrize(("title", "page"), [("Idempotency keys", 0), (SERVICE, 1)])
def test_the_service_gives_a_copy_the_first_response(title, page, simulate):
    run = simulate(pages(title)[page]["run"])
    service = Service()
    answers = [service.send(run["attempts"][event["attempt"] - 1]["key"], INVOICE) for event in decisions(run)]
    assert answers == responses(run) == ["ch_1", "ch_1"]
    assert len(service.ledger) == run["charges"]


@pytest.mark.parametrize("retry", [REWORDED, DEARER])
def test_the_service_refuses_a_known_key_with_other_arguments(retry, simulate):
    scenario = pages("The same key, new words")[0]["run"]
    strategy = scenario["strategy"]
    run = simulate(scenario | {"strategy": strategy | {"drift": strategy["drift"] | {"args": retry}}})
    first_key, second_key = (attempt["key"] for attempt in run["attempts"])

    service = Service()
    answers = [service.send(first_key, scenario["task"]["args"]), service.send(second_key, retry)]
    assert answers == responses(run) == ["ch_1", "refused"]
    assert service.ledger == [INVOICE]


def test_the_harness_resends_what_it_saved_after_a_rewording(simulate):
    scenario = pages("Pin the key")[1]["run"]
    task = scenario["task"]
    retry = task["args"] | scenario["whatIf"][0]["model-rewords"]["retry"]

    service = Service()
    charge = harness(service.send)["charge"]
    answers = [charge(task["id"], task["args"]), charge(task["id"], retry)]
    assert answers == responses(simulate(scenario)) == ["ch_1", "ch_1"]
    assert (retry, service.ledger) == (REWORDED, [INVOICE])


def test_the_harness_charges_two_invoices_with_equal_arguments(simulate):
    scenario = pages("A retry or a new operation?")[0]["run"]
    service = Service()
    charge = harness(service.send)["charge"]
    answers = [charge(task["id"], task["args"]) for task in (scenario["task"], scenario["others"][0]["task"])]
    assert answers == responses(simulate(scenario)) == ["ch_1", "ch_2"]
    assert service.ledger == [INVOICE, INVOICE]


def test_the_harness_asks_a_person_about_a_changed_amount():
    sent = []
    charge = harness(lambda key, args: sent.append(args))["charge"]
    charge("invoice-7", INVOICE)
    assert (charge("invoice-7", DEARER), sent) == ("asks a person", [INVOICE])


@pytest.mark.parametrize(
    ("script", "outcome"),
    [
        (["success"], "completed"),
        (["rejection"], "failed"),
        (["timeout", "success"], "completed"),
        (["timeout", "timeout", "timeout"], "asks a person"),
        (["timeout", "rejection"], "asks a person"),
        (["timeout", "timeout", "rejection"], "asks a person"),
    ],
)
def test_the_recipe_makes_the_decisions_of_its_page(script, outcome):
    sent = []

    def send(key, args):
        response = script[len(sent)]
        sent.append((key, args))
        return SimpleNamespace(succeeded=response == "success", rejected=response == "rejection")

    once = load("The recipe", **harness(send))["once"]
    assert [once("invoice-7", args, 3600) for args in (INVOICE, REWORDED, DEARER)] == [outcome, outcome, "asks a person"]
    assert sent == [(sent[0][0], INVOICE)] * len(script)


@pytest.mark.parametrize("operation_id", ["shipment-4812", "pickup:shipment-4812"])
def test_the_listing_of_the_intent_key_computes_the_key_that_is_shown_and_sent(operation_id, simulate, tmp_path):
    task = {"id": operation_id, "tool": "book_pickup", "args": {"parcels": 3, "address": "12 Dock Road"}}
    file = tmp_path / "task.json"
    file.write_text(json.dumps({"task": task}))
    chapters = retryscope("lesson", "new", "--full", "--scenario", file)["chapters"]
    (lines,) = (each["beats"][0]["code"]["lines"] for each in chapters if each["title"] == "What is an intent key?")
    names = {
        "canonical_json": lambda args: json.dumps(args, sort_keys=True, separators=(",", ":")),
        "sha256": lambda text: hashlib.sha256(text.encode()).hexdigest(),
        "escape": quote,
    }

    exec("\n".join(lines), names)  # noqa: S102 - this is the code under test
    key = names["intent_key"](task["id"], task["tool"], task["args"])

    assert lines[-1] == f"# {key}"
    assert simulate({"task": task, "strategy": "pinned-key", "fault": "none"})["attempts"][0]["key"] == key
