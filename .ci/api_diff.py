"""Compare two sets of cargo-public-api listings: api_diff.py OLD_DIR NEW_DIR.

`cargo public-api diff` reports every use of a renamed type as a change, even if an alias keeps the old name working.
This script resolves aliases through the rustdoc JSON first, then requires every old line to be in the new listing.
"""

import json
import re
import sys
from pathlib import Path
from typing import Any

Json = dict[str, Any]
ITEM_PATH = re.compile(r"retryscope\w*(?:::\w+)+")
# Auto traits other than Send and Sync, and compiler-internal markers, are not part of the promise.
IGNORED = re.compile(r"^pub (mod|use) |^impl.*( !core::|(Freeze|Unpin|UnwindSafe|StructuralPartialEq) for )")


def alias_target(crate: Json, alias: Json) -> int | None:
    """The ID of the type that an alias names, if it is defined in the same crate."""
    target: int | None = alias["type"].get("resolved_path", {}).get("id")
    return target if str(target) in crate["index"] else None


def has_public_constructor(struct_kind: Any) -> bool:
    """Whether this is a unit struct, or a tuple struct without private fields."""
    return struct_kind == "unit" or (isinstance(struct_kind, dict) and None not in struct_kind.get("tuple", [None]))


class Api:
    """The public API of one version of the workspace."""

    def __init__(self, directory: Path) -> None:
        self.paths: set[str] = set()
        # The path at which each public type is defined, by every path that names it.
        self.types: dict[str, str] = {}
        # The members of each type that callers can construct or match exhaustively.
        self.exhaustive: dict[str, set[str]] = {}
        self.aliases: set[str] = set()
        # Callers can import the variants or the constructor of these, which a type alias does not allow.
        self.not_aliasable: set[str] = set()
        self.lines: list[str] = []
        for file in sorted(directory.glob("*.json")):
            crate = json.loads(file.read_text())
            self.visit(crate, crate["root"], file.stem)
            self.lines += file.with_suffix(".txt").read_text().splitlines()

    def visit(self, crate: Json, item_id: int, path: str) -> None:
        self.paths.add(path)
        item = crate["index"].get(str(item_id))
        if item is None:
            return
        ((kind, inner),) = item["inner"].items()
        if kind == "module":
            for child_id in inner["items"]:
                child = crate["index"][str(child_id)]
                if use := child["inner"].get("use"):
                    self.visit(crate, use["id"], path if use["is_glob"] else f"{path}::{use['name']}")
                else:
                    self.visit(crate, child_id, f"{path}::{child['name']}")
        elif kind == "type_alias" and (target := alias_target(crate, inner)):
            # A deprecated alias stands in for the type that had this path.
            self.visit(crate, target, path)
            self.aliases.add(path)
        elif kind in ("struct", "enum", "trait", "type_alias"):
            self.types[path] = "::".join(crate["paths"][str(item_id)]["path"])
            if kind in ("enum", "trait") or has_public_constructor(inner.get("kind")):
                self.not_aliasable.add(path)
            body = inner["kind"].get("plain", {}) if isinstance(inner.get("kind"), dict) else inner
            members = body.get("variants") or body.get("fields")
            if members and not body.get("has_stripped_fields") and "non_exhaustive" not in item["attrs"]:
                self.exhaustive[path] = {crate["index"][str(member)]["name"] for member in members}


def normalize(line: str, definitions: dict[str, str]) -> str:
    """Drop attributes, and replace each type's path with the path of its current definition."""

    def resolve(match: re.Match[str]) -> str:
        parts = match[0].split("::")
        for end in range(len(parts), 1, -1):
            if definition := definitions.get("::".join(parts[:end])):
                return "::".join([definition, *parts[end:]])
        return match[0]

    return ITEM_PATH.sub(resolve, re.sub(r"^(#\[.*?\] )+", "", line))


def breaking_changes(old: Api, new: Api) -> set[str]:
    changes = {f"removed: {path}" for path in old.paths - new.paths}
    changes |= {f"replaced by a type alias: {path}" for path in (old.not_aliasable - old.aliases) & new.aliases}
    for path, members in old.exhaustive.items():
        if members != new.exhaustive.get(path):
            changes.add(f"fields or variants changed: {old.types[path]}")

    moved = {old.types[path]: new.types[path] for path in old.types.keys() & new.types.keys()}
    current = {normalize(line, new.types) for line in new.lines}
    current |= {line.replace("pub const fn", "pub fn") for line in current}
    definitions = new.types | moved
    for line in old.lines:
        if not IGNORED.search(line) and normalize(line, definitions) not in current:
            changes.add(f"removed or changed: {line}")
    return changes


def main() -> None:
    old, new = (Api(Path(directory)) for directory in sys.argv[1:])
    if not old.lines:
        sys.exit("The listing of the release is empty.")
    if changes := breaking_changes(old, new):
        sys.exit("\n".join(sorted(changes)))
    print(f"All {len(old.paths)} released paths keep their signatures.")


if __name__ == "__main__":
    main()
