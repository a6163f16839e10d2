"""Runs a script with long timeouts, so that a busy machine cannot add a timeout that the trial did not plan.

UNANSWERED_POSTS says which of the agent's requests get no response: none, first or all. Those keep the agent's timeout.
"""

from __future__ import annotations

import os
import runpy
import socket
import sys
import traceback
from types import TracebackType
from typing import Any

UNANSWERED_POSTS = os.environ["UNANSWERED_POSTS"]
TIMEOUT_MIN_SECONDS = 30
has_posted = False
set_timeout = socket.socket.settimeout
send_all = socket.socket.sendall


def send_and_watch(connection: socket.socket, data: bytes, flags: int = 0) -> None:
    global has_posted
    send_all(connection, data, flags)
    has_posted = has_posted or data[:5] == b"POST "


def set_planned_timeout(connection: socket.socket, seconds: Any) -> None:  # noqa: ANN401
    is_unanswered = UNANSWERED_POSTS == "all" or (UNANSWERED_POSTS == "first" and not has_posted)
    # None and 0 are no durations: they select blocking and non-blocking mode.
    set_timeout(connection, max(seconds, TIMEOUT_MIN_SECONDS) if seconds and not is_unanswered else seconds)


def print_crash(kind: type[BaseException], error: BaseException, frames: TracebackType | None) -> None:
    """Leaves out the check's own frames."""
    while frames and not frames.tb_frame.f_code.co_filename.endswith("agent.py"):
        frames = frames.tb_next
    traceback.print_exception(kind, error, frames)


socket.socket.sendall = send_and_watch  # type: ignore[assignment]
socket.socket.settimeout = set_planned_timeout  # type: ignore[assignment]
sys.excepthook = print_crash
sys.argv.pop(0)
sys.path[0] = os.getcwd()
runpy.run_path(os.path.abspath(sys.argv[0]), run_name="__main__")
