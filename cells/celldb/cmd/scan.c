/* Rows in order, their number, and their changes. */
#include "cmd.h"

#include <cell/cell.h>
#include <cell/internal/table/value_decimal.h>
#include <errno.h>
#include <inttypes.h>
#include <string.h>

/* A database that went away is asked again so often: 10 s in all, as long as a start may
 * take. */
#define WATCH_TRIES    50
#define WATCH_PAUSE_MS 200

/* ---- ranges ---- */

static int bound_read(const struct db_table *table, unsigned key, const char *text,
		      const uint8_t **ret_bytes, size_t *ret_len)
{
	struct value *values = db_row_new(table);
	size_t n;
	int r = db_key_parse(table, key, text, values, &n);

	if (r < 0)
		return r;
	return db_index_encode(table, key, values, ret_bytes, ret_len);
}

/* As the cell has it: 0 is all. */
static uint64_t limit_of(const struct options *options)
{
	return options->limit == UINT64_MAX ? 0 : options->limit;
}

int db_scan_read(const struct db_table *table, const struct options *o,
		 struct table_scan_request *ret)
{
	struct table_scan_request scan = {
		.table = &table->ref,
		.limit = limit_of(o),
		.backwards = o->reverse,
		.where = o->where ? o->where : "",
		.prefix = o->prefix != NULL,
	};
	int r = db_key_find(table, o->index, &scan.index);

	if (r == 0 && table->stored)
		r = db_personal_check_scan(table, o, scan.index);
	if (r == 0 && o->prefix && (o->from || o->to))
		r = command_fail(table->command, CELL_INVALID_ARGUMENT,
				 "--prefix cannot be combined with --from or --to");
	if (r == 0 && (o->from || o->prefix))
		r = bound_read(table, scan.index, o->prefix ? o->prefix : o->from, &scan.from,
			       &scan.n_from);
	if (r == 0 && o->to)
		r = bound_read(table, scan.index, o->to, &scan.to, &scan.n_to);
	if (r == 0)
		*ret = scan;
	return r;
}

/* ---- cell db scan, count
 * -------------------------------------------------------------------- */

static int rows_each(const struct db_table *table, const struct table_rows *items,
		     db_row_fn *fn, void *userdata)
{
	int r = table->stored ? db_personal_prepare(table, items) : 0;

	for (size_t i = 0; r == 0 && i < items->n_rows; i++) {
		struct cell_arena_mark mark = cell_mark(table->call);

		r = db_versions_each(table, items->rows[i], fn, userdata);
		cell_rewind(table->call, mark);
	}
	return r;
}

static int stale_each(const struct db_table *table, const struct table_scan_request *scan,
		      db_row_fn *fn, void *userdata)
{
	const struct table_stale_scan stale = { scan, table->max_age_ms };
	struct table_replicated_scan_cursor cursor =
		table_replicated_scan(table->call, &stale);
	const struct table_rows *items;
	int r = 0, end;

	while (r == 0 && (items = table_replicated_scan_next(&cursor)))
		r = rows_each(table, items, fn, userdata);
	end = table_replicated_scan_end(&cursor);
	return r ? r : end;
}

int db_scan_each(const struct db_table *table, const struct table_scan_request *scan,
		 db_row_fn *fn, void *userdata)
{
	struct table_tables_scan_cursor cursor;
	const struct table_rows *items;
	int r = 0, end;

	if (table->max_age_ms)
		return stale_each(table, scan, fn, userdata);
	cursor = table_tables_scan(table->call, scan);
	while (r == 0 && (items = table_tables_scan_next(&cursor)))
		r = rows_each(table, items, fn, userdata);
	end = table_tables_scan_end(&cursor);
	return r ? r : end;
}

int db_scan(struct command *command, const struct options *options)
{
	struct table_scan_request scan;
	struct db_rows rows;
	struct db_table table;
	int r = db_table_find_stale(&table, command, options), end;

	if (r < 0)
		return r;
	if (options->csv && command->is_json)
		r = command_fail(command, CELL_INVALID_ARGUMENT, "--csv or --json: not both");
	if (r == 0)
		r = db_scan_read(&table, options, &scan);
	if (r == 0) {
		table.is_exported = options->csv || command->is_json;
		db_rows_begin(&rows, &table, options->csv);
		if (options->order)
			r = db_scan_ordered(&table, &scan, options->order, &rows);
		else
			r = db_scan_each(&table, &scan, db_rows_add_stored, &rows);
		end = db_rows_end(&rows);
		if (r == 0)
			r = end;
	}
	if (r == 0 && rows.n == 0)
		command_note(command, "no rows");
	db_table_done(&table);
	return r;
}

int db_count(struct command *command, const struct options *options)
{
	struct table_scan_request scan;
	struct table_counted counted;
	struct db_table table;
	int r = db_table_find_stale(&table, command, options);

	if (r < 0)
		return r;
	r = db_scan_read(&table, options, &scan);
	if (r == 0 && table.max_age_ms)
		r = table_replicated_count(table.call,
					   &(struct table_stale_scan){ &scan,
								       table.max_age_ms },
					   &counted);
	else if (r == 0)
		r = table_tables_count(table.call, &scan, &counted);
	if (r == 0 && command->is_json)
		r = command_json(command, json_pack("{s:I}", "rows", (json_int_t)counted.n));
	else if (r == 0)
		printf("%" PRIu64 "\n", counted.n);
	db_table_done(&table);
	return r;
}

/* ---- cell db watch
 * ---------------------------------------------------------------------------- */

struct watching {
	const struct db_table *table;
	uint64_t limit; /* changes; 0 = all */
	uint64_t n;
	bool has_after;
	uint64_t after; /* the last commit that was seen */
	struct value *before, *row;
	uint64_t at; /* of `change` */
	const struct table_change *change;
};

static const char *change_name(const struct table_change *change)
{
	if (change->n_before == 0)
		return "insert";
	if (change->n_row == 0)
		return "delete";
	return "update";
}

static int change_json(const struct watching *w, uint64_t at,
		       const struct table_change *change)
{
	json_t *json =
		json_pack("{s:I, s:s, s:o, s:o}", "at", (json_int_t)at, "change",
			  change_name(change), "before",
			  change->n_before ? db_row_json(w->table, w->before) : json_null(),
			  "row", change->n_row ? db_row_json(w->table, w->row) : json_null());
	int r = out_json(stdout, json, false);

	json_decref(json);
	if (r < 0)
		return command_fail(w->table->command, r, "writing the result: %s",
				    strerror(-r));
	return 0;
}

/* NAME=VALUE, or NAME=BEFORE -> VALUE where it is another one. */
static void change_column(const struct watching *w, const struct table_change *change,
			  size_t i)
{
	const struct schema_column *column = &w->table->schema->columns[i];
	const struct value *now = change->n_row ? &w->row[i] : &w->before[i];
	bool is_other =
		change->n_before && change->n_row && !value_is_same(&w->before[i], now);
	struct cell_arena *arena = cell_arena(w->table->call);
	char plain[600];

	if (change->n_before && change->n_row && !is_other && !column->is_key)
		return;
	/* A deleted row is known by its key. */
	if (!change->n_row && !column->is_key && w->table->schema->keys[0].n)
		return;
	printf(" %s=", column->told->name);
	if (is_other)
		printf("%s -> ", out_plain(plain, sizeof plain,
					   value_print(&w->before[i], column->told, arena)));
	printf("%s", out_plain(plain, sizeof plain, value_print(now, column->told, arena)));
}

static enum out_style change_style(const struct table_change *change)
{
	if (!change->n_row)
		return OUT_WARN;
	if (!change->n_before)
		return OUT_GOOD;
	return OUT_PLAIN;
}

static int change_print(const struct watching *w, uint64_t at,
			const struct table_change *change)
{
	const struct out *out = &w->table->command->out;

	out_print(out, OUT_DIM, "%" PRIu64, at);
	fputc(' ', out->file);
	out_print(out, change_style(change), "%s", change_name(change));
	for (size_t i = 0; i < w->table->schema->n_columns; i++)
		change_column(w, change, i);
	fputc('\n', out->file);
	return 0;
}

/* A change of a custom table has a line for each version that it leaves. */
static int version_show(void *userdata, const uint8_t *bytes, size_t len)
{
	const struct watching *w = userdata;
	const int r = len ? db_row_decode(w->table, bytes, len, w->row) : 0;

	if (r < 0)
		return r;
	if (w->table->command->is_json)
		return change_json(w, w->at, w->change);
	return change_print(w, w->at, w->change);
}

static int change_show(struct watching *w, uint64_t at, const struct table_change *change)
{
	const struct cell_bytes row = { .at = change->row, .len = change->n_row };
	struct cell_arena_mark mark = cell_mark(w->table->call);
	int r = 0;

	w->at = at;
	w->change = change;
	if (change->n_before)
		r = db_row_decode(w->table, change->before, change->n_before, w->before);
	if (r == 0)
		r = db_versions_each(w->table, row, version_show, w);
	cell_rewind(w->table->call, mark);
	if (r == 0 && fflush(stdout) != 0)
		r = command_fail(w->table->command, -errno, "writing the result: %s",
				 strerror(errno));
	w->n++;
	return r;
}

static bool is_enough(const struct watching *w)
{
	return w->limit && w->n >= w->limit;
}

static int watch_once(struct watching *w)
{
	const struct table_watch_request in = { .table = &w->table->ref,
						.has_after = w->has_after,
						.after = w->after };
	struct table_tables_watch_cursor cursor = table_tables_watch(w->table->call, &in);
	const struct table_changes *item;
	int r = 0, end;

	while (r == 0 && !is_enough(w) && (item = table_tables_watch_next(&cursor))) {
		if (!w->has_after)
			command_note(w->table->command, "watching %s after version %" PRIu64,
				     w->table->info->name, item->at);
		for (size_t i = 0; r == 0 && !is_enough(w) && i < item->n_changes; i++)
			r = change_show(w, item->at, &item->changes[i]);
		w->has_after = true;
		w->after = item->at;
	}
	end = table_tables_watch_end(&cursor);
	return r || is_enough(w) ? r : end;
}

/* A database that died is back soon, and goes on behind what was seen. */
static int watch(struct watching *w)
{
	unsigned tries = 0;
	int r;

	for (;;) {
		uint64_t after = w->after;

		r = watch_once(w);
		if (r != CELL_UNAVAILABLE || !w->has_after || is_enough(w))
			return r;
		if (w->after != after)
			tries = 0;
		if (++tries == WATCH_TRIES)
			return r;
		r = cell_sleep_ms(w->table->call, WATCH_PAUSE_MS);
		if (r < 0)
			return r;
	}
}

int db_watch(struct command *command, const struct options *options)
{
	struct watching watching = { .limit = limit_of(options) };
	struct db_table table;
	int r = db_table_find(&table, command);

	if (r < 0)
		return r;
	watching.table = &table;
	watching.before = db_row_new(&table);
	watching.row = db_row_new(&table);
	watching.has_after = options->after != UINT64_MAX;
	watching.after = watching.has_after ? options->after : 0;
	r = watch(&watching);
	db_table_done(&table);
	return r;
}
