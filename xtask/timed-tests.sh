#!/usr/bin/env bash
# A Cargo runner that makes a test executable print the time of each test.
if [ "${CARGO_PKG_NAME-}" = "${LAB_LEFT_OUT_PACKAGE-none}" ]; then
  echo "the stage cargo-test runs the tests of $CARGO_PKG_NAME"
  exit
fi
# A documentation test is a plain program.
case $1 in
  */build/*/out/*) ;;
  *) exec "$@" ;;
esac
# The option is unstable. If this variable were set for Cargo too, it would compile everything again.
export RUSTC_BOOTSTRAP=1
exec nice -n "${LAB_TEST_NICENESS-0}" "$@" -Zunstable-options --report-time
