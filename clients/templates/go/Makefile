# make, make test, make run, make clean. `man cell-go` is the manual.

LANGUAGE := go
include cell.mk

# A static program needs no libraries in its sandbox.
export CGO_ENABLED ?= 0

.PHONY: all test clean
all: go.mod build/runtime build/api.stamp
	go build -o build/bin/@NAME@ .

build/api.stamp: $(wildcard *.proto) build/runtime
	cell generate $(wildcard *.proto) --language go --package api --output api
	@touch $@

# The first make writes go.mod. Keep it with your sources.
go.mod: | build/api.stamp
	go mod init example.com/@NAME@
	go mod edit -require cell.internal/cell@v0.0.0 -replace cell.internal/cell=./build/runtime
	go mod edit -go 1.27 -require google.golang.org/protobuf@v1.36.12
	go mod tidy

test: all
	$(WITH_NODE) go test -count=1 ./...

clean:
	rm -rf api build

# For `cell registry publish`; see cell.mk.
PACKAGE_LISTS := go.mod go.sum

download: go.mod build/api.stamp
	GOMODCACHE=$(CURDIR)/build/modules go mod download -modcacherw all
	cd build/modules/cache/download && find . -name '*.mod' -o -name '*.zip' | \
		xargs cp --parents -t $(CURDIR)/third_party
	rm -rf build/modules

package: build/api.stamp
	GOPROXY=file://$(CURDIR)/third_party GOSUMDB=off GOTOOLCHAIN=local \
		go build -mod=mod -trimpath -o build/bin/@NAME@ .
