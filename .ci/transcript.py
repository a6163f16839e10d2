"""Follow a page as its reader would, and compare the output of its commands: transcript.py PAGE DIRECTORY.

In a console block, a line that starts with "$ " is a command, which runs in a pseudo-terminal. The lines below it are the text
that it leaves there, in which "…" stands for any text. Every warning in the output must be shown, and the command must exit with 0.
These phrases add to that:

    "exits with status N"     after a console block: the status of its last command.
    "Leave it running"        after a console block: its last command is a server, which prints one line when it is ready.
    "Save this as `FILE`:"    before any block: the block is written to that file.
    "in `FILE`:"              before a diff block: the diff is applied to that file.

Each port that the page gives after 127.0.0.1 is replaced with a free one.
"""

import os
import pty
import re
import select
import shlex
import signal
import socket
import subprocess
import sys
import termios
import threading
import time
from contextlib import ExitStack, suppress
from dataclasses import dataclass
from pathlib import Path

TIMEOUT_SECONDS = 300
ROWS_AND_COLUMNS = (40, 120)
ALTERNATE_SCREEN = b"\x1b[?1049h"


@dataclass
class Block:
    language: str
    text: str
    # The neighbouring paragraphs, each on one line.
    before: str
    after: str


def read_blocks(page: str) -> list[Block]:
    parts = page.split("```")
    blocks = []
    for index in range(1, len(parts), 2):
        language, text = parts[index].split("\n", 1)
        before = parts[index - 1].strip().split("\n\n")[-1]
        after = parts[index + 1].strip().split("\n\n")[0]
        blocks.append(Block(language, text, " ".join(before.split()), " ".join(after.split())))
    return blocks


def with_free_ports(page: str) -> str:
    # The sockets stay open until the end, so that the ports differ.
    with ExitStack() as sockets:
        for port in set(re.findall(r"127\.0\.0\.1:(\d+)", page)):
            free = sockets.enter_context(socket.create_server(("127.0.0.1", 0)))
            page = re.sub(rf"\b{port}\b", str(free.getsockname()[1]), page)
    return page


def matches(shown: str, actual: str) -> bool:
    pattern = ".*".join(re.escape(part) for part in shown.strip("\n").split("…"))
    hides_warning = actual.lower().count("warning") > shown.lower().count("warning")
    return re.fullmatch(pattern, actual.strip("\n"), re.DOTALL) is not None and not hides_warning


def apply_diff(file: Path, diff: str) -> None:
    lines = diff.splitlines(keepends=True)
    old = "".join(line[1:] for line in lines if not line.startswith("+"))
    new = "".join(line[1:] for line in lines if not line.startswith("-"))
    text = file.read_text(encoding="utf-8")
    if text.count(old) != 1:
        sys.exit(f"{file.name} must have these lines exactly once:\n{old}")
    file.write_text(text.replace(old, new), encoding="utf-8")


class Terminal:
    """A command with a pseudo-terminal for its input and both outputs."""

    def __init__(self, command: str, directory: Path) -> None:
        self.command = command
        self.output = b""
        self.master, slave = pty.openpty()
        termios.tcsetwinsize(slave, ROWS_AND_COLUMNS)
        self.process = subprocess.Popen(
            shlex.split(command), cwd=directory, stdin=slave, stdout=slave, stderr=slave, start_new_session=True
        )
        os.close(slave)

    def read(self, deadline: float) -> bool:
        """Waits for more output. Returns False once the command has closed the terminal."""
        if not select.select([self.master], [], [], max(0, deadline - time.monotonic()))[0]:
            sys.exit(f"$ {self.command}\n{self.text()}\nIt did not finish within {TIMEOUT_SECONDS} s.")
        try:
            self.output += os.read(self.master, 65536)
        except OSError:
            return False
        if ALTERNATE_SCREEN in self.output:
            sys.exit(f"$ {self.command}\nIn a terminal, this opens a screen instead of printing.")
        return True

    def discard_output(self) -> None:
        """Keeps a server from blocking on a full terminal."""
        with suppress(OSError):
            while os.read(self.master, 65536):
                pass

    def text(self) -> str:
        """The lines without their colours, and without the progress that later text has overwritten."""
        plain = re.sub(r"\x1b\[[0-9;?]*[A-Za-z]", "", self.output.decode(errors="replace"))
        return "\n".join(line.rstrip("\r").rsplit("\r", 1)[-1].rstrip() for line in plain.split("\n"))

    def close(self) -> None:
        with suppress(ProcessLookupError):
            os.killpg(self.process.pid, signal.SIGKILL)
        self.process.wait()
        os.close(self.master)


@dataclass
class Reader:
    page: Path
    directory: Path
    cleanups: ExitStack
    command_count: int = 0

    def follow(self, block: Block) -> None:
        if block.language == "console":
            self.run_block(block)
        elif saved := re.search(r"Save this as `([^`]+)`:$", block.before):
            (self.directory / saved[1]).write_text(block.text, encoding="utf-8")
        elif block.language == "diff" and (edited := re.search(r"in `([^`]+)`:$", block.before)):
            apply_diff(self.directory / edited[1], block.text)

    def run_block(self, block: Block) -> None:
        if not block.text.startswith("$ "):
            sys.exit(f"{self.page}: a console block must start with a command, and not be indented:\n{block.text}")
        steps = [part.split("\n", 1) for part in re.split(r"^\$ ", block.text, flags=re.MULTILINE)[1:]]
        self.command_count += len(steps)
        for command, shown in steps[:-1]:
            self.run(command, shown, status=0)

        command, shown = steps[-1]
        if "Leave it running" in block.after:
            self.start_server(command, shown)
        else:
            stated = re.search(r"exits with status (\d+)", block.after)
            self.run(command, shown, status=int(stated[1]) if stated else 0)

    def run(self, command: str, shown: str, status: int) -> None:
        words = shlex.split(command)
        if words[0] == "cd":
            self.directory /= words[1]
            return

        terminal = self.start(command)
        deadline = time.monotonic() + TIMEOUT_SECONDS
        while terminal.read(deadline):
            pass
        exit_status = terminal.process.wait(TIMEOUT_SECONDS)
        if not matches(shown, terminal.text()) or exit_status != status:
            actual = f"$ {command}\n{terminal.text()}\nIt exited with {exit_status}."
            sys.exit(f"{actual} {self.page} shows status {status}, and:\n{shown}")

    def start_server(self, command: str, shown: str) -> None:
        terminal = self.start(command)
        deadline = time.monotonic() + TIMEOUT_SECONDS
        while b"\n" not in terminal.output and terminal.read(deadline):
            pass
        if not matches(shown, terminal.text()):
            sys.exit(f"$ {command}\n{terminal.text()}\n{self.page} shows:\n{shown}")
        threading.Thread(target=terminal.discard_output, daemon=True).start()

    def start(self, command: str) -> Terminal:
        terminal = Terminal(command, self.directory)
        self.cleanups.callback(terminal.close)
        return terminal


def main(page: Path, directory: Path) -> None:
    with ExitStack() as cleanups:
        reader = Reader(page, directory, cleanups)
        for block in read_blocks(with_free_ports(page.read_text(encoding="utf-8"))):
            reader.follow(block)
    if not reader.command_count:
        sys.exit(f"{page} has no commands.")
    print(f"{page}: {reader.command_count} commands match")


if __name__ == "__main__":
    main(Path(sys.argv[1]), Path(sys.argv[2]))
