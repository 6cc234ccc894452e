name: Find the site's address
description: Queries the address of the repository's GitHub Pages. The job needs the permission to read Pages.

outputs:
  url:
    description: The address, or an empty string if Pages is not set up.
    value: ${{ steps.query.outputs.url }}

runs:
  using: composite
  steps:
    - id: query
      shell: bash
      env:
        GH_TOKEN: ${{ github.token }}
      run: |
        if url=$(gh api "repos/$GITHUB_REPOSITORY/pages" --jq .html_url 2>"$RUNNER_TEMP/error"); then
          echo "url=$url" >>"$GITHUB_OUTPUT"
        elif grep -q 'HTTP 404' "$RUNNER_TEMP/error"; then
          echo '::notice::The site has no address. In the settings, set the source of Pages to "GitHub Actions".'
        else
          cat "$RUNNER_TEMP/error"
          exit 1
        fi
