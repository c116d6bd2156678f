# Each language beside its gRPC. tests/clients/README.md says what LANGUAGE/rules.mk provides.

BENCH_CLIENTS_OUT := $(BENCH_OUT)/clients
BENCH_LANGUAGES := $(patsubst tests/bench/clients/%/rules.mk,%,$(wildcard tests/bench/clients/*/rules.mk))

.PHONY: bench-clients $(BENCH_LANGUAGES:%=bench-clients-%)
include $(BENCH_LANGUAGES:%=tests/bench/clients/%/rules.mk)

# T=word chooses among the languages.
BENCH_CLIENTS := all $(BENCH_OUT)/bench_cell $(addprefix bench-clients-,$(call chosen,$(BENCH_LANGUAGES)))
BENCH_CLIENTS_RUN := O=$(O) /usr/bin/python3 tests/bench/clients/run.py $(filter --full --check,$(BENCH)) \
	$(call chosen,$(BENCH_LANGUAGES))

bench-clients: $(BENCH_CLIENTS)
	$(BENCH_CLIENTS_RUN)
