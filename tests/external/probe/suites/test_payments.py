"""An unsafe and a safe client. Each runs several times, so that parallel workers interleave them."""

from contextlib import suppress
from urllib.request import Request, urlopen

import pytest

pytestmark = pytest.mark.parametrize("customer", ["ann", "bob"])


def pay(url: str, customer: str, headers: dict[str, str]) -> None:
    request = Request(f"{url}/charges", f'{{"customer": "{customer}", "amountCents": 4900}}'.encode(), headers)
    for _ in range(5):
        with suppress(OSError), urlopen(request, timeout=1):
            return
    raise TimeoutError("no attempt succeeded")


def test_without_key(lab: str, customer: str) -> None:
    pay(lab, customer, {})


def test_with_key(lab: str, customer: str) -> None:
    pay(lab, customer, {"Idempotency-Key": f"order-{customer}"})
