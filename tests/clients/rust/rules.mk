# The Rust programs and the runtime's unit tests. They share one target folder and Cargo.lock.

RUST_OUT := $(CLIENTS_OUT)/rust
RUST_CARGO := CELL_BUILD=$(abspath $(O)) sh tests/clients/rust/cargo.sh
RUST_RUNTIME := $(filter-out clients/rust/target/%,$(shell find clients/rust -name '*.rs' -o -name Cargo.toml))
RUST_PROGRAMS := client client-blocking depot greeter server
RUST_MODULES := $(addprefix $(RUST_OUT)/gen/,conformance.rs depot.rs greeter.rs mail.rs)

$(RUST_OUT)/gen/conformance.rs: $(CONFORMANCE_PROTO) proto/common.proto
$(RUST_OUT)/gen/depot.rs: $(DEPOT_PROTO)
$(RUST_OUT)/gen/greeter.rs: proto/greeter.proto
$(RUST_OUT)/gen/mail.rs: proto/mail.proto
$(RUST_MODULES): $(GENERATOR)
	@mkdir -p $(@D)
	$(call say,GEN,$@) $(GENERATE) -q $(firstword $(filter %.proto,$^)) --language rust --output $@
	@touch $@

$(RUST_OUT)/gen/modules.rs: $(RUST_MODULES)
	@printf 'pub mod %s;\n' $(basename $(^F)) >$@

# The runtime needs no generator, so it can be built beside the C code.
$(RUST_OUT)/runtime.stamp: $(RUST_RUNTIME) $(wildcard tests/clients/rust/Cargo.*)
	@sh scripts/check-toolchain.sh rust
	$(call say,CARGO,clients/rust) $(RUST_CARGO) build -q -p cell-runtime --lib --test protocol
	@touch $@

$(RUST_OUT)/programs.stamp: $(RUST_OUT)/runtime.stamp $(RUST_OUT)/gen/modules.rs \
		$(wildcard tests/clients/rust/src/*.rs tests/clients/rust/src/bin/*.rs)
	$(call say,CARGO,tests/clients/rust) $(RUST_CARGO) build -q
	@ln -f $(RUST_PROGRAMS:%=$(@D)/target/debug/%) $(@D)
	@touch $@

$(RUST_OUT)/%.cell: tests/clients/rust/%.cell
	@mkdir -p $(@D)
	@cp $< $@

clients-rust: $(addprefix $(RUST_OUT)/,programs.stamp greeter.cell conformance-rust.cell)

lint-rust: $(RUST_OUT)/programs.stamp
	$(call say,LINT,Rust) CELL_BUILD=$(abspath $(O)) sh tests/clients/rust/lint.sh \
		$(LINT_PROTOS) $(wildcard tests/clients/rust/generated/*.proto)
