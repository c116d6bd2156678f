# make, make test, make run, make clean

LANGUAGE := typescript
include cell.mk

.PHONY: all test clean
all: build/checked

node_modules/.installed: package.json build/runtime
	npm install --engine-strict --include=dev --no-audit --no-fund
	@touch $@

src/gen/@ID@.ts: $(wildcard *.proto) build/runtime
	@mkdir -p $(@D)
	cell generate @ID@.proto --cell @NAME@ --language typescript --output $@
	@touch $@

build/checked: $(shell find src -name '*.ts') src/gen/@ID@.ts tsconfig.json node_modules/.installed
	node_modules/.bin/tsc
	@touch $@

test: all
	$(WITH_NODE) node --test 'src/**/*.test.ts'

clean:
	rm -rf build node_modules src/gen

# For `cell registry publish`; see cell.mk.
PACKAGE_LISTS := package.json package-lock.json

download: node_modules/.installed
	node third-party.mjs download

package: src/gen/@ID@.ts
	node third-party.mjs use
	npm install --engine-strict --offline --omit=dev --no-audit --no-fund --no-update-notifier
