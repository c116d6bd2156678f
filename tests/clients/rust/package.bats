#!/usr/bin/env bats
# The installed Rust runtime, in projects outside the source tree.

load "$CELL_TOP/tests/clients/package"

setup() {
	package_setup
	# The projects share compiled dependencies with each other and with the other tests.
	export CARGO_TARGET_DIR=$CELL_BUILD/tests/clients/rust/target
	export CARGO_INCREMENTAL=0 CARGO_PROFILE_DEV_DEBUG=0
	unset MAKEFLAGS MFLAGS
}

teardown() {
	# cargo keeps a clone of our temporary repository in its home.
	[ -z "${url:-}" ] || rm -rf "${CARGO_HOME:-$HOME/.cargo}"/git/{db,checkouts}/"$(basename "$url" .git)"-????????????????
	package_teardown
}

pin_versions() {
	cp "$BATS_TEST_DIRNAME/Cargo.lock" .
}

# new_project OPTION...: a project that gets the runtime by `cargo add OPTION...`
new_project() {
	cargo init -q --vcs none --name hello
	cargo add "$@" 2>"$dir/added"
	[ "$(grep -cE '^(error|warning)' "$dir/added")" = 0 ]
	pin_versions
	cell generate greeter --language rust --output src/greeter.rs
	package_example cell-rust.7 2 >src/main.rs
}

@test "the examples of the manual run with the runtime from its folder" {
	before=$(find "$runtimes/rust")
	new_project --path "$runtimes/rust"
	[ "$(cargo run -q)" = "Hello, Rust!" ]
	ln -s "$CELL_RUNDIR" ../rundir
	[ "$(CELL_RUNDIR='' cargo run -q)" = "Hello, Rust!" ]
	sed -n '/^```rust/,/^```$/{/^```/!p}' "$runtimes/rust/README.md" >src/main.rs
	[ "$(cargo run -q)" = "Hello, Rust!" ]
	package_example cell-rust.7 3 >src/main.rs
	[ "$(cargo run -q | grep -c 'Hello, Ada!')" = 3 ]
	[ "$(find "$runtimes/rust")" = "$before" ]
}

@test "the example runs with the runtime from a git repository" {
	url=$(package_repository "$CELL_PREFIX/share/cell")
	new_project --git "$url" cell-runtime
	[ "$(cargo run -q)" = "Hello, Rust!" ]
}

@test "a new project builds, passes its test, and runs" {
	cell new --language rust my-echo
	cd my-echo
	pin_versions
	make PROFILE=dev
	make test PROFILE=dev
	cargo fmt --check
	cargo clippy -q --all-targets -- -D warnings
	cell run .
	cell call my-echo echo '{"text": "ab", "count": 2}' | grep abab
	touch imported.proto
	make -n | grep 'cell generate my_echo.proto'
}

@test "a new project is published, installed and called" {
	cell new --language rust parrot
	cd parrot
	pin_versions
	# It is built twice from nothing, and optimizing tokio takes minutes.
	printf '[profile.release]\nopt-level = 0\n' >>Cargo.toml
	make vendor
	package_released parrot
}
