# Go. The programs are built in a copy of this folder, beside their generated packages.

GO := CGO_ENABLED=0 GOWORK=off go
GO_OUT := $(CLIENTS_OUT)/go
GO_RUNTIME := $(wildcard clients/go/*.go clients/go/host/*.go clients/go/go.*)
GO_TEST_SOURCES := $(shell find tests/clients/go -name '*.go' -o -name 'go.*' -o -name '*.cell')

# go_module,FROM,TO: copy a module, and link the runtime into it
go_module = rm -rf $(2) && mkdir -p $(2) && cp -R $(1)/. $(2) && ln -s $(CURDIR)/clients/go $(2)/runtime

clients-go: $(GO_OUT)/built

$(GO_OUT)/built: $(GO_TEST_SOURCES) $(GO_RUNTIME) $(GENERATOR) $(CONFORMANCE_PROTO) proto/greeter.proto proto/mail.proto tests/clients/proto/depot.proto
	@sh scripts/check-toolchain.sh go
	$(call say,GO,$(@D))$(call go_module,tests/clients/go,$(@D)/src)
	@$(GENERATE) -q proto/greeter.proto --language go --output $(@D)/src/gen/greeter
	@$(GENERATE) -q proto/mail.proto --language go --output $(@D)/src/gen/mail
	@$(GENERATE) -q $(CONFORMANCE_PROTO) --language go --output $(@D)/src/gen/conformance
	@$(GENERATE) -q tests/clients/proto/depot.proto --language go --output $(@D)/src/gen/depot
	@cd $(@D)/src && $(GO) build -buildvcs=false -o .. ./cmd/... && cp *.cell ..
	@cd $(@D)/src && $(GO) test -c -vet=off -o ../unit cell.internal/cell
	@touch $@

# The unit tests and the conformance cases under the race detector, which needs cgo.
check-go-race: all clients-c clients-go
	@mkdir -p $(GO_OUT)-race
	@cd $(GO_OUT)/src && GOWORK=off go test -race cell.internal/cell && \
		GOWORK=off go build -race -buildvcs=false -o ../../go-race ./cmd/client ./cmd/server
	@sed 's/^memory.*/memory = 2G\n[sandbox]\nenv = GORACE/' $(GO_OUT)/conformance-go.cell \
		>$(GO_OUT)-race/conformance-go.cell
	@GORACE='halt_on_error=1 atexit_sleep_ms=0' O=$(O) sh tests/run.sh tests/clients/conformance@go-race

lint-go: $(GENERATOR)
	@sh scripts/check-toolchain.sh go
	@$(call go_module,tests/clients/go,$(GO_OUT)/lint)
	@GENERATE='$(GENERATE)' sh tests/clients/go/lint.sh $(GO_OUT)/lint $(LINT_PROTOS) \
		$(wildcard tests/clients/go/*.proto)
