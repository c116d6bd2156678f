kafka_PKGS := rdkafka
kafka_HEADERS := librdkafka/rdkafka.h
kafka_DEBS := librdkafka-dev
kafka_DRIVER := yes
kafka_ARCHIVES := $(BROKER_LIB)
kafka_CMD_ARCHIVES := $(BROKER_LIB)
kafka_IMPURE := link admin records
kafka_MAX_KIB := 500
