# Tests one platform, and builds and checks its archive and wheel. release.yml calls this workflow.
name: Package

on:
  workflow_call:
    inputs:
      runner:
        type: string
        required: true
      platform:
        description: The files become the artifact files-PLATFORM.
        type: string
        required: true

permissions:
  contents: read

jobs:
  package:
    runs-on: ${{ inputs.runner }}
    timeout-minutes: 120
    env:
      KAFKA_LAB_REPOSITORY: ${{ github.server_url }}/${{ github.repository }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: ./.github/actions/rust
      - if: runner.os == 'Linux'
        run: sudo apt-get update && sudo apt-get install -y kcat musl-tools
      - if: runner.os == 'macOS'
        run: brew install kcat
      - run: pipx install uv
      - run: cargo test
      - run: cargo xtask dist --archive --wheel --check
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: files-${{ inputs.platform }}
          path: |
            target/dist/*.tar.gz
            target/dist/*.whl
          if-no-files-found: error
          overwrite: true
