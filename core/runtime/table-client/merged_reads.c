/* A read that is forgotten costs no data: its put then adds a version, and replaces none. */
#include "merged_reads.h"

#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/memory.h>
#include <string.h>

#define BUCKETS 1024
/* After so many notes, all are forgotten. */
#define NOTES_MAX 65536

struct note {
	struct note *next;
	uint64_t hash;
	size_t n_dots;
	const uint8_t *dots; /* of the last read */
	const void *target;  /* the struct that all reads have filled; or NULL */
	uint64_t txn;        /* of the last read, from 1; 0 = none */
	bool has_changed;    /* the reads saw different versions */
	bool is_closed;
};

struct reads {
	struct cell_arena arena;
	struct note **buckets; /* NULL until the first read */
	size_t n_notes;        /* replaced ones too */
	uint64_t n_txns;       /* that have ended */
	uint64_t author;       /* random: a put replaces the call's own earlier put */
};

static void on_end(void *state)
{
	cell_arena_deinit(&((struct reads *)state)->arena);
}

static void on_level_end(void *state, unsigned, int)
{
	((struct reads *)state)->n_txns++;
}

static int on_txn_end(struct cell_call *, void *state, int err)
{
	((struct reads *)state)->n_txns++;
	return err;
}

static const struct cell_slot reads_slot = { .size = sizeof(struct reads),
					     .on_end = on_end,
					     .on_level_end = on_level_end,
					     .on_txn_end = on_txn_end };

static struct note *note_find(const struct reads *reads, uint64_t hash)
{
	struct note *note = reads && reads->buckets ? reads->buckets[hash % BUCKETS] : NULL;

	while (note && note->hash != hash)
		note = note->next;
	return note;
}

/* Make room for one more note. */
static int reads_prepare(struct cell_call *call, struct reads *reads)
{
	uint8_t id[TABLE_ID_BYTES];
	int r;

	if (reads->buckets && reads->n_notes < NOTES_MAX)
		return 0;
	if (!reads->author) {
		r = table_id_make(call, id);
		if (r < 0)
			return r;
		reads->author = cell_load_u64(id) | 1;
		cell_arena_init(&reads->arena, 0);
	}
	cell_arena_reset(&reads->arena);
	reads->n_notes = 0;
	reads->buckets = cell_arena_calloc(&reads->arena, BUCKETS, sizeof *reads->buckets);
	if (!reads->buckets)
		return no_memory(cell_error_slot(call), "the rows that this call has read");
	return 0;
}

/* Give NOTE the dots of SEEN. False without memory. */
static bool dots_set(struct reads *reads, struct note *note, const struct versions *seen)
{
	const size_t size = seen->n_dots * VERSIONS_DOT_SIZE;

	if (note->n_dots == seen->n_dots &&
	    (!size || memcmp(note->dots, seen->dots, size) == 0))
		return true;
	reads->n_notes += note->n_dots > 0;
	note->has_changed = true;
	note->dots = arena_copy(&reads->arena, seen->dots, size);
	note->n_dots = note->dots ? seen->n_dots : 0;
	return note->dots != NULL;
}

int merged_reads_note(struct cell_call *call, const struct cell_table *table, const void *row,
		      const struct versions *seen, const void *target)
{
	const uint64_t hash = table_row_hash(call, table, row);
	struct reads *reads = cell_slot_get(call, &reads_slot);
	struct note *note;
	uint64_t txn;
	int r = reads ? reads_prepare(call, reads) : -ENOMEM;

	if (r < 0)
		return r;
	note = note_find(reads, hash);
	if (!note && (note = cell_arena_alloc(&reads->arena, sizeof *note))) {
		*note = (struct note){ .next = reads->buckets[hash % BUCKETS],
				       .hash = hash,
				       .is_closed = true };
		reads->buckets[hash % BUCKETS] = note;
		reads->n_notes++;
	}
	if (!note || !dots_set(reads, note, seen))
		return no_memory(cell_error_slot(call), "the rows that this call has read");
	txn = call_has_txn(call) ? reads->n_txns + 1 : 0;
	if (note->is_closed || note->txn != txn) {
		note->is_closed = note->has_changed = false;
		note->target = target;
		note->txn = txn;
	} else if (note->target != target) {
		note->target = NULL;
	}
	return 0;
}

int merged_reads_use(struct cell_call *call, const struct cell_table *table, const void *row,
		     struct cell_bytes *ret)
{
	const struct reads *reads = cell_slot_find(call, &reads_slot);
	const struct note *note = note_find(reads, table_row_hash(call, table, row));
	char key[CELL_ERROR_TEXT_MAX];
	uint8_t *bytes, *dots;
	size_t size;

	*ret = (struct cell_bytes){ 0 };
	if (!note)
		return 0;
	if (note->has_changed && note->target != row)
		return call_refuse(
			call, CELL_ABORTED,
			"%s with %s has changed between two reads of this call; get "
			"it again",
			table->name, table_key_print(table, 0, row, key, sizeof key));
	size = note->n_dots * VERSIONS_DOT_SIZE;
	bytes = cell_arena_alloc(cell_arena(call), VERSIONS_HEAD_SIZE + size);
	if (!bytes)
		return no_memory(cell_error_slot(call), "a row of %s", table->name);
	dots = versions_head_write(bytes, reads->author, note->n_dots);
	if (size)
		memcpy(dots, note->dots, size);
	*ret = (struct cell_bytes){ .at = bytes, .len = VERSIONS_HEAD_SIZE + size };
	return 0;
}

void merged_reads_close(struct cell_call *call, const struct cell_table *table,
			const void *row)
{
	struct note *note = note_find(cell_slot_find(call, &reads_slot),
				      table_row_hash(call, table, row));

	if (note)
		note->is_closed = true;
}
