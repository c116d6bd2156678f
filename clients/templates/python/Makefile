# make, make test, make run, make clean
LANGUAGE := python
include cell.mk

# The sandbox shows /usr but no home folder, so the interpreter must be the system's.
PYTHON := /usr/bin/python3

.PHONY: all test clean
all: @ID@_cell.py .venv/installed

@ID@_cell.py: @ID@.proto build/runtime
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
