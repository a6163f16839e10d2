"""The exhaustive test of the rules passes, and it fails on the rules of fc4156b8 and without each guard."""

import pytest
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
        "python": ("(stored.in_flight or event", "(event"),
        "typescript": ("(stored.inFlight || version", "(version"),
    },
    "no new key is sent in flight": {
        "python": ('"failed" and stored.in_flight', '"failed" and False'),
        "typescript": ('"failed" && before.inFlight', '"failed" && false'),
    },
    "other keys are kept": {
        "python": ("other_keys=sorted({*stored.possible_effects, ", "other_keys=sorted({"),
        "typescript": ("...Object.keys(possibleEffects), ", ""),
    },
}
# What the search needs in order to run on fc4156b8, whose records have no version.
ADAPTERS = {
    "python": """
Operation.version, Operation.other_keys = "", []
observe = lambda stored, now: stored
for event in (Start, Resolve):
    event.__new__ = lambda cls, *fields: tuple.__new__(cls, fields[: len(cls._fields)])
""",
    "typescript": "export const observe = (stored: Operation) => stored;\n",
}


def first_failure(exercise):
    """Runs the search until one of its tests fails, and returns the message."""
    flags = ["--failfast"] if exercise.language == "python" else []
    with exercise.start(SEARCH[exercise.language], *flags) as process:
        lines = process.stderr if exercise.language == "python" else process.stdout
        message = next((line for line in lines if ", after: key 0 is sent" in line), "")
        process.kill()
    return message


def test_the_search_passes(exercise):
    with exercise.start(SEARCH[exercise.language]) as process:
        output = process.communicate()
    assert process.returncode == 0, output


def test_the_search_fails_on_the_rules_of_fc4156b8(exercise):
    exercise.use_release("fc4156b8")
    path = exercise.file("solution/once")
    path.write_text(path.read_text() + ADAPTERS[exercise.language])
    assert "the person decides failed" in first_failure(exercise)


@pytest.mark.parametrize("guard", GUARDS)
def test_the_search_fails_without_a_guard(exercise, guard):
    path = exercise.file("solution/once")
    path.write_text(edit(path.read_text(), *GUARDS[guard][exercise.language]))
    # Each guard is needed even for two attempts, which is much faster to search.
    search = exercise.file(SEARCH[exercise.language])
    search.write_text(edit(edit(search.read_text(), "ATTEMPTS = 3", "ATTEMPTS = 2"), "1000)", "100)"))
    assert "the person decides" in first_failure(exercise)
