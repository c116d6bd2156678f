#!/bin/sh
# lint.sh PROTO...: check our Rust code, and the code generated from these schemas.
# clippy runs without cargo, so that it reuses the libraries of the tests' build.
set -eu
unset MAKEFLAGS MFLAGS

out=$CELL_BUILD/tests/clients/rust
export CELL_GENERATED="$out/gen"
rm -rf "$out/lint"
mkdir "$out/lint"

# check TOOL ARG...: run a compiler with the libraries, and with warnings as errors
check() {
	# shellcheck disable=SC2086 # a list of options
	"$@" --edition 2024 -D warnings --out-dir "$out/lint" $externs
}

# version_of PACKAGE: from now on, clippy reports functions that its oldest Rust lacks
version_of() {
	CARGO_PKG_RUST_VERSION=$(sed -n 's/^rust-version = "\(.*\)"/\1/p' "$1/Cargo.toml")
	export CARGO_PKG_RUST_VERSION
}

clippy() {
	check clippy-driver --emit metadata "$@"
}

find clients/rust/src clients/rust/tests tests/clients/rust tests/bench/clients/rust \
	tests/bench/iceoryx2 -name '*.rs' -exec rustfmt --edition 2024 --check {} +

externs=$(sh tests/clients/rust/libraries.sh cell_runtime cell_tests futures_core libc log prost prost_types tokio)
version_of clients/rust
clippy --crate-type lib -D missing_docs clients/rust/src/lib.rs
check rustdoc clients/rust/src/lib.rs
clippy --test clients/rust/tests/protocol/main.rs
version_of tests/clients/rust
clippy --crate-type lib tests/clients/rust/src/lib.rs
for program in tests/clients/rust/src/bin/*.rs; do
	clippy "$program"
done

# Some lints look only at exported items, and others only at private ones.
for proto; do
	name=$(basename "$proto" .proto)_schema
	"$CELL_BUILD/bin/cell-generate" -q -I proto "$proto" --language rust --output "$out/lint/$name.rs"
	echo "pub mod $name;" >>"$out/lint/lib.rs"
	echo "mod $name;" >>"$out/lint/main.rs"
done
echo 'fn main() {}' >>"$out/lint/main.rs"
externs=$(sh tests/clients/rust/libraries.sh cell_runtime)
version_of clients/rust
clippy --crate-type lib "$out/lint/lib.rs"
clippy "$out/lint/main.rs"
