http_IMPURE += grpc/flow grpc/forward grpc/standard

# Standard contracts, which are not installed.
GRPC_PROTOS := grpc_health grpc_reflection grpc_status
$(foreach p,$(GRPC_PROTOS),$(eval $(call generate,$(p),cells/http/grpc)))
GENERATED_HEADERS += $(GRPC_PROTOS:%=$(O)/gen/%.cell.h)
http_GENERATED += $(GRPC_PROTOS:%=$(O)/obj/gen/%.cell.o)
