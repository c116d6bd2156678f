/*
 * Records and notes in one store of libcellstore. Its keys, with numbers in big-endian:
 *
 *	'r' TOPIC 0 OFFSET    a Record of proto/stream.proto, without its offset
 *	'e' TOPIC 0           the next offset
 *	'i' TOPIC 0 ID        the offset of a record that may be sent again
 *	'n' NAME              a note: the catalog, positions, and what raft.c keeps
 *
 * Only store_apply() waits for the disk, and only it may run on another thread.
 */
#pragma once

#include "log.h"
#include "topics.cell.h"
#include "writer.h"

#include <cell/store.h>

/* One change of the kind TRIM removes at most so many records. */
#define STORE_TRIM_MAX 1024

#define NOTE_VALUE(change)                                                                   \
	((struct cell_bytes){ .len = (change)->n_value, .at = (change)->value })

struct store {
	struct cell_store *map; /* NULL: it is closed, and reads fail with CELL_UNAVAILABLE */
	size_t touched_bytes;   /* since its pages last left our memory */
	struct writer writer;
};

/* Creates FOLDER. MAX_BYTES 0: no limit. */
int store_open(struct store *store, const char *folder, uint64_t max_bytes,
	       struct cell_error *err);
/* The same for the copy of a log. Its commits do not wait for the disk. */
int store_open_logged(struct store *store, const char *folder, uint64_t max_bytes,
		      struct cell_error *err);
/* Write all commits of such a store to its file. */
int store_flush(struct store *store, struct cell_call *call);
/* Copy the note as that file has it to OUT. False unless it is there, and has LEN bytes. */
bool store_note_on_disk(struct store *store, const char *name, uint8_t *out, size_t len);
void store_close(struct store *store);

/* Make all N CHANGES or none, durably, and write a number of RESULTS for each. */
int store_apply(struct store *store, const struct topics_change *changes, size_t n,
		uint64_t *results, struct cell_error *err);
/* The same on a thread, while CALL waits. */
int store_apply_aside(struct store *store, struct cell_call *call,
		      const struct topics_change *changes, size_t n, uint64_t *results);

/* As the functions of a log, but they never wait. */
int store_read(struct store *store, struct cell_call *call, const struct log_range *range,
	       struct log_batch *ret_batch);
int store_bounds(struct store *store, struct cell_call *call, const char *topic,
		 struct log_bounds *ret_bounds);
struct store_topics {
	const char **names;
	size_t n;
};

/* The topics that have ever had a record, in CALL. */
int store_topics(struct store *store, struct cell_call *call,
		 struct store_topics *ret_topics);
/* How many records all topics have ever had. */
int store_count_appends(struct store *store, struct cell_call *call, uint64_t *ret_count);

/* The note NAME, in CALL. It is empty if there is none. */
int store_note(struct store *store, struct cell_call *call, const char *name,
	       struct cell_bytes *ret_value);
/* All notes whose names begin with PREFIX, as changes in CALL. */
int store_notes(struct store *store, struct cell_call *call, const char *prefix,
		struct topics_entry *ret_notes);
/* It may wait. PAIRS has changes of the kind RAW. */
typedef int store_pairs_fn(void *userdata, const struct topics_entry *pairs);
/* Call FN with all keys and values, as of one moment before its first call. */
int store_each(struct store *store, struct cell_call *call, store_pairs_fn *fn, void *userdata);
/* Whether PAIR, from there, is the note NAME. */
bool store_pair_is_note(const struct topics_change *pair, const char *name);
/* Send all keys and values to SINK, as of one moment. Waits for SINK. */
int store_send(struct store *store, struct cell_call *call, struct topics_entry_sink *sink);
