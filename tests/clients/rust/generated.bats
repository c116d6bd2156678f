#!/usr/bin/env bats
# Generated Rust, as rustc, rustdoc and rustfmt see it.

setup() {
	unset MAKEFLAGS MFLAGS
	built=$CELL_BUILD/tests/clients/rust/target/debug
	mapfile -t flags < <(sh "$BATS_TEST_DIRNAME/libraries.sh" cell_runtime)
	flags+=(--edition 2021 -D warnings)
	awkward=$CELL_TOP/tests/clients/proto/awkward/awkward.proto
	cd "$BATS_TEST_TMPDIR"
}

# generate PROTO [OPTION...]
generate() {
	cell generate -I "$CELL_TOP/proto" "$@" --language rust --output "$(basename "$1" .proto).rs"
}

@test "a missing handler fails to compile, except with the base trait" {
	generate "$CELL_TOP/proto/greeter.proto"
	sed 's/^use cell_tests::/mod greeter; use /' "$BATS_TEST_DIRNAME/src/bin/greeter.rs" >main.rs
	rustc "${flags[@]}" --emit metadata main.rs
	sed -i '/async fn greet_each/,/^    }/d' main.rs
	run rustc "${flags[@]}" --emit metadata main.rs
	[ "$status" -eq 1 ]
	[[ $output == *E0046*greet_each* ]]
	grep -q Status::Unimplemented greeter.rs
	sed -i 's/\bGreeter\b/GreeterBase/' main.rs
	rustc "${flags[@]}" --emit metadata main.rs
}

@test "messages keep -0.0 everywhere, and proto2 has its defaults" {
	generate "$BATS_TEST_DIRNAME/generated/corners.proto"
	generate "$BATS_TEST_DIRNAME/generated/legacy.proto"
	cp "$BATS_TEST_DIRNAME/generated/values.rs.in" values.rs
	rustc "${flags[@]}" --test values.rs
	./values
}

@test "rustfmt leaves generated code as --check expects it" {
	generate "$awkward"
	echo 'mod   awkward;' >lib.rs
	rustfmt --edition 2024 --config hard_tabs=true lib.rs awkward.rs
	[ "$(cat lib.rs)" = 'mod awkward;' ]
	generate "$awkward" --check
}

@test "comments become neither doctests nor HTML" {
	generate "$awkward"
	rustdoc "${flags[@]}" --test awkward.rs --test-args --list | grep '^0 tests'
	rustdoc "${flags[@]}" awkward.rs
	grep -qF '&lt;b&gt;unclosed &amp; &lt;T&gt; [link] [a](b)' doc/awkward/trait.Awkward.html
}

@test "a server outside a node says how to run it" {
	run "$built/greeter"
	[ "$status" -eq 1 ]
	[[ $output == *'cell run'* ]]
}
