# make, make test, make run, make clean

LANGUAGE := typescript
include cell.mk

.PHONY: all test clean
all: dist/main.js

node_modules/.installed: package.json build/runtime
	npm install --include=dev --no-audit --no-fund
	@touch $@

src/gen/@ID@.ts: $(wildcard *.proto) build/runtime
	@mkdir -p $(@D)
	cell generate @ID@.proto --cell @NAME@ --language typescript --output $@
	@touch $@

dist/main.js: $(shell find src -name '*.ts') src/gen/@ID@.ts tsconfig.json node_modules/.installed
	@rm -rf dist
	node_modules/.bin/tsc

test: all
	$(WITH_NODE) node --test dist/*.test.js

clean:
	rm -rf build dist node_modules src/gen

# For `cell registry publish`; see cell.mk.
PACKAGE_LISTS := package.json package-lock.json

download: node_modules/.installed
	node third-party.mjs download

package: src/gen/@ID@.ts
	node third-party.mjs use
	npm install --offline --include=dev --no-audit --no-fund --no-update-notifier
	node_modules/.bin/tsc
	npm prune --offline --omit=dev --no-audit --no-fund --no-update-notifier
