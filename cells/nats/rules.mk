nats_PKGS := libnats
nats_ARCHIVES := $(BROKER_LIB)
nats_CMD_ARCHIVES := $(BROKER_LIB)
nats_IMPURE := link streams records
