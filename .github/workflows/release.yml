# The tag vVERSION publishes a GitHub release as soon as the files for x86-64 Linux are checked. That needs no set-up.
# The other platforms, the site's archive, the image and PyPI follow, and a failure holds back only its own files.
# "Re-run failed jobs" adds what is missing.
#
# A manual run is a rehearsal: it builds and checks the same files, keeps them as artifacts, and publishes nothing.
# CONTRIBUTING.md lists the owner's steps.
name: Release

on:
  push:
    tags: ["v*"]
  workflow_dispatch:

permissions:
  contents: read

# Two runs for one tag could overwrite each other's SHA256SUMS.
concurrency:
  group: release-${{ github.ref }}

env:
  KAFKA_LAB_REPOSITORY: ${{ github.server_url }}/${{ github.repository }}
  GH_REPO: ${{ github.repository }}

jobs:
  verify:
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - name: Compare the tag with the version
        if: github.ref_type == 'tag'
        run: |
          version=$(sed -n 's/^version = "\(.*\)"$/\1/p' Cargo.toml)
          if [ "$GITHUB_REF_NAME" != "v$version" ]; then
            echo "::error::The tag is $GITHUB_REF_NAME, but Cargo.toml has the version $version."
            exit 1
          fi
      - uses: ./.github/actions/rust
      - run: cargo xtask module --verify

  # These are not a matrix, because a job can wait only for a whole matrix.
  linux:
    needs: verify
    uses: ./.github/workflows/package.yml
    with:
      runner: ubuntu-24.04
      platform: linux-x86_64

  linux-arm:
    needs: verify
    uses: ./.github/workflows/package.yml
    with:
      runner: ubuntu-24.04-arm
      platform: linux-aarch64

  macos:
    needs: verify
    uses: ./.github/workflows/package.yml
    with:
      runner: macos-15
      platform: macos-aarch64

  site:
    needs: verify
    # This image has Chrome and chromedriver.
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    permissions:
      contents: read
      pages: read
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - id: pages
        uses: ./.github/actions/pages
      - uses: ./.github/actions/rust
      - run: cargo xtask dist --site --check
        env:
          KAFKA_LAB_SITE_URL: ${{ steps.pages.outputs.url }}
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: files-site
          path: target/dist/*.tar.gz
          if-no-files-found: error
          overwrite: true

  release:
    needs: linux
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          name: files-linux-x86_64
          path: files
      - if: github.event_name == 'push'
        env:
          GH_TOKEN: ${{ github.token }}
        run: .github/publish.sh "$GITHUB_REF_NAME" files

  # A job that failed has uploaded no artifact. One job adds all others, so that SHA256SUMS has one writer at a time.
  other-files:
    if: ${{ !cancelled() && needs.release.result == 'success' }}
    needs: [release, linux-arm, macos, site]
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          pattern: files-*
          merge-multiple: true
          path: files
      - if: github.event_name == 'push'
        env:
          GH_TOKEN: ${{ github.token }}
        run: .github/publish.sh "$GITHUB_REF_NAME" files

  build-image:
    if: ${{ !cancelled() && needs.linux.result == 'success' }}
    needs: [linux, linux-arm]
    strategy:
      fail-fast: false
      matrix:
        include:
          - { runner: ubuntu-24.04, processor: x86_64 }
          - { runner: ubuntu-24.04-arm, processor: aarch64 }
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          name: files-linux-${{ matrix.processor }}
          path: files
      - uses: ./.github/actions/rust
      - run: sudo apt-get update && sudo apt-get install -y buildah kcat
      - name: Build and check the image with the archive's binary
        run: |
          tar -xzf files/*-linux-musl.tar.gz -C "$RUNNER_TEMP" --strip-components=1
          cargo xtask dist --image --check --binary "$RUNNER_TEMP/kafka-lab"
          buildah --storage-driver vfs build --isolation chroot --tag kafka-lab \
            --label "org.opencontainers.image.source=$KAFKA_LAB_REPOSITORY" target/dist/*-image
          buildah --storage-driver vfs push kafka-lab "oci-archive:image-$(uname -m).tar"
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: image-${{ matrix.processor }}
          path: image-*.tar
          if-no-files-found: error
          overwrite: true

  image:
    if: ${{ !cancelled() && needs.release.result == 'success' }}
    needs: [release, build-image]
    runs-on: ubuntu-24.04
    permissions:
      packages: write
    steps:
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          pattern: image-*
          merge-multiple: true
      # Without x86-64, the tag `latest` would stop working for most users.
      - name: Combine the architectures
        run: |
          buildah manifest create release
          buildah manifest add release "oci-archive:$PWD/image-x86_64.tar"
          if [ -f image-aarch64.tar ]; then
            buildah manifest add release "oci-archive:$PWD/image-aarch64.tar"
          fi
          buildah manifest inspect release
      - if: github.event_name == 'push'
        env:
          TOKEN: ${{ github.token }}
        run: |
          buildah login --username "$GITHUB_ACTOR" --password-stdin ghcr.io <<<"$TOKEN"
          for tag in "${GITHUB_REF_NAME#v}" latest; do
            buildah manifest push --all release "docker://ghcr.io/${GITHUB_REPOSITORY,,}:$tag"
          done

  # The wheels on GitHub keep their name, so a wrong PYPI_NAME cannot fail them.
  build-pypi:
    if: ${{ !cancelled() && needs.other-files.result == 'success' && vars.PYPI_NAME != '' }}
    needs: other-files
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          pattern: files-*-*
          merge-multiple: true
          path: files
      - uses: ./.github/actions/rust
      - name: Package each archive's binary under the name for PyPI
        env:
          KAFKA_LAB_WHEEL_NAME: ${{ vars.PYPI_NAME }}
        run: |
          for archive in files/*.tar.gz; do
            tar -xzf "$archive" -C "$RUNNER_TEMP" --strip-components=1
            cargo xtask dist --wheel --binary "$RUNNER_TEMP/kafka-lab"
          done
      - run: pipx run twine check --strict target/dist/*.whl
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: pypi
          path: target/dist/*.whl
          if-no-files-found: error
          overwrite: true

  pypi:
    if: ${{ !cancelled() && needs.build-pypi.result == 'success' && github.event_name == 'push' }}
    needs: build-pypi
    runs-on: ubuntu-24.04
    environment: pypi
    permissions:
      id-token: write
    steps:
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          name: pypi
          path: dist
      # Not pinned yet. Replace the branch with the commit of the action's latest release.
      - uses: pypa/gh-action-pypi-publish@release/v1
        with:
          # A later attempt adds only the platforms that were missing.
          skip-existing: true
