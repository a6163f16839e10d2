# Builds and checks a wheel on each system, and keeps it as an artifact. Nothing is published.
# See docs/reference/install.md.
name: Wheels

on:
  workflow_dispatch:
  push:
    branches: [main]

permissions:
  contents: read

jobs:
  wheel:
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-24.04, macos-latest, macos-15-intel, windows-latest]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-python@v7
        with:
          python-version: "3.15"
      # GitHub's runners come with Rust and a C compiler.
      - name: Build the wheel
        run: python assets/wheel/build.py --out target/workshop
      - name: Install and check it, and export the lesson
        run: python assets/wheel/check.py target/workshop --lesson target/workshop/lesson.html
      - uses: actions/upload-artifact@v7
        with:
          name: workshop-${{ runner.os }}-${{ runner.arch }}
          path: target/workshop
          if-no-files-found: error
