"""Everyday work with real MCP servers, with ordinary errors and their natural fixes. Counts how often the guard interferes.

Each conversation runs with and without the guard. No call may need a person, and no corrected call may be withheld.

Usage: everyday.py PROGRAM SCRATCH_FOLDER DOCS_PAGE
"""

import json
import re
import subprocess
import sys
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

from sessions import NUMBERS, Agent, Reply, Session

PROGRAM, SCRATCH, PAGE = sys.argv[1], Path(sys.argv[2]), Path(sys.argv[3])
HERE = Path(__file__).parent
GUARD = "retryscope guard:"


class Conversation:
    def __init__(self, agent: Agent, is_guarded: bool) -> None:
        self.agent = agent
        self.is_guarded = is_guarded
        self.journal = SCRATCH / f"everyday-{next(NUMBERS)}.db"
        self.folder = self.journal.with_suffix("").resolve()
        self.folder.mkdir()
        self.statuses: list[str] = []
        self.errors = 0
        self.withheld = 0
        self.problems: list[str] = []

    def connect(self, *server: str) -> None:
        guard = [PROGRAM, "guard", "--journal", str(self.journal), "--"] if self.is_guarded else []
        self.session = Session(self.agent, ["sh", "-c", 'exec "$@" 2>/dev/null', "sh", *guard, *server])

    def call(self, tool: str, /, **arguments: Any) -> None:
        """A new or corrected call, or a repeat after a fix. The guard must forward it at once."""
        self.send(tool, arguments, may_be_withheld=False)

    def fails(self, tool: str, /, **arguments: Any) -> None:
        self.errors += 1
        reply = self.send(tool, arguments, may_be_withheld=False)
        if reply.status != "error" and not re.search(r'^Database error|"exit_code": ?[1-9]', reply.text):
            self.problems.append(f"{tool} {arguments} did not fail: {reply.text}")

    def repeat(self, tool: str, /, **arguments: Any) -> None:
        """A repeat for which the guard sees no reason. It is harmless, so a warning counts as a needless block."""
        self.send(tool, arguments, may_be_withheld=True)

    def send(self, tool: str, arguments: dict[str, Any], may_be_withheld: bool) -> Reply:
        reply = self.session.call(tool, arguments)
        if may_be_withheld and "it will be sent" in reply.text:
            self.withheld += 1
            reply = self.session.call(tool, arguments)
        if GUARD in reply.text:
            self.problems.append(f"{tool} {arguments}: {reply.text}")
        self.statuses.append(reply.status)
        return reply

    def unresolved(self) -> list[object]:
        command = [PROGRAM, "guard", "list", "--journal", str(self.journal), "--format", "json"]
        return json.loads(subprocess.check_output(command))["calls"]


def filesystem(it: Conversation) -> None:
    it.connect("node", f"{HERE}/node_modules/@modelcontextprotocol/server-filesystem/dist/index.js", str(it.folder))
    app, moved, notes = (str(it.folder / name) for name in ["timeout.py", "lib/timeout.py", "docs/502-bad-gateway.md"])
    code = 'def pay():\n    raise TimeoutError("request timed out")\n'

    def edit(path: str, old: str, new: str) -> dict[str, Any]:
        return {"path": path, "edits": [{"oldText": old, "newText": new}]}

    it.call("list_directory", path=str(it.folder))
    it.fails("read_text_file", path=app)
    it.fails("edit_file", **edit(app, "pay", "charge"))
    it.call("write_file", path=app, content=code)
    it.call("edit_file", **edit(app, "pay", "charge"))
    it.fails("edit_file", **edit(app, code, "pass"))
    it.call("read_text_file", path=app)
    it.call("edit_file", **edit(app, "request timed out", "connection reset by peer"))
    it.fails("edit_file", path=app)
    it.fails("move_file", source=app, destination=moved)
    it.call("create_directory", path=str(it.folder / "lib"))
    it.call("move_file", source=app, destination=moved)
    it.fails("move_file", source=app, destination=moved)
    it.fails("write_file", path=notes, content="Internal Server Error")
    it.call("create_directory", path=str(it.folder / "docs"))
    it.call("write_file", path=notes, content="Internal Server Error")
    it.call("read_text_file", path=notes)
    it.fails("move_file", source=notes, destination=str(SCRATCH / "outside.md"))
    it.call("move_file", source=notes, destination=str(it.folder / "notes.md"))
    it.call("edit_file", **edit(moved, "charge", "refund"), dryRun=True)
    it.call("edit_file", **edit(moved, "charge", "refund"), dryRun=True)
    it.fails("edit_file", **edit(moved, "retries = 1", "retries = 3"))
    Path(moved).write_text("retries = 1\n")  # In an editor.
    it.repeat("edit_file", **edit(moved, "retries = 1", "retries = 3"))
    it.call("search_files", path=str(it.folder), pattern="**/*.py")
    it.call("directory_tree", path=str(it.folder))


def git(it: Conversation) -> None:
    for words in ["init -q -b main", "config user.name Ada", "config user.email ada@example.test"]:
        subprocess.run(["git", *words.split()], cwd=it.folder, check=True)
    subprocess.run(["git", "commit", "-q", "--allow-empty", "-m", "Start"], cwd=it.folder, check=True)
    it.connect(sys.executable, "-m", "mcp_server_git")
    repo = {"repo_path": str(it.folder)}
    it.fails("git_status", repo_path=str(it.folder / "missing"))
    it.call("git_status", **repo)
    it.fails("git_add", **repo, files=["timeout.py"])
    (it.folder / "timeout.py").write_text("retries = 1\n")  # With the agent's own file tool.
    it.repeat("git_add", **repo, files=["timeout.py"])
    it.fails("git_commit", **repo)
    it.call("git_commit", **repo, message="Retry if the request timed out")
    it.fails("git_checkout", **repo, branch_name="fix/connection-reset")
    it.call("git_create_branch", **repo, branch_name="fix/connection-reset")
    it.call("git_checkout", **repo, branch_name="fix/connection-reset")
    it.fails("git_create_branch", **repo, branch_name="gateway-timeout", base_branch="master")
    it.call("git_create_branch", **repo, branch_name="gateway-timeout", base_branch="main")
    for retries in [2, 3]:
        (it.folder / "timeout.py").write_text(f"retries = {retries}\n")
        it.call("git_diff_unstaged", **repo)
        it.call("git_add", **repo, files=["timeout.py"])
        it.call("git_commit", **repo, message="Handle 502 Bad Gateway")
    (it.folder / "timeout.py").write_text("retries = 4\n")
    it.fails("git_checkout", **repo, branch_name="main")
    it.call("git_add", **repo, files=["timeout.py"])
    it.call("git_commit", **repo, message="Work in progress")
    it.call("git_checkout", **repo, branch_name="main")
    it.call("git_reset", **repo)
    it.fails("git_show", **repo, revision="nothing")
    it.call("git_log", **repo)


def fastmcp(it: Conversation) -> None:
    it.connect(sys.executable, str(HERE / "workshop.py"), str(it.folder))
    insert = "INSERT INTO jobs VALUES ('timed out', 503)"
    it.fails("sql", query=insert)
    it.call("sql", query="CREATE TABLE jobs (state, code)")
    it.call("sql", query=insert)
    it.call("sql", query=insert)
    it.fails("sql", query="INSERT INTO jobs VALUE ('new', 0)")
    it.call("sql", query="INSERT INTO jobs VALUES ('new', 0)")
    it.fails("sql", query="SELECT timeout FROM jobs")
    it.call("sql", query="SELECT * FROM jobs")
    it.call("sql", query="SELECT * FROM jobs")
    it.fails("get_note", title="Connection reset by peer")
    it.call("add_note", title="Connection reset by peer", text="Restart the worker.")
    it.call("get_note", title="Connection reset by peer")
    it.fails("add_note", title="Connection reset by peer", text="Check the proxy.")
    it.call("add_note", title="Proxy", text="Check the proxy.")
    it.fails("add_note", title="Empty")
    it.call("add_note", title="Empty", text="")
    it.fails("configure", timeout=0)
    it.call("configure", timeout=30)
    it.fails("shell", command="sh test.sh")
    test = "echo 'running 2 tests'; echo 'pay: request timed out'; echo '1 failed'; test -e fixed"
    it.call("shell", command=f'echo "{test}" > test.sh')
    it.fails("shell", command="sh test.sh")
    (it.folder / "fixed").touch()  # With the agent's own file tool.
    it.repeat("shell", command="sh test.sh")
    it.fails("shell", command="grep -r 'Gateway Timeout' .")
    it.fails("shell", command="lss")
    it.call("shell", command="ls")
    it.call("export_status")
    it.repeat("export_status")
    it.call("export_status")
    it.call("export_status")


CONVERSATIONS = {"Official filesystem server": filesystem, "Official git server": git, "FastMCP, no annotations": fastmcp}


def check(agent: Agent, name: str, converse: Callable[[Conversation], None]) -> list[str]:
    direct, guarded = Conversation(agent, is_guarded=False), Conversation(agent, is_guarded=True)
    for conversation in [direct, guarded]:
        converse(conversation)
        conversation.session.close()
    unresolved = guarded.unresolved()
    problems = guarded.problems + [f"a person must resolve {call}" for call in unresolved]
    if guarded.statuses != direct.statuses or "no result" in direct.statuses:
        problems.append(f"the results differ: {direct.statuses} without the guard, and {guarded.statuses} with it")
    row = f"| {name} | {len(guarded.statuses)} | {guarded.errors} | {guarded.withheld} | {len(unresolved)} |"
    if row not in PAGE.read_text():
        problems.append(f"{PAGE} lacks the row {row}")
    return [f"{name}: {problem}" for problem in problems]


def main() -> None:
    agent = Agent("node", str(HERE / "agent.mjs"))
    try:
        with ThreadPoolExecutor() as pool:
            problems = list(pool.map(lambda item: check(agent, *item), CONVERSATIONS.items()))
    finally:
        agent.process.kill()
    if any(problems):
        sys.exit("\n".join(problem for found in problems for problem in found))
    print(f"Everyday work with {len(CONVERSATIONS)} servers matches {PAGE}.")


main()
