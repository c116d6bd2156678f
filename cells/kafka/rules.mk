kafka_PKGS := rdkafka avro-c
kafka_HEADERS := librdkafka/rdkafka.h avro.h
kafka_DEBS := librdkafka-dev libavro-dev
kafka_DRIVER := yes
# It reads schemas and JSON with the code of the commands.
kafka_ARCHIVES := $(BROKER_LIB) $(COMMAND_LIB)
kafka_IMPURE := link admin records
kafka_MAX_KIB := 750
