# Checked with actionlint. It has not run on GitHub.
name: ci
on:
  push:
    branches: [main]
  pull_request:
permissions:
  contents: read
jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    container:
      image: rust:1.100-bookworm  # Debian 12
      options: --privileged --init  # the tests mount file systems, make namespaces and boot a Debian
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-node@v6
        with: {node-version: 26}
      - run: .ci/run
