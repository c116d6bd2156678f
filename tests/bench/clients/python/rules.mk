# Python beside grpcio. Both use the same generated messages and the newest protobuf,
# on Python 3.15.

PY_BENCH_DIR := tests/bench/clients/python
PY_BENCH_OUT := $(BENCH_CLIENTS_OUT)/python

bench-clients-python: $(PY_BENCH_OUT)/packages.stamp $(GENERATOR)
	@cp -R $(PY_BENCH_DIR)/. clients/python/src/cell $(PY_BENCH_OUT)
	@$(call py_fill_in,$(addprefix $(PY_BENCH_OUT)/,bench-python.cell client grpc-server))
	@$(call py_generate,tests/bench/bench.proto,$(PY_BENCH_OUT))

$(PY_BENCH_OUT)/packages.stamp: $(PY_BENCH_DIR)/requirements.txt | $(PY_NEWEST)
	$(call say,PIP,$(@D)/packages)$(call py_install,$<,$(@D)/packages)
	@touch $@
