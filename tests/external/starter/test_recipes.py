"""Each recipe runs in its real framework, with a scripted model, against the lab.

A driver reads one job per line: the model's tool calls, the amount of invoice 1042, a person's decision to record
first, and whether to resume an interrupted run. It prints "done" if the model reached the end of its script, the
operation's ID and key if a person must decide, or "conflict".
"""

import json
import os
import shutil
import subprocess
import sys
import time
from pathlib import Path
from urllib.request import ProxyHandler, build_opener

import pytest
from fixes import edit

# Each recipe, and the edit that restores its framework's default for a tool's exception.
RECIPES = [
    ("python", "with_openai_agents", ("failure_error_function=None", "")),
    ("python", "with_langgraph", None),
    ("typescript", "openai-agents", ("errorFunction: null,", "")),
    ("typescript", "langgraph", ("handleToolErrors: false", "")),
    ("typescript", "vercel-ai", (", ({ steps }) => toolError(steps) !== undefined", "")),
]
PAY = [["1042", "Invoice 1042"]]
PAY_AGAIN = [["1042", "Retry: payment for #1042"]]


class Bench:
    """A lab and a driver."""

    def __init__(self, exercise, recipe):
        self.folder = exercise.folder / "recipes"
        name = {"python": "recipe_driver.py", "typescript": "recipe-driver.ts"}[exercise.language]
        driver = shutil.copy(Path(__file__).parent / exercise.language / name, self.folder)
        # LangGraph needs a newer Python than the exercise does.
        self.command = [sys.executable if exercise.language == "python" else "node", driver, recipe]
        (self.folder / "node_modules").symlink_to(os.environ["NODE_MODULES"])
        self.log = self.folder / "lab.log"
        with self.log.open("w") as log:
            self.lab = subprocess.Popen(["retryscope", "lab", "--port", "0", "--format", "json"], stdout=log)
        while "\n" not in self.log.read_text() and self.lab.poll() is None:
            time.sleep(0.05)
        self.url = json.loads(self.log.read_text())["serves"]
        self.driver = None

    def control(self, route, body=None):
        with build_opener(ProxyHandler({})).open(f"{self.url}/{route}", body and json.dumps(body).encode()) as response:
            return json.load(response)

    def reset(self, *faults):
        (self.folder / "once-recipes.db").unlink(missing_ok=True)
        self.control("retryscope/reset", {"fault": [{"call": n, **fault} for n, fault in enumerate(faults, 1)]})

    def counts(self):
        result = self.control("retryscope/result")
        return {name: result[name] for name in ("keys", "charges")}

    def requests(self):
        """On a slow machine, a timeout can add or remove a request, so tests compare this only with a bound."""
        return self.control("retryscope/result")["attempts"]

    def submit(self, calls, amount_cents=4900, decision=None, resume=False):
        if not self.driver:
            pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "text": True}
            environment = os.environ | {"RETRYSCOPE_URL": self.url, "HOME": str(self.folder)}
            self.driver = subprocess.Popen(self.command, env=environment, **pipes)
        job = {"calls": calls, "amountCents": amount_cents, "decision": decision, "resume": resume}
        print(json.dumps(job), file=self.driver.stdin, flush=True)

    def run(self, calls, **options):
        self.submit(calls, **options)
        return json.loads(self.driver.stdout.readline())

    def kill_driver(self):
        if self.driver:
            self.driver.kill()
            self.driver.communicate()
        self.driver = None


@pytest.fixture
def bench(exercise, recipe):
    bench = Bench(exercise, recipe)
    yield bench
    bench.kill_driver()
    bench.lab.kill()
    bench.lab.wait()


def reworded_retry(bench):
    bench.reset({"response": "reset"})
    assert bench.run(PAY + PAY_AGAIN) == "done"
    assert bench.counts() == {"keys": 1, "charges": 1}


def two_equal_invoices_and_an_invented_one(bench):
    bench.reset()
    assert bench.run([["1042", "Invoice"], ["1043", "Invoice"], ["1042-retry", "Invoice"]]) == "done"
    assert bench.counts() == {"keys": 2, "charges": 2}


def outage_after_the_charge(bench):
    bench.reset({"response": "reset"}, *[{"service": "unavailable"}] * 20)
    request = bench.run(PAY + PAY_AGAIN)
    # The model's retry would have made further requests.
    assert bench.requests() <= 4
    assert bench.counts() == {"keys": 1, "charges": 1}
    assert request == {"id": "charge:1042", "key": bench.control("charges")["charges"][0]["idempotencyKey"]}
    assert bench.run(PAY_AGAIN, decision="completed", resume=True) == "done"
    assert bench.requests() <= 4


def outage_before_the_charge(bench):
    bench.reset(*[{"service": "unavailable"}] * 8)
    request = bench.run(PAY + PAY_AGAIN)
    assert request["id"] == "charge:1042"
    # Continuing without a decision asks again.
    assert bench.run(PAY_AGAIN, resume=True) == request
    assert bench.counts() == {"keys": 1, "charges": 0}
    assert bench.run(PAY_AGAIN, decision="failed", resume=True) == "done"
    assert bench.counts() == {"keys": 2, "charges": 1}


def restart(bench):
    bench.reset({"response": "lose"})
    bench.submit(PAY)
    while not bench.control("charges")["count"] and bench.driver.poll() is None:
        time.sleep(0.02)
    bench.kill_driver()
    assert bench.run(PAY_AGAIN) == "done"
    assert bench.requests() >= 2
    assert bench.counts() == {"keys": 1, "charges": 1}


@pytest.mark.parametrize(("exercise", "recipe", "default"), RECIPES, indirect=["exercise"])
def test_recipe(exercise, recipe, default, bench):
    # The scenarios share a driver, because a framework takes seconds to import.
    reworded_retry(bench)
    two_equal_invoices_and_an_invented_one(bench)
    outage_after_the_charge(bench)
    outage_before_the_charge(bench)
    restart(bench)

    if recipe == "vercel-ai":
        assert bench.run([["1042", None], *PAY]) == "done", "the model may correct a malformed call"

    # An exception stops the run, but by default it would go to the model, which continues.
    assert bench.run(PAY, amount_cents=990000) == "conflict"
    if default:
        bench.kill_driver()
        path = exercise.file(f"recipes/{recipe}")
        path.write_text(edit(path.read_text(), *default))
        assert bench.run(PAY, amount_cents=990000) == "done"
    assert bench.counts()["charges"] == 1
