#!/usr/bin/env bash
# Takes the place of rustdoc in `cargo test --doc`, and writes the crate's items as JSON instead of running its tests.
# That command passes the libraries of the test build, whereas `cargo doc` would check every dependency again.
arguments=()
while [ $# -gt 0 ]; do
  case $1 in
    --test) ;;
    --test-args | --test-run-directory) shift ;;
    *) arguments+=("$1") ;;
  esac
  shift
done
# The JSON format is unstable. If this variable were set for Cargo too, it would compile everything again.
export RUSTC_BOOTSTRAP=1
exec nice -n 19 rustdoc -Zunstable-options --output-format json --document-hidden-items \
  --out-dir "$LAB_RUSTDOC_OUTPUT" "${arguments[@]}"
