# Every folder here with a main.c is a cell, one with only a cmd.c a command:
#   main.c and the other files    $(O)/cells/NAME/NAME, beside its manifest; a large cell
#                                 keeps them in folders, up to two levels deep
#   client/*.c                    $(O)/lib/libcell-NAME.a, for the programs of users
#   client/NAME.h                 its public header, <cell/NAME.h>
#   cmd.c, cmd_*.c and cmd/*.c    $(O)/bin/cell-NAME
#   backup_hooks.c                a part of $(O)/bin/cell-backup; see backup/rules.mk
#   any other file with a main    $(O)/bin/FILE
#   debian.control                the Debian package cell-NAME; see scripts/packaging.sh
# A rules.mk in a cell's folder, or in a folder of that, may set, with its name in front:
#   NAME_PKGS    pkg-config packages of its daemon    NAME_LIBS    libraries without one
#   NAME_HEADERS  a header of each library. The cell is left out if a header or a package
#                is missing; client/ is always built, so it may use neither
#   NAME_LEAST   the least version of a package, as "sqlite3 >= 3.40"; an older one is as none
#   NAME_DEBS    the Debian packages with those libraries; a,b|c means c if apt lacks a or b
#   NAME_NEEDS   the name of its library in messages, if Debian lacks it. The first tier of
#                tests and the packages then do without the cell, until it is installed
#   NAME_DRIVER  yes: only `make NAME` installs its libraries, as for a driver of a server.
#                A script reads this and NAME_DEBS: plain words, in the cell's top rules.mk
#   NAME_ON_REQUEST  yes: like a driver, `make run-mesh` and `make test` do not add it
#   NAME_TEST_DEBS  the Debian packages that only its own tests of the first tier need
#   NAME_MAX_KIB  the bound on its installed files; see scripts/check-size.sh
#   NAME_SHARED  not empty: the daemon and the command each take the files that they need
#   NAME_ARCHIVES  further archives of this tree that its daemon links
#   NAME_PROTOS  further files of proto/ that it serves, without .proto: their stubs call it
#   NAME_GENERATED  objects of generated code that only its daemon needs
#   NAME_CLIENT_USES  cells whose run-time libraries its own calls, and so contains
#   NAME_CLIENT_CALLS  cells that its run-time library calls; it contains their stubs
#   NAME_VERBS   further names of its command: `logs` makes cell-logs the same program
#   NAME_CMD_PKGS, NAME_CMD_LIBS, NAME_CMD_ARCHIVES, NAME_CMD_SOURCES    of its command:
#                packages, libraries without one, archives, and files of the cell's own that it shares

DEFAULT_MAX_KIB := 512

CELLS := $(sort $(patsubst cells/%/main.c,%,$(wildcard cells/*/main.c)))
-include $(wildcard cells/*/rules.mk cells/*/*/rules.mk)

CELL_ARCHIVES := $(PROTO_LIB) $(TABLE_LIB) $(NET_LIB) $(STORE_LIB) $(LIBCELL) $(GEN_LIB) $(DESCRIPTOR_LIB)
CELL_SHARED := $(PROTO_LIB) $(TABLE_LIB) $(NET_LIB) $(STORE_SHARED) $(LIBCELL_TWIN) $(GEN_LIB) $(DESCRIPTOR_LIB)
CELL_CMD_ARCHIVES := $(COMMAND_LIB) $(filter-out $(GEN_LIB),$(CELL_SHARED))
CELL_LIBS := $(call pkg_libs,jansson) $(BASE_LIBS) $(STORE_LIBS)

# One cell. Its logic is also an archive, for the tests.
define cell
$(1)_FILES := $(filter-out cells/$(1)/cmd.c cells/$(1)/cmd_% cells/$(1)/cmd/% cells/$(1)/backup_hooks.c cells/$(1)/client/% cells/$(1)/share/%,$(filter-out $(MAIN_FILES),$(wildcard cells/$(1)/*.c cells/$(1)/*/*.c cells/$(1)/*/*/*.c)))
$(1)_OBJECTS := $$(call objects,$$($(1)_FILES)) $($(1)_GENERATED)
$(1)_LIB := $$(if $$($(1)_OBJECTS),$(O)/lib/cells/$(1).a)
$(1)_ALL_LIBS := $$(call pkg_libs,$($(1)_PKGS)) $($(1)_LIBS) $(CELL_LIBS)
$$(eval $$(call archive,$(O)/lib/cells/$(1).a,$$($(1)_OBJECTS)))
$$(eval $$(call program,$(O)/cells/$(1)/$(1),$(O)/obj/cells/$(1)/main.o $(if $($(1)_SHARED),,$$($(1)_OBJECTS)),$(if $($(1)_SHARED),$$($(1)_LIB)) $($(1)_ARCHIVES) $(CELL_SHARED),$$($(1)_ALL_LIBS)))
PROGRAMS += $(O)/cells/$(1)/$(1)
$(O)/obj/cells/$(1)/%.o: EXTRA = $$(call pkg_cflags,$($(1)_PKGS) $($(1)_CMD_PKGS))

ifneq ($(wildcard cells/$(1)/$(1).cell),)
$(O)/cells/$(1)/$(1).cell: cells/$(1)/$(1).cell
	@mkdir -p $$(@D)
	@cp $$< $$@
PROGRAMS += $(O)/cells/$(1)/$(1).cell
endif
endef
$(foreach c,$(CELLS),$(eval $(call cell,$(c))))

# Facts lie beside the manifest. libcell has those of all cells, also of those that are left out.
FACTS := $(wildcard cells/*/*.facts)
FACTS_NAMES := $(sort $(basename $(notdir $(FACTS) $(wildcard cells/*/*.cell))))
PROGRAMS += $(addprefix $(O)/,$(filter $(CELLS:%=cells/%/%),$(FACTS)))
$(O)/cells/%.facts: cells/%.facts
	@mkdir -p $(@D)
	@cp $< $@
$(O)/gen/facts.table.h: scripts/facts.awk $(FACTS) cells/.
	@mkdir -p $(@D)
	$(call say,GEN,$@) awk -f $< $(FACTS_NAMES) >$@
# For lists of choices: the names of all engines but the default one.
$(O)/gen/engines.list.h: $(FACTS) cells/.
	@mkdir -p $(@D)
	$(call say,GEN,$@) grep -lx '\[tables\]' $(sort $(filter-out cells/celldb/%,$(FACTS))) /dev/null | \
		awk -F / '{ all = all " \"" $$2 "\"," } END { print "#define OTHER_ENGINES_AND_NULL" all " NULL" }' >$@
GENERATED_HEADERS += $(O)/gen/facts.table.h $(O)/gen/engines.list.h

# Run-time libraries. Each has the stubs of its cell, unless libcell has them.
client_objects = $(call objects,$(wildcard cells/$(1)/client/*.c)) \
	$(filter $(patsubst %,$(O)/obj/gen/%.cell.o,$(1) $($(1)_CLIENT_CALLS)),$(PROTO_OBJECTS)) \
	$(foreach other,$($(1)_CLIENT_USES),$(call client_objects,$(other)))
CLIENT_LIBS := $(CLIENTS:%=$(O)/lib/libcell-%.a)
$(foreach c,$(CLIENTS),$(eval $(call archive,$(O)/lib/libcell-$(c).a,$(call client_objects,$(c)))))
CLIENT_HEADERS := $(foreach c,$(CLIENTS),$(if $(wildcard cells/$(c)/client/$(c).h),$(O)/gen/cell/$(c).h))
$(foreach c,$(CLIENTS),$(eval $(O)/gen/cell/$(c).h: cells/$(c)/client/$(c).h))
$(CLIENT_HEADERS):
	@mkdir -p $(@D)
	@cp $< $@
LIBRARIES += $(CLIENT_LIBS)
GENERATED_HEADERS += $(CLIENT_HEADERS)

# Logic without a cell around it: an archive, for the tests and the command.
LOGIC_ONLY := $(filter-out $(CELLS),$(sort $(foreach f,$(wildcard cells/*/*.c),$(word 2,$(subst /, ,$(f))))))
define logic
$(1)_OBJECTS := $(call objects,$(filter-out cells/$(1)/cmd.c cells/$(1)/cmd_% cells/$(1)/cmd/% $(MAIN_FILES),$(wildcard cells/$(1)/*.c cells/$(1)/*/*.c)))
$(1)_LIB := $(O)/lib/cells/$(1).a
$(1)_ALL_LIBS := $$(call pkg_libs,$($(1)_PKGS)) $($(1)_LIBS) $(CELL_LIBS)
$$(eval $$(call archive,$(O)/lib/cells/$(1).a,$$($(1)_OBJECTS)))
endef
$(foreach c,$(LOGIC_ONLY),$(eval $(call logic,$(c))))

# The command of a folder. Where there is no daemon, all that the folder has is the command's.
define cell_command
$(eval $(call program,$(O)/bin/cell-$(1),$(call objects,$(wildcard cells/$(1)/cmd.c cells/$(1)/cmd_*.c cells/$(1)/cmd/*.c) $($(1)_CMD_SOURCES)),$(if $(filter $(1),$(LOGIC_ONLY))$($(1)_SHARED),$($(1)_LIB)) $($(1)_CMD_ARCHIVES) $(CELL_CMD_ARCHIVES),$$(call pkg_libs,$($(1)_CMD_PKGS)) $($(1)_CMD_LIBS) $(COMMAND_LIBS)))
COMMANDS += $(O)/bin/cell-$(1)
PROGRAMS += $(O)/bin/cell-$(1)
$(foreach v,$($(1)_VERBS),$(O)/bin/cell-$(v)): $(O)/bin/cell-$(1)
	@ln -sf cell-$(1) $$@
COMMANDS += $(foreach v,$($(1)_VERBS),$(O)/bin/cell-$(v))
PROGRAMS += $(foreach v,$($(1)_VERBS),$(O)/bin/cell-$(v))
endef
$(foreach c,$(patsubst cells/%/cmd.c,%,$(sort $(wildcard cells/*/cmd.c))),$(eval $(call cell_command,$(c))))

# file: a further program in a cell's folder
define cell_extra
$(eval $(call program,$(O)/bin/$(basename $(notdir $(1))),$(call objects,$(1)),$($(2)_LIB) $(COMMAND_LIB) $(CELL_SHARED),$(COMMAND_LIBS) $($(2)_ALL_LIBS)))
PROGRAMS += $(O)/bin/$(basename $(notdir $(1)))
EXTRA_PROGRAMS += $(O)/bin/$(basename $(notdir $(1)))
endef
EXTRA_PROGRAMS :=
$(foreach f,$(filter-out %/main.c %/cmd.c,$(filter cells/%,$(MAIN_FILES))),$(if $(filter $(word 2,$(subst /, ,$(f))),$(CELLS)),$(eval $(call cell_extra,$(f),$(word 2,$(subst /, ,$(f)))))))
