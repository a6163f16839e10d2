"""Fixtures for the tests that `.ci/starter` runs. They need the PATH and the variables that it sets."""

import os
import subprocess
import sys
import tempfile
from contextlib import ExitStack
from dataclasses import dataclass
from pathlib import Path

import pytest
import releases
from cluster import private_cluster
from workers import Worker

# The exercise must run without the packages that these tests use.
ENVIRONMENT = {name: value for name, value in os.environ.items() if name != "PYTHONPATH"}


@dataclass
class Exercise:
    language: str
    folder: Path

    @property
    def runner(self):
        return {"python": "python3", "typescript": "node"}[self.language]

    def file(self, stem):
        return self.folder / f"{stem}.{'py' if self.language == 'python' else 'ts'}"

    def start(self, stem, *arguments, **variables):
        pipes = {"stdout": subprocess.PIPE, "stderr": subprocess.PIPE, "text": True}
        command = [self.runner, self.file(stem), *arguments]
        return subprocess.Popen(command, cwd=self.folder, env=ENVIRONMENT | variables, **pipes)

    def execute(self, command, **variables):
        environment = ENVIRONMENT | variables
        return subprocess.run(
            command, cwd=self.folder, env=environment, capture_output=True, text=True, timeout=180, check=False
        )

    def run(self, stem, *arguments, **variables):
        return self.execute([self.runner, self.file(stem), *arguments], **variables)

    def execute_with_packages(self, command, folder, **variables):
        """Runs a command in a subfolder, where `python3` is the Python that has the recipes' packages."""
        directory = self.folder / folder
        if not (directory / "node_modules").exists():
            (directory / "node_modules").symlink_to(os.environ["NODE_MODULES"])
        command = [sys.executable if word == "python3" else word for word in command]
        # The guides and the recipes keep their database in the home folder.
        environment = os.environ | {"no_proxy": "127.0.0.1", "HOME": str(self.folder)} | variables
        return subprocess.run(
            command, cwd=directory, env=environment, capture_output=True, text=True, timeout=300, check=False
        )

    def use_release(self, release):
        """Replaces `once` with the file of an earlier release."""
        path = self.file("solution/once")
        show = ["git", "show", f"{release}:{releases.source_folder(self.language, release)}/{path.name}"]
        path.write_bytes(subprocess.run(show, cwd=Path(__file__).parent, check=True, capture_output=True).stdout)

    def contents(self):
        return {path: path.read_bytes() for path in self.folder.rglob("*") if path.is_file()}


@pytest.fixture(params=["python", "typescript"])
def exercise(request, tmp_path):
    folder = tmp_path / "my exercise"
    subprocess.run(["retryscope", "starter", request.param, folder], check=True, stdout=subprocess.DEVNULL)
    return Exercise(request.param, folder)


@pytest.fixture
def cluster():
    with private_cluster() as cluster:
        yield cluster


@pytest.fixture
def worker_log():
    """The workers' standard error. Each `read()` returns the text that they have added since the last one.

    `capfd` would lose text: it rewinds a file position that it shares with a worker, which may still be writing.
    """
    with tempfile.NamedTemporaryFile("r") as log:
        yield log
        # pytest shows this if the test fails.
        sys.stderr.write(Path(log.name).read_text(errors="replace"))


@pytest.fixture
def start_worker(exercise, worker_log):
    def start(database, kind="plain", runner=None):
        worker = Worker(exercise, database, worker_log.name, kind, runner)
        stack.callback(worker.stop)
        return worker

    with ExitStack() as stack:
        yield start
