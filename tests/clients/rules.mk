# The tests of each language. README.md says what LANGUAGE/rules.mk provides.

CLIENTS_OUT := $(O)/tests/clients
LANGUAGES := $(patsubst tests/clients/%/rules.mk,%,$(wildcard tests/clients/*/rules.mk))
HOSTED_LANGUAGES := $(filter-out c,$(LANGUAGES))

CONFORMANCE_PROTO := tests/clients/proto/conformance.proto
AWKWARD_PROTO := tests/clients/proto/awkward/awkward.proto
DEPOT_PROTO := tests/clients/proto/depot.proto
LINT_PROTOS := $(CONFORMANCE_PROTO) $(AWKWARD_PROTO) $(DEPOT_PROTO) $(wildcard proto/*.proto)

GENERATOR := $(O)/bin/cell-generate
GENERATE := $(GENERATOR) -I proto

.PHONY: check-packages lint-clients $(LANGUAGES:%=clients-%) $(LANGUAGES:%=lint-%)
include $(LANGUAGES:%=tests/clients/%/rules.mk)

lint: lint-clients
lint-clients: $(LANGUAGES:%=lint-%)

PACKAGE_TESTS := $(wildcard tests/clients/*/package.bats)
CLIENT_TESTS := $(addprefix tests/clients/conformance@,$(LANGUAGES) pairs) tests/clients/context.bats \
	$(filter-out $(PACKAGE_TESTS),$(wildcard tests/clients/*/unit.sh tests/clients/*/*.bats))

# client_builds,TESTS: the targets that these tests need
client_builds = $(if $(findstring conformance@,$(1)),clients-c) \
	$(if $(filter tests/clients/context.bats tests/clients/hosted/%,$(1)),clients-c clients-go clients-python) \
	$(foreach l,$(LANGUAGES),$(if $(filter tests/clients/$(l)/% %@$(l) %@pairs %/depot.bats %/hosted/web.bats %/hosted/writes.bats,$(1)),clients-$(l)))

check-packages: all
	@prefix=$$(mktemp -d) && trap 'rm -rf "$$prefix"' EXIT && chmod 755 "$$prefix" && \
		$(MAKE) -s -o all install PREFIX="$$prefix" && \
		CELL_PREFIX=$$prefix BATS_TEST_TIMEOUT=600 O=$(O) sh tests/run.sh $(call chosen,$(PACKAGE_TESTS))
