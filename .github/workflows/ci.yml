# Runs `.ci/run` and the quick tests on macOS for every change, and the long tests once a week.
name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 2 * * 0"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  test:
    if: github.event_name != 'schedule'
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        steps: ["turn ${{ github.run_number }}", "setup readme docs outside package site page"]
    # Some tests mount file systems and create network namespaces.
    container:
      image: rust:1.95-bookworm
      options: --privileged --init
    steps:
      - uses: actions/checkout@v6
        with:
          # The API check and the upgrade tests build earlier commits.
          fetch-depth: 0
          persist-credentials: false
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      # `.ci/run` installs the solver with pip, and actionlint and nextest with micromamba.
      - run: apt-get update && apt-get install -y --no-install-recommends python3-pip
      - uses: mamba-org/setup-micromamba@v2
      - uses: actions/setup-node@v6
        with:
          node-version: 20
      - run: .ci/run ${{ matrix.steps }}

  macos:
    if: github.event_name != 'schedule'
    runs-on: macos-15
    timeout-minutes: 90
    env:
      CARGO_INCREMENTAL: "0"
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - run: rustup toolchain install
      # This step fails without z3, so the next one cannot skip the proofs.
      - run: cargo run --locked -p xtask -- solver
      # With CI=false, a test that needs Linux or cvc5 prints NOT TESTED. The job `test` demands those.
      - name: Run the quick tests
        run: |
          ulimit -n 10240
          CI=false cargo test --locked --no-fail-fast

  deep:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-24.04
    timeout-minutes: 320
    steps:
      - uses: actions/checkout@v6
        with:
          fetch-depth: 0
          persist-credentials: false
      - run: rustup toolchain install
      - run: sudo apt-get update && sudo apt-get install -y --no-install-recommends cvc5
      - name: Run the long tests with new seeds
        run: cargo run --locked -p xtask -- deep --minutes 300 --seed "$((GITHUB_RUN_NUMBER % 4000 * 1000000))"
      - if: failure()
        uses: actions/upload-artifact@v6
        with:
          name: failing-inputs
          path: |
            target/campaign
            target/deep
