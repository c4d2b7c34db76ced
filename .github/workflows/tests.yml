name: tests

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  readme:
    name: the README's two commands
    strategy:
      fail-fast: false
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
      - run: deploy/quickstart
      - run: tests/run

  all:
    name: all suites, linters and sanitizers
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    container:
      image: gcc:16
      options: --init --privileged # some suites create namespaces and mount file systems
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-python@v6
        with:
          python-version: "3.15"
      - uses: actions/setup-node@v6
        with:
          node-version: "26"
      - run: pip install "cmake==4.4.*"
      - run: .ci/run
