# Generated code: protoc-gen-cell (our plugin) for proto/*.proto, and protobuf-c's own
# generator for the two schemas that describe schemas, which the plugin itself needs.

GOOGLE_INCLUDE ?= /usr/include
GOOGLE := google/protobuf/descriptor google/protobuf/compiler/plugin
GOOGLE_HEADERS := $(GOOGLE:%=$(O)/gen/%.pb-c.h)
GOOGLE_OBJECTS := $(GOOGLE:%=$(O)/obj/gen/%.pb-c.o)

$(GOOGLE_HEADERS) $(GOOGLE:%=$(O)/gen/%.pb-c.c) &: proto/rules.mk | $(O)/deps-run.mk
	@mkdir -p $(O)/gen
	$(call say,GEN,$(O)/gen/google) protoc --c_out=$(O)/gen -I $(GOOGLE_INCLUDE) \
		$(GOOGLE:%=$(GOOGLE_INCLUDE)/%.proto)
	@touch $(GOOGLE_HEADERS)

# Not our code, so not our warnings.
$(GOOGLE_OBJECTS): EXTRA := -w
$(GOOGLE_OBJECTS): | $(GOOGLE_HEADERS)
DESCRIPTOR_LIB := $(O)/lib/libcelldescriptor.a
$(eval $(call archive,$(DESCRIPTOR_LIB),$(GOOGLE_OBJECTS)))

# Without the plugin there is nothing to generate with.
PLUGIN_SOURCES := $(if $(wildcard core/compiler/protoc-gen-cell/main.c),$(wildcard core/compiler/protoc-gen-cell/*.c))
GEN_SOURCES := $(wildcard core/compiler/libcellgen/*.c)
GEN_LIB := $(O)/lib/libcellgen.a
PLUGIN := $(O)/bin/protoc-gen-cell
PROTOS := $(if $(PLUGIN_SOURCES),$(patsubst proto/%.proto,%,$(wildcard proto/*.proto)) google/api/http google/rpc/error_details)

# libcell speaks these itself; the rest is for whoever talks to that cell.
LIBCELL_PROTOS := $(filter common coord core dht http_files intake macro nucleus ops personal query steering table test_node ticket trail txn,$(PROTOS))
# Cells with a run-time library, which carries their stubs; see cells/rules.mk.
CLIENTS := $(sort $(foreach f,$(wildcard cells/*/client/*.c),$(word 2,$(subst /, ,$(f)))))
# What protobuf brings for everybody's schemas: in libcell too, so that a program has it once.
WELL_KNOWN := $(if $(PLUGIN_SOURCES),$(addprefix google/protobuf/,any api duration empty \
	field_mask source_context struct timestamp type wrappers))
GENERATED_HEADERS := $(PROTOS:%=$(O)/gen/%.cell.h) $(WELL_KNOWN:%=$(O)/gen/%.cell.h)

# A leak in a program that lives for one file is no reason to stop a sanitizer build.
# protoc notes which other files were imported in $(O)/gen/NAME.d.
# $(eval $(call generate,NAME,FOLDER,OPTIONS))
define generate
$(O)/gen/$(1).cell.h $(O)/gen/$(1).cell.c &: $(2)/$(1).proto $(PLUGIN)
	$$(call say,GEN,$$<) ASAN_OPTIONS=detect_leaks=0 protoc --plugin=protoc-gen-cell=$(PLUGIN) --cell_out=$$(addsuffix :,$(3))$(O)/gen \
		--dependency_out=$(O)/gen/$(subst /,-,$(1)).d $(sort -Iproto -I$(2)) $$<
endef
# A user's own core.proto has the same names in C, so those of libcell are others for the linker.
intake_MORE := ,cell=telemetry
steering_MORE := ,cell=nucleus
ticket_MORE := ,cell=auth
personal_MORE := ,shipped,cell=security
trail_MORE := ,shipped
$(foreach p,$(LIBCELL_PROTOS),$(eval $(call generate,$(p),proto,symbols=libcell_$($(p)_MORE))))
$(foreach p,$(WELL_KNOWN),$(eval $(call generate,$(p),$(GOOGLE_INCLUDE),symbols=libcell_)))
# Stubs reach only shipped cells. A proto that users' cells serve says so in a line of its own.
# Users copy greeter.proto, so it has no such line.
USERS_PROTOS := $(basename $(notdir $(shell grep -lx '// The cells of users serve this.' proto/*.proto))) greeter
comma := ,
# The recipe expands these, since the cells set NAME_PROTOS later.
proto_cell = $(strip $(foreach c,$(CELLS),$(if $(filter $(1),$($(c)_PROTOS)),cell=$(c)$(comma))))
proto_options = $(if $(filter $(1),$(USERS_PROTOS)),,shipped$(comma))$(call proto_cell,$(1))$(if $(filter $(1),$(CLIENTS)),symbols=libcell_)
$(foreach p,$(filter-out $(LIBCELL_PROTOS),$(PROTOS)),$(eval $(call generate,$(p),proto,$$(call proto_options,$(p)))))
-include $(wildcard $(O)/gen/*.d)
# Such a note may name a file that has moved since.
%.proto: ;

PLUGIN_OBJECTS := $(call objects,$(PLUGIN_SOURCES))
GEN_OBJECTS := $(call objects,$(GEN_SOURCES))
BOOT_OBJECTS := $(PLUGIN_OBJECTS) $(GEN_OBJECTS) $(GOOGLE_OBJECTS)
$(eval $(call archive,$(GEN_LIB),$(GEN_OBJECTS)))
ifneq ($(PLUGIN_SOURCES),)
$(PLUGIN_OBJECTS) $(GEN_OBJECTS): | $(GOOGLE_HEADERS)
$(eval $(call program,$(PLUGIN),$(PLUGIN_OBJECTS),$(GEN_LIB) $(DESCRIPTOR_LIB),$(call pkg_libs,libprotobuf-c)))
PROGRAMS += $(PLUGIN)
endif

# Objects and programs of the first libcell ask for the names without libcell_, so it has them as
# well, weak: a program may define them. Only the assembler can say so for all of a file.
RELEASED_OBJECTS := $(patsubst %,$(O)/obj/gen/%.cell.o,$(filter-out coord dht http_files intake personal query steering test_node ticket trail,$(LIBCELL_PROTOS)))
# Loaders complain of a table that is longer than a program knows it.
$(O)/obj/gen/core.cell.o: RELEASED_SIZES := .size core_methods, 17 * 48; .size core_instance_methods, 5 * 48
$(RELEASED_OBJECTS): $(O)/obj/gen/%.o: $(O)/gen/%.c $(O)/flags
	@mkdir -p $(@D)
	$(call say,CC,$<) $(COMPILE) -fno-lto -MT $@ -S -o $(@:.o=.s) $< && \
		sed -n 's/^[[:space:]]*\.globa*l[[:space:]]*libcell_\([a-z0-9_]*\).*/.weak \1; .set \1, libcell_\1/p' \
		$(@:.o=.s) >$(@:.o=.names.s) && \
		echo '$(RELEASED_SIZES)' >>$(@:.o=.names.s) && cat $(@:.o=.names.s) >>$(@:.o=.s) && $(CC) -c -o $@ $(@:.o=.s)

LIBCELL_GEN_OBJECTS := $(patsubst %,$(O)/obj/gen/%.cell.o,$(LIBCELL_PROTOS) $(WELL_KNOWN))
PROTO_OBJECTS := $(patsubst %,$(O)/obj/gen/%.cell.o,$(filter-out $(LIBCELL_PROTOS),$(PROTOS)))
PROTO_LIB := $(if $(PROTO_OBJECTS),$(O)/lib/libcellproto.a)
$(eval $(call archive,$(O)/lib/libcellproto.a,$(PROTO_OBJECTS)))
