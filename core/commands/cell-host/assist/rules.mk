# cell-host gives its program tables and locks.
ASSIST_PROTOS := assist excerpt
$(foreach p,$(ASSIST_PROTOS),$(eval $(call generate,$(p),core/commands/cell-host/assist)))
GENERATED_HEADERS += $(ASSIST_PROTOS:%=$(O)/gen/%.cell.h)
HOST_OBJECTS += $(call objects,$(wildcard core/commands/cell-host/assist/*.c)) $(ASSIST_PROTOS:%=$(O)/obj/gen/%.cell.o)
