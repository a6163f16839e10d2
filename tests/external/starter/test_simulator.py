"""The simulator and `once` follow the same rules: generated runs are replayed through the real `decide`."""

import collections
import json
import random
import subprocess
import sys
import types
from pathlib import Path

import pytest

SOURCE = (Path(__file__).parents[3] / "assets/once/python/once.py").read_text()
RUNS = 10_000
RUNS_PER_COMMAND = 500
CONTRACTS = ["keyed", "keyed", {"keys": "ignored"}, {"retention": "20s"}, {"processing": "5s"}, {"processing": "45s"}]
WORDS = ["model-rewords", "error-after-effect", "rejected", "no-responses", "slow-service", "second-operation"]
ACTIONS = {"sends": "send", "waits": "wait", "answers": "replay", "blocks": "escalate", "refuses": "conflict"}


def load(source):
    module = sys.modules["simulated_once"] = types.ModuleType("simulated_once")
    module.__file__ = "once.py"
    exec(compile(source, "once.py", "exec"), module.__dict__)  # noqa: S102 - this is the code under test
    return module


def seconds(rng, most):
    return f"{rng.randint(1, most)}s"


def call_fault(rng, call):
    return {"call": call} | rng.choice(
        [
            {"request": "lose"},
            {"response": "lose"},
            {"request": "refuse"},
            {"response": "reset"},
            {"request": {"delay": seconds(rng, 100)}},
            {"response": {"delay": seconds(rng, 45)}},
            {"service": {"rate-limited": {"retryAfter": seconds(rng, 20)}}},
            {"request": {"copies": 2, "apart": "1s"}},
        ]
    )


def scenario(rng):
    """The timeout is the default of 30 s, which is also how long `once` counts an attempt as in flight."""
    strategy = {
        "key": "pinned",
        "keyLifetime": rng.choice(["0s", "5s", "11s", "12s", "20s", "40s", "70s", "23h", "23h"]),
        "maxAttempts": rng.randint(1, 4),
        "onRefused": rng.choice(["fail", "retry"]),
        "onExhausted": rng.choice(["fail", "escalate"]),
    }
    if rng.random() < 0.75:
        strategy["material"] = ["customer", "amountCents"]
    timed = [
        {"agent-restarts": {"at": seconds(rng, 40), "resumeAfter": seconds(rng, 35)}},
        {"second-worker": {"startsAt": seconds(rng, 40)}},
        {"turn-repeats": {"at": seconds(rng, 130)}},
        {"person-decides": {"after": seconds(rng, rng.choice([20, 100]))}},
    ]
    what_if = [entry for entry in timed if rng.random() < 0.45] + [word for word in WORDS if rng.random() < 0.15]
    fault = [call_fault(rng, call) for call in range(1, 5) if rng.random() < 0.4]
    if rng.random() < 0.15:
        fault.append({"down": {"from": "0s", "until": seconds(rng, 20), "sees": rng.choice(["unavailable", "nothing"])}})
    return {"strategy": strategy, "fault": fault, "contract": rng.choice(CONTRACTS), "whatIf": what_if}


@pytest.fixture(scope="module")
def runs(tmp_path_factory):
    """Each generated scenario, with the simulator's result."""
    rng = random.Random(1)
    folder = tmp_path_factory.mktemp("runs")
    pairs = []
    for _ in range(RUNS // RUNS_PER_COMMAND):
        files = {f"{number}.json": scenario(rng) for number in range(RUNS_PER_COMMAND)}
        for name, content in files.items():
            (folder / name).write_text(json.dumps(content))
        command = ["retryscope", "check", "--format", "json", *files]
        checked = subprocess.run(command, cwd=folder, capture_output=True, text=True, timeout=120, check=False)
        assert checked.returncode in (0, 1), checked.stderr
        for content, line in zip(files.values(), checked.stdout.splitlines(), strict=True):
            result = json.loads(line)
            pairs.append((content, [agent["task"] for agent in result["agents"]], result["harnessSteps"]))
    return pairs


class Replay:
    """Gives the steps of one run to `decide`. It keeps what `once` keeps: the records, and the state of each call."""

    def __init__(self, once, strategy, operations):
        self.once = once
        self.operations = operations
        self.material = strategy.get("material")
        self.lifetime = {"s": 1, "h": 3600}[strategy["keyLifetime"][-1]] * int(strategy["keyLifetime"][:-1])
        self.records = {}
        self.args = {}
        self.calls = {}
        self.sent = {}
        self.keys = {}
        self.keys_made = 0
        self.listed = {}

    def agrees_with(self, step):
        agent, kind = step["agent"], step["kind"]
        if kind == "called":
            self.args[agent] = step["args"]
        elif kind in ("restarts", "repeats-turn", "runs-again"):
            self.calls.pop(agent, None)
        elif kind == "person-waits":
            record = self.records[self.operations[agent - 1]]
            self.listed[record.id] = self.once.observe(record, step["atMs"] / 1000).version
        elif kind == "person-decides":
            return self.resolve(step)
        elif kind == "stores":
            return self.finish(step)
        elif kind != "saves":
            return self.start(step)
        return True

    def call(self, agent):
        operation = self.operations[agent - 1]
        return self.once.Call(operation, self.args[agent], self.material, self.lifetime, self.once.REJECTIONS)

    def decide_start(self, agent, now):
        call = self.call(agent)
        known_key, called_at = self.calls.get(agent, ("", None))
        self.keys_made += 1
        start = self.once.Start(call, known_key, f"key-{self.keys_made}", called_at)
        try:
            return self.once.decide(self.records.get(call.id), start, now)
        except self.once.ConflictError:
            return self.records[call.id], "conflict"

    def start(self, step):
        agent, now = step["agent"], step["atMs"] / 1000
        record, action = self.decide_start(agent, now)
        self.records[record.id] = record
        known_key, called_at = self.calls.get(agent, ("", now))
        self.calls[agent] = (known_key if record.state == "failed" else record.key, called_at)

        if action != ACTIONS[step["kind"]]:
            return False
        if action == "send":
            self.sent[agent] = record
            # The two sides make different keys, but must reuse and replace them alike.
            is_same_key = self.keys.setdefault(step["key"], record.key) == record.key
            is_same_key &= self.keys.setdefault(record.key, step["key"]) == step["key"]
            return is_same_key and record.args == step["args"]
        if action == "wait":
            until = step["untilMs"] / 1000
            return self.decide_start(agent, until - 0.001)[1] == "wait" != self.decide_start(agent, until)[1]
        return action != "replay" or record.state == step["state"]

    def resolve(self, step):
        operation = self.operations[step["agent"] - 1]
        decision = self.once.Resolve(operation, None, step["outcome"], "", self.listed[operation])
        try:
            self.records[operation], _ = self.once.decide(self.records[operation], decision, step["atMs"] / 1000)
        except self.once.ConflictError:
            return not step["accepted"]
        return step["accepted"]

    def finish(self, step):
        agent = step["agent"]
        if "status" in step:
            result = self.once.Response(step["status"])
        else:
            result = self.once.NotSentError() if step.get("notSent") else TimeoutError()
        call = self.call(agent)
        finish = self.once.Finish(call, self.sent[agent], result, "")
        self.records[call.id], _ = self.once.decide(self.records[call.id], finish, step["atMs"] / 1000)
        return self.records[call.id].state == step["state"]


def first_difference(once, runs):
    for content, operations, steps in runs:
        replay = Replay(once, content["strategy"], operations)
        for step in steps:
            if not replay.agrees_with(step):
                return f"{step} in {json.dumps(content)}"
    return None


# Each changes one rule of `once`, which the replay must notice.
CHANGES = {
    "S2, after a rejection": ("return stored.key != event.known_key", "return False"),
    "S2, with other arguments": ('return stored.state == "ready" and bool(', "return False and bool("),
    "S3": ("if changed := _changed_arguments(stored, call):", "if changed := []:"),
    "S4": ('if stored.state in ("completed", "failed"):', 'if stored.state == "failed":'),
    "S5": ("replace(stored, opened_at=now)", "stored"),
    "S6": ("if not key_seconds_left > 0 or", "if not key_seconds_left >= 0 or"),
    "S6, the wait": ('"wait" if stored.in_flight else "escalate"', '"escalate"'),
    "S7": ("WAIT_MAX_SECONDS = 10", "WAIT_MAX_SECONDS = 11"),
    "S7, the last second": ("< key_seconds_left - 1:", "< key_seconds_left:"),
    "in flight": ("IN_FLIGHT_MAX_SECONDS = 30", "IN_FLIGHT_MAX_SECONDS = 31"),
    "F1": ('if stored.state == "completed":  # F1', "if False:"),
    "F5": ("if stored.pending or stored.possible_effects:", "if stored.pending:"),
    "F6": ('"ready" if is_temporary else "failed"', '"failed"'),
    "R2": ('else stored.enter("completed", event.note)', "else stored"),
    "R4, in flight": ("stored.in_flight or event.version != stored.version", "event.version != stored.version"),
    "R4, another version": ("stored.in_flight or event.version != stored.version", "stored.in_flight"),
    "R5": ('.enter("failed", event.note)', '.enter("unknown", event.note)'),
    "rejections": ("REJECTIONS = (400, 401, 402,", "REJECTIONS = (400, 401,"),
}


def test_the_simulator_decides_as_once_does_and_any_changed_rule_is_noticed(runs):
    """This is one test, so that a parallel run generates the runs only once."""
    kinds = collections.Counter(step["kind"] for _, _, steps in runs for step in steps)
    assert len(runs) == RUNS and all(kinds[kind] >= 100 for kind in [*ACTIONS, "stores", "restarts", "repeats-turn"])
    decisions = [step for _, _, steps in runs for step in steps if step["kind"] == "person-decides"]
    results = collections.Counter((step["outcome"], step["accepted"]) for step in decisions)
    assert all(results[result] >= 10 for result in [("completed", True), ("failed", True), ("failed", False)]), results
    assert first_difference(load(SOURCE), runs) is None

    for rule, (old, new) in CHANGES.items():
        assert SOURCE.count(old) == 1, f"once.py no longer has the text of {rule}"
        assert first_difference(load(SOURCE.replace(old, new)), runs), f"a change of {rule} is not noticed"
