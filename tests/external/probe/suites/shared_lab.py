"""The same tests on the one lab that runs the suite. Parallel workers must be detected."""

import os

import pytest
from test_payments import pytestmark, test_with_key, test_without_key

__all__ = ["pytestmark", "test_with_key", "test_without_key"]


@pytest.fixture(scope="session")
def lab_url() -> str:
    return os.environ["RETRYSCOPE_URL"]
