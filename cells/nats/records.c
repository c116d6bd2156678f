/* Records as messages. NATS has no keys, so the header cell-key carries ours. */
#include "driver.h"

#include "escape.h"

#include <cell/internal/array.h>
#include <cell/internal/text.h>
#include <strings.h>

#define KEY "cell-key"
/* The server may leave an empty message with this header when it empties a subject. */
#define DELETE_MARKER "Nats-Marker-Reason"
/* An error of the server that older versions of the library do not name. */
#define HEADERS_TOO_LARGE 10097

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
			      : mailbox_wait(call, &mailbox, batch->topic);
	}
	mailbox_close(&mailbox);
	return err;
}

/* ---- reading ---- */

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
int record_copy(struct cell_call *call, natsMsg *message, const jsMsgMetaData *about,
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
		else if (strcasecmp(names[i], DELETE_MARKER) == 0)
			err = broker_header_add(call, record, BROKER_TOMBSTONE, "yes", 3);
	free((void *)names);
	return err ? no_memory(cell_error_slot(call), "a record") : 0;
}
