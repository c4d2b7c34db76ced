# Builds the wheels on Linux, as for a release, and tests each on its own operating system.
name: wheels

on:
  push:
    branches: [main]
  workflow_dispatch:

permissions:
  contents: read

jobs:
  build:
    strategy:
      matrix:
        target: [linux-x86_64, linux-aarch64, windows-x86_64, macos-arm64]
    runs-on: ubuntu-24.04
    container: debian:12
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - run: deploy/packages/wheel --target ${{ matrix.target }} build/dist
      - uses: actions/upload-artifact@v6
        with:
          name: wheel-${{ matrix.target }}
          path: build/dist/*.whl
          if-no-files-found: error

  test:
    needs: build
    strategy:
      fail-fast: false
      matrix:
        include:
          - {target: linux-x86_64, runner: ubuntu-24.04}
          - {target: linux-aarch64, runner: ubuntu-24.04-arm}
          - {target: windows-x86_64, runner: windows-latest}
          - {target: macos-arm64, runner: macos-latest}
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 60
    defaults:
      run:
        shell: bash
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-python@v6
        with:
          python-version: "3.x"  # the newest, because the wheel claims every later version
      - uses: actions/download-artifact@v7
        with:
          name: wheel-${{ matrix.target }}
          path: build/dist
      - run: python -m pip install build/dist/*.whl scipy matplotlib pandas sympy xarray netCDF4 networkx
      - run: python tests/foreign/truth_tables.py
      - run: python tests/foreign/package_suites.py
      - run: python tests/foreign/digests.py >build/${{ matrix.target }}.json
      - uses: actions/upload-artifact@v6
        with:
          name: digests-${{ matrix.target }}
          path: build/*.json
          if-no-files-found: error

  compare:
    name: the same bytes on every system
    needs: test
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/download-artifact@v7
        with:
          pattern: digests-*
          merge-multiple: true
      - run: diff --strip-trailing-cr --from-file linux-x86_64.json ./*.json
