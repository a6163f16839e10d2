"""Processes that call `once`, as an application on several hosts would.

A worker reads one job per line, and prints the operation or {"error": TEXT}. A job with a `url` calls `once` with one
attempt, a job with an `outcome` calls `resolve`, a job with only an `id` calls `get`, and an empty job calls
`unresolved`. A job's `marks` go into the response, its `material` to `once`, and its `options` to `resolve`. If the
`url` is "not sent", `send` raises NotSentError.
"""

import json
import os
import shutil
import subprocess
from contextlib import suppress
from pathlib import Path


class Worker:
    def __init__(self, exercise, database, log_path, kind="plain", runner=None):
        script = exercise.file("solution/worker")
        if not script.exists():
            shutil.copy(Path(__file__).parent / exercise.language / script.name, script)
        with suppress(FileExistsError):
            (script.parent / "node_modules").symlink_to(os.environ["NODE_MODULES"])
        self.command = [runner or exercise.runner, script, database, kind]
        self.log_path = log_path
        self.start()

    def start(self):
        pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "text": True}
        environment = os.environ | {"PYTHONPATH": os.environ["PSYCOPG"]}
        with open(self.log_path, "a") as log:
            self.process = subprocess.Popen(self.command, env=environment, stderr=log, **pipes)

    def stop(self):
        self.process.kill()
        self.process.communicate()

    def submit(self, **job):
        with suppress(BrokenPipeError):
            self.process.stdin.write(json.dumps(job) + "\n")
            self.process.stdin.flush()

    def submit_once(self, id, url, has_keys=True, **marks):
        """Each worker words the arguments differently. If `has_keys` is None, the call states no lifetime."""
        args = {"amountCents": 4900, "description": f"from process {self.process.pid}"}
        self.submit(id=id, url=url, hasKeys=has_keys, args=args, marks=marks)

    def result(self):
        """Returns None if the worker has died."""
        return json.loads(self.process.stdout.readline() or "null")

    def run(self, **job):
        self.submit(**job)
        return self.result()

    def get(self, id):
        return self.run(id=id)

    def once(self, id, url, has_keys=True, **marks):
        self.submit_once(id, url, has_keys, **marks)
        return self.result()
