"""The earlier releases of `once`, and the databases that they wrote. Never regenerate those files."""

from pathlib import Path

DATA = Path(__file__).parents[2] / "data"
VERSIONS = dict(line.split() for line in (DATA / "releases.txt").read_text().splitlines())
# These are the releases of 0.1.0 that have `once`. Their workers refuse today's records.
REFUSING = [("6debba20", "sqlite"), ("761dcb7d", "sqlite"), ("fc4156b8", "sqlite"), ("fc4156b8", "postgresql")]
# Workers of every later version share operations with today's, on both stores.
SHARING = [release for release, version in VERSIONS.items() if version != "0.1.0"]
ALL = REFUSING + [(release, store) for release in SHARING for store in ("sqlite", "postgresql")]


def fixture(language, release, store):
    suffix = {"sqlite": "db", "postgresql": "copy"}[store]
    return DATA / "once" / language / f"once-{release}.{suffix}"


def version(release):
    return tuple(map(int, VERSIONS[release].split(".")))


def source_folder(language, release):
    """The folder that has the source of `once` in a release's commit."""
    return f"assets/once/{language}" if version(release) >= (0, 1, 8) else f"assets/starter/{language}/solution"
