# make, make test, make run, make clean. `man cell-go` is the manual.

LANGUAGE := go
include cell.mk

# A static program needs no libraries in its sandbox.
export CGO_ENABLED ?= 0

.PHONY: all test clean
all: build/runtime build/api.stamp
	go build -o build/bin/@NAME@ .

build/api.stamp: $(wildcard *.proto) build/runtime
	cell generate $(wildcard *.proto) --language go --package api --output api
	@touch $@

test: all
	$(WITH_NODE) go test -count=1 ./...

clean:
	rm -rf api build
