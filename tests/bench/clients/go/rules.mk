# Go beside grpc-go.

bench-clients-go: $(BENCH_CLIENTS_OUT)/go/built

$(BENCH_CLIENTS_OUT)/go/built: $(shell find tests/bench/clients/go clients/go -type f) $(GENERATOR) \
		tests/bench/bench.proto
	$(call say,GO,$(@D))$(call go_module,tests/bench/clients/go,$(@D)/src)
	@$(GENERATE) -q tests/bench/bench.proto --language go --output $(@D)/src/bench
	@cd $(@D)/src && $(GO) build -buildvcs=false -o .. ./cmd/... && cp *.cell ..
	@touch $@
