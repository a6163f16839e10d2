import json
import subprocess
import warnings
from collections.abc import Iterator
from threading import Thread
from typing import Any
from urllib.request import urlopen

import pytest

LAB = ["retryscope", "lab", "--port", "0", "--format", "json"]


@pytest.fixture(scope="session")
def lab_url() -> Iterator[str]:
    """Start a lab. Under pytest-xdist, each worker has its own session, and so its own lab."""
    process = subprocess.Popen(LAB, stdout=subprocess.PIPE)
    assert process.stdout
    url = json.loads(process.stdout.readline())["serves"]
    # The lab would block if nothing read its event log.
    Thread(target=process.communicate, daemon=True).start()
    yield url
    process.kill()


def control(url: str, body: object = None) -> Any:
    with urlopen(url, None if body is None else json.dumps(body).encode()) as response:
        return json.load(response)


@pytest.fixture
def effects() -> int:
    """The number of effects that a test intends."""
    return 1


@pytest.fixture(params=["lost-ack", "late-commit", "redelivery"])
def lab(request: pytest.FixtureRequest, lab_url: str, effects: int) -> Iterator[str]:
    """Run the test once per fault, yield the lab's URL, and require the intended effects."""
    control(f"{lab_url}/retryscope/reset", {"fault": request.param, "expect": effects})
    yield lab_url
    result = control(f"{lab_url}/retryscope/result")
    for note in result["notes"]:
        warnings.warn(note, stacklevel=1)
    assert result["passed"], result["failure"]
