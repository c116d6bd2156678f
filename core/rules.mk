# The kernel: libcell, libcellstore, cell-sandbox, cellcore, the `cell` command.
# An archive whose folder is still empty is left out of every link line.

BASE_LIBS := -lev $(call pkg_libs,libprotobuf-c libsodium) -lpthread
STORE_LIBS := -llmdb
# For programs that must start fast: a library's archive, if there is one.
linked_in = $(if $(filter /%,$(shell $(CC) -print-file-name=lib$(1).a 2>/dev/null)),-l:lib$(1).a,-l$(1))
BASE_LINKED_IN := $(foreach l,ev protobuf-c sodium,$(call linked_in,$(l))) -lm -lpthread

# ---- the version ----
# Only libcell and cellcore include this header, so a new version compiles three files.
$(O)/gen/version.gen.h: FORCE
	@mkdir -p $(@D)
	@line='#define CELL_VERSION "$(VERSION)"'; grep -qsxF "$$line" $@ || echo "$$line" >$@
# Only the main.c of `cell` includes this one, so a new commit links no other program.
$(O)/gen/commit.gen.h: FORCE
	@mkdir -p $(@D)
	@commit=$$(sh scripts/commit.sh) && line="#define CELL_COMMIT \"$$commit\"" && \
		{ grep -qsxF "$$line" $@ || echo "$$line" >$@; }
GENERATED_HEADERS += $(O)/gen/version.gen.h $(O)/gen/commit.gen.h

# ---- libcell: one library of several folders ----
LIBCELL_FOLDERS := $(addprefix libcell/,base wire transport call) machine linked personal provider table-client trail
# Releases had these run-time libraries in libcell, so it keeps a copy. This list never grows.
RELEASED_CLIENTS := $(wildcard cells/coord/client/*.c cells/dht/client/*.c)
LIBCELL_OBJECTS := $(call objects,$(wildcard $(LIBCELL_FOLDERS:%=core/runtime/%/*.c)) $(RELEASED_CLIENTS)) $(LIBCELL_GEN_OBJECTS)
# crash_stack.o gets private copies of gcc's libbacktrace and unwinder, so that no program has
# to link or load a library for them. Without libbacktrace, a crash report has only addresses.
# Not every build of gcc has that library. Then the one of the system's gcc serves.
LIBBACKTRACE := $(or $(filter /%,$(shell $(CC) -print-file-name=libbacktrace.a 2>/dev/null)), \
	$(lastword $(wildcard /usr/lib/gcc/$(shell $(CC) -print-multiarch 2>/dev/null)/*/libbacktrace.a)))
CRASH_STACK := $(O)/obj/core/runtime/libcell/call/crash_stack
$(CRASH_STACK).o: private CELL_CPPFLAGS += $(LIBBACKTRACE:%/libbacktrace.a=-DLIBBACKTRACE_HEADER='"%/include/backtrace.h"')
$(CRASH_STACK).o: private EXTRA += $(if $(findstring -flto,$(CFLAGS)),-fno-lto)
$(CRASH_STACK)_whole.o: $(CRASH_STACK).o
	@$(if $(LIBBACKTRACE),objcopy --redefine-sym dl_iterate_phdr=cell_crash_objects_each $(LIBBACKTRACE) $(@:.o=.a))
	@$(CC) -r -nostdlib -o $@ $< $(if $(LIBBACKTRACE),$(@:.o=.a)) $$($(CC) -print-file-name=libgcc_eh.a)
	@objcopy --wildcard --keep-global-symbol='cell_crash_*' --keep-global-symbol='__x86.get_pc_thunk.*' $@
ALL_OBJECTS += $(CRASH_STACK).o
LIBCELL_OBJECTS := $(LIBCELL_OBJECTS:$(CRASH_STACK).o=$(CRASH_STACK)_whole.o)
LIBCELL := $(if $(strip $(LIBCELL_OBJECTS)),$(O)/lib/libcell.a)
$(eval $(call archive,$(O)/lib/libcell.a,$(LIBCELL_OBJECTS)))
LIBRARIES += $(LIBCELL)

# ---- a main() for programs whose handlers are all there is to them ----
$(eval $(call archive,$(O)/lib/libcell-main.a,$(call objects,$(wildcard core/runtime/libcell-main/*.c))))
LIBRARIES += $(O)/lib/libcell-main.a

# ---- the guards of a static program; only options of the linker refer to them ----
$(eval $(call archive,$(O)/lib/libcell-static.a,$(call objects,$(wildcard core/runtime/libcell-static/*.c))))
LIBRARIES += $(O)/lib/libcell-static.a

# ---- libcellstore: the only library that knows LMDB ----
STORE_OBJECTS := $(call objects,$(wildcard core/tables/libcellstore/*.c))
STORE_LIB := $(if $(STORE_OBJECTS),$(O)/lib/libcellstore.a)
$(eval $(call archive,$(O)/lib/libcellstore.a,$(STORE_OBJECTS)))
LIBRARIES += $(STORE_LIB)

# ---- both as shared libraries; our programs link $(LIBCELL_TWIN) and $(STORE_SHARED) ----
include core/symbols/rules.mk

# ---- libcell-json: messages as JSON; our own programs get its objects from $(COMMAND_LIB) ----
$(eval $(call generate,known,core/runtime/libcell-json))
GENERATED_HEADERS += $(O)/gen/known.cell.h
JSON_OBJECTS := $(call objects,$(wildcard core/runtime/libcell-json/*.c)) $(O)/obj/gen/known.cell.o
# Users get one object, in which only the listed names can meet those of their programs.
JSON_PARTS := $(JSON_OBJECTS) $(filter %/descriptor.o %/guess.o %/rfc3339.o %/strbuf.o %/descriptor.pb-c.o,$(LIBCELL_OBJECTS) $(GOOGLE_OBJECTS))
$(JSON_PARTS): private EXTRA += $(if $(findstring -flto,$(CFLAGS)),-fno-lto)
$(SYMBOLS)/libcell-json.o: core/symbols/libcell-json.symbols $(JSON_PARTS)
	@mkdir -p $(@D)
	@$(CC) -r -nostdlib -o $@ $(JSON_PARTS)
	@objcopy $$($(call listed,$<) | sed 's/^/--keep-global-symbol=/') $@
$(eval $(call archive,$(O)/lib/libcell-json.a,$(SYMBOLS)/libcell-json.o))
LIBRARIES += $(O)/lib/libcell-json.a

# ---- table-server: what the cells that keep tables have in common; not installed ----
TABLE_OBJECTS := $(call objects,$(wildcard core/tables/table-server/*.c core/tables/table-server/*/*.c))
TABLE_LIB := $(if $(TABLE_OBJECTS),$(O)/lib/libtable-server.a)
$(eval $(call archive,$(O)/lib/libtable-server.a,$(TABLE_OBJECTS)))

# ---- libcellnet: keys and addresses, for the cells that use the network; not installed ----
NET_LIB := $(O)/lib/libcellnet.a
$(eval $(call archive,$(NET_LIB),$(call objects,$(wildcard core/shared/libcellnet/*.c))))

include core/shared/libcellhttp/rules.mk

# ---- libcellbroker: what the cells kafka and nats share; not installed ----
BROKER_LIB := $(O)/lib/libcellbroker.a
$(eval $(call archive,$(BROKER_LIB),$(call objects,$(wildcard core/shared/libcellbroker/*.c))))

# ---- libcelldue: leases, retries and the tasks of a queue; not installed ----
DUE_LIB := $(O)/lib/libcelldue.a
$(eval $(call archive,$(DUE_LIB),$(call objects,$(wildcard core/shared/libcelldue/*.c))))

# ---- libcellmembership: the nodes that share a cell's data; not installed ----
MEMBERSHIP_LIB := $(O)/lib/libcellmembership.a
$(eval $(call archive,$(MEMBERSHIP_LIB),$(call objects,$(wildcard core/shared/libcellmembership/*.c))))

# ---- libcellfollower: a state machine on a named log of consensus; not installed ----
FOLLOWER_LIB := $(O)/lib/libcellfollower.a
$(eval $(call archive,$(FOLLOWER_LIB),$(call objects,$(wildcard core/shared/libcellfollower/*.c))))

# ---- libcells3: the client of S3, for the cell blob and for backups; not installed ----
S3_LIB := $(O)/lib/libcells3.a
S3_LIBS := $(call pkg_libs,expat nettle)
$(eval $(call archive,$(S3_LIB),$(call objects,$(wildcard core/shared/libcells3/*.c))))

# folder,name: an archive of all but main.c for the tests, and the program
# $(1) folder in a layer, $(2) program, $(3) archives, $(4) libraries
folder_path = $(wildcard core/*/$(1))
define core_program
$(1)_OBJECTS := $(call objects,$(filter-out $(MAIN_FILES),$(wildcard $(folder_path)/*.c $(folder_path)/*/*.c)))
$$(eval $$(call archive,$(O)/lib/lib$(1).a,$$($(1)_OBJECTS)))
$(1)_LIB := $$(if $$($(1)_OBJECTS),$(O)/lib/lib$(1).a)
ifneq ($(filter $(folder_path)/main.c,$(MAIN_FILES)),)
$$(eval $$(call program,$(O)/bin/$(2),$(O)/obj/$(folder_path)/main.o $$($(1)_OBJECTS),$(3),$(4)))
PROGRAMS += $(O)/bin/$(2)
endif
endef
SANDBOX_LIBS := $(call pkg_libs,libseccomp)
$(O)/obj/core/kernel/sandbox/%.o: EXTRA = $(if $(SAN),-DCELL_SANITIZED)
$(eval $(call core_program,sandbox,cell-sandbox,$(LIBCELL),$(BASE_LINKED_IN) $(SANDBOX_LIBS)))
# cellcore is the kernel and the program around it.
$(eval $(call core_program,cellcore))
$(eval $(call core_program,launch,cellcore,$(cellcore_LIB) $(PROTO_LIB) $(LIBCELL_TWIN),$(BASE_LIBS)))

# ---- cell-host: process 1 of cells that are not written in C ----
HOST_OBJECTS := $(call objects,$(filter-out $(MAIN_FILES),$(wildcard core/commands/cell-host/*.c core/commands/cell-host/launch/*.c core/commands/cell-host/port/*.c)))
include core/commands/cell-host/assist/rules.mk
HOST_LIBS := $(filter -lnghttp2 -lllhttp,$(HTTP_LIBS))
HOST_LIB := $(O)/lib/libcellhost.a
$(eval $(call archive,$(HOST_LIB),$(HOST_OBJECTS)))
$(eval $(call program,$(O)/bin/cell-host,$(O)/obj/core/commands/cell-host/main.o,$(HOST_LIB) $(O)/lib/libcell-blob.a $(HTTP_LIB) $(TABLE_LIB) $(PROTO_LIB) $(LIBCELL_TWIN),$(HOST_LIBS) $(BASE_LIBS)))
PROGRAMS += $(O)/bin/cell-host

# ---- the `cell` command: main.c is `cell`, every other file with a main is one verb ----
# libcell.so uses neither jansson nor protobuf-c, so each command may have its own copy.
COMMAND_LIBS := $(foreach l,jansson protobuf-c,$(call linked_in,$(l))) $(call pkg_libs,ncursesw) $(BASE_LIBS)
COMMAND_OBJECTS := $(call objects,$(wildcard core/commands/cell/*/*.c)) $(JSON_OBJECTS)
# `cell describe` knows the marks of all our cells.
$(O)/gen/marks.set.h: $(wildcard proto/*marks.proto) | $(GOOGLE_HEADERS)
	$(call say,GEN,$@) protoc -Iproto --include_imports -o $(@:.h=) $(sort $^) && \
		{ echo 'static const uint8_t marks_set[] = {'; \
		od -An -v -tu1 $(@:.h=) | sed 's/[0-9][0-9]*/&,/g'; echo '};'; } >$@
GENERATED_HEADERS += $(O)/gen/marks.set.h
# Each program has its own copy of these, and calls few of their functions. The linker drops the rest.
COPIED_OBJECTS := $(COMMAND_OBJECTS) $(PROTO_OBJECTS) $(GOOGLE_OBJECTS) $(TABLE_OBJECTS) \
	$(call objects,$(wildcard core/shared/libcellnet/*.c core/compiler/cellc/*/*.c core/commands/project/*.c \
	core/compiler/libcellgen/*.c))
$(COPIED_OBJECTS): private CELL_CFLAGS += -ffunction-sections -fdata-sections
COMMAND_LIB := $(if $(COMMAND_OBJECTS),$(O)/lib/libcellcmd.a)
COMMAND_ARCHIVES := $(COMMAND_LIB) $(S3_LIB) $(NET_LIB) $(PROTO_LIB) $(LIBCELL_TWIN) $(DESCRIPTOR_LIB)
$(eval $(call archive,$(O)/lib/libcellcmd.a,$(COMMAND_OBJECTS)))

VERBS := $(patsubst core/commands/cell/%.c,%,$(filter-out core/commands/cell/main.c,$(filter core/commands/cell/%,$(MAIN_FILES))))
COMMANDS := $(if $(filter core/commands/cell/main.c,$(MAIN_FILES)),$(O)/bin/cell) $(VERBS:%=$(O)/bin/cell-%)
$(foreach v,$(VERBS),$(eval $(call program,$(O)/bin/cell-$(v),$(O)/obj/core/commands/cell/$(v).o,$(COMMAND_ARCHIVES),$(COMMAND_LIBS))))
# `cell` starts before each verb, so it loads no library but libc.
$(if $(filter core/commands/cell/main.c,$(MAIN_FILES)),$(eval $(call program,$(O)/bin/cell,$(O)/obj/core/commands/cell/main.o,$(COMMAND_LIB) $(LIBCELL))))
PROGRAMS += $(COMMANDS)

# ---- cellc: the compiler driver; libclang is opened when it is needed ----
# It starts for every file that is compiled, so what it needs is linked in where there are
# archives: finding five shared libraries takes as long as all that it does for a plain file.
CELLC_LIBS := $(BASE_LINKED_IN) -ldl
$(eval $(call core_program,cellc,cellc,$(PROTO_LIB) $(LIBCELL),$(CELLC_LIBS)))

# project/NAME.c with a main() becomes cell-NAME. The verbs share the other files there.
CELLC_VERB_OBJECTS := $(call objects,$(filter-out $(MAIN_FILES),$(wildcard core/commands/project/*.c)))
CELLC_VERB_LIB := $(O)/lib/libcellc-verbs.a
$(eval $(call archive,$(CELLC_VERB_LIB),$(CELLC_VERB_OBJECTS)))
CELLC_VERBS := $(patsubst core/commands/project/%.c,%,$(filter core/commands/project/%,$(MAIN_FILES)))
$(foreach v,$(CELLC_VERBS),$(eval $(call program,$(O)/bin/cell-$(v),$(O)/obj/core/commands/project/$(v).o,$(CELLC_VERB_LIB) $(cellc_LIB) $(COMMAND_ARCHIVES),$(COMMAND_LIBS) -ldl)))
$(O)/bin/cell-dev: $(O)/bin/cell-build
	@ln -sf cell-build $@
CELLC_VERBS += dev
COMMANDS += $(CELLC_VERBS:%=$(O)/bin/cell-%)
PROGRAMS += $(CELLC_VERBS:%=$(O)/bin/cell-%)

# The oldest header: what it has, every libclang that may be opened has, too.
LIBCLANG_HEADER := $(firstword $(sort $(wildcard /usr/lib/llvm-*/include/clang-c/Index.h)))
$(O)/obj/core/compiler/cellc/source/clang.o: EXTRA = $(LIBCLANG_HEADER:%/clang-c/Index.h=-isystem %)
