/*
 * The spans and metrics of one thread, in memory that it shares with their collector. Pure.
 *
 * The thread writes, and the collector reads when it is asked. The memory also says how far
 * it was read, so a collector that restarts goes on where the last one stopped.
 *
 * The reader trusts nothing here. It copies each value before it checks and uses it.
 */
#pragma once

#include <assert.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Changes with the layout or the bounds. A program of another version sends messages. */
#define RECORDS_VERSION 1

/* Half a MiB each. Only the pages that were used take memory. */
#define RECORDS_SPANS         8192
#define RECORDS_ENTRIES_BYTES (512 * 1024)

/* The name of a metric with all its labels. */
#define RECORDS_NAME_MAX 1160

/* A histogram has one more bucket than bounds. */
#define RECORDS_BOUNDS 19
extern const uint64_t records_bounds_ns[RECORDS_BOUNDS];

enum records_kind { RECORDS_SPAN, RECORDS_COUNTER, RECORDS_HISTOGRAM, RECORDS_KINDS };

/* Only the writer changes the first two, and only the reader the others. */
struct records_sum {
	_Atomic uint64_t count, ns;
	_Atomic uint64_t count_read, ns_read;
};

/* A metric, or the name of spans. The name follows the buckets, and has no NUL. */
struct records_entry {
	_Atomic uint32_t kind, name_len;
	/* By whether the call failed. A span has no bucket, and a counter has one. */
	struct records_sum buckets[][2];
};

struct records_span {
	uint8_t trace_id[16], span_id[8];
	uint8_t parent_id[8];
	uint64_t start_ns; /* wall time */
	uint64_t duration_ns;
	uint32_t entry;  /* the offset of its name's entry */
	uint32_t status; /* gRPC's */
	uint64_t has_parent;
};

struct records {
	/* The writer's. */
	_Atomic uint32_t version;
	_Atomic uint32_t entries_size; /* bytes in use */
	_Atomic uint64_t tail;         /* spans written */
	_Atomic uint64_t dropped;      /* spans and samples that found no room */

	/* The reader's. */
	_Alignas(128) _Atomic uint64_t head; /* spans read */
	_Atomic uint64_t wake_at;            /* it wants to hear when the tail gets here */
	_Atomic uint64_t dropped_read;

	_Alignas(128) struct records_span spans[RECORDS_SPANS];
	uint8_t entries[RECORDS_ENTRIES_BYTES];
};
/* So a file of this size has no huge pages, whose lack would be the reader's SIGBUS. */
static_assert(sizeof(struct records) % 4096 != 0, "");

/* ---- writing: one thread ---- */

/* The entry NAME of that KIND, added if it is new. NULL: there is no room. */
struct records_entry *records_entry_get(struct records *records, enum records_kind kind,
					const char *name);

/* Needs no lock, since each value has one writer. */
static inline void records_add(_Atomic uint64_t *value, uint64_t n)
{
	atomic_store_explicit(value, atomic_load_explicit(value, memory_order_relaxed) + n,
			      memory_order_release);
}

/* Count a call of NS nanoseconds in a histogram. */
static inline void records_observe(struct records_entry *entry, bool failed, uint64_t ns)
{
	size_t i = 0;

	while (i < RECORDS_BOUNDS && ns > records_bounds_ns[i])
		i++;
	records_add(&entry->buckets[i][failed].ns, ns);
	records_add(&entry->buckets[i][failed].count, 1);
}

/* The place of the next span, or NULL if the ring is full. Publish it by adding to the tail.
 */
static inline struct records_span *records_span_next(struct records *records)
{
	const uint64_t tail = atomic_load_explicit(&records->tail, memory_order_relaxed);
	const uint64_t head = atomic_load_explicit(&records->head, memory_order_acquire);

	return tail - head < RECORDS_SPANS ? &records->spans[tail % RECORDS_SPANS] : NULL;
}

/* ---- reading: each function marks what it gives as read ---- */

/* What one bucket has gained. */
struct records_samples {
	const char *name; /* UTF-8; until the callback returns */
	enum records_kind kind;
	bool failed;
	size_t bucket;
	uint64_t count, ns;
};

typedef void records_samples_fn(void *userdata, const struct records_samples *samples);

/* Call TAKE for each bucket that has risen. Returns how many values made no sense. */
uint64_t records_read_samples(struct records *records, records_samples_fn *take,
			      void *userdata);

/* How many records were dropped since the last call. */
uint64_t records_read_dropped(struct records *records);

/* Reads the spans that were there when it began. */
struct records_cursor {
	struct records *records;
	uint64_t first, next, end;
	uint64_t n_refused; /* spans that made no sense, and were left out */
	struct records_span span;
	char name[RECORDS_NAME_MAX + 1]; /* of SPAN, in UTF-8; "" if there is none yet */
};

void records_cursor_init(struct records_cursor *cursor, struct records *records);
/* Copy the next span into CURSOR. False at the end, which gives the writer the room back. */
bool records_cursor_next(struct records_cursor *cursor);

/* Whether a reader would find anything. Marks nothing. */
bool records_have_news(struct records *records);
