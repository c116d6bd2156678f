nats_PKGS := libnats
nats_HEADERS := nats/nats.h
nats_DEBS := libnats-dev
nats_DRIVER := yes
nats_ARCHIVES := $(BROKER_LIB)
nats_IMPURE := cursor link streams records
nats_MAX_KIB := 490
