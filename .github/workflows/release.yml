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
      - run: apt-get update -qq && apt-get install -y -qq bzip2 ca-certificates
      - uses: actions/checkout@v6
      - uses: mamba-org/setup-micromamba@v2
        with:
          environment-name: tools
          condarc: "channels: [conda-forge]"
          create-args: python=3.15 pip nodejs=26 openjdk=25 maven=3.10
      - run: |  # the compiler would take the libraries of its own environment
          "$MAMBA_EXE" create -qy -n gcc -c conda-forge gxx=16
          printf '%s\n' "$MAMBA_ROOT_PREFIX/envs/tools/bin" "$MAMBA_ROOT_PREFIX/envs/gcc/bin" >>"$GITHUB_PATH"
      - run: ./dev package --tag "$GITHUB_REF_NAME"
      - run: ./dev test unit package
      - uses: actions/upload-artifact@v7
        with:
          name: packages-${{ matrix.arch }}
          path: build/packages
          if-no-files-found: error
