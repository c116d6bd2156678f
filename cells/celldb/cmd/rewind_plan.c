/* From the changes of the log to a target for each row. */
#include "rewind.h"

#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/encode.h>
#include <cell/internal/part.h>
#include <cell/internal/rfc3339.h>
#include <cell/internal/table/row.h>
#include <stdlib.h>

struct change {
	uint32_t table;
	struct cell_bytes key, before, after;
	bool is_taken;
};

/* A value that the commit at hand has deleted from the parent of a reference. */
struct loss {
	struct hash_link link;
	size_t reference;
	struct cell_bytes value;
	const struct rewind_row *row;
};

struct planner {
	struct rewind *rewind;
	struct celldb_logged_reference *references;
	size_t n_references;
	struct hash rows;
	bool has_deletions;
	/* the commit at hand */
	struct cell_arena scratch;
	uint64_t commit;
	cell_time at;
	struct change *changes;
	size_t n_changes;
	struct hash losses;
};

static bool bytes_equal(struct cell_bytes a, struct cell_bytes b)
{
	if (!a.at || !b.at)
		return a.at == b.at;
	return a.len == b.len && memcmp(a.at, b.at, a.len) == 0;
}

static struct cell_bytes bytes_keep(struct cell_arena *arena, struct cell_bytes bytes)
{
	if (bytes.at)
		bytes.at = rewind_must(arena_copy(arena, bytes.at, bytes.len));
	return bytes;
}

static void link_add(struct hash *hash, struct hash_link *link, uint64_t value)
{
	if (hash_add(hash, link, value) < 0)
		abort();
}

/* ---- rows ---- */

static uint64_t row_hash(const struct change *change)
{
	return hash_bytes(change->table, change->key.at, change->key.len);
}

static struct rewind_row *row_find(const struct planner *planner, const struct change *change)
{
	for (struct hash_link *link = hash_first(&planner->rows, row_hash(change)); link;
	     link = hash_next(link)) {
		struct rewind_row *row = cell_container_of(link, struct rewind_row, link);

		if (row->table == change->table && bytes_equal(row->key, change->key))
			return row;
	}
	return NULL;
}

static struct rewind_row *row_add(struct planner *planner, const struct change *change,
				  const struct rewind_row *cause)
{
	struct rewind *rewind = planner->rewind;
	struct rewind_row *row = rewind_take(rewind, sizeof *row);

	*row = (struct rewind_row){ .table = change->table,
				    .key = bytes_keep(&rewind->arena, change->key),
				    .target = bytes_keep(&rewind->arena, change->before),
				    .expected = bytes_keep(&rewind->arena, change->after),
				    .commit = planner->commit,
				    .at = planner->at,
				    .cause = cause,
				    .depth = cause ? cause->depth + 1 : 0,
				    .number = rewind->n_rows };
	*rewind_push(rewind, rewind->rows, rewind->n_rows) = row;
	link_add(&planner->rows, &row->link, row_hash(change));
	return row;
}

/* ---- cascades ---- */

/* The value of a column in ROW. `at` is NULL if the row or the value is missing. */
static struct cell_bytes column_find(struct cell_bytes row, uint32_t number)
{
	struct part part;

	if (!row.at)
		return row;
	part = part_find(&(struct part){ .at = row.at, .end = row.at + row.len }, number);
	if (!part.field)
		return (struct cell_bytes){ 0 };
	return (struct cell_bytes){ .at = part.at, .len = part_len(&part) };
}

/* CHANGE has deleted ROW. What referred to it comes back if its target has the same value. */
static void losses_add(struct planner *planner, const struct change *change,
		       const struct rewind_row *row)
{
	for (size_t i = 0; i < planner->n_references; i++) {
		const struct celldb_logged_reference *reference = &planner->references[i];
		struct cell_bytes value;
		struct loss *loss;

		if (reference->parent != change->table)
			continue;
		value = column_find(change->before, reference->parent_column);
		if (!value.at ||
		    !bytes_equal(value, column_find(row->target, reference->parent_column)))
			continue;
		loss = rewind_must(cell_arena_alloc(&planner->scratch, sizeof *loss));
		*loss = (struct loss){ .reference = i, .value = value, .row = row };
		link_add(&planner->losses, &loss->link, hash_bytes(i, value.at, value.len));
	}
}

static const struct rewind_row *loss_find(const struct planner *planner, size_t reference,
					  struct cell_bytes value)
{
	for (struct hash_link *link =
		     hash_first(&planner->losses, hash_bytes(reference, value.at, value.len));
	     link; link = hash_next(link)) {
		const struct loss *loss = cell_container_of(link, struct loss, link);

		if (loss->reference == reference && bytes_equal(loss->value, value))
			return loss->row;
	}
	return NULL;
}

/* The deleted row to which CHANGE has given up a reference; or NULL. */
static const struct rewind_row *cause_find(const struct planner *planner,
					   const struct change *change)
{
	const struct rewind_row *cause = NULL;

	for (size_t i = 0; !cause && i < planner->n_references; i++) {
		const struct celldb_logged_reference *reference = &planner->references[i];
		struct cell_bytes value;

		if (reference->child != change->table)
			continue;
		value = column_find(change->before, reference->column);
		if (value.at && !column_find(change->after, reference->column).at)
			cause = loss_find(planner, i, value);
	}
	return cause;
}

/* ---- one commit ---- */

static bool is_chosen(const struct planner *planner)
{
	const struct rewind *rewind = planner->rewind;

	for (size_t i = 0; i < rewind->n_ranges; i++)
		if (planner->commit >= rewind->ranges[i].first &&
		    planner->commit <= rewind->ranges[i].last)
			return true;
	return rewind->n_ranges == 0;
}

static void other_add(struct rewind *rewind, const char *name)
{
	for (size_t i = 0; i < rewind->n_others; i++)
		if (strcmp(rewind->others[i], name) == 0)
			return;
	*rewind_push(rewind, rewind->others, rewind->n_others) =
		rewind_must(cell_arena_strdup(&rewind->arena, name));
}

/*
 * With --to, a row's second change is somebody's later work. With --commit, the user has
 * named it, so it is taken back too if nothing came between the two.
 */
static void change_take(struct planner *planner, struct change *change,
			const struct rewind_row *cause)
{
	struct rewind *rewind = planner->rewind;
	struct rewind_row *row = row_find(planner, change);

	if (!row)
		row = row_add(planner, change, cause);
	else if ((rewind->n_ranges || cause) && bytes_equal(row->expected, change->before))
		row->expected = bytes_keep(&rewind->arena, change->after);
	change->is_taken = true;
	if (change->after.at)
		return;
	planner->has_deletions = true;
	losses_add(planner, change, row);
}

/* Take the changes that deletions have caused. False if there were no more. */
static bool effects_take(struct planner *planner)
{
	bool has_taken = false;

	for (size_t i = 0; i < planner->n_changes; i++) {
		struct change *change = &planner->changes[i];
		const struct rewind_row *cause =
			change->is_taken ? NULL : cause_find(planner, change);

		if (cause) {
			change_take(planner, change, cause);
			has_taken = true;
		}
	}
	return has_taken;
}

static bool has_named_table(const struct planner *planner)
{
	for (size_t i = 0; i < planner->n_changes; i++)
		if (planner->changes[i].table < planner->rewind->n_named)
			return true;
	return false;
}

static void commit_take(struct planner *planner)
{
	struct rewind *rewind = planner->rewind;

	rewind->n_commits++;
	for (size_t i = 0; i < planner->n_changes; i++)
		if (planner->changes[i].table < rewind->n_named)
			change_take(planner, &planner->changes[i], NULL);
	while (effects_take(planner))
		;
	for (size_t i = 0; i < planner->n_changes; i++) {
		const struct table_table_ref *ref =
			&rewind->tables[planner->changes[i].table].ref;

		if (!planner->changes[i].is_taken)
			other_add(rewind,
				  rewind_must(cell_arena_printf(&planner->scratch, "%s/%s",
								ref->store, ref->name)));
	}
}

static void commit_end(struct planner *planner)
{
	if (is_chosen(planner) && has_named_table(planner))
		commit_take(planner);
	for (size_t i = 0; i < planner->n_changes; i++) {
		const struct change *change = &planner->changes[i];
		struct rewind_row *row = row_find(planner, change);

		if (!row)
			continue;
		if (bytes_equal(row->expected, change->after))
			row->current = row->expected;
		else
			row->current = bytes_keep(&planner->rewind->arena, change->after);
		row->version = change->after.at ? planner->commit : 0;
	}
	hash_deinit(&planner->losses);
	planner->losses = (struct hash){ 0 };
	cell_arena_reset(&planner->scratch);
	planner->n_changes = 0;
}

/* ---- the log ---- */

static struct cell_bytes side_keep(struct planner *planner, bool is_there, const uint8_t *at,
				   size_t len)
{
	if (!is_there)
		return (struct cell_bytes){ 0 };
	return (struct cell_bytes){ .at = rewind_must(arena_copy(&planner->scratch, at, len)),
				    .len = len };
}

static int change_add(struct planner *planner, const struct celldb_logged_change *logged)
{
	struct rewind *rewind = planner->rewind;
	struct change *change;

	if (*logged->other_table) {
		if (is_chosen(planner) && has_named_table(planner))
			other_add(rewind, logged->other_table);
		return 0;
	}
	if (logged->table >= rewind->n_tables)
		return command_fail(rewind->command, CELL_INTERNAL,
				    "celldb sent a change of no table");
	if (!rewind->n_ranges && logged->at_us <= rewind->to)
		return command_fail(rewind->command, CELL_FAILED_PRECONDITION,
				    "the clock went back before commit %" PRIu64
				    ", so that time came twice; use --commit (see: cell db "
				    "commits %s)",
				    logged->commit, command_arg(rewind->command, 0));
	if (logged->commit != planner->commit)
		commit_end(planner);
	planner->commit = logged->commit;
	planner->at = logged->at_us;
	change = rewind_must(
		array_push(&planner->scratch, planner->changes, planner->n_changes));
	change->table = logged->table;
	change->key = side_keep(planner, true, logged->key, logged->n_key);
	change->before =
		side_keep(planner, logged->has_before, logged->before, logged->n_before);
	change->after = side_keep(planner, logged->has_after, logged->after, logged->n_after);
	return 0;
}

/* Refuse unless the log has all that is wanted of the first N tables. */
static int reach_check(const struct rewind *rewind, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		const struct celldb_logged_table *table = &rewind->tables[i].logged;
		bool reaches = rewind->n_ranges || rewind->to >= table->kept_after_us;

		for (size_t k = 0; k < rewind->n_ranges; k++)
			reaches =
				reaches && rewind->ranges[k].first > table->kept_after_commit;
		if (reaches)
			continue;
		return command_fail(
			rewind->command, CELL_OUT_OF_RANGE, "%s%s%s",
			i < rewind->n_named ? "" : "deletions may have cascaded, but ",
			db_history_reach(rewind->command, table),
			rewind->n_ranges ? "" : "; --commit takes back any later commit");
	}
	return 0;
}

static int beginning_check(const struct rewind *rewind, const struct rewind_table *table)
{
	char at[TEXT_TIME_SIZE];

	if (rewind->n_ranges || rewind->to >= table->logged.began_us)
		return 0;
	return command_fail(
		rewind->command, CELL_OUT_OF_RANGE,
		"%s/%s was made or moved since, so its change log reaches back "
		"only to %s; to take back its first rows, use --commit (see: cell "
		"db commits %s/%s)",
		table->ref.store, table->ref.name, time_print(at, table->logged.began_us),
		table->ref.store, table->ref.name);
}

static int tables_keep(struct planner *planner, const struct celldb_history_item *item)
{
	struct rewind *rewind = planner->rewind;

	planner->references =
		rewind_must(array_copy(&rewind->arena, item->references, item->n_references,
				       1, sizeof *item->references));
	planner->n_references = item->n_references;
	for (size_t i = 0; i < item->n_tables; i++) {
		struct rewind_table *table =
			rewind_push(rewind, rewind->tables, rewind->n_tables);
		struct cell_bytes body = message_encode(&rewind->arena, &table_table_type,
							item->tables[i].table);
		int r = schema_new(&table->schema, body.at, body.len,
				   &rewind->command->error);

		if (r < 0)
			return r;
		table->logged = item->tables[i];
		table->logged.table = table->schema->told;
		table->ref = (struct table_table_ref){ .store = table->schema->told->store,
						       .name = table->schema->told->name };
		if (i < rewind->n_named)
			r = beginning_check(rewind, table);
		if (r < 0)
			return r;
	}
	return reach_check(rewind, rewind->n_named);
}

static int on_item(void *userdata, const struct celldb_history_item *item)
{
	int r = item->n_tables ? tables_keep(userdata, item) : 0;

	for (size_t i = 0; r == 0 && i < item->n_changes; i++)
		r = change_add(userdata, &item->changes[i]);
	return r;
}

/* ---- the states ---- */

static bool has_expired(const struct schema *schema, struct cell_bytes row, cell_time now)
{
	return row.at && schema->expires && row_is_expired(schema, row.at, row.len, now);
}

static void row_judge(const struct rewind *rewind, struct rewind_row *row, cell_time now)
{
	const struct schema *schema = rewind->tables[row->table].schema;
	const bool is_gone = !row->current.at || has_expired(schema, row->current, now);

	if (is_gone)
		row->version = 0;
	if (bytes_equal(row->current, row->target) || (is_gone && !row->target.at))
		row->state = REWIND_SAME;
	else if (has_expired(schema, row->target, now))
		row->state = REWIND_EXPIRED;
	else if (!bytes_equal(row->current, row->expected) && !rewind->options->force)
		row->state = REWIND_CHANGED;
}

/* Causes come before their effects, and newer commits before older ones. */
static int row_compare(const void *a, const void *b)
{
	const struct rewind_row *left = *(struct rewind_row *const *)a;
	const struct rewind_row *right = *(struct rewind_row *const *)b;

	if (left->depth != right->depth)
		return left->depth < right->depth ? -1 : 1;
	if (left->commit != right->commit)
		return left->commit > right->commit ? -1 : 1;
	return (left->number > right->number) - (left->number < right->number);
}

void rewind_mark_orphans(struct rewind *rewind)
{
	for (size_t i = 0; i < rewind->n_rows; i++) {
		struct rewind_row *row = rewind->rows[i];

		if (row->state == REWIND_DUE && row->cause && row->cause->state > REWIND_SAME)
			row->state = REWIND_ORPHANED;
	}
}

int rewind_plan(struct rewind *rewind, const struct celldb_history_request *request)
{
	struct planner planner = { .rewind = rewind };
	cell_time now;
	int r;

	cell_arena_init(&planner.scratch, 0);
	r = db_history_each(rewind->command, request, on_item, &planner);
	commit_end(&planner);
	hash_deinit(&planner.rows);
	cell_arena_deinit(&planner.scratch);
	if (r == 0 && planner.has_deletions)
		r = reach_check(rewind, rewind->n_tables);
	if (r < 0 || !rewind->n_rows)
		return r;
	now = cell_time_now();
	for (size_t i = 0; i < rewind->n_rows; i++)
		row_judge(rewind, rewind->rows[i], now);
	qsort(rewind->rows, rewind->n_rows, sizeof *rewind->rows, row_compare);
	r = rewind_mark_forgotten(rewind, rewind->rows, rewind->n_rows);
	rewind_mark_orphans(rewind);
	return r;
}
