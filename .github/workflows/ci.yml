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
      - uses: mamba-org/setup-micromamba@v2
        with:
          environment-name: tools
          condarc: "channels: [conda-forge]"
          create-args: python=3.15 pip nodejs=26 openjdk=25 maven=3.10
      - run: |  # the compiler would take the libraries of its own environment
          "$MAMBA_EXE" create -qy -n gcc -c conda-forge gxx=16
          printf '%s\n' "$MAMBA_ROOT_PREFIX/envs/tools/bin" "$MAMBA_ROOT_PREFIX/envs/gcc/bin" >>"$GITHUB_PATH"
      - run: .ci/run
