# make, make test, make run, make clean. PROFILE=dev builds faster and runs slower.
LANGUAGE := rust
include cell.mk

PROFILE ?= release
CARGO_TARGET_DIR ?= target
export CARGO_TARGET_DIR

.PHONY: all test clean
all: build/runtime src/api.rs
	cargo build --profile $(PROFILE)
	install -C $(CARGO_TARGET_DIR)/$(PROFILE:dev=debug)/@NAME@-cell build/

src/api.rs: @ID@.proto $(wildcard *.proto) build/runtime
	cell generate $< --language rust --output $@
	@touch $@

test: all
	$(WITH_NODE) cargo test --profile $(PROFILE)

clean:
	rm -rf build target src/api.rs

# For `cell registry publish`; see cell.mk.
PACKAGE_LISTS := Cargo.toml Cargo.lock

download: build/runtime src/api.rs
	cargo vendor third_party/crates >third_party/config.toml

package: build/runtime src/api.rs
	cargo build --release --offline --config third_party/config.toml
	install target/release/@NAME@-cell build/
