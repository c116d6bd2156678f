# The rules of a project in C. Its Makefile has: include $(shell cellc --makefile)
# cell-make(7) describes them. Names that begin with cell_ may change in any release.

CELL := $(abspath $(dir $(lastword $(MAKEFILE_LIST)))../..)

.DEFAULT_GOAL := all
.DELETE_ON_ERROR:
.SECONDEXPANSION:
# make would try its built-in rules on each header, which takes longer than all else here.
.SUFFIXES:
.PHONY: all program running test clean cell_always

# As many jobs as there are CPUs, unless -j or an outer make decides.
ifeq ($(MAKELEVEL)$(CELL_PACKAGE_BUILD)$(filter clean,$(MAKECMDGOALS)),0)
cell_jobs := $(shell nproc)
MAKEFLAGS += -j$(cell_jobs)
endif

# ---- Settings ----

cell_cells := $(basename $(wildcard [a-z]*.cell))

# Some environments have a NAME or an O for other purposes.
ifneq ($(filter undefined environment,$(origin NAME)),)
NAME := $(cell_cells)
endif
ifneq ($(filter undefined environment,$(origin O)),)
O := build
endif
ifneq ($(words $(NAME)),1)
$(error this folder has $(words $(cell_cells)) manifests *.cell; write NAME = CELL above the include)
endif

ifeq ($(origin CC),default)
CC := cellc
endif
# cellc refuses a guard that C++ would drop, in whichever header.
ifeq ($(origin CXX),default)
CXX := env CELLC_CC=$(CXX) $(CELL)/bin/cellc -fstack-clash-protection
endif
# So it does for a compiler that a rule calls by name. `cell build` sets the same variables.
cell_cxx := $(CELL)/lib/cell/cxx
ifeq ($(findstring $(cell_cxx),$(COMPILER_PATH)),)
export COMPILER_PATH := $(cell_cxx)$(if $(COMPILER_PATH),:$(COMPILER_PATH))
endif
ifeq ($(findstring -gen-cdb-fragment-path,$(CCC_OVERRIDE_OPTIONS)),)
export CCC_OVERRIDE_OPTIONS := $(shell $(CELL)/bin/cellc --clang-options)
# ccache then runs the preprocessor for a hit too, and clang records that.
unexport CCACHE_DIRECT CCACHE_DEPEND
export CCACHE_NODIRECT := 1
export CCACHE_NODEPEND := 1
# Any rule may link, and make runs nothing at its end. So the check follows each command. The
# second expansion comes after the Makefile's own .SHELLFLAGS.
cell_may_link = $(and $(filter-out %clean %.o %.d %.h %.c $(O)/.%,$@),$(filter sh ash bash dash,$(notdir $(SHELL))))
cell_check = .SHELLFLAGS = $$(if $$(cell_may_link),$(cell_cxx)/cc1plus --recipe $$(SHELL) )$(value .SHELLFLAGS)
$(lastword $(MAKEFILE_LIST)): $$(eval $$(cell_check))
endif
ifeq ($(wildcard .cell/project)$(findstring cellc,$(CC))$(filter clean,$(MAKECMDGOALS)),.cell/project)
$(error '$(CC)' is not cellc: use `cell build`)
endif

CFLAGS ?= -O2 -g
WARNINGS ?= -Wall -Wextra
RUN ?= cell -q run

ifneq ($(SAN),)
ifeq ($(filter address undefined address-undefined,$(SAN)),)
$(error SAN=$(SAN): use address, undefined or address-undefined)
endif
# With builtins, the compiler may remove the very allocation that leaks.
cell_sanitize := $(addprefix -fsanitize=,$(subst -, ,$(SAN))) -O1 -g -fno-omit-frame-pointer \
	-fno-builtin -fno-optimize-sibling-calls
endif

# A deployed cell runs from its own copy. Say how to roll out what is built here.
ifeq ($(origin CELL_DEPLOYED)$(filter test clean,$(MAKECMDGOALS)),undefined)
export CELL_DEPLOYED := $(shell cell build --deployed 2>/dev/null)
$(if $(CELL_DEPLOYED),$(info $(CELL_DEPLOYED)))
endif

# Objects depend on what the manifest allows, and on the schemas of other running cells.
$(shell CELLC_FLAGS='$(CELLC_FLAGS)' $(CELL)/bin/cellc --prepare)

# ---- Which file belongs to which program ----

# FOLDER: the C files in it, at any depth
cell_below = $(wildcard $(1)/*.c) $(foreach d,$(wildcard $(1)/*/.),$(call cell_below,$(d:/.=)))
cell_objects = $(patsubst %.c,$(O)/%.o,$(1))

cell_others := $(filter-out $(NAME),$(cell_cells))
cell_others := $(basename $(wildcard $(cell_others:=.c)))
cell_tests := $(sort $(wildcard test.c tests/*.c))
cell_own := $(sort $(filter-out test.c $(cell_others:=.c),$(wildcard *.c) $(call cell_below,src)))

cell_main_pattern := ^([^/*"]*[^[:alnum:]_/*"])?int[[:space:]]+main[[:space:]]*[(]|^main[[:space:]]*[(]
cell_mains := $(shell grep -lE '$(cell_main_pattern)' $(cell_own) $(cell_tests) /dev/null)

cell_tools := $(filter-out main.c $(NAME).c src/main.c src/$(NAME).c,$(filter $(cell_mains),$(cell_own)))
cell_own := $(filter-out $(cell_tools),$(cell_own))
cell_helpers := $(filter-out $(cell_mains),$(cell_tests))
cell_tests := $(filter $(cell_mains),$(cell_tests))
cell_runtime := $(if $(wildcard client/$(NAME).h),$(sort $(wildcard client/*.c)))
cell_protos := $(sort $(wildcard *.proto) $(PROTOS))
cell_generated := $(cell_protos:%.proto=$(O)/%.cell.h)
cell_common := $(call cell_objects,$(sort $(call cell_below,lib))) $(cell_generated:.h=.o)

# CELL: its program. That is beside the manifest if `exec` names no folder.
cell_exec = $(lastword $(filter exec=%,$(subst exec =,exec=,$(subst = ,=,$(strip $(file <$(1).cell))))))
cell_program = $(if $(findstring /,$(subst =./,=,$(call cell_exec,$(1)))),$(O)/)$(1)

cell_main := $(call cell_program,$(NAME))
cell_programs := $(foreach cell,$(NAME) $(cell_others),$(call cell_program,$(cell)))
cell_tool_programs := $(cell_tools:%.c=$(O)/%)
cell_test_programs := $(cell_tests:%.c=$(O)/%)

# ---- Flags ----

# OPTION: what pkg-config says of PKGS. A missing package is reported by the rule for .flags.
cell_ask = $(if $(strip $(PKGS)),$(shell pkg-config $(1) $(PKGS) 2>/dev/null))
cell_pkgs_cflags = $(eval cell_pkgs_cflags := $$(call cell_ask,--cflags))$(cell_pkgs_cflags)

# The project's headers come before those of Cell, which has a core.proto, too.
cell_folders := $(if $(cell_protos),$(O)) . $(wildcard src lib) \
	$(wildcard $(CELL)/include $(CELL)/include/cell/proto $(CELL)/gen)
cell_flags = -std=gnu2x -D_GNU_SOURCE= $(WARNINGS) $(CPPFLAGS) $(CFLAGS) $(cell_sanitize) \
	$(if $(cell_is_static),-fPIE) $(cell_folders:%=-I%)

# Archives, so that a program does not depend on the libcell of its node. The linker takes only
# what is called.
cell_archives := $(CELL)/lib/libcell.a $(wildcard $(CELL)/lib/libcellstore.a) \
	$(filter-out %-main.a %-stubs.a,$(sort $(wildcard $(CELL)/lib/libcell-*.a)))

# With stack probes, no frame of any size steps over the guard below its stack. That guard is
# large, so gcc need not touch each page. clang has no such parameters.
cell_is_clang = $(findstring clang,$(CC) $(CELLC_CC) $(file <.cell/project))
cell_probes = -fstack-clash-protection $(if $(cell_is_clang),, \
	--param=stack-clash-protection-guard-size=16 --param=stack-clash-protection-probe-interval=16)

# Sanitizers need their shared libraries. libcell-static.a has what the linker's options name.
cell_is_static = $(if $(filter-out yes no,$(STATIC_LINK)),$(error STATIC_LINK = $(STATIC_LINK): \
	use yes or no),$(if $(SAN),,$(filter yes,$(STATIC_LINK))))
cell_static_flags = -static-pie \
	-Wl,-u,cell_static_names,--wrap=dlopen,--wrap=dlmopen,--wrap=iconv_open

COMPILE = $(CC) $(cell_flags) $(cell_pkgs_cflags)
CELL_LIBS = $(LDLIBS) $(call cell_ask,--libs $(if $(cell_static),--static)) -L$(CELL)/lib \
	-Wl,--start-group $(cell_archives) -Wl,--end-group -Wl,--as-needed \
	-lev -ljansson -llmdb $(shell pkg-config --libs libprotobuf-c libsodium) -lm -lpthread

# WORD,FILE: begins a command, and prints these in its place
ifneq ($(findstring s,$(firstword -$(MAKEFLAGS))),)
cell_say = @
else ifeq ($(V),)
cell_say = @echo '$(1) $(2)';
endif

# Two files hold the flags of the last build, and change only with them. `cell test` defines
# CELL_TEST, which matters only to tests.
cell_now.flags = $(filter-out -DCELL_TEST,$(CC)) $(cell_flags) $(PKGS)
cell_now.links = $(LDFLAGS) $(LDLIBS) $(cell_own) $(cell_common) $(cell_helpers) $(cell_runtime)
cell_same = $(and $(findstring $(1),$(2)),$(findstring $(2),$(1)))
cell_if_changed = $(eval cell_new$(1) := $$(strip is $$(cell_now$(1)))) \
	$(if $(call cell_same,$(cell_new$(1)),$(strip $(file <$(O)/$(1)))),,cell_always)

$(O)/.flags $(O)/.links: $$(call cell_if_changed,$$(@F))
	$(if $(strip $(PKGS)),@pkg-config --short-errors --print-errors --exists $(PKGS))
	@mkdir -p $(@D) && printf '%s\n' '$(subst ','\'',$(cell_new$(@F)))' >$@

# ---- Compiling ----

$(O)/%.o: %.c $(O)/.flags | $(cell_generated)
	@mkdir -p $(@D)
	$(call cell_say,CC,$<) $(COMPILE) $(cell_probes) $(cell_pic) -MMD -MP -c -o $@ $<

# `cell build` names the folders that have the protos of packages.
vpath %.proto $(CELL_PROTO_PATH)

$(O)/%.cell.h $(O)/%.cell.c: %.proto
	@mkdir -p $(O)
	$(call cell_say,GEN,$<) protoc --plugin=protoc-gen-cell=$(CELL)/bin/protoc-gen-cell \
		--cell_out=$(O) -I . $(CELL_PROTO_PATH:%=-I %) -I $(CELL)/share/cell/proto $<

$(cell_generated:.h=.o): %.o: %.c $(O)/.flags | $(cell_generated)
	$(call cell_say,CC,$<) $(COMPILE) -w -MMD -MP -c -o $@ $<

cell_depfiles := $(wildcard $(cell_common:.o=.d) $(patsubst %.c,$(O)/%.d,$(cell_own) $(cell_others:=.c) \
	$(cell_tools) $(cell_tests) $(cell_helpers) $(cell_runtime)))
-include $(cell_depfiles)

# A file that an attribute names may be replaced by one with an older date, as a download has.
cell_replaced := $(shell grep ':$$' $(cell_depfiles) /dev/null | grep -vE '\.([cho]|cell):$$|\.cell/' | \
	while IFS=: read list file _; do for links in -P -H; do \
		find $$links "$$file" -prune -cnewer $${list%d}o -printf "$${list%d}o " 2>/dev/null; \
	done; done)
$(sort $(cell_replaced)): cell_always

# ---- Linking ----

$(cell_main): $(call cell_objects,$(cell_own))
$(foreach cell,$(cell_others),$(eval $(call cell_program,$(cell)): $(O)/$(cell).o))
$(cell_programs): $(CELL)/lib/libcell-main.a
$(cell_programs): private cell_static = $(if $(cell_is_static),$(cell_static_flags))
$(cell_tool_programs) $(cell_test_programs): %: %.o
$(cell_test_programs): $(call cell_objects,$(filter-out $(cell_mains),$(cell_own)) $(cell_helpers))

# Where the run-time libraries of other providers may be.
cell_library_folders = $(patsubst -L%,%,$(filter -L%,$(subst -L ,-L,$(LDFLAGS) $(LDLIBS)))) \
	$(subst :, ,$(LIBRARY_PATH))

$(cell_programs) $(cell_tool_programs) $(cell_test_programs): $(cell_common) $(O)/.links \
		$(cell_archives) $$(wildcard $$(addsuffix /libcell-*.a,$$(cell_library_folders)))
	$(if $(findstring cellc,$(CC)),,@$(CELL)/bin/cellc --check-clang)
	$(call cell_say,LD,$@) $(CC) $(CFLAGS) $(cell_sanitize) $(cell_static) $(LDFLAGS) -o $@ \
		$(filter %.o,$^) $(filter %/libcell-main.a,$^) $(CELL_LIBS)

# ---- Build steps ----

# A macro asks for the step of its cell by a text in the program. Only installed steps run, so a
# provider stays in its sandbox. Each step knows its own inputs, so it runs in every build.
$(O)/.steps: $(cell_main) $(if $(file <$(O)/.steps),cell_always)
	@$(CELL)/bin/cellc --check-clang
	@LC_ALL=C grep -ao 'cell-build-step:[a-z0-9-]*:' $< | cut -d: -f2 | sort -u >$@.new
	@[ -s $@.new ] || rm -f $(O)/.step-sources
	@for name in $$(cat $@.new); do \
		PATH="$(CELL)/bin:$$PATH" sh $(CELL)/share/cell/$$name/build-step $< \
			$(call cell_objects,$(cell_own)) $(cell_common) -- $(COMPILE) || exit; \
	done
	@mv $@.new $@

# ---- A provider's library and header, for the programs that use its macros ----

ifneq ($(cell_runtime),)
all: $(O)/libcell-$(NAME).a $(O)/include/cell/$(NAME).h
$(call cell_objects,$(cell_runtime)): private cell_pic := -fPIC

$(O)/libcell-$(NAME).a: $(call cell_objects,$(cell_runtime)) $(O)/.links
	$(call cell_say,AR,$@) rm -f $@ && $(AR) rcs $@ $(filter %.o,$^)

$(O)/include/cell/$(NAME).h: client/$(NAME).h
	@mkdir -p $(@D) && cp $< $@
endif

# ---- Running ----

all: $(cell_programs) $(cell_tool_programs) $(O)/.steps
program: $(cell_main)

# CELL: start it. That replaces an instance of an older build, unless the new one cannot start.
cell_run = @$(RUN) ./$(1).cell || { cell ps >/dev/null 2>&1 && \
	echo '$(1) is built, but this build also runs it, and that failed' >&2 || \
	echo 'use `cell build`, which starts the node; or `cell build --offline`' >&2; exit 1; }

running: $(cell_main) $(O)/.steps | $(cell_others:=-running)
	$(call cell_run,$(NAME))

.PHONY: $(cell_others:=-running)
$(cell_others:=-running): %-running: $$(call cell_program,$$*)
	$(call cell_run,$*)

# cell::remote asks the running cell for its schema. So a caller is compiled once that cell runs,
# and again when its schema may have changed. The dependency files show that: the name of each
# expansion has a hash of its declaration.
cell_inputs = $(if $(filter $(NAME),$*),$(cell_own:%.c=$(O)/%.d),$(O)/$*.d) \
	$(cell_common:.o=.d) $(cell_generated)

$(foreach cell,$(NAME) $(cell_others),$(O)/.$(cell).inputs): $(O)/.%.inputs: $$(call cell_program,$$*)
	@cat /dev/null $(cell_inputs) >$@.new 2>/dev/null; cmp -s $@.new $@ || mv $@.new $@

# Offline, callers are made from what .cell has. Without attributes, only `cell build` has a node.
ifeq ($(filter --offline --frozen,$(CELLC_FLAGS)),)
ifneq ($(wildcard .cell/project)$(filter --start,$(CELLC_FLAGS)),)
all: running
$(call cell_objects,$(cell_own)): $(cell_others:%=$(O)/.%.inputs) | $(cell_others:=-running)
$(call cell_objects,$(cell_tools) $(cell_tests) $(cell_helpers)): $(O)/.$(NAME).inputs | running
endif
endif

# ---- Testing ----

TEST_SCRIPTS += $(sort $(wildcard test.sh tests/*.sh))

# A script may run make on a node of its own.
test: all $(cell_test_programs)
	@for it in $(cell_test_programs) $(TEST_SCRIPTS); do \
		case $$it in *.sh) shell=sh ;; *) shell= ;; esac; \
		MAKEFLAGS= CELL_DEPLOYED= CELL_OUT=$(O) $$shell $$it || { echo "$$it failed" >&2; exit 1; }; \
	done; \
	[ -n "$${it:-}" ] || echo '$(NAME) has no tests; cell-make(7) says where they go' >&2

clean:
	rm -rf $(O) $(filter-out $(O)/%,$(cell_programs))
