# The conformance programs in C, and the schemas for the driver.

C_OUT := $(CLIENTS_OUT)/c
C_PROTOS := conformance evolved

$(foreach p,$(C_PROTOS),$(eval $(call generate,$(p),tests/clients/proto)))
GENERATED_HEADERS += $(C_PROTOS:%=$(O)/gen/%.cell.h)

# c_program,NAME,OTHER SOURCES,PROTO
c_program = $(eval $(call program,$(C_OUT)/$(1),$(call objects,$(addprefix tests/clients/c/,$(1) $(2))) \
	$(O)/obj/gen/$(3).cell.o,$(LIBCELL),$$(BASE_LIBS)))
$(call c_program,client,messages describe,conformance)
$(call c_program,server,messages describe,conformance)
$(call c_program,evolved,messages,evolved)

$(C_OUT)/%.cell: tests/clients/c/%.cell
	@mkdir -p $(@D)
	@cp $< $@

$(C_OUT)/%.binpb: tests/clients/proto/%.proto
	@mkdir -p $(@D)
	$(call say,GEN,$@) protoc -Iproto -I$(<D) --include_imports -o $@ $<

clients-c: $(addprefix $(C_OUT)/,client server evolved $(C_PROTOS:=.binpb)) \
	$(patsubst %,$(O)/%,$(wildcard tests/clients/c/*.cell))

C_LINT_PROTOS := $(sort $(LINT_PROTOS) $(wildcard $(dir $(AWKWARD_PROTO))*.proto))
lint-c: $(PLUGIN) $(GENERATED_HEADERS)
	@rm -rf $(C_OUT)/lint && mkdir -p $(C_OUT)/lint
	@for proto in $(C_LINT_PROTOS); do \
		protoc --plugin=$(PLUGIN) --cell_out=$(C_OUT)/lint -Iproto -I"$${proto%/*}" "$$proto" || exit 1; \
	done
	$(call say,LINT,'generated C') $(CC) -Wall -Wextra -Wpedantic -Werror -fsyntax-only \
		-Icore/include -I$(O)/gen $(C_OUT)/lint/*.c
