"""Record the databases that a release's `once` writes: capture_once.py COMMIT PROGRAM.

PROGRAM is the binary built from COMMIT. The four fixtures go to tests/data/once. Needs psycopg, Node.js 26 or newer,
npm, and PostgreSQL's `initdb` and `postgres` on the PATH. It takes about five minutes, and mostly waits.
`once` logs the timeouts and duplicates that this script causes.
"""

import json
import shutil
import subprocess
import sys
import tempfile
import time
from dataclasses import dataclass
from pathlib import Path

import psycopg

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "starter"))
from cluster import private_cluster
from releases import fixture

ARGS = {"customer": "acme", "amountCents": 4900, "description": "first"}
CREATED = {"status": 201, "body": {"id": "ch_1"}}
DECLINED = {"status": 402, "body": "declined"}
RATE_LIMITED = {"status": 429, "body": "", "retryAfterMs": 1000}
# `once` refuses "failed" while an attempt counts as in flight.
IN_FLIGHT_MAX_SECONDS = 30


@dataclass
class Caller:
    """Makes each call in a new process of once_call.py or once-call.ts, and plays the service."""

    command: list[str | Path]

    def start(self, id: str, has_keys: bool = True) -> subprocess.Popen[str]:
        """Returns when the request is in flight."""
        job = json.dumps({"id": id, "args": ARGS, "hasKeys": has_keys})
        process = subprocess.Popen([*self.command, job], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        assert process.stdout and process.stdout.readline() == "sending\n", f"{id} was not sent"
        return process

    def finish(self, process: subprocess.Popen[str], reply: object) -> None:
        process.communicate(json.dumps(reply))
        assert process.returncode == 0, process.args

    def once(self, id: str, *replies: object, has_keys: bool = True) -> None:
        """Makes one call for each reply, which is a response, "timeout", "not sent" or "crash"."""
        for reply in replies:
            process = self.start(id, has_keys)
            if reply == "crash":
                process.kill()
                process.communicate()
            else:
                self.finish(process, reply)

    def resolve(self, id: str, outcome: str, note: str = "") -> None:
        job = json.dumps({"id": id, "outcome": outcome, "note": note})
        subprocess.run([*self.command, job], check=True)


def write_operations(caller: Caller) -> None:
    """`STATES` in starter/test_once.py has the expected state of each operation."""
    caller.once("completed", CREATED)
    caller.once("rejected", DECLINED)
    caller.once("rate-limited", RATE_LIMITED, has_keys=False)
    caller.once("rate-limited-with-keys", RATE_LIMITED)
    caller.once("not-sent", "not sent")
    caller.once("timed-out", "timeout")
    caller.once("timed-out-then-crashed", "timeout", "crash")
    caller.once("timed-out-then-rejected", "timeout", DECLINED)
    caller.once("final-rejection", "timeout", DECLINED | {"final": True})
    caller.once("crashed", "crash")
    caller.once("running", {"status": 409, "body": "in use", "running": True})
    caller.once("final-error", {"status": 500, "body": "broken", "final": True})
    caller.once("crashed-then-completed", "crash", CREATED)

    caller.once("resolved", "timeout")
    caller.resolve("resolved", "completed", "Ada found ch_2")
    caller.once("resolved-as-failed", "timeout")
    caller.resolve("resolved-as-failed", "failed")

    # A person decides that a slow request has failed. A second key succeeds, and then the first one does too.
    for id in ("duplicate", "acknowledged"):
        slow = caller.start(id)
        time.sleep(IN_FLIGHT_MAX_SECONDS + 1)
        caller.resolve(id, "failed")
        caller.once(id, CREATED)
        caller.finish(slow, CREATED)
    caller.resolve("acknowledged", "completed", "refunded one")


def capture(commit: str, program: str, language: str, folder: Path) -> None:
    subprocess.run([program, "starter", language, folder], check=True, stdout=subprocess.DEVNULL)
    solution = folder / "solution"
    if language == "python":
        command = [sys.executable, shutil.copy(Path(__file__).with_name("once_call.py"), solution)]
    else:
        subprocess.run(["npm", "install", "--prefix", solution, "--silent", "--ignore-scripts", "pg@8"], check=True)
        command = ["node", "--no-warnings", shutil.copy(Path(__file__).with_name("once-call.ts"), solution)]

    write_operations(Caller([*command, folder / "once.db"]))
    shutil.copyfile(folder / "once.db", fixture(language, commit, "sqlite"))

    with private_cluster() as cluster, psycopg.connect(cluster.url) as connection:
        write_operations(Caller([*command, cluster.url]))
        with connection.cursor().copy("COPY once_operations TO STDOUT") as rows:
            fixture(language, commit, "postgresql").write_bytes(b"".join(rows))


def main() -> None:
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    commit, program = sys.argv[1:]
    if fixture("python", commit, "sqlite").exists():
        sys.exit(f"{commit} already has fixtures in tests/data/once. Delete them only if they were never committed.")

    with tempfile.TemporaryDirectory() as scratch:
        for language in ("python", "typescript"):
            capture(commit, program, language, Path(scratch) / language)


if __name__ == "__main__":
    main()
