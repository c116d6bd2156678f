/*
 * A get of a table with cache::table that was no hit. The process asks the database itself,
 * so no row reaches the cell. Watches, names and flights are those of memoized functions.
 */
#include "expiry.h"
#include "image.h"
#include "name.h"
#include "process.h"

#include <cell/cell.h>

/* How often a caller waits for another's read, if the row keeps changing. */
#define ROUNDS 3
/* The shortest time between two reports of hits and misses. */
#define TALLY_MS 1000

struct read {
	struct memo *memo;
	const struct cell_cache_table *cached;
	const struct cell_table *table;
	struct memo_watch *watch;
	struct memo_key key;
	struct memo_needs needs;
	uint64_t losses; /* of the process, when the table was watched */
	uint64_t ticket; /* of its flight; 0 = it has none */
};

/* A watch goes by the table's name alone. */
static bool is_watched(const struct read *read)
{
	struct memo_watch *watch = read->watch;

	if (strcmp(watch->record->cell, read->table->ref->cell) == 0 &&
	    strcmp(watch->table.store, read->table->store) == 0)
		return true;
	if (!watch->has_warned)
		cell_log(CELL_LOG_WARN, "cache", "not_caching",
			 "table=%s reason=\"the program has another table of this name\"",
			 read->table->name);
	watch->has_warned = true;
	return false;
}

/* The name of ROW, which may be only a key. 0 if it has none. */
static uint64_t name_of(const struct read *read, struct cell_bytes row)
{
	struct memo_names names;

	if (!memo_row_names(&read->watch->table, row.at, row.len, &names))
		return 0;
	return names.items[names.n - 1];
}

/* Whether the process hears of each change of ROW, whose key is KEY. May wait. */
static bool read_begin(struct read *read, struct cell_call *call, const void *row,
		       struct cell_bytes key)
{
	struct memo_names *names = &read->needs.names;
	struct memo *memo = read->memo;

	if (!memo || !memo_open(memo, call))
		return false;
	read->losses = memo->losses;
	if ((memo->hits || memo->misses) && memo_now_ms() >= memo->tallied_at_ms + TALLY_MS)
		memo_tally_send(memo, call, &(struct cache_tally){ 0 });
	if (!memo_watch(memo, call, read->table->name, names) || !names->n)
		return false;
	read->watch = memo_watch_find(memo, names->items[0]);
	if (!is_watched(read))
		return false;
	names->items[names->n++] = name_of(read, key);
	if (!names->items[1] || !memo_settle(memo, call) || memo->losses != read->losses)
		return false;
	return memo_row_key_make(memo, call, read->table, row, &read->key);
}

/*
 * The fresh entry, also after a wait for another's read. Without one, the caller reads the
 * row, and has a flight if it may keep that.
 */
static struct memo_entry *entry_await(struct read *read, struct cell_call *call)
{
	struct memo *memo = read->memo;

	for (unsigned round = 0; memo->losses == read->losses; round++) {
		struct memo_entry *entry = memo_find(&memo->entries, &read->key);
		struct memo_flight *flight;

		if (entry && memo_now_ms() < entry->stale_at_ms)
			return entry;
		flight = memo_flight_find(&memo->flights, &read->key);
		if (!flight) {
			read->ticket = ++memo->tickets;
			(void)memo_flight_begin(&memo->flights, &read->key,
						&read->needs.names, memo->session,
						read->ticket, MEMO_ANSWER_MS);
			return NULL;
		}
		if (round == ROUNDS ||
		    memo_wait(&flight->waiters, call, MEMO_ANSWER_MS) != 0 ||
		    !memo_settle(memo, call))
			return NULL;
	}
	read->needs.is_unknown = true;
	return NULL;
}

static void keep(struct read *read, struct cell_call *call, struct cell_bytes row,
		 uint64_t version)
{
	const struct cell_arena_mark mark = cell_mark(call);
	const uint64_t ends_at_ms = read->needs.ends_at_ms;
	struct memo_image image;
	struct memo_entry *entry;
	struct memo_row *value;
	size_t image_len = 0;

	if (version)
		image_len = memo_image_of_row(read->table, row, &image);
	if (image_len)
		row = (struct cell_bytes){ .len = image_len, .at = (const uint8_t *)&image };
	value = cell_arena_alloc(cell_arena(call), sizeof *value + row.len);
	if (!value)
		return;
	*value = (struct memo_row){ .version = version };
	if (row.len)
		memcpy(value->words, row.at, row.len);
	entry = memo_add(&read->memo->entries, &read->key, &read->needs.names, value,
			 sizeof *value + row.len);
	explicit_bzero(value, sizeof *value + row.len);
	cell_rewind(call, mark);
	if (!entry)
		return;
	entry->mark = image_len ? MEMO_IS_IMAGE : 0;
	entry->stale_at_ms = memo_now_ms() + read->cached->ttl_ms;
	if (ends_at_ms && ends_at_ms < entry->stale_at_ms)
		entry->stale_at_ms = ends_at_ms;
	entry->gone_at_ms = entry->stale_at_ms;
}

/*
 * An engine may match a text under another spelling, as by a collation. A change has only
 * the stored spelling in its name.
 */
static bool key_may_have_spellings(const struct memo_watch *watch)
{
	const struct table_column *column;

	if (memo_engine_has(watch->record, "exact-keys"))
		return false;
	for (size_t i = 0; (column = memo_key_column(&watch->table, i)); i++)
		if (column->type == TABLE_COLUMN_TYPE_TEXT)
			return true;
	return false;
}

/* Whether a change of the key's row would invalidate this reply. */
static bool is_named_right(const struct read *read, struct cell_bytes row, uint64_t version)
{
	if (!version)
		return !key_may_have_spellings(read->watch);
	return name_of(read, row) == read->needs.names.items[1];
}

/* The database has answered with ERR. If the row has changed, the flight is gone. */
static void read_end(struct read *read, struct cell_call *call, int err,
		     struct cell_bytes row, uint64_t version)
{
	struct memo *memo = read->memo;
	struct memo_entry *flight =
		memo_flight_mine(&memo->flights, &read->key, memo->session, read->ticket);

	memo->misses++;
	if (!err && version)
		memo_row_note_end(read->watch, row, &read->needs);
	if (!err && !is_named_right(read, row, version))
		read->needs.is_unknown = true;
	if (!flight)
		return;
	if (!err && !read->needs.is_unknown)
		keep(read, call, row, version);
	((struct memo_flight *)memo_value(flight))->has_failed =
		err || read->needs.is_unknown;
	memo_drop(&memo->flights, flight);
}

int memo_row_decode(struct cell_call *call, const struct cell_table *table,
		    struct cell_bytes bytes, void *ret_row)
{
	void *row = cell_arena_alloc(cell_arena(call), table->row_size);
	int r;

	if (!row)
		return cell_fail(cell_error_slot(call), -ENOMEM, "a row of %s", table->name);
	r = cell_table_decode(call, table, bytes.at, bytes.len, row);
	if (r == 0)
		memcpy(ret_row, row, table->row_size);
	return r;
}

int memo_row_miss(struct cell_call *call, const struct cell_cache_table *cached,
		  const void *row, void *ret_row, uint64_t *ret_version)
{
	struct read read = { .memo = memo_get(call),
			     .cached = cached,
			     .table = cached->getter.table };
	struct cell_bytes key, found = { 0 };
	struct memo_entry *entry = NULL;
	uint64_t version = 0;
	bool is_cacheable;
	int r = cell_table_encode_key(call, read.table, row, &key);

	if (r < 0)
		return r;
	is_cacheable = read_begin(&read, call, row, key);
	read.needs.is_unknown = !is_cacheable;
	memo_pass_up(read.memo, call, &read.needs);
	if (is_cacheable)
		entry = entry_await(&read, call);
	if (entry) {
		memo_hit_note(read.memo, &read.needs, entry->gone_at_ms);
		memo_pass_up(read.memo, call, &read.needs);
		return memo_row_copy(read.memo, call, read.table, entry, ret_row,
				     ret_version);
	}
	r = cell_table_fetch(call, read.table, key, &found, &version);
	if (is_cacheable)
		read_end(&read, call, r, found, version);
	memo_pass_up(read.memo, call, &read.needs);
	if (r == 0 && version)
		r = memo_row_decode(call, read.table, found, ret_row);
	if (r == 0)
		*ret_version = version;
	return r;
}

void cell_cache_skip(struct cell_call *call)
{
	static const struct memo_needs unknown = { .is_unknown = true };

	memo_pass_up(cell_slot_find(call, &memo_slot), call, &unknown);
}
