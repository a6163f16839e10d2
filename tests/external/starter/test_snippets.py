"""The code that people copy from the READMEs, the guide and the header of `once` runs, and is safe."""

import json
import re
import socket
import textwrap
from pathlib import Path

import pytest
from fixes import edit
from stub import stub

DOCS = Path(__file__).parents[3] / "docs"
# The names that the snippets leave to the reader's application.
APPLICATION = {
    "python": """
import os, types
URL = os.environ.get("URL") or os.environ["RETRYSCOPE_URL"] + "/charges"
DATABASE = os.path.abspath("once.db")
DATABASE_URL = os.environ.get("DATABASE_URL")
invoice = types.SimpleNamespace(id=1042, customer="acme", amount_cents=4900)
text_from_the_model = "Invoice 1042"
""",
    "typescript": """
const API_URL = process.env.URL ?? `${process.env.RETRYSCOPE_URL}/charges`;
const DATABASE = `${process.cwd()}/once.db`;
const DATABASE_URL = process.env.DATABASE_URL;
const invoice = { id: 1042, customer: "acme", amountCents: 4900 };
const textFromTheModel = "Invoice 1042";
""",
}
PRINT_OUTCOME = {"python": "print(operation.outcome)", "typescript": "console.log(operation.outcome);"}


def snippets(path):
    return re.findall(r"^```(?:python|ts)\n(.*?)^```", path.read_text(), re.MULTILINE | re.DOTALL)


def set_up(call):
    """The part of a snippet before it calls `once`."""
    return call[: re.search(r"^(const )?operation =", call, re.MULTILINE).start()]


def install_as_package(exercise):
    """The guides import the package, which is the same file under another name."""
    (exercise.folder / "solution/retryscope_once").mkdir()
    exercise.file("solution/once").rename(exercise.file("solution/retryscope_once/__init__"))


def execute(exercise, url, *parts, folder="solution", **variables):
    path = exercise.file("solution/snippet")
    path.write_text("\n".join([APPLICATION[exercise.language], *parts]))
    variables = {"URL": url, "RETRYSCOPE_URL": url} | variables
    return exercise.execute_with_packages([exercise.runner, path], folder, **variables)


def run(exercise, url, *parts, **variables):
    result = execute(exercise, url, *parts, **variables)
    assert result.returncode == 0, result.stderr
    return result.stdout.rstrip().rpartition("\n")[2]


def run_pay(exercise, url, folder="solution"):
    """Returns the outcome of the guide's `pay.py`, which must stop if and only if that is unknown."""
    result = execute(exercise, url, snippets(DOCS / "guides/use-once.md")[0], "print('went on')", folder=folder)
    outcome, *rest = result.stdout.splitlines()
    assert (result.returncode, rest) == ((1, []) if outcome == "unknown" else (0, ["went on"])), result.stderr
    return outcome


@pytest.mark.parametrize(("status", "outcome", "attempts"), [(201, "completed", 1), (301, "unknown", 4)])
def test_a_call_of_once(exercise, status, outcome, attempts):
    call = snippets(exercise.folder / "solution/README.md")[0]
    assert "timeout" in call
    with stub(status) as (url, requests):
        assert run(exercise, url, call, PRINT_OUTCOME[exercise.language]) == outcome
    assert requests[0].key and requests == requests[:1] * attempts
    assert requests[0].key in requests[0].body.values()
    assert requests[0].body["invoice"] == 1042


@pytest.mark.parametrize("exercise", ["python"], indirect=True)
@pytest.mark.parametrize(("status", "outcome", "attempts"), [(201, "completed", 1), (301, "unknown", 4)])
def test_the_guide_keeps_its_key_in_a_second_run_from_another_folder(exercise, status, outcome, attempts):
    install_as_package(exercise)
    with stub(status) as (url, requests):
        assert (run_pay(exercise, url), len(requests)) == (outcome, attempts)
        assert run_pay(exercise, url, folder="recipes") == outcome
    assert requests[0].key and all(request == requests[0] for request in requests)
    assert requests[0].body["invoice"] == 1042


@pytest.mark.parametrize("exercise", ["python"], indirect=True)
@pytest.mark.parametrize(("headers", "outcome"), [({"Idempotent-Replayed": "true"}, "failed"), ({}, "unknown")])
def test_the_guide_needs_no_person_for_a_refused_connection_or_a_stored_decline(exercise, headers, outcome):
    install_as_package(exercise)
    with socket.socket() as not_listening:
        not_listening.bind(("127.0.0.1", 0))
        assert run_pay(exercise, f"http://127.0.0.1:{not_listening.getsockname()[1]}") == "failed"
    with stub(None, 402, headers=headers) as (url, requests):
        assert (run_pay(exercise, url), len(requests)) == (outcome, 2)


@pytest.mark.parametrize("exercise", ["python"], indirect=True)
@pytest.mark.parametrize(
    ("script", "outcome"),
    [
        ([{"resultCode": "Authorised"}], "completed"),
        ([{"resultCode": "Refused"}], "failed"),
        ([{"resultCode": "Pending"}], "unknown"),
        ([204], "unknown"),
        ([422], "unknown"),
        ([None, {"resultCode": "Refused"}], "unknown"),
    ],
)
def test_the_guide_reads_a_decline_that_comes_with_200(exercise, script, outcome):
    first_call, _, call = snippets(DOCS / "guides/use-once.md")
    install_as_package(exercise)
    with stub(*script) as (url, requests):
        assert run(exercise, url, set_up(first_call), call, PRINT_OUTCOME["python"]) == outcome
    assert len({request.key for request in requests}) == 1


@pytest.mark.parametrize("exercise", ["python"], indirect=True)
@pytest.mark.parametrize("variant", ["first", "declines with 200"])
def test_a_review_finds_the_guides_charge_at_a_service_that_stores_no_header(exercise, variant):
    call, _, other_send = snippets(DOCS / "guides/use-once.md")
    if variant != "first":
        call = set_up(call) + other_send
    pay = [edit(call, "23 * 3600", "0").split('if operation.outcome == "unknown"')[0], PRINT_OUTCOME["python"]]
    review = edit(snippets(DOCS / "guides/operate-once.md")[2], "review.db", "once.db")
    install_as_package(exercise)

    def charge_and_lose_the_response(request):
        with (exercise.folder / "solution/charges.txt").open("a") as charges:
            print(request.body, file=charges)

    with stub(charge_and_lose_the_response) as (url, requests):
        assert run(exercise, url, *pay) == "unknown"
        assert run(exercise, url, review) == "The customer has paid."
        assert run(exercise, url, *pay) == "completed"
    assert len(requests) == 1


def test_the_header_of_once(exercise):
    call = snippets(exercise.folder / "solution/README.md")[0]
    header = re.findall(r"^(?://)?( {3,}.*\n)", exercise.file("solution/once").read_text().split("\nimport ")[0], re.MULTILINE)
    call = set_up(call) + textwrap.dedent("".join(header))
    with stub(500) as (url, requests):
        assert run(exercise, url, call, PRINT_OUTCOME[exercise.language]) == "unknown"
    assert len(requests) == 4


def test_a_call_with_a_pool_and_the_decision_of_a_person(exercise, cluster):
    call, with_pool, listing, decision = snippets(exercise.folder / "solution/README.md")
    pay = [set_up(call), with_pool, PRINT_OUTCOME[exercise.language]]
    variable = {"python": "listed_version", "typescript": "const listedVersion"}[exercise.language]
    with stub(500, 500, 500, 500, 201) as (url, requests):
        assert run(exercise, url, *pay, DATABASE_URL=cluster.url) == "unknown"
        id, version, state, _age, _, key, *_ = run(exercise, url, listing, DATABASE_URL=cluster.url).split()
        assert (id, state, key) == ("charge:1042", "unknown", requests[0].key)
        run(exercise, url, f"{variable} = '{version}'", decision, DATABASE_URL=cluster.url)
        assert run(exercise, url, *pay, DATABASE_URL=cluster.url) == "completed"
    assert (cluster.query("SELECT id, state FROM once_operations"), len(requests)) == ([("charge:1042", "completed")], 5)


@pytest.mark.parametrize("exercise", ["python"], indirect=True)
def test_the_guide_to_operations(exercise, cluster):
    _, alert, _, prune = snippets(DOCS / "guides/operate-once.md")
    alert = "import sys; sys.argv.append('15')\n" + edit(alert, 'Path.home() / "review.db"', "DATABASE_URL")
    install_as_package(exercise)
    history = """
from retryscope_once import Response, once
DATABASE, archived_ids = DATABASE_URL, ["paid", "open", "never sent"]
for id, status in [("paid", 201), ("recent", 201), ("open", 500)]:
    once(id, {}, lambda *_: Response(status), attempts=1, key_lifetime_seconds=3600, database=DATABASE)
"""
    an_hour_later = "import time; later = time.time() + 3600; time.time = lambda: later"
    cluster.query("CREATE ROLE app LOGIN")
    for page in (exercise.folder / "solution/README.md", DOCS / "guides/operate-once.md"):
        cluster.query(re.search(r"```sql\n([^`]*GRANT [^`]*)```", page.read_text())[1])
    variables = {"DATABASE_URL": cluster.url.replace("test@", "app@")}
    assert run(exercise, "unused", history, alert, **variables) == ""
    assert execute(exercise, "unused", history, an_hour_later, alert, **variables).stdout.startswith("open ")
    run(exercise, "unused", history, prune, **variables)
    assert cluster.query("SELECT id FROM once_operations ORDER BY id") == [("open",), ("recent",)]


def test_a_fixed_operation_id_in_the_lab(exercise):
    def charges(*parts):
        path = exercise.file("solution/snippet")
        path.write_text("\n".join([APPLICATION[exercise.language], *parts]))
        options = ["--port", "0", "--faults", "none,lost-ack", "--lost", "reset", "--expect", "1", "--format", "json"]
        result = exercise.execute_with_packages(["retryscope", "lab", *options, "--", exercise.runner, path], "solution")
        return result.returncode == 0, [run["charges"] for run in json.loads(result.stdout)["runs"]]

    call = snippets(exercise.folder / "solution/README.md")[0]
    [id_per_run] = snippets(exercise.folder / "recipes/README.md")
    name, fixed_id = re.match(r"(?:const )?(\w+) = (\S+)", id_per_run).groups()
    assert charges(call) == (False, [1, 0])
    assert charges(id_per_run, edit(call, fixed_id, name)) == (True, [1, 1])


def test_no_snippet_is_left_out(exercise):
    """`.ci/tutorial` runs the snippets that a guide tells its reader to save. The tests above run the others."""
    pages = [*sorted(exercise.folder.rglob("README.md")), *sorted(DOCS.glob("guides/*-once.md")), DOCS / "tutorial.md"]
    assert [len(snippets(page)) for page in pages if snippets(page)] == [1, 4, 4, 3, 1]
    if exercise.language == "python":
        assert snippets(DOCS / "tutorial.md")[0] in exercise.file("agent").read_text()
