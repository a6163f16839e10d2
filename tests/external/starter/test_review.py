"""A person takes the manual's steps for an unknown outcome, and a worker calls `once` at any moment in between.

By the service's own count, each invoice ends with one charge, or with none and an open ticket.
"""

import re
from dataclasses import dataclass, field, replace
from itertools import product

import pytest
from fixes import edit
from stub import stub

REQUEST_SECONDS = 90
SEARCH_LAG_SECONDS = 600
# This is longer than one wait.
PENDING_SECONDS = 1000

# The person does each of these things only if the manual says so.
WAIT_FOR_REQUEST = "for as long as a request can take"
WAIT_FOR_SEARCH = "plus the time that a new charge takes to appear in the service's search"
SEARCH_BY_CUSTOMER = "and by customer, amount and time"
COUNT_OWN_CHARGES = "Count only charges for this invoice."
WAIT_WHILE_PENDING = "If one is pending, wait and search again."
FIND_INVOICE = "If you cannot tell which invoice a charge is for, decide nothing until you know."
OPEN_TICKET = "Open a ticket, because workers will report the invoice as paid, and nothing will list it."
STOP_WORKERS = 'Resolve it as "completed", without `version`. That stops every worker, for good.'
CREATE_RECORD = (
    "If it has no record yet, first call `once` with the invoice's arguments, `key_lifetime_seconds=0`, `attempts=1`, "
    "and a `send` that only raises `NotSentError`."
)
WAIT_AND_SEARCH = "Wait and search, as above. Refund any second charge."
CLOSE_OR_PAY = "If a charge succeeded, close the ticket. Otherwise pay, and repeat the previous step."


@dataclass(frozen=True)
class Case:
    # When the person turns to paying by hand: "never", "at once" or "after failed".
    pays_by_hand: str = "never"
    # Whether each payment by hand succeeds. After the last one, the person has no card left to try.
    cards: tuple[bool, ...] = (True,)
    # Whether a colleague has already paid by hand, without telling the person.
    is_already_paid: bool = False
    names_invoice_by_hand: bool = True
    # Whether the customer has another order for the same amount, which was paid by hand.
    has_other_order: bool = False
    has_keys: bool = False
    does_first_request_charge: bool = False
    # The status of every later request, each of which charges.
    later_status: int = 201


@dataclass
class Charge:
    invoice: str
    key: str | None
    names_invoice: bool
    lands_at: int
    settles_at: int
    succeeds: bool = True
    is_refunded: bool = False


@dataclass
class Service:
    """Holds one customer's charges, which all have the same amount. Its clock moves only while the person waits."""

    case: Case
    invoice: str
    now: int = 0
    requests: int = 0
    charges: list[Charge] = field(default_factory=list)

    def respond(self, request):
        self.requests += 1
        is_first = self.requests == 1
        is_repeat = self.case.has_keys and any(charge.key == request.key for charge in self.charges)
        if not is_repeat and (self.case.does_first_request_charge or not is_first):
            lands_at = self.now + REQUEST_SECONDS
            self.charges.append(Charge(self.invoice, request.key, True, lands_at, lands_at))
        return 504 if is_first else self.case.later_status

    def pay_by_hand(self, invoice, succeeds=True):
        settles_at = self.now + PENDING_SECONDS
        self.charges.append(Charge(invoice, None, self.case.names_invoice_by_hand, self.now, settles_at, succeeds))

    def search(self):
        return [charge for charge in self.charges if charge.lands_at + SEARCH_LAG_SECONDS <= self.now]

    def count(self, invoice):
        return sum(each.invoice == invoice and each.succeeds and not each.is_refunded for each in self.charges)


class Conflict(Exception):
    pass


@dataclass
class Person:
    """Takes the printed steps in their order. Each step yields after every action, so that a worker can cut in."""

    manual: str
    process: object
    service: Service
    url: str
    has_open_ticket: bool = False

    def __post_init__(self):
        text = re.search(r"One person takes these steps\..*?\n\n```", self.manual, re.DOTALL)[0]
        self.text = " ".join(text.split())
        self.steps = re.findall(r"^\d\. \*\*(.+?)\*\*", text, re.MULTILINE)
        # TypeScript's manual has its own spelling of the options.
        text = text.replace("keyLifetimeMs: 0", "key_lifetime_seconds=0").replace("attempts: 1", "attempts=1")
        self.steps_by_hand = re.findall(r"^- (.*)", text.replace("\n  ", " "), re.MULTILINE)
        self.id, self.case = self.service.invoice, self.service.case
        self.cards = list(self.case.cards)

    def review(self):
        actions = {
            "List": self.list,
            "Wait": self.wait,
            "Search": self.search,
            "Decide": self.decide,
            'After "failed", call `once` again': self.charge_again,
        }
        assert set(self.steps) == set(actions)
        self.succeeded = []
        try:
            for name in self.steps:
                if self.turns_to_paying_by_hand(name):
                    yield from self.pay_by_hand()
                    return
                yield from actions[name]()
        except Conflict:
            yield from self.review()

    def turns_to_paying_by_hand(self, next_step):
        has_someone_paid = any(charge.key is None for charge in self.succeeded)
        has_decided_failed = next_step.startswith('After "failed"') and self.outcome == "failed"
        when = self.case.pays_by_hand
        return has_someone_paid or when == "at once" or (when == "after failed" and has_decided_failed)

    def resolve(self, outcome, **options):
        result = self.process.run(id=self.id, outcome=outcome, options=options)
        if "error" in result:
            assert result["error"].startswith("ConflictError"), result
            raise Conflict
        return result

    def list(self):
        self.listed = self.process.get(self.id)
        # Each language's manual spells this field in its own way.
        assert not self.listed[re.search("`(in_?flight)`", self.text, re.IGNORECASE)[1]]
        yield

    def wait(self):
        self.service.now += REQUEST_SECONDS if WAIT_FOR_REQUEST in self.text else 0
        self.service.now += SEARCH_LAG_SECONDS if WAIT_FOR_SEARCH in self.text else 0
        yield

    def is_counted(self, charge):
        is_identified = charge.key in self.listed["keys"] or charge.names_invoice
        if is_identified and charge.invoice == self.id:
            return True
        if SEARCH_BY_CUSTOMER not in self.text:
            return False
        if is_identified:
            return COUNT_OWN_CHARGES not in self.text
        # The person asks whoever made the charge, or else takes it for this invoice's.
        return charge.invoice == self.id or FIND_INVOICE not in self.text

    def search(self):
        found = [charge for charge in self.service.search() if self.is_counted(charge)]
        settled = [charge for charge in found if charge.settles_at <= self.service.now]
        self.succeeded = [charge for charge in settled if charge.succeeds and not charge.is_refunded]
        yield
        if settled != found and WAIT_WHILE_PENDING in self.text:
            yield from self.wait()
            yield from self.search()

    def refund(self):
        for charge in self.succeeded[1:]:
            charge.is_refunded = True

    def decide(self):
        self.outcome = "completed" if self.succeeded or self.listed["outcome"] == "completed" else "failed"
        self.resolve(self.outcome, version=self.listed["version"])
        self.refund()
        yield

    def charge_again(self):
        if self.outcome == "failed":
            self.process.once(self.id, self.url, self.case.has_keys)
            yield

    def pay_by_hand(self):
        actions = {
            OPEN_TICKET: self.open_ticket,
            f"{STOP_WORKERS} {CREATE_RECORD}": self.stop_workers,
            WAIT_AND_SEARCH: self.wait_and_search,
            CLOSE_OR_PAY: self.close_or_pay,
        }
        for step in self.steps_by_hand:
            yield from actions[step]()

    def open_ticket(self):
        self.has_open_ticket = True
        yield

    def stop_workers(self):
        if self.process.get(self.id) is None:
            yield
            self.process.once(self.id, "not sent", has_keys=False)
            yield
        self.listed = self.resolve("completed")
        yield

    def wait_and_search(self):
        yield from self.wait()
        yield from self.search()
        self.refund()

    def close_or_pay(self):
        while not self.succeeded and self.cards:
            self.service.pay_by_hand(self.id, self.cards.pop(0))
            yield
            yield from self.wait_and_search()
        if self.succeeded:
            self.has_open_ticket = False


@dataclass(frozen=True)
class Ending:
    charges: int
    has_open_ticket: bool = False
    needed_refund: bool = False


@pytest.fixture
def database(request, tmp_path):
    is_postgresql = getattr(request, "param", None) == "postgresql"
    return request.getfixturevalue("cluster").url if is_postgresql else tmp_path / "once.db"


@pytest.fixture
def endings(database, start_worker):
    """Returns how an invoice ends without a worker, and with a worker in each gap between two actions."""
    worker, process = (start_worker(database) for _ in range(2))
    services = {}

    def review(manual, case, worker_gap):
        id = f"invoice-{len(services)}"
        service = services[f"/{id}"] = Service(case, id)
        assert worker.once(id, url, case.has_keys)["outcome"] == "unknown"
        if case.has_other_order:
            service.pay_by_hand("other")
        if case.is_already_paid:
            service.pay_by_hand(id)

        person, gaps = Person(manual, process, service, url), 0
        # A charge after "failed" can end unknown too, and is then reviewed in its turn.
        while any(operation["id"] == id for operation in process.run()):
            for _ in person.review():
                if gaps == worker_gap:
                    worker.once(id, url, case.has_keys)
                gaps += 1

        assert worker.once(id, url, case.has_keys)["outcome"] == "completed"
        assert service.count("other") == case.has_other_order
        return Ending(service.count(id), person.has_open_ticket, any(each.is_refunded for each in service.charges)), gaps

    def each_gap(manual, case):
        undisturbed, gaps = review(manual, case, None)
        assert gaps >= 3
        return {undisturbed, *(review(manual, case, gap)[0] for gap in range(gaps))}

    with stub(lambda request: services[request.path].respond(request)) as (url, _):
        yield each_gap


def manual_of(exercise):
    return (exercise.folder / "solution/README.md").read_text()


def at_each_service(case):
    for has_keys, charges, status in product([False, True], [False, True], [201, 504]):
        yield replace(case, has_keys=has_keys, does_first_request_charge=charges, later_status=status)


on_both_databases = pytest.mark.parametrize("database", ["sqlite", "postgresql"], indirect=True)
CASES = {
    "review": Case(),
    "pays by hand": Case(pays_by_hand="at once"),
    "pays by hand after failed": Case(pays_by_hand="after failed"),
    "declined, then paid": Case(pays_by_hand="at once", cards=(False, True)),
    "pays without the invoice's ID": Case(pays_by_hand="at once", cards=(True, True), names_invoice_by_hand=False),
    "two orders": Case(has_other_order=True),
    "two orders without IDs": Case(pays_by_hand="after failed", has_other_order=True, names_invoice_by_hand=False),
}


@on_both_databases
@pytest.mark.parametrize("name", CASES)
def test_the_printed_review_makes_one_charge(exercise, endings, name):
    for case in at_each_service(CASES[name]):
        assert endings(manual_of(exercise), case) == {Ending(charges=1)}, case


@on_both_databases
def test_a_declined_payment_by_hand_leaves_the_ticket_open(exercise, endings):
    unpaid, paid = Ending(charges=0, has_open_ticket=True), Ending(charges=1)
    for case in at_each_service(Case(pays_by_hand="at once", cards=(False,))):
        # With keys, a worker can still charge before the person stops it.
        expected = {paid} if case.does_first_request_charge else {unpaid, paid} if case.has_keys else {unpaid}

        assert endings(manual_of(exercise), case) == expected, case


@on_both_databases
@pytest.mark.parametrize("has_keys", [False, True])
@pytest.mark.parametrize("status", [201, 504])
def test_paying_an_invoice_without_a_record_by_hand_makes_one_charge(exercise, database, start_worker, has_keys, status):
    worker, process = (start_worker(database) for _ in range(2))
    case = Case(has_keys=has_keys, later_status=status)
    # The person takes fewer actions than this, so the worker also comes after the last.
    for worker_gap in range(12):
        service = Service(case, f"invoice-{worker_gap}", requests=1)
        with stub(service.respond) as (url, _):
            for gap, _ in enumerate(Person(manual_of(exercise), process, service, url).pay_by_hand()):
                if gap == worker_gap:
                    worker.once(service.invoice, url, has_keys)

            assert worker.once(service.invoice, url, has_keys)["outcome"] == "completed"
        assert [charge.is_refunded for charge in service.charges] == [False], worker_gap


@on_both_databases
def test_an_earlier_payment_without_the_invoices_id_is_found_and_any_second_charge_is_refunded(exercise, endings):
    for case in at_each_service(Case(is_already_paid=True, names_invoice_by_hand=False)):
        results = endings(manual_of(exercise), case)

        assert {replace(ending, needed_refund=False) for ending in results} == {Ending(charges=1)}, case


@pytest.mark.parametrize(
    ("left_out", "case", "charges"),
    [
        (WAIT_FOR_SEARCH, Case(does_first_request_charge=True), 2),
        (WAIT_FOR_REQUEST, Case(does_first_request_charge=True), 2),
        (SEARCH_BY_CUSTOMER, Case(is_already_paid=True, names_invoice_by_hand=False), 2),
        (WAIT_WHILE_PENDING, Case(is_already_paid=True), 2),
        (COUNT_OWN_CHARGES, Case(has_other_order=True), 0),
        (FIND_INVOICE, Case(has_other_order=True, names_invoice_by_hand=False), 0),
        (f"- {OPEN_TICKET}", Case(pays_by_hand="at once", cards=(False,)), 0),
    ],
)
def test_a_review_without_one_of_its_sentences_charges_twice_or_loses_the_payment(exercise, endings, left_out, case, charges):
    manual = edit(re.sub(r"\n {3}(?=\S)", " ", manual_of(exercise)), left_out, "")

    assert Ending(charges) in endings(manual, case)
