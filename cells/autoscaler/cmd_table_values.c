/* Back to a version with narrower numbers, fewer enumerators, or no NULL. */
#include "cmd_table_live.h"

#include <cell/internal/table/nested.h>
#include <cell/internal/table/personal.h>
#include <cell/internal/table/row.h>
#include <cell/internal/table/visible.h>

/* Looks for one kind of value that an older version cannot read. */
struct search {
	size_t column;                         /* of the live table */
	const struct table_column *old;        /* as that version has it */
	const struct table_enum_value *wanted; /* NULL: a number that needs 64 bits */
	bool wants_null;                       /* in place of either */
	char choice[SCHEMA_NAME_MAX + 1]; /* of a nested column: what its first row has */
	uint64_t n;
	char hint[256]; /* how to find those rows */
};

static bool search_matches(const struct search *search, struct value value)
{
	struct value item;

	if (value.kind == VALUE_LIST) {
		while (value_next(&value, TABLE_COLUMN_TYPE_ENUM, &item))
			if (item.integer == search->wanted->number)
				return true;
		return false;
	}
	if (value.kind == VALUE_NULL || search->wants_null)
		return value.kind == VALUE_NULL && search->wants_null;
	if (search->wanted)
		return value.integer == search->wanted->number;
	if (value.kind == VALUE_UINT)
		return value.natural > UINT32_MAX;
	return value.integer > INT32_MAX || value.integer < INT32_MIN;
}

/* Whether the nested VALUE has an alternative or an enumerator that the older version lacks.
 */
static bool choice_matches(const struct live *live, struct search *search,
			   const struct value *value)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena scratch = { 0 };
	const char *choice = nested_lost_choice(live->schema->columns[search->column].told,
						search->old, value, &scratch);

	if (choice && !search->n)
		(void)snprintf(search->choice, sizeof search->choice, "%s", choice);
	return choice != NULL;
}

static bool wants_choice(const struct search *search)
{
	return column_is_nested(search->old) && !search->wants_null;
}

static int search_row(const struct live *live, struct search *search, struct cell_bytes row)
{
	struct cell_call *call = command_call(live->command);
	struct value values[SCHEMA_COLUMNS_MAX];
	int err = row_decode(live->schema, row.at, row.len, values, cell_arena(call),
			     cell_error_slot(call));
	bool matches;

	if (err)
		return err;
	if (wants_choice(search))
		matches = choice_matches(live, search, &values[search->column]);
	else
		matches = search_matches(search, values[search->column]);
	if (!matches || search->n++)
		return 0;
	(void)snprintf(search->hint, sizeof search->hint, "the first has %s",
		       row_key_print(live->schema, live->schema->keys, values,
				     cell_arena(call)));
	return 0;
}

/* No filter looks into a list, a nested column or an encrypted one. */
static int search_scan(const struct live *live, struct search *search)
{
	const struct table_table_ref ref = { .store = live->schema->told->store,
					     .name = live->schema->told->name };
	const struct table_scan_request scan = { .table = &ref, .where = "" };
	struct table_tables_scan_cursor cursor;
	const struct table_rows *items;
	int err = table_check_visible(live_call(live), &ref), end;

	if (err)
		return err;
	cursor = table_tables_scan(live_call(live), &scan);
	while (!err && (items = table_tables_scan_next(&cursor)))
		for (size_t i = 0; !err && i < items->n_rows; i++)
			err = search_row(live, search, items->rows[i]);
	end = table_tables_scan_end(&cursor);
	return err ?: end;
}

static int search_count(const struct live *live, struct search *search)
{
	const char *name = live->schema->columns[search->column].told->name, *where;
	struct command *command = live->command;

	if (search->wants_null)
		where = command_text(command, "is_null(%s)", name);
	else if (search->wanted)
		where = command_text(command, "%s == %s", name, search->wanted->name);
	else if (search->old->type == TABLE_COLUMN_TYPE_INT32)
		where = command_text(command, "%s > %d || %s < %d", name, INT32_MAX, name,
				     INT32_MIN);
	else
		where = command_text(command, "%s > %" PRIu32, name, UINT32_MAX);
	(void)snprintf(search->hint, sizeof search->hint, "the filter %s finds them", where);
	return live_count(live, where, &search->n);
}

/* Add to HARMS if SEARCH finds rows. Returns false if it cannot look. */
static bool search_run(const struct live *live, struct search search, struct strbuf *harms)
{
	const struct table_table *table = live->schema->told;
	const struct table_column *column = live->schema->columns[search.column].told;
	struct command *command = live->command;
	const char *cause = "needs 64 bits";
	int err;

	if (personal_is_member(table, column->name))
		return false;
	if (column->repeated || column->encrypted || wants_choice(&search))
		err = search_scan(live, &search);
	else
		err = search_count(live, &search);
	if (err) {
		command_note(command, "warning: the values of %s.%s were not checked: %s",
			     table->name, column->name,
			     cell_error(command_call(command))->text);
		return false;
	}
	if (search.wants_null)
		cause = "is NULL";
	if (search.wanted)
		cause = command_text(command, "%s %s", column->repeated ? "has" : "is",
				     search.wanted->name);
	if (wants_choice(&search))
		cause = command_text(command, "has %s", search.choice);
	if (search.n)
		strbuf_put(harms,
			   "this version cannot read %s of %s, since '%s' %s there\n"
			   "  change or delete them first; %s\n",
			   live_rows_text(command, search.n), table->name, column->name,
			   cause, search.hint);
	return true;
}

static bool has_value(const struct table_column *column, int32_t number)
{
	for (size_t i = 0; i < column->n_values; i++)
		if (column->values[i].number == number)
			return true;
	return false;
}

const char *table_lost_value(struct command *command, const struct schema *old,
			     const struct schema *next)
{
	for (size_t i = 0; i < old->n_columns; i++) {
		const struct table_column *column = old->columns[i].told;
		const int at = schema_column_by_number(next, column->number);
		const char *choice;

		if (at < 0)
			continue;
		choice = nested_lost_choice(column, next->columns[at].told, NULL,
					    cell_arena(command_call(command)));
		if (choice)
			return command_text(command, "%s of %s.%s", choice, old->told->name,
					    column->name);
		if (migration_widens(next->columns[at].told, column))
			return command_text(command, "the 64 bits of %s.%s", old->told->name,
					    column->name);
		if (column->type != TABLE_COLUMN_TYPE_ENUM)
			continue;
		for (size_t k = 0; k < column->n_values; k++)
			if (!has_value(next->columns[at].told, column->values[k].number))
				return command_text(command, "%s of %s.%s",
						    column->values[k].name, old->told->name,
						    column->name);
	}
	return NULL;
}

static bool loses_null(const struct table_column *now, const struct table_column *wanted)
{
	return now->nullable && !wanted->nullable && !wanted->repeated && !*wanted->computed;
}

bool table_loses_null(const struct schema *old, const struct schema *next)
{
	for (size_t i = 0; i < old->n_columns; i++) {
		const int at = schema_column_by_number(next, old->columns[i].told->number);

		if (at >= 0 && loses_null(old->columns[i].told, next->columns[at].told))
			return true;
	}
	return false;
}

/* Returns as search_run(). */
static bool column_check(const struct live *live, struct search search, struct strbuf *harms)
{
	const struct table_column *now = live->schema->columns[search.column].told;
	const struct search nulls = { .column = search.column,
				      .old = search.old,
				      .wants_null = true };

	/* If it cannot look, the rule fails health after the rollout. */
	if (loses_null(now, search.old))
		(void)search_run(live, nulls, harms);
	if (migration_widens(search.old, now) ||
	    nested_lost_choice(now, search.old, NULL,
			       cell_arena(command_call(live->command))))
		return search_run(live, search, harms);
	for (size_t i = 0; search.old->type == TABLE_COLUMN_TYPE_ENUM && i < now->n_values;
	     i++) {
		search.wanted = &now->values[i];
		if (!has_value(search.old, search.wanted->number) &&
		    !search_run(live, search, harms))
			return false;
	}
	return true;
}

bool table_check_values(struct command *command, const char *database,
			const struct table *table, struct strbuf *harms)
{
	cell_cleanup(live_deinit) struct live live = { .command = command,
						       .database = database };
	bool is_checked = true;

	if (live_read(&live, table) < 0)
		return false;
	/* A new declaration narrows the column, so the engine has judged it. */
	if (!live.has_had)
		return true;
	for (size_t i = 0; i < table->schema->n_columns; i++) {
		const struct table_column *old = table->schema->columns[i].told;
		const int at = schema_column_by_number(live.schema, old->number);

		if (at >= 0)
			is_checked &= column_check(&live,
						   (struct search){ .column = (size_t)at,
								    .old = old },
						   harms);
	}
	return is_checked;
}
