/*
 * A cursor is a pull consumer that needs no acknowledgements.
 *
 * The server cuts a connection that has 64 MiB waiting. So each pull has a small limit in
 * bytes. Larger records are pulled one by one, and only by a few cursors at a time.
 *
 * A consumer lives on one server of a cluster, and dies with it in silence. So each pull asks
 * for heartbeats.
 */
#include "driver.h"

#include <cell/internal/clock.h>
#include <inttypes.h>
#include <stdio.h>
#include <time.h>

#define PULL_RECORDS     256
#define PULL_BYTES       (128 << 10)
#define LARGE_BYTES      (8 << 20) /* on their way, for all cursors */
#define SECOND_NS        ((uint64_t)1000000000)
#define HEARTBEAT_NS     SECOND_NS
#define PULL_NS          (30 * SECOND_NS)
#define SILENCE_MS       4000
#define LARGE_SILENCE_MS 15000
/* The server removes the consumer of a cell that has died. */
#define UNUSED_NS (120 * SECOND_NS)
/* The first try to create a consumer gets so long, the second twice that, and so on. */
#define CREATE_MS 500

struct broker_cursor {
	struct mailbox mailbox;
	char consumer[SUBJECT_MAX / 2 + 64]; /* STREAM.NAME */
	struct broker_bounds bounds;         /* from before it began */
	uint64_t batch_max;
	uint64_t n_taken;
	uint64_t n_pending; /* records behind the last one that was taken */
	uint64_t skip_to;   /* it has no more records below this offset */
	bool expects_large;

	/* The last pull. Its number is the index of its replies. */
	uint64_t n_pulls;
	uint64_t n_asked; /* records that it may still bring; 0 = it has ended */
	size_t pulled_bytes;
	uint64_t heard_ms;
};

/* ---- consumers ---- */

void nats_drop(struct broker_cursor *cursor)
{
	char subject[SUBJECT_MAX];

	(void)snprintf(subject, sizeof subject, "$JS.API.CONSUMER.DELETE.%s",
		       cursor->consumer);
	mailbox_send(&cursor->mailbox, 0, subject, "");
	mailbox_close(&cursor->mailbox);
	free(cursor);
}

/* LIMIT is the server's; 0 = none. */
static uint64_t limited(uint64_t number, uint64_t limit)
{
	return limit && limit < number ? limit : number;
}

static int consumer_create(struct cell_call *call, struct broker_cursor *cursor,
			   const char *topic, const json_t *info, json_t *config)
{
	const json_t *stream = json_object_get(info, "config");
	const json_t *limits = json_object_get(stream, "consumer_limits");
	const uint64_t unused_ns =
		limited(UNUSED_NS, number_at(limits, "inactive_threshold"));
	struct broker_link *link = cursor->mailbox.link;
	json_auto_t *reply = NULL;
	json_t *rest, *body;
	int err;

	(void)snprintf(cursor->consumer, sizeof cursor->consumer, "%.*s.%s-%" PRIu64,
		       SUBJECT_MAX / 2, text_at(stream, "name"), link->id,
		       cursor->mailbox.number);
	rest = json_pack("{s:s, s:s, s:s, s:I, s:b, s:i}", "name",
			 strchr(cursor->consumer, '.') + 1, "filter_subject", topic,
			 "ack_policy", "none", "inactive_threshold", (json_int_t)unused_ns,
			 "mem_storage", true, "num_replicas", 1);
	if (json_object_update_new(config, rest))
		return no_memory(cell_error_slot(call), "a cursor");
	body = json_pack("{s:s, s:O}", "stream_name", text_at(stream, "name"), "config",
			 config);
	err = request(call, link, topic, body, &reply, "$JS.API.CONSUMER.CREATE.%s.%s",
		      cursor->consumer, topic);
	if (err)
		return err;
	cursor->bounds = info_bounds(info, topic);
	cursor->batch_max = limited(PULL_RECORDS,
				    number_at(json_object_get(reply, "config"), "max_batch"));
	cursor->n_pending = number_at(reply, "num_pending");
	if (!cursor->n_pending)
		cursor->skip_to = cursor->bounds.end;
	return 0;
}

/*
 * START, which it frees, has the consumer's settings that say where it begins. A cluster may
 * choose a server that is down, and then nobody answers.
 */
static int cursor_open(struct cell_call *call, struct broker_link *link, const char *topic,
		       const json_t *info, json_t *start, struct broker_cursor **ret_cursor)
{
	json_auto_t *config = start;

	for (uint64_t wait_ms = CREATE_MS;; wait_ms += CREATE_MS) {
		struct broker_cursor *cursor = calloc(1, sizeof *cursor);
		int err;

		if (!cursor)
			return no_memory(cell_error_slot(call), "a cursor");
		mailbox_open(&cursor->mailbox, link);
		err = consumer_create(cell_within_ms(call, wait_ms), cursor, topic, info,
				      config);
		if (!err) {
			*ret_cursor = cursor;
			return 0;
		}
		nats_drop(cursor);
		if (err != CELL_DEADLINE_EXCEEDED || cell_call_is_cancelled(call))
			return err;
	}
}

int nats_open(struct cell_call *call, struct broker_link *link,
	      const struct broker_place *place, struct broker_cursor **ret_cursor)
{
	json_auto_t *info = NULL;
	int err = info_get(call, link, place->topic, &info);

	if (err)
		return err;
	return cursor_open(call, link, place->topic, info,
			   json_pack("{s:s, s:I}", "deliver_policy", "by_start_sequence",
				     "opt_start_seq", (json_int_t)place->offset + 1),
			   ret_cursor);
}

/* ---- pulls ---- */

static void pull_if_due(struct broker_cursor *cursor)
{
	struct mailbox *mailbox = &cursor->mailbox;
	natsConnection *connection = mailbox->link->connection;
	const bool is_large = cursor->expects_large;
	char subject[SUBJECT_MAX], body[160];

	if (cursor->n_asked || !list_is_empty(&mailbox->letters))
		return;
	if (is_large &&
	    large_count(mailbox->link) * (size_t)natsConnection_GetMaxPayload(connection) >=
		    LARGE_BYTES)
		return;
	mailbox->awaits_large = is_large;
	cursor->n_asked = is_large ? 1 : cursor->batch_max;
	cursor->pulled_bytes = 0;
	cursor->heard_ms = clock_ms(CLOCK_MONOTONIC);
	(void)snprintf(subject, sizeof subject, "$JS.API.CONSUMER.MSG.NEXT.%s",
		       cursor->consumer);
	(void)snprintf(body, sizeof body,
		       "{\"batch\":%" PRIu64 ",\"max_bytes\":%d,\"expires\":%" PRIu64
		       ",\"idle_heartbeat\":%" PRIu64 "}",
		       cursor->n_asked, is_large ? 0 : PULL_BYTES, PULL_NS, HEARTBEAT_NS);
	mailbox_send(mailbox, ++cursor->n_pulls, subject, body);
}

/* As the server counts it. A pull that this fills exactly ends without a status. */
static size_t message_size(natsMsg *message)
{
	size_t size = strlen(natsMsg_GetSubject(message)) +
		      strlen(natsMsg_GetReply(message)) +
		      (size_t)natsMsg_GetDataLength(message);
	const char **names = NULL;
	int n_names = 0;

	if (natsMsgHeader_Keys(message, &names, &n_names))
		return size;
	size += strlen("NATS/1.0\r\n\r\n");
	for (int i = 0; i < n_names; i++) {
		const char **values = NULL;
		int n_values = 0;

		(void)natsMsgHeader_Values(message, names[i], &values, &n_values);
		for (int k = 0; k < n_values; k++)
			size += strlen(names[i]) + strlen(": \r\n") + strlen(values[k]);
		free((void *)values);
	}
	free((void *)names);
	return size;
}

static const char *header_text(natsMsg *message, const char *name)
{
	const char *text = NULL;

	return natsMsgHeader_Get(message, name, &text) ? "" : text;
}

static uint64_t header_number(natsMsg *message, const char *name)
{
	return strtoull(header_text(message, name), NULL, 10);
}

/* The server's word about the last pull. Returns 0, BROKER_REOPEN or an error. */
static int status_take(struct cell_call *call, struct broker_cursor *cursor, natsMsg *message)
{
	enum { HEARTBEAT = 100, EXPIRED = 408, CONFLICT = 409 };
	const uint64_t status = header_number(message, "Status");
	const uint64_t bytes_left = header_number(message, "Nats-Pending-Bytes");

	if (status == HEARTBEAT) {
		if (header_number(message, "Nats-Last-Consumer") != cursor->n_taken)
			return BROKER_REOPEN;
		/* Records that it has announced are gone. */
		if (cursor->n_taken && cursor->n_pending)
			return BROKER_REOPEN;
		cursor->n_pending = 0;
		cursor->skip_to = header_number(message, "Nats-Last-Stream");
		return 0;
	}
	if (status == EXPIRED || (status == CONFLICT && bytes_left)) {
		cursor->expects_large = status == CONFLICT && bytes_left == PULL_BYTES;
		cursor->n_asked = 0;
		return 0;
	}
	return cell_refuse(call, CELL_UNAVAILABLE,
			   "nats: the server has ended the consumer %s: %" PRIu64 " %s",
			   cursor->consumer, status, header_text(message, "Description"));
}

/* Returns 1, BROKER_REOPEN or an error. */
static int record_take(struct cell_call *call, struct broker_cursor *cursor, natsMsg *message,
		       const jsMsgMetaData *about, struct stream_record *ret_record)
{
	const size_t size = message_size(message);

	if (about->Sequence.Consumer != cursor->n_taken + 1)
		return BROKER_REOPEN;
	/* Among other subjects, only this shows a loss. A new cursor checks the bounds. */
	if (cursor->bounds.is_shared && cursor->n_taken &&
	    about->NumPending + 1 < cursor->n_pending)
		return BROKER_REOPEN;
	cursor->n_taken++;
	cursor->n_pending = about->NumPending;
	cursor->expects_large = size > PULL_BYTES && cursor->n_pending;
	cursor->pulled_bytes += size;
	if (cursor->n_asked && cursor->pulled_bytes < PULL_BYTES)
		cursor->n_asked--;
	else
		cursor->n_asked = 0;
	return record_copy(call, message, about, ret_record) ?: 1;
}

static bool is_silent(const struct broker_cursor *cursor)
{
	const uint64_t silence_ms = clock_ms(CLOCK_MONOTONIC) - cursor->heard_ms;

	if (!cursor->n_asked || silence_ms < SILENCE_MS)
		return false;
	return silence_ms >= LARGE_SILENCE_MS || !large_count(cursor->mailbox.link);
}

int nats_take(struct cell_call *call, struct broker_cursor *cursor,
	      struct stream_record *ret_record, uint64_t *next)
{
	natsMsg *message;
	uint64_t index;
	int r = 0;

	while (!r && (message = mailbox_take(&cursor->mailbox, &index))) {
		jsMsgMetaData *about = NULL;

		cursor->heard_ms = clock_ms(CLOCK_MONOTONIC);
		if (natsMsg_GetMetaData(&about, message) == NATS_OK)
			r = record_take(call, cursor, message, about, ret_record);
		else if (index == cursor->n_pulls)
			r = status_take(call, cursor, message);
		jsMsgMetaData_Destroy(about);
		natsMsg_Destroy(message);
	}
	if (r < 0 || r == BROKER_REOPEN)
		return r;
	if (r)
		*next = ret_record->offset + 1;
	else if (cursor->skip_to > *next)
		*next = cursor->skip_to;
	if (!cursor->n_asked)
		cursor->mailbox.awaits_large = false;
	pull_if_due(cursor);
	return !r && is_silent(cursor) ? BROKER_REOPEN : r;
}

/* ---- questions that only a consumer answers ---- */

int nats_count(struct cell_call *call, struct broker_link *link,
	       const struct broker_place *place, uint64_t *ret_count)
{
	struct broker_cursor *cursor = NULL;
	int err = nats_open(call, link, place, &cursor);

	if (err)
		return err;
	*ret_count = cursor->n_pending;
	nats_drop(cursor);
	return 0;
}

/* Where messages were deleted, the server may begin too early. */
static int first_find(struct cell_call *call, struct broker_cursor *cursor,
		      const struct broker_place *place, uint64_t *ret_offset)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct stream_record record = { 0 };
	uint64_t next = 0;

	while (cursor->n_pending) {
		int r = nats_take(call, cursor, &record, &next);

		if (r == 1 && record.time_ms >= place->time_ms) {
			*ret_offset = record.offset;
			return 0;
		}
		if (r == BROKER_REOPEN)
			return cell_refuse(call, CELL_UNAVAILABLE,
					   "nats: the server has ended the consumer %s",
					   cursor->consumer);
		if (r == 0 && cursor->n_pending)
			r = mailbox_wait(call, &cursor->mailbox, place->topic);
		if (r < 0)
			return r;
		cell_rewind(call, mark);
	}
	*ret_offset = cursor->bounds.end;
	return 0;
}

int nats_find(struct cell_call *call, struct broker_link *link,
	      const struct broker_place *place, uint64_t *ret_offset)
{
	const int64_t time_ms = place->time_ms > 0 ? place->time_ms : 0;
	const time_t seconds = time_ms / 1000;
	struct broker_cursor *cursor = NULL;
	json_auto_t *info = NULL;
	struct broker_bounds bounds;
	char time[48];
	int err = info_get(call, link, place->topic, &info);

	if (err)
		return err;
	bounds = info_bounds(info, place->topic);
	if (bounds.newest_ms && bounds.newest_ms < time_ms) {
		*ret_offset = bounds.end;
		return 0;
	}
	(void)snprintf(time + strftime(time, 32, "%FT%T",
				       gmtime_r(&seconds, &(struct tm){ 0 })),
		       16, ".%03dZ", (int)(time_ms % 1000));
	err = cursor_open(call, link, place->topic, info,
			  json_pack("{s:s, s:s, s:b}", "deliver_policy", "by_start_time",
				    "opt_start_time", time, "headers_only", true),
			  &cursor);
	if (err)
		return err;
	err = first_find(call, cursor, place, ret_offset);
	nats_drop(cursor);
	return err;
}
