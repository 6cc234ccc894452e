#!/usr/bin/env bash
# A RUSTC_WRAPPER for the profile `checked`. A Cargo profile cannot distinguish a crate from its tests.
#
# Unit tests compile their whole crate a second time, and optimizing that copy takes much longer than running it. Test
# executables are therefore not optimized, unlike the libraries that they link.
#
# Clippy compiles them, and the workspace's build scripts. That lints all code without a further pass over it and its
# dependencies. Cargo keeps the warnings, and the stage `clippy` fails on them.
#
# It needs Bash, because dash drops variables whose names contain a hyphen, such as CARGO_BIN_EXE_kafka-lab.
clippy=$(command -v clippy-driver)
case "${CARGO_PRIMARY_PACKAGE-0} $* " in
  *" --test "*) exec ${clippy:+"$clippy"} "$@" -C opt-level=0 ;;
  1*" --crate-name build_script_build "*) exec ${clippy:+"$clippy"} "$@" ;;
  *) exec "$@" ;;
esac
