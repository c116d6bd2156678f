# The cells that this build leaves out, and the advice for a user who lacks a cell.

# cell_verbs,NAME: all that `cell VERB` runs of that folder
cell_verbs = $(strip $($(1)_VERBS) $(if $(wildcard cells/$(1)/cmd.c),$(1)) \
	$(patsubst cells/$(1)/cell-%.c,%,$(filter cells/$(1)/cell-%.c,$(MAIN_FILES))))
# cell_programs,NAME
cell_programs = $(filter $(O)/cells/$(1)/% $(addprefix $(O)/bin/cell-,$(call cell_verbs,$(1))),$(PROGRAMS))
# cell_package,NAME: its own Debian package, if it has one
cell_package = $(if $(wildcard cells/$(1)/debian.control),cell-$(1))

# has_libraries,NAMES: not empty if this machine has all that these cells declare
has_libraries = $(shell exec 2>/dev/null; \
	set -- $(foreach c,$(1),$($(c)_PKGS) $($(c)_CMD_PKGS) $(if $($(c)_LEAST),'$($(c)_LEAST)')); \
	flags=$$([ -z "$$*" ] || pkg-config --cflags "$$@") && \
	printf '\043if !__has_include(<%s>)\n\043error\n\043endif\n' stdio.h $(foreach c,$(1),$($(c)_HEADERS)) | \
	$(CC) $(CPPFLAGS) $(CFLAGS) $$flags -E -x c - >/dev/null && echo yes)

CELL_FOLDERS := $(sort $(CELLS) $(LOGIC_ONLY))
OPTIONAL := $(foreach c,$(CELL_FOLDERS),$(if $($(c)_PKGS)$($(c)_CMD_PKGS)$($(c)_HEADERS)$($(c)_ON_REQUEST),$(c)))
ON_REQUEST := $(foreach c,$(OPTIONAL),$(if $($(c)_DRIVER)$($(c)_ON_REQUEST),$(c)))

LACKING :=
ifeq ($(call has_libraries,$(OPTIONAL)),)
LACKING := $(strip $(foreach c,$(OPTIONAL),$(if $(call has_libraries,$(c)),,$(c))))
endif

# These goals build no cell of ON_REQUEST that was not built before.
LEAN_GOALS := run-mesh stop-mesh run-shop stop-shop test-emulated $(OPTIONAL) $(if $(T),,test build-for-test)
# Only these goals may leave out a cell. All others require every cell.
PARTIAL_GOALS := all install html lists $(LEAN_GOALS) $(QUIET_GOALS) $(O)/%
REQUIRED := $(if $(filter-out $(PARTIAL_GOALS),$(GOALS)),$(OPTIONAL),$(filter $(OPTIONAL),$(GOALS)))
# Debian lacks the library of some cells. Only their own goals and the full checks require those.
FULL_GOALS := test-all lint check-docs check-layers bench-check
OMITTED :=
ifeq ($(filter $(FULL_GOALS),$(GOALS)),)
OMITTED := $(foreach c,$(LACKING),$(if $($(c)_NEEDS),$(if $(filter $(c) %-$(c),$(GOALS)),,$(c))))
endif
REQUIRED := $(filter-out $(OMITTED),$(REQUIRED))
# The list of attributes comes from the running providers.
ifneq ($(filter lists,$(GOALS)),)
REQUIRED += $(basename $(notdir $(shell grep -l '^\[macros\]' cells/*/*.cell)))
endif
ifneq ($(filter run-shop,$(GOALS)),)
REQUIRED += image mail search
endif
REQUIRED_LACKING := $(filter $(REQUIRED),$(LACKING))

# A cell that was built before stays up to date, or it would not fit the new libcell.
UNNEEDED :=
ifeq ($(filter-out $(LEAN_GOALS),$(GOALS)),)
UNNEEDED := $(foreach c,$(filter-out $(REQUIRED) $(LACKING),$(ON_REQUEST)),$(if $(wildcard $(O)/cells/$(c)/$(c)),,$(c)))
endif

LEFT_OUT := $(sort $(LACKING) $(UNNEEDED))
LEFT_OUT_PROGRAMS := $(foreach c,$(LEFT_OUT),$(call cell_programs,$(c)))
LEFT_OUT_OBJECTS := $(foreach c,$(LEFT_OUT),$($(c)_OBJECTS) $(call objects,$(wildcard cells/$(c)/*.c cells/$(c)/cmd/*.c)))

# too_old,NAME: the version that it needs, if the machine has an older one
too_old = $(if $($(1)_LEAST),$(shell pkg-config --exists $(firstword $($(1)_LEAST)) && \
	! pkg-config --exists '$($(1)_LEAST)' && echo '$($(1)_LEAST)'))
# needs,NAME: its libraries, by their names in Debian if it declares those
needs = $(or $($(1)_NEEDS),$(call too_old,$(1)),$(shell sh scripts/install-deps.sh -l cells $(1)),$(strip $($(1)_PKGS) $($(1)_CMD_PKGS) $($(1)_HEADERS)))
reason = $(if $(filter $(1),$(LACKING)),it needs $(call needs,$(1)),the mesh runs without it)

.PHONY: everything left-out list-cells list-omitted $(OPTIONAL)
everything $(OPTIONAL): all
all: $(if $(LEFT_OUT),left-out)

# It also removes what an earlier build made of these cells.
left-out:
ifneq ($(REQUIRED_LACKING),)
	@$(foreach c,$(REQUIRED_LACKING),echo 'cannot build $(c): $(call reason,$(c))' >&2;) exit 1
else
	@$(foreach c,$(LEFT_OUT),echo '$(c) is left out: $(call reason,$(c)); "make $(c)" adds it';)
	@rm -f $(LEFT_OUT_PROGRAMS)
endif

# For scripts: each folder's name, its bound in KiB, and its verbs.
list-cells:
	@$(foreach c,$(CELL_FOLDERS),echo $(c) $(or $($(c)_MAX_KIB),$(DEFAULT_MAX_KIB)) $(call cell_verbs,$(c));)
list-omitted:
	@echo $(OMITTED)

# ---- The rows of <cell/internal/optional.h> ----

MAY_BE_MISSING := $(sort $(LACKING) $(ON_REQUEST) $(foreach c,$(CELL_FOLDERS),$(if $(call cell_package,$(c)),$(c))))

COMMA := ,
advice_make = run `make $(if $(filter $(1),$(OPTIONAL)),$(1),everything)` in the source tree of Cell
advice = $(if $(call cell_package,$(1)),install the package cell-$(1)$(COMMA) or )$(call advice_make,$(1))
namespace = $(shell sed -n 's/^namespace *= *//p' cells/$(1)/$(1).cell 2>/dev/null)
optional_row = { .package = "$(call cell_package,$(1))", .cell = "$(1)", .ns = "$(call namespace,$(1))", \
	.advice = "$(call advice,$(1))", .verbs = { $(patsubst %,"%"$(COMMA),$(call cell_verbs,$(1))) NULL } },

$(O)/gen/optional_rows.h: FORCE
	@mkdir -p $(@D)
	@printf '%s\n' $(foreach c,$(MAY_BE_MISSING),'$(call optional_row,$(c))') >$@.$$$$ && \
		if cmp -s $@.$$$$ $@; then rm $@.$$$$; else mv $@.$$$$ $@; fi
GENERATED_HEADERS += $(O)/gen/optional_rows.h
