/* Writing and reading records. Key, value and headers are Kafka's own. */
#include "driver.h"

#include <cell/internal/array.h>

/*
 * Its handler may give up before the answers come. So a record has a number, and no pointer.
 */
struct append {
	struct list node;
	uintptr_t first;
	size_t n, n_waiting;
	struct broker_receipt *receipts;
	rd_kafka_resp_err_t *codes;
};

/* One call of kafka_append(). The arrays have an item for each record. */
struct writer {
	struct broker_link *link;
	rd_kafka_topic_t *topic;
	const struct stream_record *records;
	struct broker_receipt *receipts;
	rd_kafka_resp_err_t *codes;
};

struct broker_cursor {
	struct list node;
	rd_kafka_topic_t *topic;
	int32_t partition;
	rd_kafka_queue_t *queue;
};

/* ---- writing ---- */

/*
 * Only a fault of the record is final. The publisher keeps it while anything else is mended.
 */
static const char *fault_of(rd_kafka_resp_err_t code, const struct stream_record *record)
{
	if (code == RD_KAFKA_RESP_ERR_INVALID_RECORD && !record->n_key)
		return "it is invalid; a compacted topic needs a key";
	if (code == RD_KAFKA_RESP_ERR_INVALID_RECORD ||
	    code == RD_KAFKA_RESP_ERR_MSG_SIZE_TOO_LARGE ||
	    code == RD_KAFKA_RESP_ERR_RECORD_LIST_TOO_LARGE)
		return rd_kafka_err2str(code);
	return NULL;
}

/* All records of the topic fail so. None overtakes another, and the link can stay. */
static bool is_of_topic(rd_kafka_resp_err_t code)
{
	return code == RD_KAFKA_RESP_ERR_TOPIC_AUTHORIZATION_FAILED ||
	       code == RD_KAFKA_RESP_ERR_INVALID_TIMESTAMP ||
	       code == RD_KAFKA_RESP_ERR_UNKNOWN_TOPIC_OR_PART ||
	       code == RD_KAFKA_RESP_ERR__UNKNOWN_TOPIC;
}

void kafka_delivered(struct broker_link *link, const rd_kafka_message_t *message)
{
	struct append *append;

	list_walk(append, &link->appends, struct append, node) {
		size_t i = (uintptr_t)message->_private - append->first;

		if (i >= append->n)
			continue;
		append->n_waiting--;
		append->receipts[i].partition = (uint32_t)message->partition;
		/* A repeat that the server has dropped gets no offset. */
		append->receipts[i].offset =
			message->offset > 0 ? (uint64_t)message->offset : 0;
		append->codes[i] = message->err;
		return;
	}
}

static rd_kafka_resp_err_t produce(struct broker_link *link, rd_kafka_topic_t *topic,
				   const struct stream_record *record, uintptr_t number)
{
	rd_kafka_headers_t *headers = rd_kafka_headers_new(record->n_headers);
	rd_kafka_resp_err_t code;

	for (size_t i = 0; i < record->n_headers; i++)
		(void)rd_kafka_header_add(headers, record->headers[i].name, -1,
					  record->headers[i].value ?: (const uint8_t *)"",
					  (ssize_t)record->headers[i].n_value);
	/* A value that is NULL would delete its key. */
	code = rd_kafka_producev(
		link->producer, RD_KAFKA_V_RKT(topic),
		RD_KAFKA_V_MSGFLAGS(RD_KAFKA_MSG_F_COPY),
		RD_KAFKA_V_KEY(record->n_key ? record->key : NULL, record->n_key),
		RD_KAFKA_V_VALUE((void *)(record->value ?: (const uint8_t *)""),
				 record->n_value),
		RD_KAFKA_V_HEADERS(headers), RD_KAFKA_V_OPAQUE((void *)number),
		RD_KAFKA_V_END);
	if (code)
		rd_kafka_headers_destroy(headers);
	return code;
}

/* Send N records from FIRST on, and wait for their codes. */
static int records_send(struct cell_call *call, const struct writer *writer, size_t first,
			size_t n)
{
	struct broker_link *link = writer->link;
	struct append append = { .first = link->n_produced,
				 .n = n,
				 .receipts = writer->receipts + first,
				 .codes = writer->codes + first };
	rd_kafka_resp_err_t code = 0;
	int err = broker_check(call, link->broker);

	link->n_produced += n;
	for (size_t i = 0; !err && i < n; i++) {
		/* No record may overtake one that the library has refused. */
		if (!code)
			code = produce(link, writer->topic, &writer->records[first + i],
				       append.first + i);
		append.codes[i] = code;
		append.n_waiting += !code;
	}
	kafka_flush(link);
	list_append(&link->appends, &append.node);
	while (!err && append.n_waiting)
		err = broker_wait(call, link->broker);
	list_unlink(&append.node);
	return err;
}

/* The server refuses a whole batch for one record. So record I has its own try, if it failed.
 */
static int record_settle(struct cell_call *call, const struct writer *writer, size_t i,
			 bool was_alone)
{
	const struct broker_place place = { .topic = rd_kafka_topic_name(writer->topic) };
	struct broker *broker = writer->link->broker;
	rd_kafka_resp_err_t code;
	int err = 0;

	if (writer->codes[i] && !was_alone)
		err = records_send(call, writer, i, 1);
	code = writer->codes[i];
	if (err || !code)
		return err;
	writer->receipts[i].refusal = fault_of(code, &writer->records[i]);
	if (writer->receipts[i].refusal)
		return 0;
	if (!is_of_topic(code)) {
		broker_break(broker, rd_kafka_err2str(code));
		return broker_check(call, broker);
	}
	/* The library repeats such an error until it has fresh metadata. */
	(void)kafka_bounds(call, writer->link, &place, &(struct broker_bounds){ 0 });
	return kafka_refusal(call, place.topic, "Write", code, NULL);
}

/*
 * A compacted topic refuses records without a key. Later records could then overtake the
 * others of that batch. So the two kinds travel apart, until one without a key is stored.
 */
static int runs_send(struct cell_call *call, const struct writer *writer, size_t n)
{
	const struct stream_record *records = writer->records;
	bool may_mix = false;

	for (size_t first = 0, end = 0; first < n; first = end) {
		int err;

		while (end < n && (may_mix || !records[end].n_key == !records[first].n_key))
			end++;
		err = records_send(call, writer, first, end - first);
		for (size_t i = first; !err && i < end; i++)
			err = record_settle(call, writer, i, end - first == 1);
		if (err)
			return err;
		may_mix = !records[first].n_key && !writer->codes[first];
	}
	return 0;
}

int kafka_append(struct cell_call *call, struct broker_link *link,
		 const struct broker_batch *batch, struct broker_receipt *receipts)
{
	struct writer writer = { .link = link,
				 .records = batch->records,
				 .receipts = receipts };
	int err;

	writer.codes =
		cell_arena_calloc(cell_arena(call), batch->n_records, sizeof *writer.codes);
	if (!writer.codes)
		return no_memory(cell_error_slot(call), "%zu receipts", batch->n_records);
	writer.topic = rd_kafka_topic_new(link->producer, batch->topic, NULL);
	if (!writer.topic)
		return cell_refuse(call, CELL_UNAVAILABLE, "kafka: %s",
				   rd_kafka_err2str(rd_kafka_last_error()));
	err = runs_send(call, &writer, batch->n_records);
	rd_kafka_topic_destroy(writer.topic);
	return err;
}

/* ---- reading ---- */

static bool client_reads(struct client *client, const struct broker_place *place)
{
	struct broker_cursor *cursor;

	list_walk(cursor, &client->cursors, struct broker_cursor, node)
		if (cursor->partition == (int32_t)place->partition &&
		    strcmp(rd_kafka_topic_name(cursor->topic), place->topic) == 0)
			return true;
	return false;
}

/* A client reads any number of partitions, but each at one offset. */
static struct client *client_for(struct cell_call *call, struct broker_link *link,
				 const struct broker_place *place)
{
	struct client *client;

	list_walk(client, &link->clients, struct client, node)
		if (client->kafka != link->producer && !client_reads(client, place))
			return client;
	return client_add(call, link, RD_KAFKA_CONSUMER);
}

void kafka_drop(struct broker_cursor *cursor)
{
	if (!list_is_empty(&cursor->node))
		(void)rd_kafka_consume_stop(cursor->topic, cursor->partition);
	list_unlink(&cursor->node);
	rd_kafka_queue_destroy(cursor->queue);
	if (cursor->topic)
		rd_kafka_topic_destroy(cursor->topic);
	free(cursor);
}

int kafka_open(struct cell_call *call, struct broker_link *link,
	       const struct broker_place *place, struct broker_cursor **ret_cursor)
{
	struct client *client = client_for(call, link, place);
	struct broker_cursor *cursor = client ? calloc(1, sizeof *cursor) : NULL;
	int err;

	if (!cursor)
		return client ? no_memory(cell_error_slot(call), "a cursor")
			      : CELL_UNAVAILABLE;
	cursor->queue = queue_new(link, client->kafka);
	cursor->partition = (int32_t)place->partition;
	cursor->topic = rd_kafka_topic_new(client->kafka, place->topic, NULL);
	if (!cursor->topic ||
	    rd_kafka_consume_start_queue(cursor->topic, cursor->partition,
					 (int64_t)place->offset, cursor->queue)) {
		err = cell_refuse(call, CELL_UNAVAILABLE, "kafka: reading '%s': %s",
				  place->topic, rd_kafka_err2str(rd_kafka_last_error()));
		kafka_drop(cursor);
		return err;
	}
	list_append(&client->cursors, &cursor->node);
	*ret_cursor = cursor;
	return 0;
}

static bool record_copy(struct cell_call *call, rd_kafka_message_t *message,
			struct stream_record *record)
{
	struct cell_arena *arena = cell_arena(call);
	rd_kafka_headers_t *headers = NULL;
	const void *value;
	const char *name;
	size_t len;

	*record = (struct stream_record){
		.n_key = message->key_len,
		.key = arena_copy(arena, message->key, message->key_len),
		.n_value = message->len,
		.value = arena_copy(arena, message->payload, message->len),
		.offset = (uint64_t)message->offset,
		.time_ms = rd_kafka_message_timestamp(message, NULL),
	};
	(void)rd_kafka_message_headers(message, &headers);
	for (size_t i = 0;
	     headers && !rd_kafka_header_get_all(headers, i, &name, &value, &len); i++)
		if (broker_header_add(call, record, name, value, len))
			return false;
	if (!message->payload && broker_header_add(call, record, BROKER_TOMBSTONE, "yes", 3))
		return false;
	return record->key && record->value;
}

int kafka_take(struct cell_call *call, struct broker_cursor *cursor,
	       struct stream_record *ret_record, uint64_t *next)
{
	rd_kafka_message_t *message;
	int r = 0;

	while (!r && (message = rd_kafka_consume_queue(cursor->queue, 0))) {
		if (message->err == RD_KAFKA_RESP_ERR__PARTITION_EOF) {
			/* The marks of transactions take offsets, too. */
			*next = message->offset > (int64_t)*next ? (uint64_t)message->offset
								 : *next;
		} else if (message->err) {
			r = cell_refuse(call, CELL_UNAVAILABLE, "kafka: reading '%s': %s",
					rd_kafka_topic_name(cursor->topic),
					rd_kafka_message_errstr(message));
		} else {
			r = record_copy(call, message, ret_record)
				    ? 1
				    : no_memory(cell_error_slot(call), "a record");
			*next = (uint64_t)message->offset + 1;
		}
		rd_kafka_message_destroy(message);
	}
	return r;
}
