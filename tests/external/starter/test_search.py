"""The exhaustive test of the rules passes, and it fails on the rules of fc4156b8 and without each guard.

It also passes if a later release makes some of the decisions.
"""

import pytest
import releases
from fixes import edit

SEARCH = {"python": "solution/test_rules", "typescript": "solution/rules.test"}
# For each guard, the edit that removes it from each language.
GUARDS = {
    "the version changes after 30 s": {
        "python": (".{len(in_flight)}", ""),
        "typescript": (".${inFlight.length}", ""),
    },
    "the version changes when an attempt begins or ends": {
        "python": ("{stored.revision}.{len", "{len"),
        "typescript": ("${revision}.${inFlight", "${inFlight"),
    },
    "failed is refused in flight": {
        "python": ("if stored.in_flight or event", "if event"),
        "typescript": ("(stored.inFlight || version", "(version"),
    },
    "no new key is sent in flight": {
        "python": ('"failed" and stored.in_flight', '"failed" and False'),
        "typescript": ('"failed" && before.inFlight', '"failed" && false'),
    },
    "other keys are kept": {
        "python": ("sorted({*stored.possible_effects, ", "sorted({"),
        "typescript": ("...Object.keys(possibleEffects), ", ""),
    },
    "a running request is in flight": {
        "python": ('if result == "running":', "if False:"),
        "typescript": ('if (result === "running") pending', "if (false) pending"),
    },
    "a final error is no rejection": {
        "python": ("is_rejected and response.final", "response.final"),
        "typescript": ("isRejected && final", "final"),
    },
    "only a final rejection settles other attempts": {
        "python": ("is_rejected and response.final", "is_rejected"),
        "typescript": ("isRejected && final", "isRejected"),
    },
}
# For each default of 0.1.13, the edit that brings it back, and a step on the way to the failure.
UNSAFE_DEFAULTS = {
    "a new key lasts 23 hours": {
        "python": ("raise _MissingLifetimeError\n", "lifetime = 23 * 3600\n"),
        "typescript": (
            "throw new MissingLifetimeError(call.id);",
            'return [beginAttempt({ ...stored, openedAt: nowMs }, 23 * 3_600_000, nowMs), "send"];',
        ),
        "step": "key 0 is sent without a lifetime",
    },
    "a key without a stored lifetime lasts 23 hours": {
        "python": ("lifetime = lifetime or 0", "lifetime = 23 * 3600 if lifetime is None else lifetime"),
        "typescript": ("knownLifetimeMs ?? 0", "knownLifetimeMs ?? 23 * 3_600_000"),
        "step": "the record loses its lifetime",
    },
    "failed needs no version": {
        "python": ("or event.version != stored.version", "or event.version not in (None, stored.version)"),
        "typescript": ("|| version !== stored.version", "|| (version ?? stored.version) !== stored.version"),
        "step": "the person decides failed",
    },
}
# What the search needs in order to run on fc4156b8, whose records have no version.
ADAPTERS = {
    "python": """
@dataclass
class Response(Response):
    final: bool = False
    running: bool = False

@dataclass
class Operation(Operation):
    version: str = ""
    other_keys: tuple = ()
    keys: tuple = ()
    decisions: tuple = ()
    pending: tuple = ()
    possible_effects: tuple = ()

observe = lambda stored, now: stored
for event in (Start, Resolve):
    event.__new__ = lambda cls, *fields: tuple.__new__(cls, fields[: len(cls._fields)])
""",
    "typescript": """
export const observe = (stored: Operation) => stored;
export function decide(stored, event, nowMs) {
  const { operation, action } = decideWithoutVersions(stored, event, nowMs);
  return { operation: { ...operation, pending: [], possibleEffects: {} }, action };
}
""",
}
# Hands each event of some kinds to an earlier release, whose `send` sets no mark. Only some attempts end there, and
# none that gets a running response: fcd44bd1 cannot hear one, with or without today's workers beside it. An event
# that lacks a lifetime or a version stays with today's rules, because the earlier defaults were unsafe on their own.
MIXED_DECIDE = {
    "python": """
import earlier
decide_today = decide

def decide(stored, event, now):
    kind = type(event).__name__
    is_todays = kind == "Finish" and (event.sent.revision % 2 or getattr(event.result, "running", False))
    is_todays |= kind == "Start" and event.call.key_lifetime_seconds is None
    is_todays |= kind == "Resolve" and event.version is None
    if is_todays or kind.lower() not in KINDS:
        return decide_today(stored, event, now)
    if kind == "Finish" and isinstance(event.result, Response):
        event = event._replace(result=earlier.Response(event.result.status))
    return earlier.decide(stored, getattr(earlier, kind)(*event), now)

earlier.Operation, earlier.ConflictError, earlier.NotSentError = Operation, ConflictError, NotSentError
""",
    "typescript": """
import * as earlier from "./earlier.ts";

export function decide(stored, event, nowMs) {
  const needsDefault = (event.kind === "resolve" ? event.version : event.call.keyLifetimeMs) === undefined;
  if (needsDefault || !KINDS.includes(event.kind) || event.sent?.revision % 2 || event.response?.running) {
    return decideToday(stored, event, nowMs);
  }
  try {
    const { operation, action } = earlier.decide(stored, event, nowMs);
    return { operation: { ...emptyHistory(), ...operation }, action };
  } catch (error) {
    throw error instanceof earlier.ConflictError ? new ConflictError() : error;
  }
}
""",
}


def first_failure(exercise):
    """Runs the search until one of its tests fails, and returns the message."""
    flags = ["--failfast"] if exercise.language == "python" else []
    with exercise.start(SEARCH[exercise.language], *flags) as process:
        lines = process.stderr if exercise.language == "python" else process.stdout
        message = next((line for line in lines if ", after: key 0 is sent" in line), "")
        process.kill()
    return message


def search_two_attempts(exercise):
    search = exercise.file(SEARCH[exercise.language])
    text = edit(search.read_text(), "ATTEMPTS = 3", "ATTEMPTS = 2")
    # The searches now visit about a tenth as many worlds.
    parameter = "worlds_min=" if exercise.language == "python" else "worldsMin = "
    search.write_text(edit(edit(text, parameter + "1000", parameter + "100"), "400", "40"))


def test_the_search_passes(exercise):
    with exercise.start(SEARCH[exercise.language]) as process:
        output = process.communicate()
    assert process.returncode == 0, output


def test_the_search_fails_on_the_rules_of_fc4156b8(exercise):
    exercise.use_release("fc4156b8")
    path = exercise.file("solution/once")
    text = path.read_text().replace("export function decide(", "function decideWithoutVersions(")
    path.write_text(text + ADAPTERS[exercise.language])
    assert "the person decides failed" in first_failure(exercise)


@pytest.mark.parametrize("guard", GUARDS)
def test_the_search_fails_without_a_guard(exercise, guard):
    path = exercise.file("solution/once")
    path.write_text(edit(path.read_text(), *GUARDS[guard][exercise.language]))
    search_two_attempts(exercise)  # Each guard is needed even then, and the search is much faster.
    failure = first_failure(exercise)
    assert "the person decides" in failure or "a false failed" in failure


@pytest.mark.parametrize("default", UNSAFE_DEFAULTS)
def test_the_search_fails_with_an_unsafe_default(exercise, default):
    path = exercise.file("solution/once")
    path.write_text(edit(path.read_text(), *UNSAFE_DEFAULTS[default][exercise.language]))
    search_two_attempts(exercise)
    assert UNSAFE_DEFAULTS[default]["step"] in first_failure(exercise)


@pytest.mark.parametrize("kinds", [["start", "resolve"], ["finish"]], ids="+".join)
@pytest.mark.parametrize("release", releases.SHARING)
def test_the_search_passes_beside_an_earlier_release(exercise, release, kinds):
    path = exercise.file("solution/once")
    text = path.read_text().replace("export function decide(", "function decideToday(")
    exercise.use_release(release)
    path.rename(exercise.file("solution/earlier"))
    path.write_text(text + MIXED_DECIDE[exercise.language].replace("KINDS", str(kinds)))
    search_two_attempts(exercise)
    result = exercise.run(SEARCH[exercise.language])
    assert result.returncode == 0, result.stdout + result.stderr
