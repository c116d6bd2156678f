# Cell beside @grpc/grpc-js. The recipes are in tests/clients/typescript/rules.mk.

TS_BENCH_DIR := tests/bench/clients/typescript
TS_BENCH := $(BENCH_CLIENTS_OUT)/typescript

$(TS_BENCH)/package.json: $(TS_BENCH_DIR)/package.json
	$(ts_install)

$(TS_BENCH)/compiled: $(TS_BENCH)/package.json $(TS_DIR)/tsconfig.json $(wildcard $(TS_BENCH_DIR)/*.ts) \
		$(TS_RUNTIME) tests/bench/bench.proto $(GENERATOR)
	$(ts_compile)

$(TS_BENCH)/client $(TS_BENCH)/grpc-server: $(TS_DIR)/launch.sh
	@install -D $< $@

$(TS_BENCH)/%.cell: $(TS_BENCH_DIR)/%.cell
	@install -D -m 644 $< $@

bench-clients-typescript: $(addprefix $(TS_BENCH)/,compiled client grpc-server bench-typescript.cell)
