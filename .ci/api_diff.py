"""Compare the public API with that of each release. Each folder holds rustdoc JSON and cargo-public-api listings.

`cargo public-api diff` reports every use of a renamed type as a change, even if an alias keeps the old name working.
It also takes an item that moved to another crate for a removed one. This script resolves aliases and re-exports through
the rustdoc JSON first. It then requires every line of each release to be in the current listing, and every current item
to be in the last release or in the list of additions.
"""

import argparse
import json
import re
import sys
from collections import ChainMap
from collections.abc import Mapping
from itertools import product
from pathlib import Path
from typing import Any

Json = dict[str, Any]
ITEM_PATH = re.compile(r"retryscope\w*(?:::\w+)+")
# Auto traits other than Send and Sync, and compiler-internal markers, are not part of the promise.
IGNORED = re.compile(r"^pub (mod|use) |^impl.*( !core::|(Freeze|Unpin|UnwindSafe|StructuralPartialEq) for )")
# The compiler adds these by itself.
SEND_OR_SYNC = re.compile(r" core::marker::(Send|Sync) for ")
# An item of these is part of the API only if another crate re-exports it.
INTERNAL_CRATES = ("retryscope_io", "retryscope_platform")
TYPES = ("struct", "enum", "trait", "type_alias")
VALUES = ("function", "constant", "static")


def is_internal(path: str) -> bool:
    """Whether a path is in an internal crate, or in the `internal` module at the root of another."""
    crate, *modules = path.split("::")
    return crate in INTERNAL_CRATES or modules[:1] == ["internal"]


def is_within(path: str, parents: set[str]) -> bool:
    """Whether a path is one of `parents`, or names a part of one."""
    parts = path.split("::")
    return any("::".join(parts[:end]) in parents for end in range(1, len(parts) + 1))


def definition_path(crate: Json, item_id: int) -> str:
    return "::".join(crate["paths"][str(item_id)]["path"])


def has_public_constructor(struct_kind: Any) -> bool:
    """Whether this is a unit struct, or a tuple struct without private fields."""
    return struct_kind == "unit" or (isinstance(struct_kind, dict) and None not in struct_kind.get("tuple", [None]))


def member_names(crate: Json, item: Json) -> set[str]:
    """The names of the public fields, variants and associated items of a type, a variant or a trait."""
    ((_, inner),) = item["inner"].items()
    ids = inner.get("variants", []) + inner.get("items", []) + inner.get("fields", [])
    if isinstance(inner.get("kind"), dict):
        ((shape, body),) = inner["kind"].items()
        ids += body if shape == "tuple" else body["fields"]
    for impl_id in inner.get("impls", []):
        impl = crate["index"][str(impl_id)]["inner"]["impl"]
        if impl["trait"] is None:
            ids += impl["items"]

    names = set()
    for member in (crate["index"][str(member_id)] for member_id in ids if member_id is not None):
        names.add(member["name"])
        if "variant" in member["inner"]:
            names |= {f"{member['name']}::{field}" for field in member_names(crate, member)}
    return names


class Api:
    """The public API of one version of the workspace."""

    def __init__(self, directory: Path) -> None:
        # Every path outside the internal modules.
        self.paths: set[str] = set()
        # The path at which each public type is defined, by every such path that names it.
        self.types: dict[str, str] = {}
        # The same for the paths inside the internal modules, which may also name a public type.
        self.internal_types: dict[str, str] = {}
        # The path at which each public function or constant is defined, by every public path that names it.
        self.values: dict[str, str] = {}
        # The same for the paths inside the internal modules.
        self.internal_values: dict[str, str] = {}
        # The members of each public type, by the path at which it is defined.
        self.members: dict[str, set[str]] = {}
        # The members of each type that callers can construct or match exhaustively.
        self.exhaustive: dict[str, set[str]] = {}
        self.aliases: set[str] = set()
        # Callers can import the variants or the constructor of these, which a type alias does not allow.
        self.not_aliasable: set[str] = set()
        self.lines: list[str] = []

        crates = {file: json.loads(file.read_text()) for file in sorted(directory.glob("*.json"))}
        # The crate and ID of each item, by its kind and the path at which it is defined.
        self.items: dict[tuple[str, ...], tuple[Json, int]] = {
            (summary["kind"], *summary["path"]): (crate, int(item_id))
            for crate in crates.values()
            for item_id, summary in crate["paths"].items()
            if item_id in crate["index"]
        }
        for file, crate in crates.items():
            self.visit(crate, crate["root"], file.stem)
            self.lines += file.with_suffix(".txt").read_text().splitlines()

        self.public_definitions = set(self.types.values())
        self.public_values = set(self.values.values())
        self.internal_definitions = {*self.internal_types.values(), *self.internal_values.values()}
        types, values = self.types | self.internal_types, self.values | self.internal_values
        self.lines = [normalize(line, types, values) for line in self.lines]

    def public_lines(self) -> list[str]:
        """The lines of the listing that mention nothing internal."""

        def is_hidden(path: str) -> bool:
            if path in self.public_values or is_within(path, self.public_definitions):
                return False
            return is_internal(path) or is_within(path, self.internal_definitions)

        lines = (line for line in self.lines if not IGNORED.search(line))
        return [line for line in lines if not any(is_hidden(path) for path in ITEM_PATH.findall(line))]

    def find(self, crate: Json, item_id: int | None) -> tuple[Json, int] | None:
        """The crate that defines an item, and the item's ID there. `None` if that crate is not one of ours."""
        if item_id is not None and str(item_id) in crate["index"]:
            return crate, item_id
        summary = crate["paths"].get(str(item_id))
        return self.items.get((summary["kind"], *summary["path"])) if summary else None

    def visit(self, crate: Json, item_id: int, path: str) -> None:
        if not is_internal(path):
            self.paths.add(path)
        found = self.find(crate, item_id)
        if found is None:
            return
        crate, item_id = found
        item = crate["index"][str(item_id)]
        ((kind, inner),) = item["inner"].items()
        if kind == "module":
            for child_id in inner["items"]:
                child = crate["index"][str(child_id)]
                if use := child["inner"].get("use"):
                    self.visit(crate, use["id"], path if use["is_glob"] else f"{path}::{use['name']}")
                else:
                    self.visit(crate, child_id, f"{path}::{child['name']}")
        elif kind in VALUES:
            (self.internal_values if is_internal(path) else self.values)[path] = definition_path(crate, item_id)
        elif is_internal(path):
            if kind in TYPES:
                self.internal_types[path] = definition_path(crate, item_id)
        elif kind == "type_alias" and (target := self.find(crate, inner["type"].get("resolved_path", {}).get("id"))):
            # A deprecated alias stands in for the type that had this path.
            self.visit(*target, path)
            self.aliases.add(path)
        elif kind in TYPES:
            self.types[path] = definition_path(crate, item_id)
            self.members[self.types[path]] = member_names(crate, item)
            if kind in ("enum", "trait") or has_public_constructor(inner.get("kind")):
                self.not_aliasable.add(path)
            body = inner["kind"].get("plain", {}) if isinstance(inner.get("kind"), dict) else inner
            members = body.get("variants") or body.get("fields")
            if members and not body.get("has_stripped_fields") and "non_exhaustive" not in item["attrs"]:
                self.exhaustive[path] = {crate["index"][str(member)]["name"] for member in members}


def normalize(line: str, types: Mapping[str, str], values: dict[str, str]) -> str:
    """Drop attributes, and replace each item's path with the path of its current definition."""

    def resolve(match: re.Match[str]) -> str:
        if definition := values.get(match[0]):
            return definition
        parts = match[0].split("::")
        for end in range(len(parts), 1, -1):
            if definition := types.get("::".join(parts[:end])):
                return "::".join([definition, *parts[end:]])
        return match[0]

    return ITEM_PATH.sub(resolve, re.sub(r"^(#\[.*?\] )+", "", line))


def moved_types(old: Api, new: Api) -> dict[str, set[str]]:
    """The current definitions of each released type, by its released definition. Its paths may now name several."""
    definitions: dict[str, set[str]] = {}
    for path in old.types.keys() & new.types.keys():
        definitions.setdefault(old.types[path], set()).add(new.types[path])
    return definitions


def current_forms(line: str, types: dict[str, str], moved: dict[str, set[str]], values: dict[str, str]) -> set[str]:
    """A released line in today's paths, once for each choice among the current definitions of its types."""
    mentioned = {"::".join(path.split("::")[:end]) for path in ITEM_PATH.findall(line) for end in range(2, path.count("::") + 2)}
    names = sorted(mentioned & moved.keys())
    choices = product(*(moved[name] for name in names))
    return {normalize(line, ChainMap(dict(zip(names, choice)), types), values) for choice in choices}


def breaking_changes(old: Api, new: Api) -> set[str]:
    changes = {f"removed: {path}" for path in old.paths - new.paths}
    changes |= {f"replaced by a type alias: {path}" for path in (old.not_aliasable - old.aliases) & new.aliases}
    for path, members in old.exhaustive.items():
        if members != new.exhaustive.get(path):
            changes.add(f"fields or variants changed: {old.types[path]}")

    current = {*new.lines, *(line.replace("pub const fn", "pub fn") for line in new.lines)}
    moved = moved_types(old, new)
    # The paths of one released function may now name different functions, and each must have its signature.
    current_values: dict[str, set[str]] = {}
    for path in old.values.keys() & new.values.keys():
        current_values.setdefault(old.values[path], set()).add(new.values[path])
    for line in old.public_lines():
        name = next(iter(ITEM_PATH.findall(line)), "")
        moves = [{name: value} for value in current_values.get(name, ())] or [{}]
        if any(not current_forms(line, new.types, moved, values) <= current for values in moves):
            changes.add(f"removed or changed: {line}")
    return changes


def additions(old: Api, new: Api) -> set[str]:
    """The names of the new public items. A new module or type stands for everything in it."""
    new_paths = new.paths - old.paths
    added = {path for path in new_paths if not is_within(path.rpartition("::")[0], new_paths)}

    # A type may have several paths. Its new members are named by the shortest that was released.
    released_paths: dict[str, str] = {}
    for path in sorted(old.types.keys() & new.types.keys(), key=lambda path: (len(path), path)):
        released_paths.setdefault(new.types[path], path)
    for definition, path in released_paths.items():
        members = new.members[definition] - old.members[old.types[path]]
        added |= {f"{path}::{member}" for member in members if member.rpartition("::")[0] not in members}

    moved = moved_types(old, new)
    released_lines = {form for line in old.lines for form in current_forms(line, new.types, moved, {})}
    new_types = new.public_definitions - released_paths.keys()
    for line in set(new.public_lines()) - released_lines:
        implements_trait = line.startswith(("impl", "unsafe impl")) and " for " in line
        if implements_trait and not SEND_OR_SYNC.search(line) and new_types.isdisjoint(ITEM_PATH.findall(line)):
            added.add(line)
    return added


def read_list(file: Path) -> set[str]:
    lines = (line.strip() for line in file.read_text().splitlines())
    return {line for line in lines if line and not line.startswith("#")}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--additions", type=Path, required=True, help="the list of intended new items")
    parser.add_argument("current", type=Path)
    parser.add_argument("releases", type=Path, nargs="+", help="oldest first")
    arguments = parser.parse_args()

    current = Api(arguments.current)
    problems = []
    for folder in arguments.releases:
        release = Api(folder)
        if not release.lines:
            sys.exit(f"{folder.name}: the listing is empty.")
        changes = breaking_changes(release, current)
        problems += [f"{folder.name}: {change}" for change in sorted(changes)]
        if not changes:
            print(f"{folder.name}: all {len(release.paths)} released paths keep their signatures.")

    added = additions(release, current)
    listed = read_list(arguments.additions)
    problems += [f"listed in {arguments.additions}, but not new: {name}" for name in sorted(listed - added)]
    if unlisted := added - listed:
        problems += [f"new public item: {name}" for name in sorted(unlisted)]
        problems.append(
            "Make each new item private, or export it from its crate's `internal` module. "
            f"If it is meant for users, add it to {arguments.additions}."
        )
    if problems:
        sys.exit("\n".join(problems))
    print(f"New public items: {len(added)}, all listed in {arguments.additions}.")


if __name__ == "__main__":
    main()
