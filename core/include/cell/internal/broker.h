/*
 * What the cells kafka and nats share. Each is only a driver for its library. libcellbroker
 * reads the settings, keeps the connection, and serves proto/broker.proto.
 */
#pragma once

#include "broker.cell.h"

#include <cell/call.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#define BROKER_TOPIC_MAX 200
/* For one step of a library: a connection, a write, or a question. */
#define BROKER_STEP_MS 5000
/* As the offset of a commit: remove the position. */
#define BROKER_NO_POSITION UINT64_MAX
/* From `take`: this cursor is of no more use, but a new one may work. */
#define BROKER_REOPEN 2
/* The header of a record that has no value, and so deletes its key. */
#define BROKER_TOMBSTONE "cell-tombstone"
/* The header that says why `decode` has left a value as it is. */
#define BROKER_UNDECODED "cell-undecoded"

struct broker;
/* One connection. Each driver defines it. */
struct broker_link;
/* One reader of one partition. Each driver defines it. */
struct broker_cursor;

/* The file NAME.conf. What it does not set is NULL. */
struct broker_settings {
	const char *servers; /* HOST:PORT, with commas */
	const char *user, *password, *mechanism, *ca_file;
	/* Files in memory, which last as long as the link. The certificate has its key. */
	const char *certificate_file, *credentials_file;
	unsigned replicas; /* of new topics; 0 = the server's default */
	bool has_tls;
};

/* Only those that take a call may wait. All but `close` run on the loop's thread. */
struct broker_driver {
	const char *cell;
	bool has_partitions;         /* a topic may get more of them */
	bool cursors_outlive_topics; /* they go on in a new topic of the same name */
	/* Sets *ret_link even if it fails later. It is then closed. */
	int (*connect)(struct cell_call *, struct broker *, const struct broker_settings *,
		       struct broker_link **ret_link);
	/* Runs after broker_wake(), before those who wait. */
	void (*poll)(struct broker_link *);
	/* It may block. No call and no cursor uses the link. */
	void (*close)(struct broker_link *);

	int (*ensure)(struct cell_call *, struct broker_link *, const struct broker_topic *,
		      uint32_t *ret_partitions);
	/* Fill one of the zeroed RECEIPTS for each record. */
	int (*append)(struct cell_call *, struct broker_link *, const struct broker_batch *,
		      struct broker_receipt *receipts);
	int (*bounds)(struct cell_call *, struct broker_link *, const struct broker_place *,
		      struct broker_bounds *ret_bounds);
	int (*find)(struct cell_call *, struct broker_link *, const struct broker_place *,
		    uint64_t *ret_offset);
	int (*position)(struct cell_call *, struct broker_link *, const struct broker_place *,
			uint64_t *ret_offset);
	int (*commit)(struct cell_call *, struct broker_link *, const struct broker_place *);
	/* NULL if no bounds are shared. */
	int (*count)(struct cell_call *, struct broker_link *, const struct broker_place *,
		     uint64_t *ret_count);
	/* NULL if the server keeps positions for ever. */
	int (*erase)(struct cell_call *, struct broker_link *, const struct broker_place *);

	/* Read from the place's offset on. */
	int (*open)(struct cell_call *, struct broker_link *, const struct broker_place *,
		    struct broker_cursor **ret_cursor);
	/*
	 * Copy the next record into CALL, without a wait. Returns 1, 0 if none has come,
	 * BROKER_REOPEN, or an error. *NEXT moves behind the record, and over offsets that
	 * have none. A reader that waits calls it at least every two seconds.
	 */
	int (*take)(struct cell_call *, struct broker_cursor *,
		    struct stream_record *ret_record, uint64_t *next);
	void (*drop)(struct broker_cursor *);
	/* Turn values of other formats into JSON. It may shorten the batch. May be NULL. */
	int (*decode)(struct cell_call *, struct broker_batch *);
};

/* The whole cell, and its command. Each returns the exit code. */
int broker_main(const struct broker_driver *driver);
int broker_command(const char *cell, int argc, char **argv);

/* From any thread: the library has news. */
void broker_wake(struct broker *broker);

/* CELL_UNAVAILABLE once the link is broken. The second one also waits for any news. */
int broker_check(struct cell_call *call, const struct broker *broker);
int broker_wait(struct cell_call *call, struct broker *broker);

/* Copy a header into CALL, and add it to RECORD, unless its name is not UTF-8. 0 or -ENOMEM.
 */
int broker_header_add(struct cell_call *call, struct stream_record *record, const char *name,
		      const void *value, size_t len);

/* Before a topic with one partition is created: positions in a former one become 0. */
int broker_positions_reset(struct cell_call *call, const struct broker *broker,
			   const char *topic);

/* The link is of no more use. All calls fail with WHY, and a new link follows. */
void broker_break(struct broker *broker, const char *why);
