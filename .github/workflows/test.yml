# Runs CI on Linux and the README's commands on macOS. On main, it deploys the site once the tests pass on Linux.
# Every night, it instead runs the stages whose subject seldom changes.
name: Test

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "47 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

# One run at a time for a branch, so that an older commit's site cannot replace a newer one's.
concurrency:
  group: test-${{ github.ref }}-${{ github.event_name == 'schedule' }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  linux:
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    # xtask installs Debian's packages, and only as root. Ubuntu has Chromium and Firefox only as snaps.
    container:
      image: rust:1.100-bookworm
      # The tests create namespaces, and wait for killed processes to be reaped. The browsers need shared memory.
      options: --privileged --init --shm-size 2g
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - name: Let root use the runner's checkout
        run: git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - uses: ./.github/actions/rust
      - uses: Swatinem/rust-cache@6323deb102c322ba6fcbdcafc7e3dddab59af2b6 # v2.9.2
      # Debian's Go, Node.js, Java and Python are too old, and it has neither geckodriver nor Trunk.
      - uses: actions/setup-go@b7ad1dad31e06c5925ef5d2fc7ad053ef454303e # v7.0.0
        with:
          go-version: "1.27"
          cache: false
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with:
          node-version: 26
          package-manager-cache: false
      - uses: actions/setup-java@d1374f8ac74474200d16ef8ecee22c7ae7a51880 # v6.3.0
        with:
          distribution: temurin
          java-version: 25
      - name: Install Python with uv, because actions/setup-python has no builds for Debian
        run: |
          apt-get update -q
          apt-get install -qy pipx
          pipx run uv python install --default 3.15
          echo "$HOME/.local/bin" >>"$GITHUB_PATH"
      - if: github.event_name != 'schedule'
        run: HOME=/root .ci/run
      # Firefox does not start as root in another user's home directory.
      - if: github.event_name == 'schedule'
        run: |
          cargo install --locked --debug geckodriver@0.37.1 trunk@0.21.14
          HOME=/root .ci/run page binary native lessons snippets challenges journeys trunk

  macos:
    if: github.event_name != 'schedule'
    runs-on: macos-15
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: ./.github/actions/rust
      - uses: Swatinem/rust-cache@6323deb102c322ba6fcbdcafc7e3dddab59af2b6 # v2.9.2
      - run: cargo xtask lab --check
      - run: cargo test

  site:
    if: github.ref == 'refs/heads/main' && github.event_name != 'schedule'
    needs: linux
    permissions:
      contents: read
      pages: write
      id-token: write
    uses: ./.github/workflows/site.yml
