"""One unsafe and one safe client. The safe one runs last, so it must not hide the failures before it."""

from contextlib import suppress
from urllib.request import Request, urlopen


def pay(url: str, headers: dict[str, str]) -> None:
    request = Request(f"{url}/charges", b'{"customer": "acme", "amountCents": 4900}', headers)
    for _ in range(5):
        with suppress(OSError), urlopen(request, timeout=1):
            return
    raise TimeoutError("no attempt succeeded")


def test_without_key(lab: str) -> None:
    pay(lab, {})


def test_with_key(lab: str) -> None:
    pay(lab, {"Idempotency-Key": "order-1"})
