kafka_PKGS := rdkafka
kafka_ARCHIVES := $(BROKER_LIB)
kafka_CMD_ARCHIVES := $(BROKER_LIB)
kafka_IMPURE := link admin records
