# make, make test, make run, make clean
LANGUAGE := python
include cell.mk

# The sandbox shows /usr but no home folder, so the interpreter must be the system's.
# `man cell-python` says how to use Python 3.15 from another folder.
PYTHON := /usr/bin/python3

.PHONY: all test clean
all: @ID@_cell.py .venv/installed

@ID@_cell.py: @ID@.proto $(wildcard *.proto) build/runtime
	cell generate $< --cell @NAME@ --language python --output $@
	@touch $@

.venv/bin/python:
	$(PYTHON) -m venv .venv

.venv/installed: requirements.txt build/runtime | .venv/bin/python
	.venv/bin/python -m pip install --quiet --requirement requirements.txt
	@touch $@

test: all
	$(WITH_NODE) .venv/bin/python -m unittest

clean:
	rm -rf .venv build __pycache__ @ID@_cell.py

# For `cell registry publish`; see cell.mk.
PACKAGE_LISTS := requirements.txt
WHEELS := $(wildcard third_party/*.whl)

download: build/runtime | .venv/bin/python
	.venv/bin/python -m pip wheel --quiet --requirement requirements.txt --wheel-dir third_party
	rm third_party/cell_runtime-*.whl

# A release cannot link to the interpreter, so a script stands in for it.
# With wheels, -S hides the system's packages. Without them, protobuf is the system's.
package: @ID@_cell.py
	rm -rf .venv
	mkdir -p .venv/bin .venv/packages
	cp -R build/runtime/src/cell .venv/packages
	printf '#!/bin/sh\nPYTHONPATH=$$PWD/.venv/packages exec %s "$$@"\n' \
		'$(PYTHON)$(if $(WHEELS), -S)' >.venv/bin/python
	chmod +x .venv/bin/python
ifneq ($(WHEELS),)
	$(PYTHON) -m venv build/pip
	build/pip/bin/pip install --quiet --no-index --no-deps --no-compile \
		--target .venv/packages $(WHEELS)
else
	@$(PYTHON) -c 'import google.protobuf' || { echo 'install python3-protobuf'; exit 1; }
endif
