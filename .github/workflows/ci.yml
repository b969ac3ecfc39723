name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  test:
    runs-on: ubuntu-latest
    timeout-minutes: 240
    container:
      image: mambaorg/micromamba:2.9.0-debian12-slim
      # Tests kill servers, and process 1 must reap their children. The tests that need namespaces are skipped without privileges.
      options: --init --privileged --user root
    steps:
      # Without Git, the next step would unpack an archive that has no history.
      - name: Install Git
        run: |
          apt-get update
          apt-get install --yes --no-install-recommends ca-certificates curl git zstd
          git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0  # tools/lint compares with an earlier commit.
          persist-credentials: false
      - uses: dtolnay/rust-toolchain@v1
        with:
          toolchain: "1.100"
          components: clippy, rustfmt
      - name: Install GCC, CMake and Python
        run: |
          tools/toolchain /opt/toolchain
          echo /opt/toolchain/bin >>"$GITHUB_PATH"
      - uses: actions/cache@v4
        with:
          path: |
            ~/.cache/ccache
            ~/.cache/quorate
          key: debian-12-${{ github.sha }}
          restore-keys: debian-12-
      - run: .ci/run
