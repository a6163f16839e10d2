"""Lays out the wheel, and adds the licence. A source archive has the licence in this folder, and a clone at its root."""

import re
from pathlib import Path
from typing import Any

from hatchling.builders.hooks.plugin.interface import BuildHookInterface
from hatchling.metadata.plugin.interface import MetadataHookInterface

PATHS_IN_CLONE = {"LICENSE": "../../../LICENSE"}
PATHS_IN_WHEEL = {
    "once.py": "retryscope_once/__init__.py",
    "LICENSE": "retryscope_once/LICENSE",
    "py.typed": "retryscope_once/py.typed",
}


def find(root: str, name: str) -> Path:
    path = Path(root, name)
    return path if path.exists() else Path(root, PATHS_IN_CLONE[name]).resolve()


class VersionHook(MetadataHookInterface):
    def update(self, metadata: dict[str, Any]) -> None:
        source = Path(self.root, "once.py").read_text(encoding="utf-8")
        [metadata["version"]] = re.findall(r'^__version__ = "(.+)"$', source, re.MULTILINE)


class FilesHook(BuildHookInterface):
    def initialize(self, version: str, build_data: dict[str, Any]) -> None:
        paths = PATHS_IN_WHEEL if self.target_name == "wheel" else {name: name for name in PATHS_IN_CLONE}
        for name, path in paths.items():
            build_data["force_include"][str(find(self.root, name))] = path
