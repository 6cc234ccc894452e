# The tag vVERSION publishes a GitHub release, the wheels, the image and the site, once all are built and checked.
# A manual run is a rehearsal: it builds and checks the same files, keeps them as artifacts, and publishes nothing.
#
# Before the first run:
# - Set the source of Pages to "GitHub Actions", and let the environment github-pages deploy from the tags v*.
# - On PyPI, add release.yml with the environment pypi as a trusted publisher of kafka-lab.
# After the first release, check that the image's package is public.
name: Release

on:
  push:
    tags: ["v*"]
  workflow_dispatch:

permissions:
  contents: read

env:
  KAFKA_LAB_REPOSITORY: ${{ github.server_url }}/${{ github.repository }}

jobs:
  verify:
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v7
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

  test:
    needs: verify
    uses: ./.github/workflows/test.yml

  packages:
    needs: verify
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-24.04, ubuntu-24.04-arm, macos-15]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v7
      - uses: ./.github/actions/rust
      - if: runner.os == 'Linux'
        run: sudo apt-get update && sudo apt-get install -y kcat musl-tools
      - if: runner.os == 'macOS'
        run: brew install kcat
      - run: pipx install uv
      - run: cargo xtask dist --archive --wheel --image --check
      - run: pipx run twine check --strict target/dist/*.whl
      - uses: actions/upload-artifact@v7
        with:
          name: files-${{ matrix.os }}
          path: |
            target/dist/*.tar.gz
            target/dist/*.whl
          if-no-files-found: error
      - name: Build the image for this architecture
        if: runner.os == 'Linux'
        run: |
          buildah --storage-driver vfs build --isolation chroot --tag kafka-lab \
            --label "org.opencontainers.image.source=$KAFKA_LAB_REPOSITORY" target/dist/*-image
          buildah --storage-driver vfs push kafka-lab "oci-archive:image-$(uname -m).tar"
      - if: runner.os == 'Linux'
        uses: actions/upload-artifact@v7
        with:
          name: image-${{ matrix.os }}
          path: image-*.tar
          if-no-files-found: error

  site:
    needs: verify
    runs-on: ubuntu-24.04
    permissions:
      contents: read
      pages: read
    steps:
      - uses: actions/checkout@v7
      - uses: ./.github/actions/site
      - uses: actions/upload-artifact@v7
        with:
          name: files-site
          path: target/dist/*.tar.gz
          if-no-files-found: error

  # PyPI is the likeliest to reject a release, so the other publications wait for it.
  pypi:
    needs: [test, packages, site]
    runs-on: ubuntu-24.04
    environment: pypi
    permissions:
      id-token: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          pattern: files-*
          merge-multiple: true
      - run: mkdir dist && mv ./*.whl dist
      - if: github.event_name == 'push'
        uses: pypa/gh-action-pypi-publish@release/v1

  release:
    needs: pypi
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          pattern: files-*
          merge-multiple: true
      - run: sha256sum -- *.tar.gz *.whl >SHA256SUMS
      - if: github.event_name == 'push'
        env:
          GH_TOKEN: ${{ github.token }}
        run: gh release create "$GITHUB_REF_NAME" ./* --repo "$GITHUB_REPOSITORY" --verify-tag --generate-notes

  image:
    needs: pypi
    runs-on: ubuntu-24.04
    permissions:
      packages: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          pattern: image-*
          merge-multiple: true
      - name: Combine the architectures
        run: |
          buildah manifest create release
          for architecture in x86_64 aarch64; do
            buildah manifest add release "oci-archive:$PWD/image-$architecture.tar"
          done
          buildah manifest inspect release
      - if: github.event_name == 'push'
        env:
          TOKEN: ${{ github.token }}
        run: |
          buildah login --username "$GITHUB_ACTOR" --password-stdin ghcr.io <<<"$TOKEN"
          for tag in "${GITHUB_REF_NAME#v}" latest; do
            buildah manifest push --all release "docker://ghcr.io/${GITHUB_REPOSITORY,,}:$tag"
          done

  # The site links to the release's downloads.
  deploy:
    if: github.event_name == 'push'
    needs: release
    runs-on: ubuntu-24.04
    concurrency: site
    permissions:
      pages: write
      id-token: write
    environment:
      name: github-pages
      url: ${{ steps.deploy.outputs.page_url }}
    steps:
      - id: deploy
        uses: actions/deploy-pages@v5
