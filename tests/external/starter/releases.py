"""The earlier releases of `once`, and the databases that they wrote. Never regenerate those files."""

from pathlib import Path

# Workers of these refuse today's records.
REFUSING = [("6debba20", "sqlite"), ("761dcb7d", "sqlite"), ("fc4156b8", "sqlite"), ("fc4156b8", "postgresql")]
# Workers of these share operations with today's, on both stores.
SHARING = ["fcd44bd1", "62daf67d", "53cc1689", "2d0c0110", "6a7b9910", "8bba9724"]
ALL = REFUSING + [(release, store) for release in SHARING for store in ("sqlite", "postgresql")]


def fixture(language, release, store):
    suffix = {"sqlite": "db", "postgresql": "copy"}[store]
    return Path(__file__).parents[2] / "data" / "once" / language / f"once-{release}.{suffix}"
