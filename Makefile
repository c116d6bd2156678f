# The only makefile of Cell. `make help` says what it can do.
#
# Nothing here names a source file: the rules.mk of each folder lists them by
# wildcard, so a new .c file is built without touching a makefile.
# Everything goes to $(O); generated code to $(O)/gen, which is on the include path.

.DEFAULT_GOAL := all
.DELETE_ON_ERROR:
.SUFFIXES:
# As many jobs as there are CPUs, unless -j says otherwise.
MAKEFLAGS += --no-builtin-rules -j$(shell nproc)

VERSION := 0.5.0

# ---- What one may set --------------------------------------------------------

ifeq ($(origin CC),default)
CC := gcc
endif
CC      ?= gcc
CXX     ?= g++
AR      ?= ar
O       ?= build
SAN     ?=
FUZZ    ?=
TASK    ?=
DEV     ?=
GDB     ?=
V       ?=
T       ?=
PREFIX  ?= /usr/local
LIBDIR  ?= $(PREFIX)/lib
DESTDIR ?=
STRIP   ?= strip

# O without the suffixes below, for a make that this one starts.
GIVEN_O := $(O)

ifneq ($(SAN),)
ifeq ($(filter $(SAN),address undefined address-undefined thread),)
$(error SAN=$(SAN): say address, undefined, address-undefined or thread)
endif
override O := $(O)-$(SAN)
endif

# FUZZ=1: harnesses driven by libFuzzer, in a tree of their own; for scripts/fuzz.sh.
ifneq ($(FUZZ),)
override O := $(O)-fuzz
CC := clang
endif

# ---- Where it cannot work --------------------------------------------------------

ifeq ($(filter grouped-target,$(.FEATURES)),)
$(error make $(MAKE_VERSION) is too old; Cell needs GNU make 4.3)
endif

# The rules of projects and the tests use whole paths, and make or the shell would split these.
BAD_IN_PATHS := ' " ` \ ( ) & ; : | < > * ? [ % $$ \#
check_path = $(if $(word 2,x$(1)x)$(strip $(foreach c,$(BAD_IN_PATHS),$(findstring $(c),$(1)))), \
	$(error cannot build in '$(1)': use a path without spaces and without $(BAD_IN_PATHS)))
$(call check_path,$(CURDIR))
$(call check_path,$(O))

# ---- What is missing gets installed, before anything else is read -------------

GOALS := $(or $(MAKECMDGOALS),all)
QUIET_GOALS := help clean dist deb oci check-deb check-readme uninstall size stop-mesh stop-shop list-cells list-omitted list-checks
ifneq ($(filter-out $(QUIET_GOALS),$(GOALS)),)
include $(O)/deps-run.mk
# A single file may need less than the whole core.
ifneq ($(filter-out $(QUIET_GOALS) $(O)/%,$(GOALS)),)
include $(O)/deps-checked.mk
endif
ifneq ($(filter $(if $(T),test) tests fuzz fuzzers check-reproducible check-docs soak,$(MAKECMDGOALS)),)
include $(O)/deps-test.mk
else ifneq ($(filter test,$(MAKECMDGOALS)),)
include $(O)/deps-first-tier.mk
endif
ifneq ($(filter test-all lint lint-% clients-% check-real check-etcd check-h2spec check-packages coverage bench-consensus bench-registry,$(MAKECMDGOALS)),)
include $(O)/deps-test-all.mk
endif
ifneq ($(filter-out bench-consensus bench-kv-load bench-registry bench-replicas,$(filter bench bench-%,$(MAKECMDGOALS))),)
include $(O)/deps-bench.mk
else ifneq ($(filter bench-replicas,$(MAKECMDGOALS)),)
include $(O)/deps-replicas.mk
endif
endif

# make restarts itself after it has made an included file, so the pkg-config
# calls below always see the packages. The sets are asked for one after the other.
$(O)/deps-first-tier.mk $(O)/deps-bench.mk $(O)/deps-replicas.mk: $(O)/deps-run.mk
$(O)/deps-test.mk: $(O)/deps-first-tier.mk
$(O)/deps-test-all.mk: $(O)/deps-test.mk
$(O)/deps-checked.mk: $(O)/deps-run.mk scripts/check-deps.sh
	@CC='$(subst ','\'',$(CC) $(CPPFLAGS))' GOOGLE_INCLUDE=$(GOOGLE_INCLUDE) sh scripts/check-deps.sh
	@echo '# scripts/check-deps.sh found all that the core needs' >$@
$(O)/deps-%.mk: scripts/install-deps.sh $(wildcard cells/*/rules.mk)
	@mkdir -p $(@D)
	@$(if $(filter no,$(INSTALL_DEPS)),:,sh scripts/install-deps.sh $*)
	@echo '# everything that scripts/install-deps.sh $* installs was there' >$@

# ---- How to compile -----------------------------------------------------------

WARNINGS := -Wall -Wextra -Wsign-compare -Wshadow -Wstrict-prototypes \
	-Wmissing-prototypes -Wold-style-definition -Wpointer-arith -Wwrite-strings \
	-Wvla -Wformat=2 -Wimplicit-fallthrough -Wundef -Wredundant-decls \
	-Werror=implicit-function-declaration -Werror=int-conversion \
	-Werror=incompatible-pointer-types

# gcc's idea of a dangling pointer: a list that holds a waiter on another stack, as ours do.
IS_CLANG := $(findstring clang,$(shell $(CC) --version 2>/dev/null))
ifeq ($(IS_CLANG),)
WARNINGS += -Wno-dangling-pointer
endif

# Debug data for backtraces only, unless someone will read variables: those take a fifth of a build.
FULL_DEBUG := $(GDB)$(FUZZ)
$(O)/obj/core/runtime/libcell/%.o: private CELL_CFLAGS += -g2 # for scripts/gdb-tasks.py

# Optimizing a sanitizer's checks takes longer than running them.
OPTIMIZE := $(if $(SAN),-Og,-O2)

# if_taken,OPTION: the option, if the compiler takes it
if_taken = $(shell $(CC) $(1) -E -xc /dev/null >/dev/null 2>&1 && echo $(1))
# gcc before 14 and clang before 18 know C23 only by the name of its draft.
C23 := $(or $(call if_taken,-std=gnu23),-std=gnu2x)
# From gcc 15 on, {0} clears only the first member of a union. The code of protobuf-c needs all.
ZERO_UNIONS := $(call if_taken,-fzero-init-padding-bits=unions)

# -fPIC everywhere: the same objects serve the archive and the shared library.
# No fused multiply-add: replicas on ARM and on x86-64 must compute the same bits.
CELL_CPPFLAGS := -D_GNU_SOURCE -Icore/include -I$(O)/gen
CELL_CFLAGS := $(C23) $(ZERO_UNIONS) $(OPTIMIZE) $(if $(FULL_DEBUG),-g2,-g1) -fPIC -fno-semantic-interposition -fno-common \
	-ffp-contract=off -fstack-protector-strong $(WARNINGS)
CELL_LDFLAGS := -Wl,--as-needed -Wl,--build-id -Wl,--hash-style=gnu -Wl,-z,relro -Wl,-z,now
DROP_UNUSED := -Wl,--gc-sections
# Packed relocations make each program about 6 % smaller. glibc reads them from 2.36 on.
PACKED_RELOCATIONS := $(shell exec 2>/dev/null; $$($(CC) -print-prog-name=ld) --help | grep -q pack-relative-relocs && \
	grep -qs GLIBC_ABI_DT_RELR "$$($(CC) -print-file-name=libc.so.6)" && echo -Wl,-z,pack-relative-relocs)

ifneq ($(SAN),)
SANITIZE := $(addprefix -fsanitize=,$(subst -, ,$(SAN)))
CELL_CFLAGS += $(SANITIZE) -fno-omit-frame-pointer
CELL_LDFLAGS += $(SANITIZE)
ifneq ($(findstring undefined,$(SAN)),)
CELL_CFLAGS += -fno-sanitize-recover=undefined
endif
else ifneq ($(FUZZ),)
CELL_CFLAGS += -fsanitize=fuzzer-no-link,address,undefined -fno-sanitize-recover=undefined \
	-fno-omit-frame-pointer
CELL_LDFLAGS += -fsanitize=address,undefined
else
CELL_CPPFLAGS += -U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=2
# Sanitizers leave names open that only the program brings.
SHARED_LDFLAGS := -Wl,-z,defs
endif

# The portable way to switch stacks, for trying it where there is a faster one.
ifeq ($(TASK),ucontext)
CELL_CPPFLAGS += -DTASK_UCONTEXT
endif

# Outside the recorded flags below: it must not make anything be built again.
# A sanitizer's checks cause false warnings, and gcc's manual advises against -Werror with them.
WERROR := $(if $(SAN),,$(if $(DEV),-Werror))

include scripts/progress.mk

# Recipes ask the same thousands of times, so each answer is kept in a variable.
pkg_once = $(if $(filter undefined,$(origin $(2))),$(eval $(2) := $$(shell pkg-config $(1) 2>/dev/null)))$($(2))
pkg_config = $(if $(strip $(2)),$(call pkg_once,$(1) $(2),pkg$(1)-$(subst $() ,-,$(strip $(2)))))
pkg_cflags = $(call pkg_config,--cflags,$(1))
pkg_libs = $(call pkg_config,--libs,$(1))

# Compilers and flags in use; rewritten only when they change, and every object depends on it.
FLAGS := $(CC) $(CELL_CPPFLAGS) $(CPPFLAGS) $(CELL_CFLAGS) $(CFLAGS)
$(O)/flags: FORCE
	@mkdir -p $(@D)
	@printf '%s\n' '$(subst ','\'',$(FLAGS))' | cmp -s - $@ || printf '%s\n' '$(subst ','\'',$(FLAGS))' >$@
FORCE:

# The same bytes in any folder, or no two users could compare packages that link libcell.
# Elsewhere, gdb needs `directory THIS-FOLDER` to show our sources.
CELL_CFLAGS += -fdebug-prefix-map="$$PWD"=.

# objects,SOURCES
objects = $(addsuffix .o,$(addprefix $(O)/obj/,$(basename $(1))))

# Files that define main(): each is a program, the rest of its folder is shared.
PAREN := (
MAIN_FILES := $(shell grep -lE \
	'^(int[[:space:]]+)?main[[:space:]]*[$(PAREN)]' $(wildcard core/*/*/*.c cells/*/*.c tests/lib/*.c) /dev/null 2>/dev/null)

ALL_OBJECTS :=
PROGRAMS :=
LIBRARIES :=

# core/optimize.mk sets these two for single objects.
LEVEL :=
PRECOMPILED :=
COMPILE = $(CC) $(CELL_CPPFLAGS) $(CPPFLAGS) $(PRECOMPILED) $(CELL_CFLAGS) $(LEVEL) $(CFLAGS) $(EXTRA) \
	-MMD -MF $(@:.o=.d)
# It starts no process if the target's folder exists.
MKDIR = $(if $(realpath $(@D)),,@mkdir -p $(@D))

$(O)/obj/gen/%.o: $(O)/gen/%.c $(O)/flags
	$(MKDIR)
	$(call say,CC,$<) $(COMPILE) -c -o $@ $<

$(O)/obj/%.o: %.c $(O)/flags
	$(MKDIR)
	$(call say,CC,$<) $(COMPILE) $(WERROR) -c -o $@ $<

# $(eval $(call archive,TARGET,OBJECTS)): nothing at all when there are no objects.
define archive
ifneq ($(strip $(2)),)
ALL_OBJECTS += $(2)
$(1): $(2)
	@mkdir -p $$(@D)
	@rm -f $$@.new
	$$(call say,AR,$$@) $$(AR) rcs $$@.new $(2)
	@mv -f $$@.new $$@
endif
endef

# $(eval $(call program,TARGET,OBJECTS,ARCHIVES,LIBS))
define program
ALL_OBJECTS += $(2)
$(1): $(2) $(3) | $(if $(filter $(LIBCELL_TWIN),$(3)),$(SHARED_LINKS))
	@mkdir -p $$(@D)
	$$(call say,LD,$$@) $$(CC) $$(CELL_CFLAGS) $$(CFLAGS) $$(CELL_LDFLAGS) $$(LDFLAGS) -o $$@ $(2) \
		$(if $(filter $(O)/bin/% $(O)/cells/%,$(1)),$(DROP_UNUSED) $(if $(findstring -fuse-ld,$(CFLAGS) $(LDFLAGS)),,$(PACKED_RELOCATIONS))) \
		-Wl,--start-group $(3) -Wl,--end-group $(4) $$(call runpath,$$@,$$^) $$(LDLIBS)
endef

# ---- What there is to build -----------------------------------------------------

include proto/rules.mk
include core/rules.mk
include cells/rules.mk
include cells/optional.mk
include core/optimize.mk

# The first build of the product compiles a known number of files.
ifeq ($(wildcard $(O)/obj)$(filter-out all everything install run-mesh run-shop $(OPTIONAL),$(GOALS)),)
COMPILES_TOTAL := $(words $(sort $(filter $(O)/obj/%,$(filter-out $(LEFT_OUT_OBJECTS),$(ALL_OBJECTS)))))
endif

include tests/rules.mk
-include tests/bench/rules.mk
-include man/rules.mk
include scripts/deb.mk

# The libraries of required cells are installed, too. make then restarts, and looks again.
ifneq ($(REQUIRED_LACKING),)
include $(O)/deps-cells.mk
$(O)/deps-first-tier.mk $(O)/deps-bench.mk $(O)/deps-replicas.mk: | $(O)/deps-cells.mk
$(O)/deps-cells.mk: $(O)/deps-run.mk $(if $(MAKE_RESTARTS),,FORCE)
	@$(if $(filter no,$(INSTALL_DEPS)),:,sh scripts/install-deps.sh run && \
		sh scripts/install-deps.sh cells $(REQUIRED_LACKING))
	@touch $@
endif

# One name for all generated headers: make would else look at each of them for each object.
.PHONY: generated-headers
generated-headers: $(GENERATED_HEADERS)
$(sort $(filter-out $(BOOT_OBJECTS),$(ALL_OBJECTS))): | generated-headers

DEPENDENCY_FILES := $(wildcard $(sort $(ALL_OBJECTS:.o=.d)))
-include $(DEPENDENCY_FILES)
# make need not look for a way to make those. They may name a file that has moved since.
$(DEPENDENCY_FILES): ;
%.h: ;

.PHONY: all clean help bench run-mesh stop-mesh fuzz lint check-docs check-layers coverage size soak \
	run-shop stop-shop check-reproducible html dist install uninstall FORCE
# A cell's folder share/ becomes share/cell/NAME.
SHARED_FOLDERS := $(patsubst cells/%/share,$(O)/share/cell/%,$(wildcard cells/*/share))
SOURCE_LINKS := $(O)/include/cell $(O)/share/cell/proto $(O)/share/cell/clients $(SHARED_FOLDERS)
all: $(LIBRARIES) $(filter-out $(LEFT_OUT_PROGRAMS),$(PROGRAMS)) $(SOURCE_LINKS)

# A cell elsewhere is built against this folder as against what `make install` makes.
$(O)/include/cell: | core/include/cell
$(O)/share/cell/proto: | proto
$(O)/share/cell/clients: | clients/
$(SHARED_FOLDERS): $(O)/share/cell/%: | cells/%/share
# In a copy of a built tree, these links still lead to the first tree.
$(SOURCE_LINKS): $(if $(filter-out $(CURDIR)/%,$(realpath $(SOURCE_LINKS))),FORCE)
	@mkdir -p $(@D)
	@ln -sfn $(CURDIR)/$(firstword $|) $@
$(O)/share/cell/cell.mk: core/compiler/cellc/cell.mk
	@mkdir -p $(@D)
	@cp $< $@
CXX_CHECKS := lib/cell/cxx/cc1plus
$(CXX_CHECKS:%=$(O)/%): core/compiler/cellc/cxx-check.sh
	@install -D $< $@
CXX_DRIVERS := $(addprefix lib/cell/cxx/bin/,c++ cc g++ gcc)
$(CXX_DRIVERS:%=$(O)/%): core/compiler/cellc/cxx-driver.sh
	@install -D $< $@
$(O)/bin/cellc: | $(O)/share/cell/cell.mk $(addprefix $(O)/,$(CXX_CHECKS) $(CXX_DRIVERS))

run-mesh: all
	@O=$(O) sh scripts/run-mesh.sh

stop-mesh:
	@O=$(O) sh scripts/run-mesh.sh down

run-shop: all
	@$(if $(filter no,$(INSTALL_DEPS)),:,sh scripts/install-deps.sh $@)
	@O=$(O) sh scripts/run-shop.sh

stop-shop:
	@O=$(O) sh scripts/run-shop.sh down

fuzz:
	@sh scripts/fuzz.sh $(if $(T),-k $(T))

lint: all
	@O=$(O) CC='$(CC)' sh scripts/lint.sh

html:
	@sh scripts/html.sh $(O)/html
	@echo "the manual is in $(O)/html/index.html"

check-docs: all html
	@O=$(O) sh scripts/check-docs.sh

check-layers: all
	@O=$(O) sh scripts/check-layers.sh

check-reproducible: $(O)/bin/cell-sandbox
	@O=$(O) sh scripts/check-reproducible.sh $(T)

coverage:
	@sh scripts/coverage.sh

size: all
	@O=$(O) sh scripts/size.sh

soak: all
	@sh scripts/soak.sh $(T)

ifeq ($(wildcard tests/bench/rules.mk),)
bench:
	@echo "tests/bench has no benchmarks" >&2; exit 1
endif

clean:
	rm -rf $(O)

# ---- Installing ------------------------------------------------------------------

INCLUDES := $(wildcard core/include/cell/*.h)
# Package managers leave their products in a folder that they install from.
CLIENT_PRODUCTS := node_modules target build dist __pycache__ '*.egg-info' '.*_cache'
CLIENT_FILES := $(sort $(shell find clients $(CLIENT_PRODUCTS:%=-name % -prune -o) -type f -print))
# Not empty if the loader searches LIBDIR by itself.
SYSTEM_LIBDIR := $(filter $(foreach d,/lib /usr/lib,$(d) $(d)64 $(d)/%-linux-gnu $(d)/%-linux-gnueabihf),$(LIBDIR:%/=%))
CONFIGURED := cell.pc cell-json.pc $(if $(STORE_LIB),cellstore.pc) cellcore.service cellcore.socket

$(O)/%: core/%.in $(O)/prefix
	@sed 's,@PREFIX@,$(PREFIX),g; s,@VERSION@,$(VERSION),g' $< | \
		sed 's,@LIBDIR@,$(LIBDIR),; s,^libdir=$(PREFIX)/,libdir=$${prefix}/,' >$@
$(O)/%: core/kernel/systemd/%.in $(O)/prefix
	@sed 's,@PREFIX@,$(PREFIX),g; s,@VERSION@,$(VERSION),g' $< >$@
$(O)/prefix: FORCE
	@mkdir -p $(@D)
	@echo '$(PREFIX) $(LIBDIR) $(VERSION)' | cmp -s - $@ || echo '$(PREFIX) $(LIBDIR) $(VERSION)' >$@

# KIND:SOURCE:TARGET, as scripts/install.sh explains. install and uninstall read the same list.
# Projects of `cell new` and builds of packages look for the archives in PREFIX/lib.
INSTALLED := \
	$(foreach f,$(filter-out %.so,$(LIBRARIES)),library:$(f):LIBDIR/$(notdir $(f))) \
	$(foreach f,$(filter %.so,$(LIBRARIES)),data:$(f):LIBDIR/$(notdir $(f))) \
	$(foreach f,libcell.a libcell-main.a libcell-static.a libcell-json.a libcellstore.a $(notdir $(CLIENT_LIBS)),link:LIBDIR/$(f):lib/$(f)) \
	$(foreach f,$(if $(SYSTEM_LIBDIR),,$(SHARED)),link:LIBDIR/$(f):lib/cell/lib/$(f)) \
	$(foreach f,$(filter $(O)/bin/%,$(PROGRAMS)),program:$(f):bin/$(notdir $(f))) \
	$(foreach f,$(filter $(O)/cells/%.cell $(O)/cells/%.facts,$(PROGRAMS)),data:$(f):lib/cell/$(f:$(O)/%=%)) \
	$(foreach f,$(filter-out %.cell %.facts,$(filter $(O)/cells/%,$(PROGRAMS))),program:$(f):lib/cell/$(f:$(O)/%=%)) \
	$(foreach f,$(INCLUDES),data:$(f):$(f:core/%=%)) \
	$(foreach f,$(CLIENT_HEADERS),data:$(f):include/cell/$(notdir $(f))) \
	$(foreach p,$(LIBCELL_PROTOS) $(WELL_KNOWN) egress secret,data:$(O)/gen/$(p).cell.h:include/cell/proto/$(p).cell.h) \
	data:$(O)/gen/payment.cell.h:include/cell/payment.cell.h \
	data:$(O)/gen/chain.cell.h:include/cell/chain.cell.h \
	data:$(O)/gen/mail.cell.h:include/cell/mail.cell.h \
	$(foreach f,$(wildcard proto/*.proto proto/google/*/*.proto) $(CLIENT_FILES),data:$(f):share/cell/$(f)) \
	$(foreach s,1 2 3 4 5 6 7 8 9,$(foreach f,$(filter %.$(s),$(MAN_PAGES) $(MAN_LINKS)),data:$(f):share/man/man$(s)/$(notdir $(f)))) \
	$(foreach f,$(sort $(shell find cells/*/share -type f)),data:$(f):$(subst /share/,/,$(f:cells/%=share/cell/%))) \
	data:$(O)/share/cell/summaries:share/cell/summaries \
	data:core/compiler/cellc/cell.mk:share/cell/cell.mk \
	$(CXX_CHECKS:%=script:core/compiler/cellc/cxx-check.sh:%) \
	$(CXX_DRIVERS:%=script:core/compiler/cellc/cxx-driver.sh:%) \
	data:core/commands/cell/cli/completion.bash:share/bash-completion/completions/cell \
	data:core/commands/cell/cli/completion.zsh:share/zsh/site-functions/_cell \
	data:core/commands/cell/cli/completion.fish:share/fish/vendor_completions.d/cell.fish \
	$(foreach p,cell cell-json,data:$(O)/$(p).pc:LIBDIR/pkgconfig/$(p).pc) \
	$(if $(STORE_LIB),data:$(O)/cellstore.pc:LIBDIR/pkgconfig/cellstore.pc) \
	$(foreach u,service socket,data:$(O)/cellcore.$(u):lib/systemd/system/cellcore.$(u)) \
	data:core/kernel/systemd/cell.sysusers:lib/sysusers.d/cell.conf \
	data:core/kernel/systemd/cell.tmpfiles:lib/tmpfiles.d/cell.conf

INSTALL_SH = DESTDIR="$(DESTDIR)" PREFIX="$(PREFIX)" LIBDIR="$(LIBDIR)" STRIP="$(STRIP)" \
	sh scripts/install.sh $(if $(SYSTEM_LIBDIR),-s)

install: all $(CONFIGURED:%=$(O)/%) $(MAN_LINKS)
	@$(INSTALL_SH) $(filter-out $(foreach f,$(LEFT_OUT_PROGRAMS),program:$(f):% data:$(f):%),$(INSTALLED))
	@echo "installed below $(DESTDIR)$(PREFIX)"

uninstall:
	@$(INSTALL_SH) -u $(INSTALLED)
	@echo "removed from $(DESTDIR)$(PREFIX)"

# The last commit, without changes that are not committed.
dist:
	@[ -e .git ] || { echo "make dist needs a git checkout" >&2; exit 1; }
	@mkdir -p $(O)
	@git -c tar.umask=022 archive --prefix=cell-$(VERSION)/ -o $(O)/cell-$(VERSION).tar.gz HEAD
	@echo $(O)/cell-$(VERSION).tar.gz

help:
	@sed -n 's/^#: \{0,1\}//p' Makefile

#: make               build into build/ (programs in build/bin); leaves out a cell that lacks a library
#: make kafka         install the libraries of that cell, and add it; also image, nats, postgres and others
#: make everything    the same for all cells whose libraries Debian has; fails if it cannot build one
#: make test          the first tier of tests, of the cells that are built; T=word runs all whose path has the word
#: make test-all      the second tier, and the unit tests and corpora under sanitizers
#: make run-mesh      start three nodes on this machine, joined, and show them; NODES=n
#: make stop-mesh     end them
#: make run-shop      open the example shop in your browser; make stop-shop ends it
#: make bench         print the benchmark tables; tests/bench/README.md lists the parts
#: make html          the manual as web pages, in build/html
#: make install       PREFIX=/usr/local, LIBDIR=PREFIX/lib, DESTDIR=; STRIP=true keeps debug data
#: make uninstall     remove it again; give the same variables
#: make dist          pack the last commit into build/cell-VERSION.tar.gz
#: make deb           build Debian packages of the last commit into build/deb
#: make oci           build two container images of them into build/oci; see cell-container(7)
#: make clean         remove the build folder
#:
#: make lint          compiler warnings, clang-tidy, shellcheck, headers alone
#: make lists         write the lists of cells, attributes and tasks in the documentation
#: make check-docs    manual pages: correct, and for every command, function and argument
#: make check-layers  who includes what, what cellcore links
#: make check-packages  install each language's runtime and run its examples; T=word
#: make check-real    all checks against heavy outside servers, such as the next ones
#: make check-aarch64  cross-compile, and run the unit tests and the tutorial under qemu; T=word
#: make check-etcd    build the newest etcd and run its stories against it; T=v3.6.5
#: make check-h2spec  let h2spec judge the HTTP/2 of the cell http
#: make check-patroni  run a bank on PostgreSQL under Patroni, and kill the primary
#: make check-stream  move money through each kind of log, and kill everything; T=kafka for one
#: make check-avro    trade Avro with Confluent's client, through Kafka and a schema registry
#: make check-bft      run ledgers on CometBFT, with kills, splits and restores
#: make check-chain    send 200 transfers on anvil, with kills and reorganisations
#: make check-collab   edit live documents with y-websocket and Chromium, with kills
#: make check-ai      review 60 functions with llama.cpp, and count the findings
#: make check-market   buy 1,000 tasks from four sellers; one dies, and one lies
#: make check-payment  charge 500 cards at localstripe, with kills and lost replies
#: make check-influx  send a million points to an InfluxDB that is killed meanwhile
#: make check-grpc    let outside programs judge gRPC, gRPC-Web and Connect
#: make check-conduit COLLECTION=PATH  run RealWorld's API tests against the example conduit
#: make check-otlp    export to OpenTelemetry's own receiver, and stop that for a minute
#: make check-vault   rotate a secret in a real Vault, seal it, and let its token expire
#: make check-resilience  compare the breaker with gobreaker, and measure a hedge
#: make check-serializable  let Porcupine judge 100,000 transactions under kills and partitions; or ENGINE=NAME
#: make check-commits  compare 5,000 generated transactions with a model, on three engines
#: make check-django  let Django migrate and write beside a program with external tables
#: make check-cache   race a million writes against the cache, also with Redis
#: make check-services  deploy unchanged Express, grpc-go, Django and memcached
#: make check-nginx   run http behind nginx, and kill a handler under load
#: make check-search  kill search and its database 100 times, and compare the index with a new one
#: make check-oidc    log in at Keycloak with Chromium, and trade tokens with the npm package jose
#: make check-models  compare pydantic, zod and ajv with validate::, and try the Avro schema
#: make check-graphql  compare /graphql with graphql-js; try graphql-http, graphql-ws and GraphiQL
#: make check-place   run calls beside their data, in three regions that are 80 ms apart
#: make check-site    run a shop through 200 deploys, faults and restores; SEEDS=1 STEPS=20 for less
#: make check-containers  run a shop in three containers, and replace each
#: make check-site-mutants  plant faults, each of which must fail that story
#: make check-changes  take an application through 160 random changes; SEED=7 STEPS=20 ENGINE=sqlite
#: make check-web     try the OpenAPI document with schemathesis, and a page with Chromium
#: make check-dashboard  drive the page of cell dashboard in Chromium, and take screenshots
#: make check-distros  build a node with glibc 2.34, and deploy a program of Debian 13 here
#: make check-readme  type the first commands of the README in a bare Debian 12
#: make check-deb     try the packages, and an upgrade from the last release, in Debian 12; T=trixie for 13
#: make check-oci     run the image of a node under Podman, and try cgroups, in a qemu guest
#: make check-reproducible  build every cell twice in the sandbox and compare; T='a b'
#: make fuzz          drive every harness with libFuzzer for a while; T=word
#: make coverage      which lines the tests reach
#: make size          bytes of every program, lines of every part
#: make soak T=word   repeat a test until it fails
#:
#: Variables: V=1 shows commands, DEV=1 turns warnings into errors, CC=clang,
#: SAN=address|undefined|address-undefined|thread builds into build-address and so on,
#: O=dir builds elsewhere, TASK=ucontext switches stacks without assembly,
#: GDB=1 builds with full debug data, INSTALL_DEPS=no never calls apt.
