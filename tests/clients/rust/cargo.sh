#!/bin/sh
# cargo.sh COMMAND [ARG...]: run cargo on this package, with its products in $CELL_BUILD.
set -eu

export CARGO_TARGET_DIR="$CELL_BUILD/tests/clients/rust/target"
export CELL_GENERATED="$CELL_BUILD/tests/clients/rust/gen"
export CARGO_INCREMENTAL=0 CARGO_PROFILE_DEV_DEBUG=0
# make names its job server, but does not pass it on.
unset MAKEFLAGS MFLAGS

cd "$(dirname "$0")"
exec cargo --locked "$@"
