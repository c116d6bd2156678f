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

# A Makefile that expands CXX_SOURCES has its own rules for C++, as earlier releases needed.
cell_own_text := $(foreach it,$(filter-out $(lastword $(MAKEFILE_LIST)),$(MAKEFILE_LIST)),$(file <$(it)))
cell_cxx_uses := $$(CXX_SOURCES $${CXX_SOURCES
cell_cxx_is_used := $(strip $(foreach it,$(cell_cxx_uses),$(findstring $(it),$(cell_own_text))))
ifneq ($(filter undefined environment,$(origin CXX_SOURCES))$(cell_cxx_is_used),)
cell_cxx_places :=
else
cell_cxx_places := $(patsubst ./%,%,$(CXX_SOURCES:/=))
endif

# The rules below have used these values when make reads the rest of the Makefile. A second
# expansion sees a later change. A Makefile that expands such a variable may mean one of its own.
cell_makefile := $(lastword $(MAKEFILE_LIST))
cell_early := NAME O CXX_SOURCES PROTOS SAN
$(foreach it,$(cell_early),$(eval cell_early_$(it) := is $$(strip $$($(it)))))
cell_uses = $$($(1)) $$($(1): $${$(1)} $${$(1): $$$$$(1)
cell_is_expanded = $(strip $(foreach it,$(filter-out $(cell_makefile) %.d,$(MAKEFILE_LIST)), \
	$(foreach use,$(call cell_uses,$(1)),$(findstring $(use),$(file <$(it))))))
cell_check_early = $(if $(call cell_same,$(cell_early_$(1)),is $(strip $($(1)))),, \
	$(if $(and $(filter-out O,$(1)),$(call cell_is_expanded,$(1))),, \
		$(error $(1) has no effect below the include of Cell's rules; set it above that line)))
cell_check_cc = $(if $(wildcard .cell/project),$(if $(findstring cellc,$(CC)),, \
	$(error '$(CC)' is not cellc: use `cell build`)))
ifeq ($(filter clean,$(MAKECMDGOALS)),)
$(cell_makefile): $$(foreach it,$$(cell_early),$$(call cell_check_early,$$(it))) $$(cell_check_cc)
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
# A gcc from outside the distribution may not heed that variable.
cell_gxx := $(realpath $(firstword $(wildcard $(addsuffix /g++,$(subst :, ,$(PATH))))))
ifneq ($(filter-out /usr/bin/% %/lib/cell/cxx/bin/g++,$(cell_gxx)),)
export PATH := $(cell_cxx)/bin:$(PATH)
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

# FOLDER,SUFFIXES: the files in it, at any depth
cell_find = $(wildcard $(2:%=$(1)/*.%)) \
	$(foreach d,$(wildcard $(1)/*/.),$(call cell_find,$(d:/.=),$(2)))
cell_below = $(call cell_find,$(1),c)
cell_objects = $(patsubst %,$(O)/%.o,$(basename $(1)))

# A pattern or a folder may have nothing, but a file that is named must exist.
cell_cxx_kinds := %.cc %.cpp %.cxx
cell_cxx_at = $(if $(filter $(cell_cxx_kinds),$(1)),$(if $(findstring *,$(1)),$(wildcard $(1)),$(1)), \
	$(call cell_find,$(1),$(cell_cxx_kinds:\%.%=%)))
cell_cxx_files := $(sort $(patsubst ./%,%,$(foreach it,$(cell_cxx_places),$(call cell_cxx_at,$(it)))))
cell_cxx_tests := $(filter test.% tests/%,$(cell_cxx_files))
cell_cxx_common := $(filter lib/%,$(cell_cxx_files))
$(foreach it,$(cell_cxx_files),$(if $(word 2,$(wildcard $(basename $(it)).c) \
	$(filter $(cell_cxx_kinds:\%%=$(basename $(it))%),$(cell_cxx_files))), \
	$(error $(it) and another source would both become $(call cell_objects,$(it)); rename one)))

cell_others := $(filter-out $(NAME),$(cell_cells))
cell_others := $(basename $(wildcard $(cell_others:=.c)))
cell_tests := $(sort $(wildcard test.c tests/*.c) $(cell_cxx_tests))
cell_own := $(sort $(filter-out test.c $(cell_others:=.c),$(wildcard *.c) $(call cell_below,src)) \
	$(filter-out $(cell_cxx_tests) $(cell_cxx_common),$(cell_cxx_files)))

cell_main_pattern := ^([^/*"]*[^[:alnum:]_/*"])?int[[:space:]]+main[[:space:]]*[(]|^main[[:space:]]*[(]
cell_mains := $(shell grep -lE '$(cell_main_pattern)' $(cell_own) $(cell_tests) /dev/null)

cell_main_files := $(foreach it,main $(NAME) src/main src/$(NAME),$(it).c $(subst %,$(it),$(cell_cxx_kinds)))
cell_tools := $(filter-out $(cell_main_files),$(filter $(cell_mains),$(cell_own)))
cell_own := $(filter-out $(cell_tools),$(cell_own))
cell_helpers := $(filter-out $(cell_mains),$(cell_tests))
cell_tests := $(filter $(cell_mains),$(cell_tests))
cell_runtime := $(if $(wildcard client/$(NAME).h),$(sort $(wildcard client/*.c)))
cell_protos := $(sort $(wildcard *.proto) $(PROTOS))
cell_generated := $(cell_protos:%.proto=$(O)/%.cell.h)
cell_common := $(call cell_objects,$(sort $(call cell_below,lib) $(cell_cxx_common))) $(cell_generated:.h=.o)

# The headers whose handlers C++ defines. Each gets an object of C, and one of C++.
cell_cxx_headers := $(if $(cell_cxx_files),$(shell grep -lE '^[^/*]*cell::handler' /dev/null \
	$(wildcard *.h) $(foreach it,src lib include,$(call cell_find,$(it),h))))
cell_bridges := $(cell_cxx_headers:%=$(O)/%.o)
cell_catchers := $(cell_cxx_headers:%=$(O)/%.catch.o)
cell_own_objects := $(call cell_objects,$(cell_own)) $(cell_bridges) $(cell_catchers)

# CELL: its program. That is beside the manifest if `exec` names no folder.
cell_exec = $(lastword $(filter exec=%,$(subst exec =,exec=,$(subst = ,=,$(strip $(file <$(1).cell))))))
cell_program = $(if $(findstring /,$(subst =./,=,$(call cell_exec,$(1)))),$(O)/)$(1)

cell_main := $(call cell_program,$(NAME))
cell_programs := $(foreach cell,$(NAME) $(cell_others),$(call cell_program,$(cell)))
cell_tool_programs := $(addprefix $(O)/,$(basename $(cell_tools)))
cell_test_programs := $(addprefix $(O)/,$(basename $(cell_tests)))

# ---- Flags ----

# OPTION: what pkg-config says of PKGS. A missing package is reported by the rule for .flags.
cell_ask = $(if $(strip $(PKGS)),$(shell pkg-config $(1) $(PKGS) 2>/dev/null))
cell_pkgs_cflags = $(eval cell_pkgs_cflags := $$(call cell_ask,--cflags))$(cell_pkgs_cflags)

# The project's headers come before those of Cell, which has a core.proto, too.
cell_folders := $(if $(cell_protos),$(O)) . $(wildcard src lib) \
	$(wildcard $(CELL)/include $(CELL)/include/cell/proto $(CELL)/gen)
cell_flags = -std=gnu2x -D_GNU_SOURCE= $(WARNINGS) $(CPPFLAGS) $(CFLAGS) $(cell_sanitize) \
	$(if $(cell_is_static),-fPIE) $(cell_folders:%=-I%)

ifneq ($(cell_cxx_files),)
CXXFLAGS ?= -O2 -g
cell_comma := ,
export CELL_CXX_HEADERS := $(subst $() ,$(cell_comma),$(strip $(cell_cxx_headers)))
cell_flags += $(if $(cell_cxx_headers),-DCELL_CXX_HEADERS=$(CELL_CXX_HEADERS))
# The compiler knows no attribute of a shared header. cellc refuses those that would be lost.
cell_cxx_flags = -std=gnu++20 $(WARNINGS) -Wno-attributes -fstack-clash-protection $(CPPFLAGS) \
	$(CXXFLAGS) $(cell_sanitize) $(if $(cell_is_static),-fPIE) $(cell_folders:%=-I%)
cell_cxx_library = $(if $(filter -stdlib=libc++,$(CXX) $(CXXFLAGS)),-lc++ -lc++abi,-lstdc++)
endif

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
	-Wl,--start-group $(cell_archives) -Wl,--end-group -Wl,--as-needed $(cell_cxx_library) \
	-lev -ljansson -llmdb $(shell pkg-config --libs libprotobuf-c libsodium) -lm -lpthread

# WORD,FILE: begins a command, and prints these in its place
ifneq ($(findstring s,$(firstword -$(MAKEFLAGS))),)
cell_say = @
else
cell_say = $(if $(V),,@echo '$(1) $(2)';)
endif

# Two files hold the flags of the last build, and change only with them. `cell test` defines
# CELL_TEST, which matters only to tests.
cell_now.flags = $(filter-out -DCELL_TEST,$(CC)) $(cell_flags) $(PKGS) \
	$(if $(cell_cxx_files),$(CXX) $(cell_cxx_flags))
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

# SUFFIX: the rule for those files of CXX_SOURCES
cell_compile_cxx = $(call cell_say,CXX,$<) $(CXX) $(cell_cxx_flags) $(cell_pkgs_cflags) -MMD -MP -c -o $@ $<
define cell_cxx_rule
$(call cell_objects,$(filter %$(1),$(cell_cxx_files))): $(O)/%.o: %$(1) $(O)/.flags | $(cell_generated)
	@mkdir -p $$(@D)
	$$(cell_compile_cxx)
endef
$(foreach it,$(sort $(suffix $(cell_cxx_files))),$(eval $(call cell_cxx_rule,$(it))))

# cellc makes each prototype of a handler call a pointer; see its source/cxx_handlers.h.
$(cell_bridges:.o=.c): $(O)/%.c:
	@mkdir -p $(@D) && echo '#include "$*"' >$@
$(cell_bridges): $(O)/%.o: $(O)/%.c $(O)/.flags | $(cell_generated)
	$(call cell_say,CC,$*) $(COMPILE) $(cell_probes) -DCELL_CXX_OWN_HEADER=$* -MMD -MP -c -o $@ $<

# C++ defines each pointer that the object lacks.
$(cell_catchers:.o=.cc): $(O)/%.catch.cc: $(O)/%.o
	@nm -u $< >$@.names && printf '#include <cell/catch.h>\n#include "$*"\n' >$@
	@sed -n 's/.* \(cell_cxx_handler_\(.*\)\)/extern "C" { auto \1 = CELL_CATCHING(\2); }/p' $@.names >>$@
$(cell_catchers): %.o: %.cc $(O)/.flags | $(cell_generated)
	$(cell_compile_cxx)

# `cell build` names the folders that have the protos of packages.
vpath %.proto $(CELL_PROTO_PATH)

$(O)/%.cell.h $(O)/%.cell.c: %.proto
	@mkdir -p $(O)
	$(call cell_say,GEN,$<) protoc --plugin=protoc-gen-cell=$(CELL)/bin/protoc-gen-cell \
		--cell_out=$(O) -I . $(CELL_PROTO_PATH:%=-I %) -I $(CELL)/share/cell/proto $<
	@! grep -qw rpc $< || ! grep -q 'validate\.rules' $< || echo '$<: warning: a handler' \
		'in C or C++ must check these validation marks itself; see cell-validate(8)' >&2

$(cell_generated:.h=.o): %.o: %.c $(O)/.flags | $(cell_generated)
	$(call cell_say,CC,$<) $(COMPILE) -w -MMD -MP -c -o $@ $<

cell_depfiles := $(wildcard $(patsubst %.o,%.d,$(cell_common) $(cell_own_objects) $(call cell_objects, \
	$(cell_others:=.c) $(cell_tools) $(cell_tests) $(cell_helpers) $(cell_runtime))))
-include $(cell_depfiles)

# A file that an attribute names may be replaced by one with an older date, as a download has.
cell_replaced := $(shell grep ':$$' $(cell_depfiles) /dev/null | grep -vE '\.([cho]|cell):$$|\.cell/' | \
	while IFS=: read list file _; do for links in -P -H; do \
		find $$links "$$file" -prune -cnewer $${list%d}o -printf "$${list%d}o " 2>/dev/null; \
	done; done)
$(sort $(cell_replaced)): cell_always

# ---- Linking ----

$(cell_main): $(cell_own_objects)
$(foreach cell,$(cell_others),$(eval $(call cell_program,$(cell)): $(O)/$(cell).o))
$(cell_programs): $(CELL)/lib/libcell-main.a
$(cell_programs): private cell_static = $(if $(cell_is_static),$(cell_static_flags))
$(cell_tool_programs) $(cell_test_programs): %: %.o
$(cell_test_programs): $(call cell_objects,$(filter-out $(cell_mains),$(cell_own)) $(cell_helpers)) \
	$(cell_bridges) $(cell_catchers)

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
			$(cell_own_objects) $(cell_common) -- $(COMPILE) || exit; \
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
cell_inputs = $(if $(filter $(NAME),$*),$(cell_own_objects:.o=.d),$(O)/$*.d) \
	$(cell_common:.o=.d) $(cell_generated)

$(foreach cell,$(NAME) $(cell_others),$(O)/.$(cell).inputs): $(O)/.%.inputs: $$(call cell_program,$$*)
	@cat /dev/null $(cell_inputs) >$@.new 2>/dev/null; cmp -s $@.new $@ || mv $@.new $@

# Offline, callers are made from what .cell has. Without attributes, only `cell build` has a node.
ifeq ($(filter --offline --frozen,$(CELLC_FLAGS)),)
ifneq ($(wildcard .cell/project)$(filter --start,$(CELLC_FLAGS)),)
all: running
$(cell_own_objects): $(cell_others:%=$(O)/.%.inputs) | $(cell_others:=-running)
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
