/* Writing and reading records. NATS has no keys, so the header cell-key carries ours. */
#include "driver.h"

#include "escape.h"

#include <cell/internal/array.h>
#include <cell/internal/text.h>
#include <inttypes.h>
#include <stdio.h>
#include <strings.h>
#include <time.h>

#define KEY "cell-key"
/* An error of the server that older versions of the library do not name. */
#define HEADERS_TOO_LARGE 10097
/* A cursor asks for this many records, and again when half of them are taken. */
#define AHEAD 512
/* The server removes the consumer of a cell that has died. */
#define UNUSED_NS ((json_int_t)120 * 1000000000)

/* A consumer of the server that needs no acknowledgements. */
struct broker_cursor {
	struct mailbox mailbox;
	char consumer[SUBJECT_MAX / 2 + 64]; /* STREAM.NAME */
	uint64_t n_asked, n_taken;
	bool is_empty;    /* it began with nothing to read */
	uint64_t skip_to; /* in that case, the stream's end; else 0 */
};

/* ---- writing ---- */

/* Some versions of the library cannot read an empty header. */
static natsStatus header_add(struct cell_call *call, natsMsg *message, const char *name,
			     const uint8_t *value, size_t len)
{
	char *text = cell_arena_alloc(cell_arena(call), 3 * len + 1);

	if (!text)
		return NATS_NO_MEMORY;
	escape(text, value, len);
	return len ? natsMsgHeader_Add(message, name, text) : NATS_OK;
}

static natsStatus headers_add(struct cell_call *call, natsMsg *message,
			      const struct stream_record *record)
{
	natsStatus status = header_add(call, message, KEY, record->key, record->n_key);

	for (size_t i = 0; !status && i < record->n_headers; i++) {
		const struct stream_header *header = &record->headers[i];
		const char *name = header->name;

		/*
		 * A dead letter has the headers of a stranger. The server would obey these.
		 */
		if (strncasecmp(name, "Nats-", 5) == 0 || !*name || name[token_len(name)])
			continue;
		status = header_add(call, message, name, header->value, header->n_value);
		/* One stream may have several topics. */
		if (!status && strcmp(name, "cell-id") == 0 && header->n_value) {
			const char *id =
				cell_arena_printf(cell_arena(call), "%s %.*s",
						  natsMsg_GetSubject(message),
						  (int)header->n_value, header->value);

			status = id ? header_add(call, message, "Nats-Msg-Id",
						 (const uint8_t *)id, strlen(id))
				    : NATS_NO_MEMORY;
		}
	}
	return status;
}

static natsStatus record_send(struct cell_call *call, struct mailbox *mailbox,
			      const struct broker_batch *batch, size_t i)
{
	const struct stream_record *record = &batch->records[i];
	natsConnection *connection = mailbox->link->connection;
	natsMsg *message = NULL;
	natsStatus status = mailbox_message(mailbox, i, batch->topic, record->value,
					    record->n_value, &message)
				    ?: headers_add(call, message, record)
				    ?: natsConnection_PublishMsg(connection, message);

	natsMsg_Destroy(message);
	return status;
}

/*
 * Only a fault of the record is final. The publisher keeps it while anything else is mended.
 */
static int receipt_fill(struct cell_call *call, const char *topic, natsMsg *message,
			struct broker_receipt *receipt)
{
	json_auto_t *reply = NULL;
	int err = reply_parse(call, topic, message, &reply);

	if (reply_code(reply) == JSStreamMessageExceedsMaximumErr ||
	    reply_code(reply) == HEADERS_TOO_LARGE) {
		receipt->refusal = "it is larger than the stream allows";
		return 0;
	}
	if (!err && !number_at(reply, "seq"))
		return cell_refuse(call, CELL_UNAVAILABLE,
				   "nats: another program answers on the subject '%s'",
				   topic);
	receipt->offset = number_at(reply, "seq") - 1;
	return err;
}

int nats_append(struct cell_call *call, struct broker_link *link,
		const struct broker_batch *batch, struct broker_receipt *receipts)
{
	struct mailbox mailbox;
	size_t n_waiting = 0;
	int err = 0;

	mailbox_open(&mailbox, link);
	for (size_t i = 0; !err && i < batch->n_records; i++) {
		natsStatus status = record_send(call, &mailbox, batch, i);

		n_waiting += !status;
		if (status == NATS_MAX_PAYLOAD)
			receipts[i].refusal = "it is larger than the server's max_payload";
		else if (status)
			broker_break(link->broker, natsStatus_GetText(status));
		err = broker_check(call, link->broker);
	}
	while (!err && n_waiting) {
		uint64_t i;
		natsMsg *message = mailbox_take(&mailbox, &i);

		n_waiting -= message != NULL;
		err = message ? receipt_fill(call, batch->topic, message,
					     &receipts[i % batch->n_records])
			      : broker_wait(call, link->broker);
	}
	mailbox_close(&mailbox);
	return err;
}

/* ---- reading ---- */

void nats_drop(struct broker_cursor *cursor)
{
	char subject[SUBJECT_MAX];

	(void)snprintf(subject, sizeof subject, "$JS.API.CONSUMER.DELETE.%s",
		       cursor->consumer);
	mailbox_send(&cursor->mailbox, subject, "");
	mailbox_close(&cursor->mailbox);
	free(cursor);
}

/* START, which it frees, has the consumer's settings that say where it begins. */
static int cursor_open(struct cell_call *call, struct broker_link *link,
		       const struct broker_place *place, json_t *start,
		       struct broker_cursor **ret_cursor)
{
	json_auto_t *config = start, *reply = NULL;
	struct broker_bounds bounds = { 0 };
	struct broker_cursor *cursor;
	const char *stream = NULL;
	int err = stream_name_of(call, link, place->topic, &stream)
			  ?: nats_bounds(call, link, place, &bounds);

	if (err)
		return err;
	cursor = calloc(1, sizeof *cursor);
	if (!cursor)
		return no_memory(cell_error_slot(call), "a cursor");
	mailbox_open(&cursor->mailbox, link);
	(void)snprintf(cursor->consumer, sizeof cursor->consumer, "%.*s.%s-%" PRIu64,
		       SUBJECT_MAX / 2, stream, link->id, cursor->mailbox.number);
	if (json_object_update_new(config,
				   json_pack("{s:s, s:s, s:s, s:I, s:b, s:i}", "name",
					     strchr(cursor->consumer, '.') + 1,
					     "filter_subject", place->topic, "ack_policy",
					     "none", "inactive_threshold", UNUSED_NS,
					     "mem_storage", true, "num_replicas", 1)))
		err = no_memory(cell_error_slot(call), "a cursor");
	err = err
		      ?: request(call, link, place->topic,
				 json_pack("{s:s, s:O}", "stream_name", stream, "config",
					   config),
				 &reply, "$JS.API.CONSUMER.CREATE.%s.%s", cursor->consumer,
				 place->topic);
	if (err) {
		nats_drop(cursor);
		return err;
	}
	cursor->skip_to = number_at(reply, "num_pending") ? 0 : bounds.end;
	cursor->is_empty = !number_at(reply, "num_pending");
	*ret_cursor = cursor;
	return 0;
}

int nats_open(struct cell_call *call, struct broker_link *link,
	      const struct broker_place *place, struct broker_cursor **ret_cursor)
{
	return cursor_open(call, link, place,
			   json_pack("{s:s, s:I}", "deliver_policy", "by_start_sequence",
				     "opt_start_seq", (json_int_t)place->offset + 1),
			   ret_cursor);
}

static int header_copy(struct cell_call *call, natsMsg *message, const char *name,
		       struct stream_record *record)
{
	const char **values = NULL;
	int n = 0, err = natsMsgHeader_Values(message, name, &values, &n) ? -ENOMEM : 0;

	for (int i = 0; !err && i < n; i++) {
		char *value = cell_arena_strdup(cell_arena(call), values[i]);

		if (value && strcmp(name, KEY) == 0) {
			record->n_key = unescape(value);
			record->key = (const uint8_t *)value;
		} else {
			err = value ? broker_header_add(call, record, name, value,
							unescape(value))
				    : -ENOMEM;
		}
	}
	free((void *)values);
	return err;
}

/* Headers that do not parse are left out. The record then fails where it is decoded. */
static int record_copy(struct cell_call *call, natsMsg *message, const jsMsgMetaData *about,
		       struct stream_record *record)
{
	size_t len = (size_t)natsMsg_GetDataLength(message);
	const char **names = NULL;
	int n = 0, err;

	*record = (struct stream_record){
		.n_value = len,
		.value = arena_copy(cell_arena(call), natsMsg_GetData(message), len),
		.offset = about->Sequence.Stream - 1,
		.time_ms = about->Timestamp / 1000000,
	};
	err = natsMsgHeader_Keys(message, &names, &n) == NATS_NO_MEMORY || !record->value;
	for (int i = 0; !err && i < n; i++)
		if (strncasecmp(names[i], "Nats-", 5) != 0)
			err = header_copy(call, message, names[i], record);
	free((void *)names);
	return err ? no_memory(cell_error_slot(call), "a record") : 1;
}

int nats_take(struct cell_call *call, struct broker_cursor *cursor,
	      struct stream_record *ret_record, uint64_t *next)
{
	char subject[SUBJECT_MAX], count[24];
	jsMsgMetaData *about = NULL;
	natsMsg *message;
	uint64_t index;
	int r;

	if (cursor->n_asked - cursor->n_taken <= AHEAD / 2) {
		(void)snprintf(subject, sizeof subject, "$JS.API.CONSUMER.MSG.NEXT.%s",
			       cursor->consumer);
		(void)snprintf(count, sizeof count, "{\"batch\":%d}", AHEAD / 2);
		mailbox_send(&cursor->mailbox, subject, count);
		cursor->n_asked += AHEAD / 2;
	}
	*next = cursor->skip_to > *next ? cursor->skip_to : *next;
	message = mailbox_take(&cursor->mailbox, &index);
	if (!message)
		return 0;
	/* Anything but the consumer's next record means that it is gone, or has lost one. */
	if (natsMsg_GetMetaData(&about, message) ||
	    about->Sequence.Consumer != ++cursor->n_taken)
		r = cell_refuse(call, CELL_UNAVAILABLE,
				"nats: the server has ended the consumer %s",
				cursor->consumer);
	else
		r = record_copy(call, message, about, ret_record);
	if (r > 0)
		*next = ret_record->offset + 1;
	jsMsgMetaData_Destroy(about);
	natsMsg_Destroy(message);
	return r;
}

int nats_find(struct cell_call *call, struct broker_link *link,
	      const struct broker_place *place, uint64_t *ret_offset)
{
	struct broker_cursor *cursor = NULL;
	struct stream_record record = { 0 };
	time_t seconds = place->time_ms > 0 ? place->time_ms / 1000 : 0;
	char time[48];
	uint64_t next = 0;
	int r;

	(void)snprintf(time + strftime(time, 32, "%FT%T",
				       gmtime_r(&seconds, &(struct tm){ 0 })),
		       16, ".%03dZ", place->time_ms > 0 ? (int)(place->time_ms % 1000) : 0);
	r = cursor_open(call, link, place,
			json_pack("{s:s, s:s}", "deliver_policy", "by_start_time",
				  "opt_start_time", time),
			&cursor);
	if (r)
		return r;
	while (!r && !cursor->is_empty)
		r = nats_take(call, cursor, &record, &next)
			    ?: broker_wait(call, link->broker);
	if (r >= 0)
		*ret_offset = r ? record.offset : cursor->skip_to;
	nats_drop(cursor);
	return r < 0 ? r : 0;
}
