# Each language beside its gRPC. tests/clients/README.md says what LANGUAGE/rules.mk provides.

BENCH_CLIENTS_OUT := $(BENCH_OUT)/clients
BENCH_LANGUAGES := $(patsubst tests/bench/clients/%/rules.mk,%,$(wildcard tests/bench/clients/*/rules.mk))

.PHONY: bench-clients $(BENCH_LANGUAGES:%=bench-clients-%)
include $(BENCH_LANGUAGES:%=tests/bench/clients/%/rules.mk)
