/*
 * The driver for libnats. <cell/internal/broker.h> has the contract of each function.
 *
 * It speaks JetStream's JSON over the library's plain messages. The library's own JetStream
 * functions block, and they would drop a stream's settings that are newer than the library.
 */
#pragma once

#include <cell/cell.h>
#include <cell/internal/broker.h>
#include <cell/internal/list.h>
#include <cell/internal/memory.h>
#include <jansson.h>
#include <nats/nats.h>
#include <pthread.h>

#define SUBJECT_MAX 600

struct letter {
	struct list node;
	natsMsg *message;
	uint64_t index; /* as given to mailbox_message() */
};

/* It gets the replies to what it has sent. */
struct mailbox {
	struct list node, letters;
	struct broker_link *link;
	uint64_t number;
	bool awaits_large; /* it has asked for one record of any size */
};

/* The cell stream creates its topics when it starts. */
#define LOST_ADVICE "; if it is lost, run: cell retire stream && cell run stream"

struct broker_link {
	struct broker *broker;
	natsConnection *connection;
	natsSubscription *replies;
	char id[17];
	unsigned replicas;
	struct list mailboxes;
	uint64_t n_mailboxes;

	/* The library's threads share these. */
	pthread_mutex_t lock;
	struct list arrived;
	char why[CELL_ERROR_TEXT_MAX]; /* the connection has ended; "" = it has not */
	unsigned n_holders;
};

/* link.c */
int nats_connect(struct cell_call *call, struct broker *broker,
		 const struct broker_settings *settings, struct broker_link **ret_link);
void nats_poll(struct broker_link *link);
void nats_close(struct broker_link *link);

void mailbox_open(struct mailbox *mailbox, struct broker_link *link);
void mailbox_close(struct mailbox *mailbox);
/* A new message. Its reply comes to MAILBOX, with INDEX. */
natsStatus mailbox_message(struct mailbox *mailbox, uint64_t index, const char *subject,
			   const void *value, size_t len, natsMsg **ret_message);
/* Send such a message. A failure breaks the link. */
void mailbox_send(struct mailbox *mailbox, uint64_t index, const char *subject,
		  const char *text);
/* The oldest reply, which the caller destroys; NULL if there is none. */
natsMsg *mailbox_take(struct mailbox *mailbox, uint64_t *ret_index);
/*
 * Wait for a reply about TOPIC. A cluster drops requests while it elects a leader, so this
 * gives up with CELL_UNAVAILABLE after BROKER_STEP_MS.
 */
int mailbox_wait(struct cell_call *call, struct mailbox *mailbox, const char *topic);
/* How many large records are on their way. All replies queue behind them. */
size_t large_count(struct broker_link *link);

/*
 * The JSON of a reply about TOPIC; it destroys MESSAGE. After an error of the server,
 * *ret_json is set, too. The caller frees it.
 */
int reply_parse(struct cell_call *call, const char *topic, natsMsg *message,
		json_t **ret_json);
/* The number of the server's error in such a reply, or 0. */
uint64_t reply_code(const json_t *json);
/* Send BODY, which it frees, to the subject, and wait for such a reply. */
int request(struct cell_call *call, struct broker_link *link, const char *topic, json_t *body,
	    json_t **ret_json, const char *subject_format, ...)
	__attribute__((format(printf, 6, 7)));

static inline uint64_t number_at(const json_t *json, const char *key)
{
	return (uint64_t)json_integer_value(json_object_get(json, key));
}

static inline const char *text_at(const json_t *json, const char *key)
{
	return json_string_value(json_object_get(json, key)) ?: "";
}

/* streams.c: the server's description of the stream that has TOPIC. The caller frees it. */
int info_get(struct cell_call *call, struct broker_link *link, const char *topic,
	     json_t **ret_info);
struct broker_bounds info_bounds(const json_t *info, const char *topic);
int nats_ensure(struct cell_call *call, struct broker_link *link,
		const struct broker_topic *topic, uint32_t *ret_partitions);
int nats_bounds(struct cell_call *call, struct broker_link *link,
		const struct broker_place *place, struct broker_bounds *ret_bounds);
int nats_position(struct cell_call *call, struct broker_link *link,
		  const struct broker_place *place, uint64_t *ret_offset);
int nats_commit(struct cell_call *call, struct broker_link *link,
		const struct broker_place *place);

/* records.c */
int nats_append(struct cell_call *call, struct broker_link *link,
		const struct broker_batch *batch, struct broker_receipt *receipts);
/* Copy MESSAGE into CALL. Returns 0 or -ENOMEM. */
int record_copy(struct cell_call *call, natsMsg *message, const jsMsgMetaData *about,
		struct stream_record *record);

/* cursor.c */
int nats_count(struct cell_call *call, struct broker_link *link,
	       const struct broker_place *place, uint64_t *ret_count);
int nats_find(struct cell_call *call, struct broker_link *link,
	      const struct broker_place *place, uint64_t *ret_offset);
int nats_open(struct cell_call *call, struct broker_link *link,
	      const struct broker_place *place, struct broker_cursor **ret_cursor);
int nats_take(struct cell_call *call, struct broker_cursor *cursor,
	      struct stream_record *ret_record, uint64_t *next);
void nats_drop(struct broker_cursor *cursor);
