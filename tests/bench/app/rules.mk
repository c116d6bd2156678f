# A store front as cells and in Go. app.sh builds the cells, since that needs a node.

BENCH_APP_GO := $(BENCH_OUT)/app
GO_GRPC_PLUGIN := google.golang.org/grpc/cmd/protoc-gen-go-grpc@v1.6.2

$(BENCH_OUT)/app-go: $(wildcard tests/bench/app/go/*)
	$(call say,GO,$@) rm -rf $(BENCH_APP_GO) && mkdir -p $(@D) && cp -R tests/bench/app/go $(BENCH_APP_GO)
	@cd $(BENCH_APP_GO) && GOBIN=$$PWD $(GO) install $(GO_GRPC_PLUGIN) && \
		protoc --plugin=./protoc-gen-go-grpc --go_out=module=store:. --go-grpc_out=module=store:. \
		store.proto
	@cd $(BENCH_APP_GO) && $(GO) build -buildvcs=false -o $(abspath $@)

# The same code with the tag cell, and with Cell's stubs in the package pb.
$(BENCH_OUT)/app-go-cell: $(wildcard tests/bench/app/go/*) $(GO_RUNTIME) $(GENERATOR)
	$(call say,GO,$@)$(call go_module,tests/bench/app/go,$(BENCH_APP_GO)-cell)
	@$(GENERATE) -q tests/bench/app/go/store.proto --language go --package pb --output $(BENCH_APP_GO)-cell/pb
	@$(GENERATE) -q tests/bench/app/go/front.proto --language go --package web --output $(BENCH_APP_GO)-cell/web
	@cd $(BENCH_APP_GO)-cell && \
		$(GO) mod edit -require cell.internal/cell@v0.0.0 -replace cell.internal/cell=./runtime && \
		$(GO) build -buildvcs=false -tags cell -o $(abspath $@)

$(BENCH_OUT)/app-floor: $(BENCH_OBJ)/app/floor.o
	@mkdir -p $(@D)
	$(call say,LD,$@) $(CC) $(CELL_CFLAGS) $(CFLAGS) $(CELL_LDFLAGS) $(LDFLAGS) -o $@ $^ $(LDLIBS)

BENCH_APP := all $(BENCH_OUT)/app-go $(BENCH_OUT)/app-go-cell $(BENCH_OUT)/app-floor
BENCH_APP_RUN := O=$(O) tests/bench/app.sh $(if $(filter --full,$(BENCH)),-n 9 -t 5) \
	$(if $(filter --check,$(BENCH)),-n 1 -t 1)

.PHONY: bench-app
bench-programs: $(BENCH_OUT)/app-floor
bench-app: $(BENCH_APP)
	$(BENCH_APP_RUN)
