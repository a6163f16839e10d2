# Runs rustfmt, Clippy, the README's test command and then every test in full, on Linux.
# `.ci/run` and `.ci/full` have the remaining checks.
name: Checks

on:
  pull_request:
  push:
    branches: [main]

permissions:
  contents: read

jobs:
  check:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      # A newer Clippy has new lints, so the version is pinned.
      - run: echo "RUSTUP_TOOLCHAIN=$(cat .ci/rust-version)" >>"$GITHUB_ENV"
      - uses: actions/cache@v6
        with:
          path: |
            ~/.cargo/registry
            target
          key: checks-${{ hashFiles('.ci/rust-version', '.cargo/config.toml', 'Cargo.toml', 'Cargo.lock') }}
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal --component rustfmt,clippy
      - run: cargo fmt --all --check
      - run: cargo clippy --all-targets --all-features --locked -- -D warnings
      - run: cargo test
      - run: cargo thorough --locked -- --include-ignored
