/* Topics whose values are Avro. stream sees only protobuf and JSON. See cell-avro(7). */
#pragma once

#include <cell/internal/broker.h>

/* The driver's `append` and `decode`. */
int avro_topic_append(struct cell_call *call, struct broker_link *link,
		      const struct broker_batch *batch, struct broker_receipt *receipts);
int avro_topic_decode(struct cell_call *call, struct broker_batch *batch);
