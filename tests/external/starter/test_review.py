"""A person who takes the manual's steps for an unknown outcome ends with one charge, whenever a worker calls `once`."""

import re
from dataclasses import dataclass, field
from itertools import product

import pytest
from fixes import edit
from stub import stub

REQUEST_SECONDS = 90
SEARCH_LAG_SECONDS = 600
WAIT_FOR_REQUEST = "for as long as a request can take"
WAIT_FOR_SEARCH = "plus the time that a new charge takes to appear in the service's search"


@dataclass
class Service:
    """Charges one invoice. Its clock moves only while the person waits."""

    has_keys: bool
    does_first_request_charge: bool
    # The status of every later request, each of which charges.
    later_status: int
    now: int = 0
    requests: int = 0
    # The key of each charge, and the time at which it lands.
    charges: list[tuple[str | None, int]] = field(default_factory=list)

    def respond(self, request):
        self.requests += 1
        is_first = self.requests == 1
        is_repeat = self.has_keys and any(key == request.key for key, _ in self.charges)
        if not is_repeat and (self.does_first_request_charge or not is_first):
            self.charges.append((request.key, self.now + REQUEST_SECONDS))
        return 504 if is_first else self.later_status

    def pay_by_hand(self):
        self.charges.append((None, self.now))

    def search(self):
        return any(landed + SEARCH_LAG_SECONDS <= self.now for _, landed in self.charges)


class Conflict(Exception):
    pass


@dataclass
class Person:
    """Takes the printed steps in their order. Each step yields after every action, so that a worker can cut in."""

    manual: str
    process: object
    service: Service
    id: str
    url: str
    pays_by_hand: bool

    def __post_init__(self):
        self.steps = dict(re.findall(r"^\d\. \*\*(.+?)\*\*(.*(?:\n   .*)*)", self.manual, re.M))
        self.steps = {name: " ".join(text.split()) for name, text in self.steps.items()}

    def review(self):
        actions = {
            "List": self.list,
            "Wait": self.wait,
            "Search": self.search,
            "Decide": self.decide,
            'After "failed", call `once` again': self.charge_again,
            "To pay by hand instead,": self.pay_by_hand,
        }
        assert set(self.steps) == set(actions)
        try:
            for name in self.steps:
                yield from actions[name]()
        except Conflict:
            yield from self.review()

    def printed_field(self, step, pattern):
        """The name of a field, as this language's manual spells it."""
        return re.search(f"`({pattern})`", self.steps[step], re.I)[1]

    def resolve(self, outcome):
        result = self.process.run(id=self.id, outcome=outcome, options={"version": self.listed["version"]})
        if "error" in result:
            assert result["error"].startswith("ConflictError"), result
            raise Conflict
        return result

    def list(self):
        self.listed = self.process.get(self.id)
        assert not self.listed[self.printed_field("List", "in_?flight")]
        yield

    def wait(self):
        self.service.now += REQUEST_SECONDS if WAIT_FOR_REQUEST in self.steps["Wait"] else 0
        self.service.now += SEARCH_LAG_SECONDS if WAIT_FOR_SEARCH in self.steps["Wait"] else 0
        yield

    def search(self):
        self.has_found_charge = self.service.search()
        yield

    def decide(self):
        self.resolve("completed" if self.has_found_charge else "failed")
        yield

    def charge_again(self):
        if not self.has_found_charge and not self.pays_by_hand:
            self.process.once(self.id, self.url, self.service.has_keys)
            yield

    def pay_by_hand(self):
        if self.has_found_charge or not self.pays_by_hand:
            return
        assert 'first resolve it as "completed"' in self.steps["To pay by hand instead,"]
        result = self.resolve("completed")
        yield
        if result[self.printed_field("To pay by hand instead,", "open_?attempts")]:
            yield from self.wait()
            yield from self.search()
        if not self.has_found_charge:
            self.service.pay_by_hand()
            yield


@pytest.fixture
def charges_after_reviews(exercise, start_worker, tmp_path):
    """Returns the number of charges without a worker, and then with a worker in each gap between two actions."""
    worker, process = (start_worker(tmp_path / "once.db") for _ in range(2))
    services = {}

    def review(manual, pays_by_hand, service, worker_gap):
        id = f"invoice-{len(services)}"
        services[f"/{id}"] = service
        assert worker.once(id, url, service.has_keys)["outcome"] == "unknown"

        gaps = 0
        # A charge after "failed" can end unknown too, and is then reviewed in its turn.
        while any(operation["id"] == id for operation in process.run()):
            for _ in Person(manual, process, service, id, url, pays_by_hand).review():
                if gaps == worker_gap:
                    worker.once(id, url, service.has_keys)
                gaps += 1

        assert worker.once(id, url, service.has_keys)["outcome"] == "completed"
        return len(service.charges), gaps

    def each_gap(manual, pays_by_hand, **service):
        undisturbed, gaps = review(manual, pays_by_hand, Service(**service), None)
        assert gaps >= 4
        return [undisturbed, *(review(manual, pays_by_hand, Service(**service), gap)[0] for gap in range(gaps))]

    with stub(lambda request: services[request.path].respond(request)) as (url, _):
        yield each_gap


def manual_of(exercise):
    return (exercise.folder / "solution/README.md").read_text()


@pytest.mark.parametrize(
    ("was_charged", "pays_by_hand"),
    [(True, False), (True, True), (False, False), (False, True)],
    ids=["charged", "charged, would pay by hand", "not charged", "not charged, pays by hand"],
)
def test_the_printed_review_ends_with_one_charge(exercise, charges_after_reviews, was_charged, pays_by_hand):
    for has_keys, later_status in product([False, True], [201, 504]):
        service = {"has_keys": has_keys, "does_first_request_charge": was_charged, "later_status": later_status}

        charges = charges_after_reviews(manual_of(exercise), pays_by_hand, **service)

        assert set(charges) == {1}, (service, charges)


@pytest.mark.parametrize("left_out", [WAIT_FOR_SEARCH, WAIT_FOR_REQUEST])
def test_a_review_without_one_of_the_waits_charges_twice(exercise, charges_after_reviews, left_out):
    manual = edit(manual_of(exercise), left_out, "")
    for pays_by_hand in (False, True):
        charges = charges_after_reviews(manual, pays_by_hand, has_keys=False, does_first_request_charge=True, later_status=201)

        assert set(charges) == {2}
