# Ties this project to the `cell` in $PATH. Set LANGUAGE before you include this file.

CELL_BIN := $(dir $(realpath $(shell command -v cell)))
ifeq ($(CELL_BIN),)
$(error $$PATH has no `cell`: add its folder)
endif
CELL_RUNTIME := $(abspath $(CELL_BIN)../share/cell/clients/$(LANGUAGE))

# A deployed cell runs from its own copy. Say how to roll out what is built here.
ifeq ($(origin CELL_DEPLOYED)$(filter-out all,$(MAKECMDGOALS)),undefined)
export CELL_DEPLOYED := $(shell cell build --deployed 2>/dev/null)
$(if $(CELL_DEPLOYED),$(info $(CELL_DEPLOYED)))
endif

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

# The build of a release has no network (`man cell-package-build`). So `make vendor` puts other
# people's packages into third_party, which you commit. The Makefile's target `download` fetches
# them, and its PACKAGE_LISTS are the files that name them.
.PHONY: vendor download package
vendor:
	@[ ! -e third_party ] || [ -e third_party/SHA256SUMS ] || \
		{ echo 'third_party holds your own files; rename it'; exit 1; }
	rm -rf third_party
	mkdir third_party
	touch third_party/SHA256SUMS
	$(MAKE) download
	echo '!*' >third_party/.gitignore
	echo '* -text' >third_party/.gitattributes
	sha256sum $(PACKAGE_LISTS) >third_party/SHA256SUMS

ifeq ($(CELL_PACKAGE_BUILD)$(filter package,$(MAKECMDGOALS)),package)
$(error this target is for the sandbox; try it with: cell registry publish --dry-run)
endif

# `cell registry` builds `package`. Otherwise the first target of the Makefile is the default.
.DEFAULT_GOAL := $(if $(CELL_PACKAGE_BUILD),package)
