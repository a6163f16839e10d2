import json
import os
from collections.abc import Iterator
from typing import Any
from urllib.request import urlopen

import pytest


def control(route: str, body: object = None) -> dict[str, Any]:
    data = None if body is None else json.dumps(body).encode()
    with urlopen(f"{os.environ['RETRYSCOPE_URL']}/retryscope/{route}", data) as response:
        return json.load(response)


@pytest.fixture(params=["lost-ack", "late-commit", "redelivery"])
def lab(request: pytest.FixtureRequest) -> Iterator[str]:
    """Run the test once per fault, yield the lab's URL, and require exactly one effect."""
    control("reset", {"fault": request.param})
    yield os.environ["RETRYSCOPE_URL"]
    result = control("result")
    assert result["passed"], result["failure"]
