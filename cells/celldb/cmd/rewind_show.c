/* The plan and the result of a rewind, for people and as JSON. */
#include "rewind.h"

#include <cell/cell.h>
#include <cell/internal/strbuf.h>
#include <cell/internal/table/buckets.h>
#include <cell/internal/table/personal.h>
#include <cell/internal/table/row.h>
#include <cell/internal/table/value_decimal.h>
#include <cell/internal/text.h>

/* Rows that are shown of each table and action, without --dry-run. */
#define SAMPLE_MAX 5

/* What becomes of a row. The states from REWIND_SAME on follow these. */
enum action { ACTION_INSERT, ACTION_UPDATE, ACTION_DELETE, ACTION_REFUSED, ACTION_SAME };
#define ACTIONS (ACTION_SAME + REWIND_STATES - REWIND_SAME)

static const struct {
	const char *name;
	const char *reason; /* why such a row stays as it is */
} actions[ACTIONS] = {
	{ .name = "insert" },
	{ .name = "update" },
	{ .name = "delete" },
	{ "refused", "a rule or a lock has refused the change" },
	{ "same", "already as before" },
	{ "changed_again", "changed again; --force takes the later changes back too" },
	{ "forgotten", "the subject is forgotten" },
	{ "unsealed", "the change came before a column was sealed" },
	{ "expired", "expired by now" },
	{ "orphaned", "the row that it referred to does not come back" },
};

static unsigned action_of(const struct rewind_row *row)
{
	if (row->state >= REWIND_SAME)
		return ACTION_SAME + row->state - REWIND_SAME;
	if (row->state == REWIND_DUE && row->refusal)
		return ACTION_REFUSED;
	if (!row->target.at)
		return ACTION_DELETE;
	return row->current.at ? ACTION_UPDATE : ACTION_INSERT;
}

size_t rewind_count(const struct rewind *rewind, enum rewind_state state)
{
	size_t n = 0;

	for (size_t i = 0; i < rewind->n_rows; i++)
		n += rewind->rows[i]->state == state;
	return n;
}

static size_t action_count(const struct rewind *rewind, size_t table, unsigned action)
{
	size_t n = 0;

	for (size_t i = 0; i < rewind->n_rows; i++)
		n += rewind->rows[i]->table == table && action_of(rewind->rows[i]) == action;
	return n;
}

/* ---- texts, in the command's call ---- */

static const char *table_print(const struct rewind *rewind, size_t table)
{
	const struct table_table_ref *ref = &rewind->tables[table].ref;

	return cell_arena_printf(cell_arena(command_call(rewind->command)), "%s/%s",
				 ref->store, ref->name)
		       ?: ref->name;
}

static const struct value *values_read(const struct rewind *rewind,
				       const struct schema *schema, struct cell_bytes row)
{
	struct cell_call *call = command_call(rewind->command);
	struct value *values = db_take(call, schema->n_columns, sizeof *values);

	(void)row_decode(schema, row.at, row.len, values, cell_arena(call),
			 &(struct cell_error){ 0 });
	return values;
}

static const char *key_print(const struct rewind *rewind, const struct rewind_row *row)
{
	const struct schema *schema = rewind->tables[row->table].schema;

	return row_key_print(schema, schema->keys, values_read(rewind, schema, row->key),
			     cell_arena(command_call(rewind->command)));
}

/* The columns that an update changes. Sealed and secret values are not shown. */
static const char *difference_print(const struct rewind *rewind, const struct rewind_row *row)
{
	const struct schema *schema = rewind->tables[row->table].schema;
	const struct value *now = values_read(rewind, schema, row->current);
	const struct value *then = values_read(rewind, schema, row->target);
	struct cell_arena *arena = cell_arena(command_call(rewind->command));
	struct strbuf text = strbuf_new(arena);

	for (size_t i = 0; i < schema->n_columns; i++) {
		const struct table_column *column = schema->columns[i].told;

		if (value_is_same(&now[i], &then[i]) || personal_is_hidden(schema->told, i))
			continue;
		strbuf_put(&text, "%s%s", text.len ? ", " : "", column->name);
		if (!column->secret && !column->encrypted &&
		    !personal_is_member(schema->told, column->name))
			strbuf_put(&text, " %s -> %s", value_print(&now[i], column, arena),
				   value_print(&then[i], column, arena));
	}
	return text.len ? text.text : "personal data";
}

static const char *detail_print(const struct rewind *rewind, const struct rewind_row *row)
{
	const unsigned action = action_of(row);

	if (action == ACTION_UPDATE)
		return difference_print(rewind, row);
	if (action == ACTION_REFUSED)
		return row->refusal;
	return "";
}

const char *rewind_print_made(const struct rewind *rewind)
{
	struct strbuf text = strbuf_new(cell_arena(command_call(rewind->command)));

	for (size_t i = 0; i < rewind->n_made; i++) {
		strbuf_put(&text, "%s%" PRIu64, i ? "," : "", rewind->made[i].first);
		if (rewind->made[i].last > rewind->made[i].first)
			strbuf_put(&text, "-%" PRIu64, rewind->made[i].last);
	}
	return text.len ? text.text : "";
}

/* ---- for people ---- */

static void rows_show(const struct rewind *rewind, const struct out *out)
{
	static const struct out_column columns[] = {
		{ .title = "TABLE" },
		{ .title = "ACTION" },
		{ "ROW", .may_shrink = true },
		{ "COMMIT", .is_right = true },
		{ "CHANGE", .may_shrink = true },
		{ 0 },
	};
	struct cell_call *call = command_call(rewind->command);
	size_t *n_shown = db_take(call, rewind->n_tables * ACTIONS, sizeof *n_shown);
	const struct cell_arena_mark mark = cell_mark(call);
	struct out_table *table = out_table_new(columns);

	for (size_t i = 0; i < rewind->n_rows; i++) {
		const struct rewind_row *row = rewind->rows[i];
		const unsigned action = action_of(row);

		if (!rewind->options->is_dry &&
		    (action == ACTION_SAME ||
		     n_shown[(size_t)row->table * ACTIONS + action]++ >= SAMPLE_MAX))
			continue;
		out_cell(table, OUT_PLAIN, "%s", table_print(rewind, row->table));
		out_cell(table, action < ACTION_REFUSED ? OUT_PLAIN : OUT_DIM, "%s",
			 actions[action].name);
		out_cell(table, OUT_PLAIN, "%s", key_print(rewind, row));
		out_cell(table, OUT_PLAIN, "%" PRIu64, row->commit);
		out_cell(table, OUT_PLAIN, "%s", detail_print(rewind, row));
		cell_rewind(call, mark);
	}
	out_table_print(table, out);
	out_table_free(table);
}

void rewind_show(const struct rewind *rewind, const struct out *out)
{
	rows_show(rewind, out);
	for (size_t i = 0; i < rewind->n_tables; i++) {
		const size_t n_inserts = action_count(rewind, i, ACTION_INSERT);
		const size_t n_updates = action_count(rewind, i, ACTION_UPDATE);
		const size_t n_deletes = action_count(rewind, i, ACTION_DELETE);

		if (i < rewind->n_named || n_inserts || n_updates || n_deletes)
			out_print(out, OUT_PLAIN,
				  "%s: %zu to insert, %zu to update, %zu to delete\n",
				  table_print(rewind, i), n_inserts, n_updates, n_deletes);
	}
	(void)fflush(out->file);
}

/* These are warnings, so -q does not hide them. */
void rewind_note_left(const struct rewind *rewind)
{
	const struct command *command = rewind->command;

	for (size_t i = 0; i < rewind->n_tables; i++) {
		for (unsigned action = ACTION_REFUSED; action < ACTIONS; action++) {
			const size_t n = action_count(rewind, i, action);

			if (n)
				out_print(&command->err, OUT_PLAIN,
					  "%s: %s: %zu row%s left: %s\n", command->name,
					  table_print(rewind, i), n, n == 1 ? "" : "s",
					  actions[action].reason);
		}
	}
	for (size_t i = 0; i < rewind->n_others; i++) {
		const char *name = strchr(rewind->others[i], '/') + 1;
		const char *what = "made other changes, which stay, in";

		if (strcmp(name, BUCKETS_TABLE) == 0)
			what = "stored or deleted files, which a rewind does not take back; see";
		else if (starts_with(name, "cell_"))
			what = "queued or took calls and messages, which a rewind does not take "
			       "back; see";
		out_print(&command->err, OUT_PLAIN, "%s: the same commits %s %s\n",
			  command->name, what, rewind->others[i]);
	}
}

/* ---- as JSON ---- */

static json_t *table_json(const struct rewind *rewind, size_t table)
{
	json_t *counts = json_pack("{ss}", "table", table_print(rewind, table));

	for (unsigned action = 0; action < ACTIONS; action++)
		(void)json_object_set_new(counts, actions[action].name,
					  json_integer((json_int_t)action_count(rewind, table,
										action)));
	return counts;
}

static json_t *rows_json(const struct rewind *rewind)
{
	struct cell_call *call = command_call(rewind->command);
	const struct cell_arena_mark mark = cell_mark(call);
	json_t *rows = json_array();

	for (size_t i = 0; i < rewind->n_rows; i++) {
		const struct rewind_row *row = rewind->rows[i];
		const unsigned action = action_of(row);

		if (!rewind->options->is_dry &&
		    (action < ACTION_REFUSED || action == ACTION_SAME))
			continue;
		(void)json_array_append_new(rows,
					    json_pack("{ss ss ss sI ss}", "table",
						      table_print(rewind, row->table),
						      "action", actions[action].name, "row",
						      key_print(rewind, row), "commit",
						      (json_int_t)row->commit, "change",
						      detail_print(rewind, row)));
		cell_rewind(call, mark);
	}
	return rows;
}

int rewind_print_json(const struct rewind *rewind)
{
	json_t *tables = json_array(), *others = json_array(), *rows = rows_json(rewind);

	for (size_t i = 0; i < rewind->n_tables; i++)
		(void)json_array_append_new(tables, table_json(rewind, i));
	for (size_t i = 0; i < rewind->n_others; i++)
		(void)json_array_append_new(others, json_string(rewind->others[i]));
	return command_json(rewind->command, json_pack("{so so so ss}", "tables", tables,
						       "other_tables", others, "rows", rows,
						       "commits", rewind_print_made(rewind)));
}
