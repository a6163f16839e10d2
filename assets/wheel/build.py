"""Build a wheel of retryscope for this machine's platform. Needs Rust, and downloads maturin."""

import argparse
import os
import shutil
import subprocess
import sys
import tempfile
import venv
from pathlib import Path

HERE = Path(__file__).resolve().parent
MATURIN = "maturin==1.17.3"


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--profile", default="dist", help="Cargo profile (default: dist)")
    parser.add_argument("--out", type=Path, default=HERE.parents[1] / "target/wheels", help="directory for the wheel")
    args = parser.parse_args()
    if shutil.which("cargo") is None:
        parser.error("cargo was not found; install Rust with rustup")

    if os.name == "nt":
        # Link the C runtime statically: an attendee's laptop may lack the Visual C++ Redistributable.
        os.environ["RUSTFLAGS"] = os.environ.get("RUSTFLAGS", "") + " -C target-feature=+crt-static"

    with tempfile.TemporaryDirectory() as environment:
        venv.create(environment, with_pip=True, symlinks=os.name != "nt")
        programs = Path(environment, "Scripts" if os.name == "nt" else "bin")
        install = [str(programs / "python"), "-m", "pip", "install", "--quiet", "--disable-pip-version-check", MATURIN]
        build = [str(programs / "maturin"), "build", "--profile", args.profile, "--out", str(args.out.resolve())]
        return subprocess.call(install) or subprocess.call(build, cwd=HERE)


if __name__ == "__main__":
    sys.exit(main())
