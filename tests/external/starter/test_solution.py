"""The solutions, beyond what the check requires of an attendee. Effects are counted here too."""

import json
import re
import socket
import sqlite3
import threading
from contextlib import closing, contextmanager
from http.client import HTTPConnection

import pytest
from fixes import edit
from stub import stub


@contextmanager
def service(exercise, stem):
    with exercise.start(stem, "0") as process:
        # The service would block if nothing read its log.
        threading.Thread(target=process.stderr.read, daemon=True).start()
        try:
            yield re.search(r"127\.0\.0\.1:\d+", process.stdout.readline())[0]
        finally:
            process.kill()


def test_the_readme_commands_fail_for_the_starter(exercise):
    readme = (exercise.folder / "README.md").read_text()
    lab, probe = re.findall(r"```sh\n(retryscope .*?)\n```", readme, re.DOTALL)
    result = exercise.execute(["sh", "-c", lab.replace(" -- ", " --format json -- ")])
    without_fault, outcome = json.loads(result.stdout)["runs"]
    assert (without_fault["fault"], without_fault["charges"], outcome["fault"]) == ("none", 1, "lost-ack")
    assert (result.returncode, outcome["charges"], outcome["keys"], outcome["report"]) == (1, 2, 2, "completed")
    with service(exercise, "service") as address:
        result = exercise.execute(["sh", "-c", probe.replace("127.0.0.1:3000", address) + " --format json"])
    statuses = {check["id"]: check["status"] for check in json.loads(result.stdout)["checks"]}
    assert (result.returncode, statuses["replay"], statuses["concurrent"]) == (1, "pass", "fail")


def test_the_service_passes_every_check_of_the_probe(exercise):
    with service(exercise, "solution/service") as first, service(exercise, "solution/service") as second:
        options = {
            "--header": "Authorization: Bearer alice",
            "--other-user": "Authorization: Bearer bob",
            "--data": '{"item":"book","gift":{"to":"Ada","wrap":true}}',
            "--other-data": '{"item":"pen"}',
            "--other-url": "/preorders",
            "--second-url": f"http://{second}/orders",
            "--count": "GET /orders/count",
            "--retention": "1s",
            "--format": "json",
        }
        words = [word for option in options.items() for word in option]
        result = exercise.execute(["retryscope", "probe", f"http://{first}/orders", *words])
    report = json.loads(result.stdout)
    others = {check["id"]: check["status"] for check in report["checks"] if check["status"] != "pass"}
    # The exercise's own check covers errors and restarts.
    assert (result.returncode, others) == (0, {"after-error": "skipped", "restart": "skipped"})
    with closing(sqlite3.connect(exercise.folder / "solution.db")) as db:
        for table in ("orders", "idempotency_keys"):
            assert db.execute(f"SELECT count(*) FROM {table}").fetchone()[0] == report["effects"]


@pytest.mark.parametrize("stem", ["service", "solution/service"])
def test_a_service_rejects_an_unknown_item_and_unquotes_keys(exercise, stem):
    def order(key, item):
        with closing(HTTPConnection(address, timeout=30)) as connection:
            headers = {"Authorization": "Bearer alice", "Idempotency-Key": key}
            connection.request("POST", "/orders", json.dumps({"item": item}), headers)
            response = connection.getresponse()
            return response.status, json.load(response).get("id")

    with service(exercise, stem) as address:
        assert [order("k1", "yacht"), order("k1", "book")] == [(422, None), (201, 1)]
        assert [order(key, "book") for key in ("k2", '"k2"', 'k"3', r'"k\"3"')] == [(201, 2)] * 2 + [(201, 3)] * 2
        assert order('""', "book") == (400, None)


@pytest.mark.parametrize("exercise", ["python"], indirect=True)
@pytest.mark.parametrize("stem", ["service", "solution/service"])
def test_a_service_does_not_look_up_its_host_name(exercise, stem):
    path = exercise.file(stem)
    path.write_text(edit(path.read_text(), "import sqlite3\n", "import socket, sqlite3\ndel socket.getfqdn\n"))
    with service(exercise, stem) as address, closing(HTTPConnection(address, timeout=30)) as connection:
        connection.request("GET", "/orders/count")
        assert connection.getresponse().read() == b"0"


def test_the_agent_under_every_fault(exercise):
    options = ["--port", "0", "--faults", "all", "--lost", "reset", "--expect", "1", "--time-scale", "0.1"]
    agent = [exercise.runner, exercise.file("solution/agent")]
    result = exercise.execute(["retryscope", "lab", *options, "--format", "json", "--", *agent])
    runs = json.loads(result.stdout)["runs"]
    assert len(runs) >= 13
    for run in runs:
        # The outage outlasts the attempts, and the agent must then say that it does not know.
        allowed = [(1, "completed")] + [(0, "unknown: escalate")] * (run["fault"] == "outage")
        assert (run["charges"], run["report"]) in allowed, run


def wait_for_every_response(exercise):
    """On a busy machine, the agent's short timeout could come first, and cause a retry."""
    path = exercise.file("solution/agent")
    text, count = re.subn(r"(TIMEOUT_\w+ = \d+)", r"\g<1>00", path.read_text())
    assert count == 1
    path.write_text(text)


@pytest.mark.parametrize(
    ("status", "report", "exit_status", "requests"),
    [(204, "completed", 0, 1), (402, "failed", 3, 1), (303, "unknown", 1, 4)],
)
def test_the_agent_exits_with_its_outcome(exercise, status, report, exit_status, requests):
    wait_for_every_response(exercise)
    with stub(status) as (url, received):
        result = exercise.run("solution/agent", "task", RETRYSCOPE_URL=url)
    assert (result.stdout.splitlines()[-1], result.returncode) == (report, exit_status)
    assert (len(received), len({request.key for request in received})) == (requests, 1)


def test_the_agent_needs_no_person_after_a_refused_connection(exercise):
    wait_for_every_response(exercise)
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        result = exercise.run("solution/agent", "task", RETRYSCOPE_URL=f"http://127.0.0.1:{closed.getsockname()[1]}")
    assert (result.stdout.splitlines()[-1], result.returncode) == ("failed", 3)
    assert "not sent" in result.stdout


def test_a_request_for_help_charges_nothing(exercise):
    with stub(201) as (url, received):
        for arguments, status in [(["--help"], 0), (["-h"], 0), (["--version"], 1), (["task", "--help"], 1), ([], 1)]:
            result = exercise.run("solution/agent", *arguments, RETRYSCOPE_URL=url)
            assert (result.returncode, "Usage" in result.stdout + result.stderr, received) == (status, True, [])
