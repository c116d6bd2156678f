# make fraud, make python, make go. The runtimes are those of the `cell` in $PATH.

CLIENTS := $(abspath $(dir $(realpath $(shell command -v cell)))../share/cell/clients)
GO_RUNTIME := $(CLIENTS)/go

.PHONY: all fraud python go clean
all: fraud python go

fraud python:
	mkdir -p $@/build
	cp -R $(CLIENTS)/python/src/cell $@/build
	cell generate -q bank.proto --language python --output $@/build/bank.py
	cell generate -q fraud.proto --language python --output $@/build/fraud.py
	/usr/bin/python3 -m compileall -q $@/build

go: go/go.mod
	cell generate -q bank.proto --language go --output go/build/bank
	cell generate -q fraud.proto --language go --output go/build/fraud
	cd go && CGO_ENABLED=0 go build -mod=mod -o build/server .

go/go.mod:
	cd go && go mod init example.com/bank
	cd go && go mod edit -require cell.internal/cell@v0.0.0 -replace cell.internal/cell=$(GO_RUNTIME)
	cd go && go mod edit -go 1.27 -require google.golang.org/protobuf@v1.36.12

clean:
	rm -rf fraud/build python/build go/build go/go.mod go/go.sum
