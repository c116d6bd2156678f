kafka_IMPURE += avro/registry avro/topic
