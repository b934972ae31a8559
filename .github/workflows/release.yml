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
    runs-on: ubuntu-24.04
    timeout-minutes: 240
    strategy:
      matrix:
        include:
          - {arch: amd64, suite: package, folder: build/packages}
          - {arch: arm64, suite: arm64, folder: build-arm64/packages}
    container:
      image: debian:12  # a later one would make packages that need a later glibc
      options: --privileged --init  # the tests mount file systems, make namespaces and boot a Debian
    env:
      MQ_PACKAGES: ${{ matrix.folder }}
    steps:
      - uses: actions/checkout@v4
      - run: ./dev package --arch ${{ matrix.arch }} --tag "$GITHUB_REF_NAME"
      - run: ./dev test ${{ matrix.suite }}
      - uses: actions/upload-artifact@v4
        with:
          name: packages-${{ matrix.arch }}
          path: ${{ matrix.folder }}
          if-no-files-found: error
