# Publishes the site on GitHub Pages, if Pages is set up. test.yml calls this workflow after the tests. The owner
# can also start it alone, because it opens and crawls the site before it publishes.
name: Site

on:
  workflow_call:
  workflow_dispatch:

permissions:
  contents: read

# One run at a time, whichever way it was started, so that an older site cannot replace a newer one.
concurrency:
  group: site

jobs:
  build:
    # This image has Chrome and chromedriver.
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    permissions:
      contents: read
      pages: read
    outputs:
      url: ${{ steps.pages.outputs.url }}
      artifact: pages-${{ github.run_attempt }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - id: pages
        uses: ./.github/actions/pages
      - uses: ./.github/actions/rust
      - uses: Swatinem/rust-cache@6323deb102c322ba6fcbdcafc7e3dddab59af2b6 # v2.9.2
      - run: cargo xtask dist --site --check
        env:
          KAFKA_LAB_REPOSITORY: ${{ github.server_url }}/${{ github.repository }}
          KAFKA_LAB_SITE_URL: ${{ steps.pages.outputs.url }}
      - if: steps.pages.outputs.url != ''
        uses: actions/upload-pages-artifact@fc324d3547104276b827a68afc52ff2a11cc49c9 # v5.0.0
        with:
          # Pages rejects two artifacts of one name, which a second attempt would otherwise leave.
          name: pages-${{ github.run_attempt }}
          path: target/dist/site
          # Long enough to run a failed deployment again.
          retention-days: 7

  deploy:
    if: needs.build.outputs.url != ''
    needs: build
    runs-on: ubuntu-24.04
    permissions:
      pages: write
      id-token: write
    environment:
      name: github-pages
      url: ${{ steps.deploy.outputs.page_url }}
    steps:
      - id: deploy
        uses: actions/deploy-pages@cd2ce8fcbc39b97be8ca5fce6e763baed58fa128 # v5.0.0
        with:
          artifact_name: ${{ needs.build.outputs.artifact }}
