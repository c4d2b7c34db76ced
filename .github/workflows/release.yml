# Builds the packages of a version tag, and attaches them to its release. A new release is a draft.
name: release

on:
  push:
    tags: ["v[0-9]+.[0-9]+.[0-9]+"]

permissions:
  contents: read

jobs:
  build:
    runs-on: ubuntu-24.04
    container: debian:12
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v5
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - run: deploy/packages/release --tag "$GITHUB_REF_NAME" build/dist
      - uses: actions/upload-artifact@v6
        with:
          name: packages
          path: build/dist
          if-no-files-found: error

  attach:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      contents: write
    env:
      GH_TOKEN: ${{ github.token }}
      GH_REPO: ${{ github.repository }}
    steps:
      - uses: actions/download-artifact@v7
        with:
          name: packages
      - run: sha256sum --check SHA256SUMS
      - name: Create the release, unless it exists
        run: |
          gh release view "$GITHUB_REF_NAME" ||
            gh release create "$GITHUB_REF_NAME" --draft --verify-tag --title "hillsweep ${GITHUB_REF_NAME#v}" --notes ""
      - run: gh release upload "$GITHUB_REF_NAME" --clobber ./*
