# Builds and tries the packages and the image of a tag, and keeps the packages with the run. It publishes nothing.
# Checked with actionlint. It has not run on GitHub.
name: release
on:
  push:
    tags: ["v*"]
permissions:
  contents: read
jobs:
  packages:
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 240
    strategy:
      fail-fast: false
      matrix:
        include:
          - {arch: amd64, runner: ubuntu-24.04}
          - {arch: arm64, runner: ubuntu-24.04-arm}
    container:
      image: debian:12  # a later one would make packages that need a later glibc
      options: --privileged --init  # the tests mount file systems, make namespaces and boot a Debian
    env:
      MQ_PACKAGES: build/packages
    steps:
      - uses: actions/checkout@v6
      - run: ./dev package --tag "$GITHUB_REF_NAME"
      - run: ./dev test unit package
      - uses: actions/upload-artifact@v7
        with:
          name: packages-${{ matrix.arch }}
          path: build/packages
          if-no-files-found: error
