#!/usr/bin/env bash
# Usage: publish.sh TAG DIRECTORY
# Adds the files in DIRECTORY to the GitHub release TAG, which it creates if necessary. It is safe to run again.
set -euo pipefail
tag=$1
cd "$2"

if ! gh release view "$tag" >/dev/null 2>&1; then
  sha256sum -- *.tar.gz *.whl >SHA256SUMS
  exec gh release create "$tag" ./* --verify-tag --generate-notes
fi

# A new build has other bytes, and users may have recorded a checksum, so a published file is never replaced.
published=$(gh release view "$tag" --json assets --jq '.assets[] | select(.state == "uploaded") | .name')
for file in *; do
  if ! grep -qxF -- "$file" <<<"$published"; then
    # An interrupted upload leaves an incomplete file of this name.
    gh release upload "$tag" "$file" --clobber
  fi
done

# The checksums describe the release's files, whichever run built them.
cd "$(mktemp -d)"
gh release download "$tag" --pattern '*.tar.gz' --pattern '*.whl'
sha256sum -- *.tar.gz *.whl >SHA256SUMS
gh release upload "$tag" SHA256SUMS --clobber

# An interrupted `gh release create` leaves a draft.
gh release edit "$tag" --draft=false
