#!/bin/sh
# A RUSTC_WRAPPER that compiles test executables without optimization, and leaves the libraries that they link optimized.
# Unit tests compile their whole crate a second time, and optimizing that copy takes much longer than running it.
# A Cargo profile cannot distinguish a crate from its tests.
case " $* " in
  *" --test "*) exec "$@" -C opt-level=0 ;;
  *) exec "$@" ;;
esac
