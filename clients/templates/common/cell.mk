# Ties this project to the `cell` in $PATH. Set LANGUAGE before you include this file.

CELL_BIN := $(dir $(realpath $(shell command -v cell)))
ifeq ($(CELL_BIN),)
$(error $$PATH has no `cell`: add its folder)
endif
CELL_RUNTIME := $(abspath $(CELL_BIN)../share/cell/clients/$(LANGUAGE))

# $(WITH_NODE) COMMAND runs the command beside a temporary node that has this cell.
WITH_NODE := sh ./with-node.sh

# Build tools write into a package's folder, so they get a copy. It follows upgrades of Cell.
build/runtime: $(shell find $(CELL_RUNTIME)/ -type f)
	@rm -rf $@ $@.new
	@mkdir -p build
	cp -R $(CELL_RUNTIME)/. $@.new
	@chmod -R u+w $@.new
	@mv $@.new $@

.DELETE_ON_ERROR:
.PHONY: run
run:
	$(MAKE)
	cell run .

# The first target of the Makefile stays the default.
.DEFAULT_GOAL :=
