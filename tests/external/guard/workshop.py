"""A FastMCP server without annotations, as people first write one. Usage: workshop.py FOLDER"""

import sqlite3
import subprocess
import sys
from pathlib import Path

from fastmcp import FastMCP

FOLDER = Path(sys.argv[1])
server = FastMCP("workshop")
notes: dict[str, str] = {}
export_polls = 0


@server.tool
def sql(query: str) -> str:
    """Reports an error as text, without isError."""
    try:
        with sqlite3.connect(FOLDER / "shop.db") as database:
            cursor = database.execute(query)
            return str(cursor.fetchall()) if cursor.description else f"{max(cursor.rowcount, 0)} rows changed"
    except sqlite3.Error as error:
        return f"Database error: {error}"


@server.tool
def shell(command: str) -> dict[str, object]:
    done = subprocess.run(command, shell=True, cwd=FOLDER, capture_output=True, text=True, check=False)
    return {"exit_code": done.returncode, "stdout": done.stdout, "stderr": done.stderr}


@server.tool
def add_note(title: str, text: str) -> dict[str, object]:
    if title in notes:
        raise ValueError(f"A note called {title} already exists")
    notes[title] = text
    return {"id": len(notes), "title": title}


@server.tool
def get_note(title: str) -> str:
    return notes[title]


@server.tool
def configure(timeout: int) -> str:
    if timeout <= 0:
        raise ValueError("timeout must be positive")
    return f"Request timeout set to {timeout} s"


@server.tool
def export_status() -> dict[str, str]:
    global export_polls
    export_polls += 1
    return {"status": "done" if export_polls > 3 else "running"}


server.run(show_banner=False)
