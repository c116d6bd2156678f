# Cell's Rust runtime beside tonic. cargo decides what needs a build.

RUST_BENCH_OUT := $(abspath $(BENCH_CLIENTS_OUT)/rust)

bench-clients-rust: $(GENERATOR)
	@mkdir -p $(RUST_BENCH_OUT)/gen
	@$(GENERATE) -q tests/bench/bench.proto --language rust --output $(RUST_BENCH_OUT)/gen/bench.rs
	@cd $(RUST_BENCH_OUT)/gen && { [ -s modules.rs ] || echo 'pub mod bench;' >modules.rs; }
	$(call say,CARGO,tests/bench/clients/rust) env -u MAKEFLAGS -u MFLAGS CELL_GENERATED=$(RUST_BENCH_OUT)/gen \
		cargo build -q --locked --release --target-dir $(RUST_BENCH_OUT)/target \
		--manifest-path tests/bench/clients/rust/Cargo.toml
	@ln -f $(addprefix $(RUST_BENCH_OUT)/target/release/,client cell-server grpc-server) $(RUST_BENCH_OUT)
	@cp tests/bench/clients/rust/bench-rust.cell $(RUST_BENCH_OUT)
