#!/usr/bin/env bash
# A RUSTC_WRAPPER that compiles test executables without optimization, and leaves the libraries that they link optimized.
# Unit tests compile their whole crate a second time, and optimizing that copy takes much longer than running it.
# A Cargo profile cannot distinguish a crate from its tests.
# It needs Bash, because dash drops variables whose names contain a hyphen, such as CARGO_BIN_EXE_kafka-lab.
case " $* " in
  *" --test "*) exec "$@" -C opt-level=0 ;;
  *) exec "$@" ;;
esac
