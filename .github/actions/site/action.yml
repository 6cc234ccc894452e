name: Write the site
description: Writes and crawls the site, and uploads it for a deployment to GitHub Pages. The runner needs Chrome and chromedriver.

runs:
  using: composite
  steps:
    - id: pages
      uses: actions/configure-pages@v6
    - uses: ./.github/actions/rust
    - shell: bash
      run: cargo xtask dist --site --check
      env:
        KAFKA_LAB_REPOSITORY: ${{ github.server_url }}/${{ github.repository }}
        KAFKA_LAB_SITE_URL: ${{ steps.pages.outputs.base_url }}
    - uses: actions/upload-pages-artifact@v5
      with:
        path: target/dist/site
        # Long enough to run a failed deployment again.
        retention-days: 7
