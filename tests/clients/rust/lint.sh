#!/bin/sh
# lint.sh PROTO...: check our Rust code, and the code generated from these schemas.
# clippy runs without cargo, so that it reuses the libraries of the tests' build.
set -eu
unset MAKEFLAGS MFLAGS

out=$CELL_BUILD/tests/clients/rust
built=$out/target/debug
export CELL_GENERATED="$out/gen"
# With this, clippy reports functions that the oldest supported Rust lacks.
CARGO_PKG_RUST_VERSION=$(sed -n 's/^rust-version = "\(.*\)"/\1/p' clients/rust/Cargo.toml)
export CARGO_PKG_RUST_VERSION
rm -rf "$out/lint"
mkdir "$out/lint"

# check TOOL ARG...: run a compiler with the libraries, and with warnings as errors
check() {
	# shellcheck disable=SC2086 # a list of options
	"$@" --edition 2024 -D warnings -L "$built/deps" --out-dir "$out/lint" $externs
}

clippy() {
	check clippy-driver --emit metadata "$@"
}

# libraries PATTERN: the --extern options for the crates that match
libraries() {
	sh tests/clients/rust/cargo.sh build -q --message-format json |
		sed -En "s,.*\"([^\"]*/lib($1)(-[0-9a-f]+)?\.rlib)\".*,--extern \2=\1,p"
}

find clients/rust/src clients/rust/tests tests/clients/rust tests/bench/clients/rust \
	tests/bench/iceoryx2 -name '*.rs' -exec rustfmt --edition 2024 --check {} +

externs=$(libraries 'cell_runtime|cell_tests|futures_core|libc|log|prost|prost_types|tokio')
clippy --crate-type lib -D missing_docs clients/rust/src/lib.rs
check rustdoc clients/rust/src/lib.rs
clippy --test clients/rust/tests/protocol/main.rs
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
externs=$(libraries cell_runtime)
clippy --crate-type lib "$out/lint/lib.rs"
clippy "$out/lint/main.rs"
