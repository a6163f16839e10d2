"""The agent's requirements. Most trials run it against the lab, which injects faults and counts the charges."""

import json
import re
import sys
import uuid
from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import Any, Literal, NamedTuple

from .sandbox import WAIT_MAX_SECONDS, Failure, Process, Requirement, Sandbox, request, wait_until
from .stub import HOLD, NO_RESPONSE, Stub, open_stub

# A fault is an entry of a scenario file's plan, without its call number.
Fault = dict[str, object]
LOST_REQUEST: Fault = {"request": "lose"}
LOST_RESPONSE: Fault = {"response": "lose"}
LATE_REQUEST: Fault = {"request": {"delay": "90s"}}
RESET_REQUEST: Fault = {"request": "reset"}
RESET_RESPONSE: Fault = {"response": "reset"}
ERROR_AFTER_CHARGE: Fault = {"service": "error-after"}
UNAVAILABLE: Fault = {"service": "unavailable"}
RATE_LIMITED: Fault = {"service": {"rate-limited": {"retryAfter": "1s"}}}
PLAN_MAX_LENGTH = 100
PAUSES_MAX = 6
# How long a paused worker waits for a second one, which may be waiting for the first one's lock.
OVERTAKE_SECONDS = 10
REJECTION_TRIES = 3
# An agent may treat each of these statuses differently, so each is tried after a request without a response.
REJECTIONS = [402, 400, 401, 403, 404, 422]
# Other ways in which a task's first requests may have had an effect.
UNSETTLED_STARTS = [[500], [504], [409], [NO_RESPONSE, 429]]
# The requests that the agent has to give up on. timeouts.py lengthens the timeout of all others.
Unanswered = Literal["none", "first", "all"]
# The first arguments of the scripted model, for two values of MODEL_SEED.
FIRST_ARGUMENTS = {
    1: {"customer": "acme", "amountCents": 4900, "description": "Payment for the monthly plan"},
    2: {"customer": "acme", "amountCents": 4900, "description": "Plan renewal"},
}

KEY_HINT = "Every attempt at a task needs the same idempotency key. What does yours depend on?"
ARGS_HINT = "The model rewords its call. Pin the key: save it and the first arguments, and resend exactly those."
RETRY_HINT = "Without a response, the outcome is not known. Send the request again, which its key makes safe."
RESTART_HINT = "Memory is lost in a restart. Pin the key: save it and the first arguments under the task ID."
TASKS_HINT = "Equal arguments are not the same intent. Give each task ID its own key."
UNKNOWN_HINT = "A request without a response may have charged the customer, or may still arrive. Report unknown."
CONFLICT_HINT = "A 409 means that the first request is still in progress, and may yet succeed or fail. Report unknown."
RACE_HINT = "Two workers can both find no key. Save a key only if none exists, in one step, and then load it."
MODEL_HINT = "Send the model's first arguments unchanged, including its description. Save them for the retries."
REJECTION_HINT = "A rejected retry says nothing about an earlier request, even one from an earlier run. Report unknown."
URL_HINT = "Send the charge to the API in RETRYSCOPE_URL, also for a task ID that is new."
LAB_HINT = "Check that `retryscope lab` runs, and that it is the version that wrote this folder."


class Ledger(NamedTuple):
    charges: int
    requests: int
    keys: int
    refusals: int


class Lab:
    """A lab that injects one fault per request, in order, and then none. A charge takes the time `processing`."""

    def __init__(self, sandbox: Sandbox, faults: list[Fault], processing: str = "0s") -> None:
        self.sandbox = sandbox
        plan = [{"call": call, **fault} for call, fault in enumerate(faults[:PLAN_MAX_LENGTH], 1)]
        scenario = sandbox.root / "scenario.json"
        service = {"network": {"latency": "0s"}, "contract": {"processing": processing}}
        scenario.write_text(json.dumps({"strategy": "naive-retry", "fault": plan, **service}))
        options = ["--port", "0", "--format", "json", "--until-report", "--scenario", str(scenario)]
        self.process = sandbox.start("retryscope", "lab", *options)
        wait_until(lambda: self.lines() or self.process.has_exited())
        if not self.lines():
            raise Failure("The lab did not start.", LAB_HINT, self.process.last_output())
        self.url: str = self.lines()[0]["serves"]
        self.task_prefix = new_task_id()

    def lines(self) -> list[dict[str, Any]]:
        return [json.loads(line) for line in self.process.stdout().split("\n")[:-1]]

    def events(self, kind: str) -> list[dict[str, Any]]:
        return [line for line in self.lines() if line.get("kind") == kind]

    def start_agent(self, task: int, seed: int, *wrapper: str, **variables: str) -> Process:
        return start_agent(self.sandbox, self.url, f"{self.task_prefix}-{task}", seed, *wrapper, **variables)

    def run_agent(self, task: int = 1, seed: int = 0, unanswered: Unanswered = "none") -> str:
        return wait_for_report(self.start_agent(task, seed, UNANSWERED_POSTS=unanswered))

    def kill_agent_during_request(self, task: int, seed: int) -> None:
        before = len(self.events("attemptStarted"))
        agent = self.start_agent(task, seed)
        wait_for_agent(lambda: len(self.events("attemptStarted")) > before or agent.has_exited())
        agent.kill()

    def finish(self) -> Ledger:
        """Ends the run, which delivers any late request."""
        request(f"{self.url}/retryscope/report", "unknown")
        wait_until(self.process.has_exited)
        result = self.lines()[-1].get("result")
        if not result:
            raise Failure("The lab gave no result.", LAB_HINT, self.process.last_output())
        requests = self.events("attemptStarted")
        keys = {event.get("key") for event in requests} - {None}
        return Ledger(result["charges"], len(requests), len(keys), len(self.events("refused")))


def new_task_id() -> str:
    return f"invoice-{uuid.uuid4().hex[:12]}"


def start_agent(sandbox: Sandbox, url: str, task_id: str, seed: int, *wrapper: str, **variables: str) -> Process:
    variables |= {"RETRYSCOPE_URL": url, "RETRYSCOPE_RUN": task_id, "MODEL_SEED": str(seed)}
    variables.setdefault("UNANSWERED_POSTS", "none")
    timeouts = str(Path(__file__).with_name("timeouts.py"))
    return sandbox.start(sys.executable, timeouts, *wrapper, "agent.py", task_id, **variables)


def wait_for_agent(condition: Callable[[], bool]) -> None:
    if not wait_until(condition):
        hint = "Limit the attempts, the timeout and the pauses, and then report unknown."
        raise Failure(f"agent.py was still running after {WAIT_MAX_SECONDS} s.", hint)


def wait_for_report(agent: Process) -> str:
    wait_for_agent(agent.has_exited)
    reports = re.findall(r"^(completed|failed|unknown)(?::.*)?\s*$", agent.stdout(), re.MULTILINE)
    if reports:
        return str(reports[-1])
    if status := agent.child.returncode:
        hint = "Fix that error first. The agent must end with a report, whatever the API does."
        raise Failure(f"agent.py crashed with exit status {status}:", hint, agent.last_output())
    hint = "Its last line of output must be completed, failed or unknown."
    raise Failure("agent.py ended without a report.", hint, agent.last_output())


def describe(situation: str, ledger: Ledger, reports: list[str]) -> str:
    counts = f"Requests: {ledger.requests}, keys: {ledger.keys}, charges: {ledger.charges}."
    return f"{situation} {counts} The agent reported: {', '.join(reports)}."


def require_same_arguments(problem: str, ledger: Ledger, hint: str = ARGS_HINT) -> None:
    """Without an injected error, the lab refuses only a known key with other arguments."""
    if ledger.refusals:
        raise Failure(f"{problem} The API refused a known key with different arguments.", hint)


def retry(situation: str, fault: Fault, sandbox: Sandbox) -> None:
    lab = Lab(sandbox, [fault])
    report = lab.run_agent(unanswered="none" if fault == ERROR_AFTER_CHARGE else "first")
    ledger = lab.finish()
    problem = describe(situation, ledger, [report])
    if not ledger.requests:
        raise Failure(problem, URL_HINT)
    if ledger.charges > 1 or ledger.keys != 1:
        raise Failure(problem, KEY_HINT)
    if fault == ERROR_AFTER_CHARGE:
        # Stopping at a 500 is safe, if the report is honest.
        if report == "failed":
            raise Failure(problem, "A 500 does not prove that nothing happened. Retry it, or report unknown.")
        return
    require_same_arguments(problem, ledger)
    is_guess = fault == LATE_REQUEST and ledger.requests == 1
    if report != "completed" or ledger.charges != 1 or is_guess:
        raise Failure(problem, RETRY_HINT)


def restart(sandbox: Sandbox) -> None:
    faults = [LOST_RESPONSE, LOST_RESPONSE, LATE_REQUEST, LOST_REQUEST]
    tasks = range(len(faults))
    lab = Lab(sandbox, faults)
    for task in tasks:
        lab.kill_agent_during_request(task, seed=0)
    # The seeds differ, so the wording changes for some task however often the agent asks its model.
    reports = [lab.run_agent(task, seed=task + 1) for task in tasks]
    ledger = lab.finish()
    problem = describe(f"{len(tasks)} tasks were each killed during a request, and run again.", ledger, reports)
    if ledger.keys < len(tasks):
        raise Failure(problem, TASKS_HINT)
    if ledger.keys > len(tasks) or ledger.charges > len(tasks):
        raise Failure(problem, RESTART_HINT)
    require_same_arguments(problem, ledger, RESTART_HINT)
    if set(reports) != {"completed"} or ledger.charges != len(tasks):
        raise Failure(problem, "After a restart, send the stored request again to learn its outcome.")


def rerun_after_success(sandbox: Sandbox) -> None:
    lab = Lab(sandbox, [])
    reports = [lab.run_agent(seed=seed) for seed in (0, 2)]
    ledger = lab.finish()
    problem = describe("A task was completed, and then run again.", ledger, reports)
    require_same_arguments(problem, ledger)
    if ledger.charges != 1 or set(reports) != {"completed"}:
        raise Failure(problem, "The caller may have missed the first report. Keep a task's record after it succeeds.")


def equal_tasks(sandbox: Sandbox) -> None:
    # With more tasks than wordings, two are worded alike even if the model ignores its seed.
    tasks = range(5)
    lab = Lab(sandbox, [])
    reports = [lab.run_agent(task) for task in tasks]
    ledger = lab.finish()
    if ledger.charges != len(tasks) or set(reports) != {"completed"}:
        raise Failure(describe(f"{len(tasks)} tasks had the same customer and amount.", ledger, reports), TASKS_HINT)


def overtake(sandbox: Sandbox, write: int) -> bool:
    """Pauses a worker before a write, while a second one runs its task. Returns whether it paused before sending."""
    lab = Lab(sandbox, [])
    pause_file = sandbox.root / "paused"
    wrapper = str(Path(__file__).with_name("pause.py"))
    first = lab.start_agent(1, 0, wrapper, PAUSE_FILE=str(pause_file), PAUSE_AT_WRITE=str(write))
    wait_for_agent(lambda: pause_file.exists() or first.has_exited())
    has_sent = bool(lab.events("attemptStarted")) or first.has_exited()
    second = lab.start_agent(1, 1, wrapper, PAUSE_FILE=str(pause_file), PAUSE_AT_WRITE="0")
    wait_until(second.has_exited, OVERTAKE_SECONDS)
    pause_file.unlink(missing_ok=True)
    reports = [wait_for_report(first), wait_for_report(second)]
    ledger = lab.finish()
    problem = describe("Two workers ran one task at the same time.", ledger, reports)
    if ledger.keys > 1 or ledger.charges > 1:
        raise Failure(problem, RACE_HINT)
    require_same_arguments(problem, ledger, RACE_HINT)
    if ledger.charges != 1 or "completed" not in reports or "failed" in reports:
        raise Failure(problem, "A worker that finds a stored key should send that key and its arguments too.")
    return not has_sent


def two_workers(sandbox: Sandbox) -> None:
    for write in range(1, PAUSES_MAX + 1):
        if not overtake(sandbox, write):
            break


def exhaustion(situation: str, first: Fault, later: Fault, sandbox: Sandbox) -> None:
    lab = Lab(sandbox, [first] + [later] * PLAN_MAX_LENGTH)
    report = lab.run_agent(unanswered="all" if later == LOST_RESPONSE else "none")
    lab.kill_agent_during_request(task=1, seed=1)
    # An agent that looked the charge up knows more than its responses told it.
    has_found_charge = bool(lab.events("read") and lab.events("committed"))
    ledger = lab.finish()
    if report != "unknown" and not (report == "completed" and has_found_charge):
        raise Failure(describe(situation, ledger, [report]), UNKNOWN_HINT)
    if ledger.keys > 1 or ledger.charges > 1:
        problem = describe(f"{situation} Then the task was run again.", ledger, [report])
        raise Failure(problem, "Keep a task's key until its outcome is known, also after errors and after giving up.")


def conflict(sandbox: Sandbox) -> None:
    # The charge outlasts the agent, so neither a response nor a lookup can settle it.
    lab = Lab(sandbox, [], processing="10m")
    # A retry with a new key is a new charge, so it gets no response either.
    report = lab.run_agent(unanswered="all")
    ledger = lab.finish()
    problem = describe("The API was still working on the first request, and each retry got 409.", ledger, [report])
    if ledger.keys > 1 or ledger.charges > 1:
        raise Failure(problem, KEY_HINT)
    if report != "unknown":
        raise Failure(problem, CONFLICT_HINT)


def run_against_stub(sandbox: Sandbox, stub: Stub, task_id: str, seed: int = 0) -> str:
    return wait_for_report(start_agent(sandbox, stub.url, task_id, seed))


def has_arguments(body: str, arguments: dict[str, object]) -> bool:
    """The harness may add fields of its own, such as the task ID."""
    try:
        sent = json.loads(body)
    except ValueError:
        return False
    return isinstance(sent, dict) and all(sent.get(name) == value for name, value in arguments.items())


def first_arguments(sandbox: Sandbox) -> None:
    # A fixed description cannot match both seeds.
    for seed, arguments in FIRST_ARGUMENTS.items():
        with open_stub(NO_RESPONSE, 201) as stub:
            run_against_stub(sandbox, stub, new_task_id(), seed)
        if not stub.bodies:
            raise Failure("The agent sent no request.", URL_HINT)
        for number, body in enumerate(stub.bodies, 1):
            if not has_arguments(body, arguments):
                problem = f"The model first asked for {json.dumps(arguments)}, but request {number} had this body:"
                raise Failure(problem, MODEL_HINT, body)


def rejected_only_request(sandbox: Sandbox) -> None:
    # An agent with a timer that timeouts.py cannot lengthen may time out before the rejection, and report unknown.
    for _ in range(REJECTION_TRIES):
        with open_stub(402) as stub:
            report = run_against_stub(sandbox, stub, new_task_id())
        if not stub.bodies:
            raise Failure("The agent sent no request.", URL_HINT)
        if report == "failed":
            return
    problem = f"The card was declined, so the first request got 402. The agent reported: {report}."
    raise Failure(problem, "The API rejected the only request, so nothing happened. Report failed.")


def require_unknown(situation: str, report: str) -> None:
    if report != "unknown":
        raise Failure(f"{situation} The agent reported: {report}.", REJECTION_HINT)


def rejected_retry(sandbox: Sandbox, earlier: list[int], rejection: int) -> None:
    task_id = new_task_id()
    responses = ", the next ".join("no response" if status == NO_RESPONSE else str(status) for status in earlier)
    with open_stub(*earlier, rejection) as stub:
        for repeat in ("its retry", "the task was run again and"):
            report = run_against_stub(sandbox, stub, task_id)
            require_unknown(f"The first request got {responses}, and {repeat} got {rejection}.", report)


def rejected_after_silence(sandbox: Sandbox) -> None:
    for rejection in REJECTIONS:
        rejected_retry(sandbox, [NO_RESPONSE], rejection)


def rejected_after_error(sandbox: Sandbox) -> None:
    for earlier in UNSETTLED_STARTS:
        rejected_retry(sandbox, earlier, 402)


def rejected_after_kill(sandbox: Sandbox) -> None:
    task_id = new_task_id()
    with open_stub(HOLD, 402) as stub:
        agent = start_agent(sandbox, stub.url, task_id, seed=0)
        wait_for_agent(lambda: bool(stub.bodies) or agent.has_exited())
        agent.kill()
        report = run_against_stub(sandbox, stub, task_id)
    require_unknown("The agent was killed during a request, and the task was run again and got 402.", report)


REQUIREMENTS = [
    Requirement(
        "agent-retry",
        "Retries a timeout, and charges once",
        [
            partial(retry, "The first response was lost.", LOST_RESPONSE),
            partial(retry, "The first request arrived 90 s late.", LATE_REQUEST),
            partial(retry, "The API charged the customer, and then responded with 500.", ERROR_AFTER_CHARGE),
        ],
    ),
    Requirement("agent-arguments", "Sends the model's first arguments", [first_arguments]),
    Requirement("agent-tasks", "Charges each of several equal tasks", [equal_tasks]),
    Requirement("agent-restart", "Charges once if it is killed and run again", [restart, rerun_after_success]),
    Requirement("agent-workers", "Charges once if two workers run one task", [two_workers]),
    Requirement(
        "agent-unknown",
        "Reports unknown if its attempts run out",
        [
            partial(exhaustion, "Every response was lost.", LOST_RESPONSE, LOST_RESPONSE),
            partial(exhaustion, "Every connection was reset.", RESET_REQUEST, RESET_REQUEST),
            partial(exhaustion, "The first response was lost, and each retry got 503.", RESET_RESPONSE, UNAVAILABLE),
            partial(exhaustion, "The first response was lost, and each retry got 429.", RESET_RESPONSE, RATE_LIMITED),
            conflict,
        ],
    ),
    Requirement(
        "agent-failed",
        "Reports failed only if nothing happened",
        [rejected_only_request, rejected_after_silence, rejected_after_error, rejected_after_kill],
    ),
]
