# Go beside grpc-go. go.mod has the last gRPC for Go 1.19; a recent Go gets a recent gRPC.

GO_GRPC_UPGRADE = $(if $(filter go1.26,$(shell go list -f '{{join context.ReleaseTags " "}}' runtime)), \
	$(GO) get google.golang.org/grpc@v1.86.0 &&)

bench-clients-go: $(BENCH_CLIENTS_OUT)/go/built

$(BENCH_CLIENTS_OUT)/go/built: $(shell find tests/bench/clients/go clients/go -type f) $(GENERATOR) \
		tests/bench/bench.proto
	$(call say,GO,$(@D))$(call go_module,tests/bench/clients/go,$(@D)/src)
	@$(GENERATE) -q tests/bench/bench.proto --language go --output $(@D)/src/bench
	@cd $(@D)/src && $(GO_GRPC_UPGRADE) $(GO) build -buildvcs=false -o .. ./cmd/... && cp *.cell ..
	@touch $@
