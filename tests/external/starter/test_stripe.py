"""The payment recipe runs with Stripe's SDK and PostgreSQL, against the lab's mock and against a stub."""

import json
import re
import shlex
import socket

import pytest
from fixes import edit
from stub import stub

PAYMENT = {"python": "recipes/stripe_payment", "typescript": "recipes/stripe-payment"}
PAID = {"object": "payment_intent", "id": "pi_1", "status": "succeeded"}


class Shop:
    def __init__(self, exercise, cluster):
        self.exercise, self.cluster = exercise, cluster
        readme = (exercise.folder / "recipes/README.md").read_text().split("## A payment")[1].split("\n## ")[0]
        self.lab_command, self.list_command, self.decide_command = map(shlex.split, re.findall(r"```sh\n(.*)\n", readme))

    def execute(self, command, **variables):
        variables |= {"DATABASE_URL": self.cluster.url, "STRIPE_API_KEY": "sk_test_lab"}
        return self.exercise.execute_with_packages(command, "recipes", **variables)

    def pay(self, url):
        command = [self.exercise.runner, self.exercise.file(PAYMENT[self.exercise.language]), "1042"]
        result = self.execute(command, STRIPE_API_BASE=url)
        assert result.stdout, result.stderr
        assert "JSON cannot hold" not in result.stderr
        outcome = result.stdout.splitlines()[-1]
        assert result.returncode == (outcome != "completed")
        return outcome

    def lab(self, faults=None):
        """Runs the README's command, with other faults if given. Returns the exit status and the runs."""
        command = [*self.lab_command[:2], "--format", "json", *self.lab_command[2:]]
        if faults:
            command[command.index("--faults") + 1] = faults
        result = self.execute(command)
        return result.returncode, [(run["charges"], run["report"]) for run in json.loads(result.stdout)["runs"]]

    def list(self):
        result = self.execute(self.list_command)
        assert result.returncode == 0, result.stderr
        return result.stdout

    def decide(self, listing, outcome):
        *command, _, _, note = self.decide_command
        return self.execute([*command, re.search(r"version (\S+)", listing)[1], outcome, note])


@pytest.fixture
def shop(exercise, cluster):
    return Shop(exercise, cluster)


def test_the_command_in_the_readme(shop):
    assert shop.lab() == (0, [(1, "completed")] * 4)
    assert shop.list() == ""


def test_a_stored_500_needs_a_person(shop):
    assert shop.lab("none,error-after")[1] == [(1, "completed"), (1, "unknown: escalate")]
    assert shop.list().count("look up") == 1


def test_a_declined_card_needs_no_person(shop, exercise):
    path = exercise.file(PAYMENT[exercise.language])
    path.write_text(edit(path.read_text(), "pm_card_visa", "pm_card_visa_chargeDeclined"))
    assert {charges for charges, _ in shop.lab("none,lost-ack")[1]} == {0}
    rows = shop.cluster.query("SELECT state, record::json #>> '{response,body,code}' FROM once_operations")
    assert set(rows) == {("failed", "card_declined")}


def test_a_refused_connection_needs_no_person(shop):
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        assert shop.pay(f"http://127.0.0.1:{closed.getsockname()[1]}") == "failed"
    assert shop.cluster.query("SELECT state FROM once_operations") == [("ready",)]


@pytest.mark.parametrize("answer", [PAID | {"status": "requires_action"}, {}, 204, 302, None])
def test_only_a_paid_intent_is_completed(shop, answer):
    with stub(answer) as (url, requests):
        assert shop.pay(url) == "unknown"
    # The SDK neither retried nor followed the redirect.
    assert requests == requests[:1] * 4
    assert requests[0].body["metadata[once_key]"] == requests[0].key
    assert requests[0].body["error_on_requires_action"].lower() == "true"


def test_a_retry_after_the_listing_cannot_lead_to_a_second_key(shop):
    with stub(*[None] * 8, PAID) as (url, requests):
        assert shop.pay(url) == "unknown"
        listing = shop.list()
        assert re.match(r"charge:1042  version \S+  unknown  first sent \d min ago\n", listing)
        assert requests[0].key in listing

        assert shop.pay(url) == "unknown"
        refused = shop.decide(listing, "failed")
        assert (refused.returncode, "has changed since it was listed" in refused.stderr) == (1, True)
        assert len({each.key for each in requests}) == 1

        assert shop.decide(shop.list(), "failed").stdout == "charge:1042 is failed\n"
        assert [shop.pay(url), shop.pay(url), shop.list()] == ["completed", "completed", ""]
    assert (len(requests), len({each.key for each in requests})) == (9, 2)


def test_a_restart_of_the_database_during_the_request(shop):
    def restart(_):
        shop.cluster.kill()
        shop.cluster.start()
        return PAID

    with stub(restart, PAID) as (url, requests):
        assert shop.pay(url) == "completed"
    assert len({each.key for each in requests}) == 1


def test_the_readme_tells_a_database_outage_from_a_running_payment(exercise, start_worker, cluster):
    def kill(_):
        cluster.kill()
        return 200

    worker = start_worker(cluster.url)
    with stub(409, kill) as (url, _):
        results = [worker.once("a", url, running=True), worker.once("b", url)]
    signs = [(each["outcome"], each["response"]["status"] == 200, bool(each["response"].get("running"))) for each in results]
    assert signs == [("unknown", False, True), ("unknown", True, False)]
    rows = re.findall(r"^\| `unknown`, and (.*?) \|", (exercise.folder / "recipes/README.md").read_text(), re.MULTILINE)
    assert [re.search(r"`response\.(\w+)`", row)[1] for row in rows] == ["status", "running"]


def test_a_review_of_the_wrong_database_is_no_all_clear(shop):
    assert "has no table" in shop.execute(shop.list_command).stderr
    assert shop.decide("version 1", "failed").returncode == 1
    assert shop.cluster.query("SELECT to_regclass('once_operations')") == [(None,)]
