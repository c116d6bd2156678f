# Python's test programs. The blocking ones run with Debian's Python and protobuf, as servers
# have them. Those for asyncio run with Python 3.15 and the newest protobuf.

PY_DIR := tests/clients/python
PY_OUT := $(CLIENTS_OUT)/python
PY_NEWEST := $(PY_OUT)/python3.15
PY_RUNTIME := $(wildcard clients/python/src/cell/*.py)
PY_PROGRAMS := $(wildcard $(PY_DIR)/*.py)
PY_COPIES := $(patsubst $(PY_DIR)/%,$(PY_OUT)/%,$(wildcard $(PY_DIR)/*.cell) $(PY_DIR)/client $(PY_DIR)/client-async)
PY_PROTOS := proto/greeter.proto proto/mail.proto tests/clients/proto/depot.proto $(CONFORMANCE_PROTO) $(AWKWARD_PROTO) $(wildcard clients/python/tests/*.proto)

# py_generate,PROTOS,FOLDER: write one module for each schema
py_generate = for proto in $(1); do \
	$(GENERATE) -q $$proto -l python -o $(2)/$$(basename $$proto .proto).py || exit; done

# py_install,REQUIREMENTS,FOLDER
py_install = rm -rf $(2) && $(PY_NEWEST) -m pip install -q --disable-pip-version-check \
	--root-user-action=ignore --no-warn-conflicts --target $(2) -r $(1)

# py_fill_in,FILES: write the paths of Python 3.15 and of its installation into them
py_fill_in = sed -i "s|@PYTHON@|$$(readlink $(PY_NEWEST))|; \
	s|@PREFIX@|$$($(PY_NEWEST) -c 'import sys; print(sys.base_prefix)')|" $(1)

clients-python: $(PY_OUT)/app.stamp $(PY_OUT)/newest.stamp $(PY_COPIES)

# A link to the interpreter itself. Outside the tree, pyenv does not read .python-version.
$(PY_NEWEST):
	@mkdir -p $(@D)
	@path=$$(cd / && $(@F) -c 'import os, sys; print(os.path.realpath(sys.executable))') || \
		{ echo 'the tests of Python need $(@F) in PATH' >&2; exit 1; }; ln -sf "$$path" $@

$(PY_COPIES): $(PY_OUT)/%: $(PY_DIR)/% | $(PY_NEWEST)
	@cp $< $@
	@$(call py_fill_in,$@)

$(PY_OUT)/app.stamp: $(PY_RUNTIME) $(PY_PROGRAMS) $(PY_PROTOS) $(GENERATOR) | $(PY_NEWEST)
	$(call say,GEN,$(@D)/app)rm -rf $(@D)/app && mkdir -p $(@D)/app/cell
	@cp $(PY_RUNTIME) $(@D)/app/cell && cp $(PY_PROGRAMS) $(@D)/app
	@$(call py_generate,$(PY_PROTOS),$(@D)/app)
	@/usr/bin/python3 -m compileall -q $(@D)/app && $(PY_NEWEST) -m compileall -q $(@D)/app
	@touch $@

$(PY_OUT)/newest.stamp $(PY_OUT)/linters.stamp: $(PY_OUT)/%.stamp: $(PY_DIR)/requirements-%.txt | $(PY_NEWEST)
	$(call say,PIP,$(@D)/$*)$(call py_install,$<,$(@D)/$*)
	@touch $@

PY_RUFF := RUFF_NO_CACHE=true $(PY_OUT)/linters/bin/ruff -q
PY_TYPED := .ci/plan.py clients/python/src clients/python/tests $(PY_DIR) $(wildcard cells/examples/bank-hosted/*/*.py)
PY_TYPED += tests/integration/s3/server.py tests/integration/egress/proxy.py
PY_TYPED += tests/integration/ai/chat_server.py
PY_WRITTEN := $(PY_TYPED) tests/clients/conformance tests/real/models $(wildcard tests/bench/*.py tests/bench/clients/*.py tests/bench/clients/python)
PY_WRITTEN += tests/real/ai
# Scripts of stories need no annotations.
PY_STORIES := $(wildcard tests/real/*.py tests/integration/jobs/*.py tests/integration/stream/*.py)
PY_STORIES += $(wildcard tests/integration/mail/*.py tests/integration/mail/club/*.py)
PY_STORIES += tests/integration/blob/pages.py
PY_LINT_PROTOS := $(sort $(LINT_PROTOS) $(PY_PROTOS) $(wildcard tests/unit/proto/*.proto cells/examples/bank-hosted/*.proto))

# py_check_types,VERSION
py_check_types = PYTHONPATH=$(PY_OUT)/linters $(PY_NEWEST) -m mypy --strict --no-error-summary \
	--python-version $(1) --cache-dir $(PY_OUT)/mypy-cache $(PY_TYPED) $(PY_OUT)/generated

# 3.10 is the oldest Python that the runtime accepts.
lint-python: $(PY_OUT)/linters.stamp $(GENERATOR)
	@rm -rf $(PY_OUT)/generated && mkdir $(PY_OUT)/generated
	@$(call py_generate,$(PY_LINT_PROTOS),$(PY_OUT)/generated)
	@$(PY_RUFF) format --config clients/python/pyproject.toml --diff $(PY_WRITTEN) $(PY_STORIES)
	@$(PY_RUFF) check --config clients/python/pyproject.toml --ignore ANN $(PY_STORIES)
	@$(PY_RUFF) check --config clients/python/pyproject.toml $(PY_WRITTEN)
	@$(PY_RUFF) format --isolated --diff $(PY_OUT)/generated/*.py
	@$(PY_RUFF) check --isolated $(PY_OUT)/generated/*.py
	@$(call py_check_types,3.15)
	@$(call py_check_types,3.10)
