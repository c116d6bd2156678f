/* The driver for librdkafka. <cell/internal/broker.h> has the contract of each function. */
#pragma once

#include <cell/cell.h>
#include <cell/internal/broker.h>
#include <cell/internal/condition.h>
#include <cell/internal/memory.h>
#include <cell/internal/thread.h>
#include <librdkafka/rdkafka.h>

/* A topic must take a batch of this size, or one large record would fail its neighbours. */
#define BATCH_BYTES 262144

/* One client of the library. It has threads and connections of its own. */
struct client {
	struct list node;
	rd_kafka_t *kafka;
	rd_kafka_queue_t *events;
	struct list cursors;
};

struct broker_link {
	struct broker *broker;
	rd_kafka_conf_t *conf;
	struct list clients;
	rd_kafka_t *producer; /* the first client; it also asks all questions */
	int replicas;
	bool has_old_scram;      /* that newer servers refuse */
	struct task_lock asking; /* limits the threads */
	struct list appends;
	uintptr_t n_produced;
	struct worker flusher;
	bool must_flush;               /* under its lock */
	char why[CELL_ERROR_TEXT_MAX]; /* the last error of a connection */
};

/* link.c */
int kafka_connect(struct cell_call *call, struct broker *broker,
		  const struct broker_settings *settings, struct broker_link **ret_link);
void kafka_poll(struct broker_link *link);
void kafka_close(struct broker_link *link);
/* NULL if it fails; CALL then has the error. */
struct client *client_add(struct cell_call *call, struct broker_link *link,
			  rd_kafka_type_t type);
/* Send all records now. Never waits. */
void kafka_flush(struct broker_link *link);
/* A new queue that wakes the loop. */
rd_kafka_queue_t *queue_new(struct broker_link *link, rd_kafka_t *kafka);

/* admin.c */
/* CODE as an error of CALL, or 0. RIGHT is what the request needs. TEXT may be NULL. */
int kafka_refusal(struct cell_call *call, const char *topic, const char *right,
		  rd_kafka_resp_err_t code, const char *text);
int kafka_ensure(struct cell_call *call, struct broker_link *link,
		 const struct broker_topic *topic, uint32_t *ret_partitions);
int kafka_bounds(struct cell_call *call, struct broker_link *link,
		 const struct broker_place *place, struct broker_bounds *ret_bounds);
int kafka_find(struct cell_call *call, struct broker_link *link,
	       const struct broker_place *place, uint64_t *ret_offset);
int kafka_position(struct cell_call *call, struct broker_link *link,
		   const struct broker_place *place, uint64_t *ret_offset);
int kafka_commit(struct cell_call *call, struct broker_link *link,
		 const struct broker_place *place);
int kafka_erase(struct cell_call *call, struct broker_link *link,
		const struct broker_place *place);

/* records.c */
int kafka_append(struct cell_call *call, struct broker_link *link,
		 const struct broker_batch *batch, struct broker_receipt *receipts);
/* The server's answer to a record of kafka_append(). */
void kafka_delivered(struct broker_link *link, const rd_kafka_message_t *message);
int kafka_open(struct cell_call *call, struct broker_link *link,
	       const struct broker_place *place, struct broker_cursor **ret_cursor);
int kafka_take(struct cell_call *call, struct broker_cursor *cursor,
	       struct stream_record *ret_record, uint64_t *next);
void kafka_drop(struct broker_cursor *cursor);
