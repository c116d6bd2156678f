#include <cell/internal/driver/trial.h>

#include "apply.h"
#include "inside.h"
#include "request.h"

#include <assert.h>
#include <cell/bytes.h>
#include <cell/internal/array.h>
#include <cell/internal/clock.h>
#include <cell/internal/fnv.h>
#include <cell/internal/memory.h>
#include <cell/internal/part.h>
#include <cell/internal/text.h>
#include <string.h>
#include <time.h>

/* The rows wait here, so that no lock waits for the client. */
#define HELD_BYTES_MAX ((size_t)128 << 20)
#define ITEM_BYTES     65536
#define MARK_COMPARED  24
#define DAY_S          86400

struct finding {
	struct reading reading;
	struct driver_found *found;
};

static_assert(TRIAL_MARK_SIZE == DRIVER_MARK_SIZE, "a note is a range");

static bool begins_with_date(const struct value *text)
{
	static const char form[] = "0000-00-00";

	if (text->len < sizeof form - 1)
		return false;
	for (size_t i = 0; form[i]; i++) {
		const bool is_digit = text->bytes[i] >= '0' && text->bytes[i] <= '9';

		if (form[i] == '0' ? !is_digit : text->bytes[i] != '-')
			return false;
	}
	return true;
}

static bool is_near_now(int64_t seconds)
{
	const int64_t now = time(NULL);

	return seconds > now - DAY_S && seconds < now + DAY_S;
}

/* An owner may keep times as text or as numbers. */
static bool may_be_time(enum table_column_type type, const struct value *value)
{
	if (type == TABLE_COLUMN_TYPE_TIME)
		return true;
	if (value->kind == VALUE_TEXT)
		return begins_with_date(value);
	if (value->kind != VALUE_INT && value->kind != VALUE_UINT)
		return false;
	return is_near_now(value->integer) || is_near_now(value->integer / 1000);
}

/* Two trials may fall in the same second, so they do not show each time that a trigger sets.
 */
static void times_note(struct driver_found *found, const struct schema *schema,
		       const struct value *values)
{
	for (size_t i = 0; i < schema->n_columns; i++)
		if (may_be_time(schema->columns[i].told->type, &values[i]))
			found->unsteady |= UINT64_C(1)
					   << schema->columns[i].told->number % FOUND_DIGESTS;
}

static void digests_add(struct driver_found *found, struct cell_bytes row)
{
	struct part field;

	for (const uint8_t *at = row.at; part_next(&at, row.at + row.len, &field);) {
		uint64_t *digest = &found->digests[field.field % FOUND_DIGESTS];

		*digest = fnv64(*digest + found->n_rows, field.start,
				(size_t)(field.end - field.start));
	}
}

/* The mark has UNSTEADY, a hash of the other digests, and from MARK_COMPARED on one of all.
 */
static void mark_make(const struct driver_found *found, uint64_t unsteady,
		      uint8_t ret[static DRIVER_MARK_SIZE])
{
	uint8_t all[FOUND_DIGESTS + 2][8] = { 0 };

	for (size_t i = 0; i < FOUND_DIGESTS; i++)
		if (!(unsteady >> i & 1))
			cell_store_u64(all[i], found->digests[i]);
	cell_store_u64(all[FOUND_DIGESTS], found->n_rows);
	cell_store_u64(all[FOUND_DIGESTS + 1], found->count);
	cell_store_u64(ret, unsteady);
	(void)crypto_generichash(ret + 8, MARK_COMPARED - 8, (const uint8_t *)all, sizeof all,
				 NULL, 0);
	cell_store_u64(ret + MARK_COMPARED,
		       fnv64(FNV64_BASIS, found->digests, sizeof found->digests));
}

static int row_keep(const struct driver_env *env, const struct driver_view *view,
		    const struct value *values, struct driver_found *found)
{
	const struct driver_env kept = { .arena = &found->arena, .err = env->err };
	struct cell_bytes *row = array_push(&found->arena, found->rows, found->n_rows);
	int r;

	if (!row)
		return no_memory(env->err, "the rows of %s", view->name);
	if (found->arena.held_bytes > HELD_BYTES_MAX)
		return cell_fail(
			env->err, CELL_RESOURCE_EXHAUSTED,
			"behind these writes, a cursor over %s may have at most %zu MiB: "
			"give it a limit, or read before you write",
			view->name, HELD_BYTES_MAX >> 20);
	times_note(found, view->schema, values);
	r = driver_row_encode(&kept, view, values, row);
	if (!r)
		digests_add(found, *row);
	return r;
}

static int on_row(struct reading *reading, const struct driver_row *row)
{
	const struct finding *it = cell_container_of(reading, struct finding, reading);

	return row_keep(&reading->env, reading->scan->view, row->values, it->found);
}

static int scan_read(struct driver_txn *txn, size_t table, const struct query_request *in,
		     struct driver_found *found)
{
	const struct driver_commit *commit = txn->commit;
	struct driver_scan scan;
	struct finding it = { .reading.scan = &scan, .found = found };
	int r = request_scan(&commit->env, commit->known[table], commit->views[table],
			     in->scan, &scan);

	if (r)
		return r;
	if (!in->only_counts)
		it.reading.on_row = on_row;
	r = apply_scan(txn, &it.reading);
	found->count = it.reading.n;
	return r;
}

static int get_read(struct driver_txn *txn, size_t table, const struct table_get_request *in,
		    struct driver_found *found)
{
	const struct driver_commit *commit = txn->commit;
	const struct driver_view *view = commit->views[table];
	const struct cell_bytes bytes = { .at = in->key, .len = in->n_key };
	const struct driver_env *env = &commit->env;
	const struct schema_key *key;
	struct driver_row row = { 0 };
	struct value *values;
	int r = request_index(env, commit->known[table], view, in->index, &key);

	if (!r)
		r = request_key(env, view, key, bytes, &values)
			    ?: txn->get(txn, view, key, values, &row);
	if (r || !row.values ||
	    reading_is_expired(view->schema, row.values, commit->moment.now_us))
		return r;
	r = driver_row_unseal(env, view, row.values, &row.values)
		    ?: reading_version(env, view, &row);
	found->version = row.version;
	return r ?: row_keep(env, view, row.values, found);
}

/* The index of TABLE among those of IN, or -1. */
static int table_find(const struct table_commit_request *in,
		      const struct table_table_ref *table)
{
	for (size_t i = 0; table && i < in->n_tables; i++)
		if (in->tables[i].version == table->version &&
		    strcmp(in->tables[i].name, table->name) == 0)
			return (int)i;
	return -1;
}

int driver_trial_read(struct driver_txn *txn, const struct query_request *in,
		      struct driver_found *found)
{
	const int table =
		table_find(txn->commit->in, in->get ? in->get->table : in->scan->table);

	/* An earlier attempt may have left rows. */
	cell_arena_reset(&found->arena);
	*found = (struct driver_found){ .arena = found->arena };
	if (table < 0)
		return cell_fail(txn->commit->env.err, CELL_INVALID_ARGUMENT,
				 "the read names no table of its transaction");
	if (in->get)
		return get_read(txn, (size_t)table, in->get, found);
	return scan_read(txn, (size_t)table, in, found);
}

static int found_send(struct query_item_sink *out, const struct driver_found *found)
{
	uint8_t mark[DRIVER_MARK_SIZE];
	const struct table_range_read range = { .n_mark = sizeof mark, .mark = mark };
	struct query_item item = { .rows = found->rows };
	size_t bytes = 0;

	for (size_t i = 0; i < found->n_rows; i++) {
		if (bytes >= ITEM_BYTES) {
			const int r = query_item_send(out, &item);

			if (r)
				return r;
			item = (struct query_item){ .rows = &found->rows[i] };
			bytes = 0;
		}
		item.n_rows++;
		bytes += found->rows[i].len + sizeof *found->rows;
	}
	item.done = true;
	item.rows_read = found->count;
	item.n_ranges = 1;
	item.ranges = &range;
	mark_make(found, found->unsteady, mark);
	return query_item_send(out, &item);
}

/*
 * A program with an older runtime knows no origins. Its triggers may give
 * other values on each run, so its commit skips times, and what a second trial shows to
 * differ.
 */
int driver_trial_answer(struct cell_call *call, void *self, const struct query_request *in,
			driver_trial_fn *run, struct query_item_sink *out)
{
	struct driver_found found = { 0 };
	uint64_t first[FOUND_DIGESTS];
	int r = run(call, self, in, &found);

	if (in->origin)
		found.unsteady = 0;
	if (!r && found.n_rows && !in->origin) {
		memcpy(first, found.digests, sizeof first);
		r = run(call, self, in, &found);
		for (size_t i = 0; i < FOUND_DIGESTS; i++)
			found.unsteady |= (uint64_t)(first[i] != found.digests[i]) << i;
	}
	if (!r)
		r = found_send(out, &found);
	cell_arena_deinit(&found.arena);
	return r;
}

/* ---- the commit ---- */

static bool is_origin(const struct driver_range *range)
{
	return driver_range_is_note(range) && range->query->origin && !range->query->joined;
}

const struct driver_range *driver_origin_find(const struct driver_commit *commit)
{
	for (size_t i = 0; i < commit->in->n_ranges; i++)
		if (is_origin(&commit->ranges[i]))
			return &commit->ranges[i];
	return NULL;
}

/* Make N writes of NOTE, from FIRST on. */
static int writes_make(struct driver_repeater *repeater, const struct query_request *note,
		       size_t first, size_t n)
{
	struct table_commit_request part = { .n_writes = n };
	const struct query_request request = { .joined = &part };
	struct driver_commit *commit = repeater->txn->commit;
	struct driver_commit trial;
	int r;

	if (!n)
		return 0;
	part.writes = note->joined->writes + first;
	r = driver_commit_of_query(commit, &request, &trial);
	if (r)
		return r;
	r = repeater->write(repeater, &trial);
	commit->is_stale |= trial.is_stale;
	commit->violation = trial.violation;
	return r;
}

static int conflict_repeat(struct driver_repeater *repeater, const struct query_request *note,
			   size_t n)
{
	struct driver_commit *commit = repeater->txn->commit;
	int r = writes_make(repeater, note, 0, n - 1) ?: repeater->save(repeater);
	int undone;

	if (r)
		return r;
	r = writes_make(repeater, note, n - 1, 1);
	commit->violation = (struct table_violation){ 0 };
	undone = repeater->undo(repeater);
	if (r == CELL_ALREADY_EXISTS)
		return undone;
	return r
		       ?: cell_fail(
				  commit->env.err, CELL_ABORTED,
				  "a row that ON CONFLICT has skipped is no duplicate any more");
}

static int note_repeat(struct driver_repeater *repeater, const struct driver_range *range,
		       struct driver_found *found)
{
	const struct query_request *note = range->query;
	const size_t n = driver_query_writes(note).n_writes;
	struct driver_commit *commit = repeater->txn->commit;
	uint8_t mark[DRIVER_MARK_SIZE] = { 0 };
	const struct table_table_ref *table;
	int r;

	if (note->limit & TRIAL_NOTE_CONFLICTS && n)
		return conflict_repeat(repeater, note, n);
	if (!driver_trial_is_read(note))
		return cell_fail(commit->env.err, CELL_INVALID_ARGUMENT, "a query is empty");
	r = writes_make(repeater, note, 0, n)
		    ?: driver_trial_read(repeater->txn, note, found);
	if (r)
		return r;
	if (note->limit & TRIAL_NOTE_GUESSED)
		cell_store_u64(mark, found->version);
	else
		mark_make(found, cell_load_u64(range->mark), mark);
	if (memcmp(mark, range->mark, sizeof mark) == 0)
		return 0;
	table = note->get ? note->get->table : note->scan->table;
	if (memcmp(mark, range->mark, MARK_COMPARED) == 0) {
		commit->misread = &commit->in->tables[table_find(commit->in, table)];
		return 0;
	}
	if (note->limit & TRIAL_NOTE_GUESSED)
		commit->violation = (struct table_violation){ .table = table->name };
	return cell_fail(commit->env.err, CELL_ABORTED,
			 "%s: triggers or cascades give other rows than those that were read",
			 table->name);
}

int driver_trials_repeat(struct driver_repeater *repeater)
{
	const struct driver_commit *commit = repeater->txn->commit;
	struct driver_found found = { 0 };
	bool is_saved = false;
	int r = 0;

	/* The oldest range is the last one. */
	for (size_t i = commit->in->n_ranges; !r && i-- > 0;) {
		const struct driver_range *range = &commit->ranges[i];

		if (!driver_range_is_note(range) || is_origin(range) ||
		    range->query->asks_traits)
			continue;
		if (is_saved && !(range->query->limit & TRIAL_NOTE_CONTINUES)) {
			r = repeater->undo(repeater);
			is_saved = false;
		}
		if (!r && !is_saved) {
			r = repeater->save(repeater);
			is_saved = !r;
		}
		if (!r)
			r = note_repeat(repeater, range, &found);
	}
	cell_arena_deinit(&found.arena);
	return r || !is_saved ? r : repeater->undo(repeater);
}

/* ---- traits ---- */

bool driver_commit_has_ranges(const struct driver_commit *commit)
{
	for (size_t i = 0; i < commit->in->n_ranges; i++)
		if (!driver_range_is_plain_note(&commit->ranges[i]))
			return true;
	return false;
}

const struct driver_view *driver_traits_view(const struct driver_commit *commit,
					     const struct driver_range *note)
{
	int table;

	if (!driver_range_is_note(note))
		return NULL;
	table = table_find(commit->in, note->query->asks_traits);
	return table < 0 ? NULL : commit->views[table]->now;
}

int driver_traits_check(const struct driver_range *note, const struct driver_view *view,
			const struct query_traits *traits, struct cell_error *err)
{
	if (!(TRIAL_TRAIT_BITS(*traits) & ~note->mark[0]))
		return 0;
	return cell_fail(err, CELL_ABORTED,
			 "%s has got a trigger, a cascade or a collation since it was read",
			 view->name);
}

/* Only the server knows which texts of a type such as citext are equal. */
static bool has_typed_key(const struct schema *schema)
{
	for (const struct schema_key *key = schema->keys; key < schema->keys + schema->n_keys;
	     key++) {
		for (size_t i = 0; key->is_unique && i < key->n; i++) {
			const struct table_column *column =
				schema->columns[key->columns[i]].told;

			if (column->type == TABLE_COLUMN_TYPE_TEXT && *column->native &&
			    !starts_with(column->native, "varchar"))
				return true;
		}
	}
	return false;
}

int driver_traits_send(struct cell_call *call, struct driver *driver,
		       const struct table_table_ref *table, driver_traits_fn *read,
		       struct query_item_sink *out)
{
	DRIVER_SESSION s = { .call = call, .driver = driver };
	DRIVER_VIEW *view = NULL;
	struct query_traits traits = { .now_us = (int64_t)clock_us(CLOCK_REALTIME) };
	const struct table_table *declared;
	int r = driver_open(&s) ?: driver_view_find(&s, table, &view);

	if (r)
		return r;
	declared = view->now->schema->told;
	traits.is_adopted = view->now->is_adopted;
	for (size_t i = 0; i < declared->n_references; i++)
		traits.follows |=
			declared->references[i].on_delete != TABLE_ON_DELETE_RESTRICT;
	r = read(&s, view->now, &traits);
	traits.compares_loosely |= has_typed_key(view->now->schema);
	driver_close(&s);
	return r
		       ?: query_item_send(out, &(struct query_item){ .done = true,
								     .traits = &traits });
}
