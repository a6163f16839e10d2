"""Runs real MCP clients with and without the guard, and compares the results with the tables in a page of the docs.

Usage: check.py PROGRAM SCRATCH_FOLDER DOCS_PAGE
"""

import json
import os
import signal
import subprocess
import sys
import time
from collections.abc import Callable
from concurrent.futures import Future, ThreadPoolExecutor
from functools import partial
from pathlib import Path
from typing import Any

from sessions import NUMBERS, PATIENCE_S, Agent, Reply, Session

PROGRAM, SCRATCH, PAGE = sys.argv[1], Path(sys.argv[2]), Path(sys.argv[3])
HERE = Path(__file__).parent


def new_folder() -> Path:
    folder = SCRATCH / str(next(NUMBERS))
    folder.mkdir()
    return folder


def through_guard(folder: Path, options: list[str] | None, server: list[str]) -> list[str]:
    """Without options, there is no guard."""
    if options is None:
        return server
    return [PROGRAM, "guard", "--journal", str(folder / "guard.db"), *options, "--", *server]


MAIL = {"to": "ada", "text": "Hello"}
REWORDED = {"to": "ada", "text": "Hello again"}
SHORT_TIMEOUT_S = 1
DEFAULT_TIMEOUT_S = 59


class Mail:
    """One case against server.mjs. The server holds a call until the case releases it, so nothing depends on a race."""

    def __init__(self, agent: Agent, is_guarded: bool) -> None:
        self.agent = agent
        self.is_guarded = is_guarded
        self.folder = new_folder()
        self.sessions: list[Session] = []
        (self.folder / "effects").touch()

    def connect(self, *options: str, answer: str | None = None) -> Session:
        server = ["node", f"{HERE}/server.mjs", str(self.folder)]
        command = through_guard(self.folder, list(options) if self.is_guarded else None, server)
        # The shell notes the id of the process that replaces it.
        command = ["sh", "-c", 'echo $$ >"$0"; exec "$@"', str(self.pid_file), *command]
        self.sessions.append(Session(self.agent, command, answer))
        return self.sessions[-1]

    @property
    def pid_file(self) -> Path:
        return self.folder / "pid"

    def effects(self) -> int:
        return len((self.folder / "effects").read_text().splitlines())

    def send_and_hold(self, session: Session, timeout_s: float) -> Future[Reply]:
        (self.folder / "hold").touch()
        reply = session.start("send", MAIL, timeout_s)
        deadline = time.monotonic() + PATIENCE_S
        while self.effects() == 0 and time.monotonic() < deadline:
            time.sleep(0.05)
        return reply

    def time_out(self, session: Session) -> Session:
        self.send_and_hold(session, SHORT_TIMEOUT_S).result()
        return session

    def retry_and_release(self, session: Session, arguments: dict[str, Any]) -> Reply:
        reply = session.start("send", arguments)
        session.call("count", {})
        (self.folder / "hold").unlink()
        return reply.result()


def identical_retry(mail: Mail) -> Reply:
    return mail.retry_and_release(mail.time_out(mail.connect()), MAIL)


def reworded_retry(mail: Mail) -> Reply:
    return mail.retry_and_release(mail.time_out(mail.connect()), REWORDED)


def no_cancellation(mail: Mail) -> Reply:
    session = mail.connect("--client-timeout", "3s")
    mail.send_and_hold(session, PATIENCE_S)
    time.sleep(3)
    return mail.retry_and_release(session, REWORDED)


def two_timeouts(mail: Mail) -> Reply:
    session = mail.time_out(mail.connect())
    session.call("send", MAIL, SHORT_TIMEOUT_S)
    return mail.retry_and_release(session, MAIL)


def late_reply(mail: Mail) -> Reply:
    session = mail.connect()
    first = mail.send_and_hold(session, PATIENCE_S)
    time.sleep(DEFAULT_TIMEOUT_S if mail.is_guarded else 0)
    (mail.folder / "hold").unlink()
    first.result()
    return session.call("send", MAIL)


def error_after_commit(mail: Mail, error: str = "502 Bad Gateway", answer: str | None = None) -> Reply:
    session = mail.connect(answer=answer)
    (mail.folder / "fail").write_text(error)
    session.call("send", MAIL)
    return session.call("send", MAIL)


def deliberate_repeat(mail: Mail) -> Reply:
    session = mail.connect()
    session.call("send", MAIL)
    return session.call("send", MAIL)


def killed(mail: Mail) -> Reply:
    reply = mail.send_and_hold(mail.connect(), PATIENCE_S)
    os.kill(int(mail.pid_file.read_text()), signal.SIGKILL)
    (mail.folder / "hold").unlink()
    reply.result()
    return mail.connect().call("send", MAIL)


def two_processes(mail: Mail) -> Reply:
    mail.time_out(mail.connect())
    return mail.retry_and_release(mail.connect(), MAIL)


def correction(mail: Mail) -> Reply:
    session = mail.connect()
    session.call("send", {"to": "ada"})
    return session.call("send", MAIL)


def read_after_write(mail: Mail) -> Reply:
    session = mail.connect()
    session.call("count", {})
    session.call("send", MAIL)
    return Reply("ok", "a fresh count" if session.call("count", {}).text == "1" else "a stale count")


CASES: dict[str, Callable[[Mail], Reply]] = {
    "Reply after 59 s, identical retry": late_reply,
    "Timeout, identical retry": identical_retry,
    "Timeout, reworded retry": reworded_retry,
    "Timeout without a cancellation, reworded retry": no_cancellation,
    "The retry times out too": two_timeouts,
    "Ordinary error after the commit": partial(error_after_commit, error="Receipt template not found"),
    "502 after the commit": error_after_commit,
    "502 after the commit; asked, the person says that it happened": partial(error_after_commit, answer="applied"),
    "502 after the commit; asked, the person leaves it open": partial(error_after_commit, answer="leave-open"),
    "502 after the commit; asked, the person wrongly denies it": partial(error_after_commit, answer="not-applied"),
    "Killed mid-call, then restarted": killed,
    "Retry through a second process": two_processes,
    "Deliberate repeat after a success": deliberate_repeat,
    "Corrected call after a validation error": correction,
    "Read after a write": read_after_write,
}


def describe(reply: Reply) -> str:
    if "a person confirmed" in reply.text:
        return "a confirmation"
    if reply.status == "ok":
        return {"sent 1": "the first result", "sent 2": "a second result"}.get(reply.text, reply.text)
    if "unknown: escalate" in reply.text:
        return "unknown: escalate"
    if "it will be sent" in reply.text:
        warning = "a warning"
    elif "before the call is sent" in reply.text:
        warning = "the short warning"
    else:
        return reply.text
    return f"{warning}, with the first result" if "sent 1" in reply.text else warning


def run_case(agent: Agent, name: str, is_guarded: bool) -> tuple[int, Reply]:
    mail = Mail(agent, is_guarded)
    reply = CASES[name](mail)
    for session in mail.sessions:
        session.close()
    return mail.effects(), reply


def case_row(agent: Agent, name: str) -> str:
    direct, _ = run_case(agent, name, is_guarded=False)
    guarded, reply = run_case(agent, name, is_guarded=True)
    return f"| {name} | {direct} | {guarded} | {describe(reply)} |"


TIME_SCALE = 0.1
ATTEMPTS, TIMEOUT_S, BACKOFF_S = 3, 4, 0.1
CHARGE = {"customer": "acme", "amountCents": 4900}
COLUMNS = [None, [], ["--trust-keys"]]
# Only the lab has this fault, so the simulator does not list it.
EXTRA_FAULT = "concurrent"
FAULTS_WITHOUT_KEYS = ["redelivery", "concurrent", "error-after"]
# When the delayed request has landed. `heavy-tail` draws 71 s with the default seed.
LANDED_S = {"late-commit": 10, "heavy-tail": 10}


def naive_agent(agent: Agent, fault: str, has_keys: bool, options: list[str] | None) -> str:
    """The number of charges in the lab's ledger, and the agent's report."""
    folder = new_folder()
    record = folder / "record.jsonl"
    lab = [PROGRAM, "lab", "--mcp-stdio", "--fault", fault, "--time-scale", str(TIME_SCALE), "--out", str(record)]
    lab += ["--contract", "keyed" if has_keys else "github-create-issue"]
    session = Session(agent, ["sh", "-c", 'exec "$@" 2>/dev/null', "sh", *through_guard(folder, options, lab)])
    started = time.monotonic()
    for _ in range(ATTEMPTS):
        reply = session.call("create_charge", CHARGE, TIMEOUT_S)
        if reply.status == "ok":
            break
        time.sleep(BACKOFF_S)
    # Late requests and copies land before the count.
    time.sleep(max(1, started + LANDED_S.get(fault, 0) - time.monotonic()))
    session.close()
    events = [line["event"]["what"] for line in map(json.loads, record.read_text().splitlines()) if "event" in line]
    charges = sum("committed" in event for event in events)
    report = "completed" if reply.status == "ok" else "unknown" if "unknown: escalate" in reply.text else "failed"
    return f"{charges}, {report}"


def fault_row(agent: Agent, fault: str, has_keys: bool) -> str:
    with ThreadPoolExecutor() as pool:
        cells = pool.map(lambda options: naive_agent(agent, fault, has_keys, options), COLUMNS)
    return f"| `{fault}`{'' if has_keys else ', no keys'} | {' | '.join(cells)} |"


def check(name: str, row: Callable[[], str], tries: int) -> list[str]:
    """A row of the published table may go on with a remark."""
    published = PAGE.read_text().splitlines()
    for _ in range(tries):
        found = row()
        if any(line.startswith(found) for line in published):
            return []
    return [f"{name}: {PAGE} lacks the row {found}"]


def main() -> None:
    summary = subprocess.check_output([PROGRAM, "summary", "--faults", "all", "--format", "json"])
    faults = [*dict.fromkeys(run["fault"] for run in json.loads(summary)["runs"]), EXTRA_FAULT]
    plans = [(fault, True) for fault in faults] + [(fault, False) for fault in FAULTS_WITHOUT_KEYS]
    failures: list[str] = []
    for name, command in {"TypeScript": ["node", "agent.mjs"], "Python": [sys.executable, "agent.py"]}.items():
        agent = Agent(command[0], str(HERE / command[1]))
        try:
            with ThreadPoolExecutor(5) as pool:
                cases = [pool.submit(check, name, partial(case_row, agent, case), 1) for case in CASES]
                # The lab's delays are real time, so a stalled machine can change a row. A wrong row is wrong every time.
                rows = [pool.submit(check, name, partial(fault_row, agent, *plan), 3) for plan in plans]
            failures += [failure for future in cases + rows for failure in future.result()]
        finally:
            agent.process.kill()
    if failures:
        sys.exit("\n".join(failures))
    print(f"Both SDKs match {PAGE} in {len(CASES)} cases and under {len(faults)} faults.")


main()
