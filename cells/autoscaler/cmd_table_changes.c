/* The changes that a deploy would make to existing tables, or that a failed one has left. */
#include "cmd_statements.h"
#include "cmd_tables.h"

#include <cell/internal/encode.h>
#include <cell/internal/table/interim.h>
#include <cell/internal/table/migrate.h>
#include <cell/internal/table/mode.h>
#include <cell/internal/table/nested.h>
#include <cell/internal/table/personal.h>
#include <cell/internal/table/rename.h>
#include <cell/internal/table/row.h>
#include <cell/internal/table/rules.h>
#include <cell/internal/table/visible.h>
#include <cell/internal/text.h>

#define ASK_MS 60000

/* A table as a database has it now. */
struct live {
	struct command *command;
	const char *database; /* "CELL" or "CELL@NODE" */
	struct schema
		*schema; /* NULL: there is no such table, or the database does not say */
	bool has_had;    /* the new version's declaration */
	struct lineage lineage; /* after a revert, only it knows of a rename */
};

static void live_deinit(struct live *live)
{
	schema_free(live->schema);
}

static struct cell_call *live_call(const struct live *live)
{
	return cell_to(cell_within_ms(command_call(live->command), ASK_MS), live->database,
		       0);
}

static int lineage_read(struct live *live, const struct ops_table_history *history)
{
	struct cell_call *call = command_call(live->command);
	struct table_table *versions =
		command_alloc(live->command, history->n_declarations * sizeof *versions);

	for (size_t i = 0; i < history->n_declarations; i++) {
		const int err = message_decode(cell_arena(call), &table_table_type,
					       history->declarations[i], &versions[i],
					       cell_error_slot(call));

		if (err)
			return err;
	}
	live->lineage =
		(struct lineage){ .versions = versions, .n = history->n_declarations };
	return 0;
}

/* Find the table that NEXT declares. */
static int live_read(struct live *live, const struct table *next)
{
	struct cell_call *call = live_call(live);
	struct ops_table_history history;
	int err = table_history_read(call, next, &history);

	if (err || !history.n_declarations)
		return err;
	err = lineage_read(live, &history);
	if (err)
		return err;
	for (size_t i = 0; i < history.n_declarations; i++)
		live->has_had |= history.declarations[i].len == next->declared.n_body &&
				 memcmp(history.declarations[i].at, next->declared.body,
					next->declared.n_body) == 0;
	return schema_new(&live->schema, history.declarations->at, history.declarations->len,
			  cell_error_slot(call));
}

static int live_count(const struct live *live, const char *where, uint64_t *ret_n)
{
	const struct table_table_ref ref = { .store = live->schema->told->store,
					     .name = live->schema->told->name };
	const struct table_scan_request scan = { .table = &ref, .where = where };
	struct table_counted counted;
	int err = table_check_visible(live_call(live), &ref)
			  ?: table_tables_count(live_call(live), &scan, &counted);

	if (!err)
		*ret_n = counted.n;
	return err;
}

static const char *rows_text(struct command *command, uint64_t n)
{
	return command_text(command, "%" PRIu64 " row%s", n, n == 1 ? "" : "s");
}

/* ---- back to a version with narrower numbers, fewer enumerators, or no NULL ---- */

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
			   rows_text(command, search.n), table->name, column->name, cause,
			   search.hint);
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

/* ---- back to a version with a dropped column ---- */

static bool lacks_column(const struct live *live, const struct schema *wanted, size_t i)
{
	return !personal_is_hidden(wanted->told, i) &&
	       schema_column_by_number(live->schema, wanted->columns[i].told->number) < 0;
}

void table_advise_dropped(struct command *command, const char *database,
			  const struct table *table, struct strbuf *harms)
{
	cell_cleanup(live_deinit) struct live live = { .command = command,
						       .database = database };
	const char *ns = table->declared.ns, *table_name = table->schema->told->name;
	const size_t len = harms->len;
	struct migration m;

	if (live_read(&live, table) < 0 || !live.has_had ||
	    table_is_custom(live.schema->told) != table_is_custom(table->schema->told))
		return;
	for (size_t i = 0; i < table->schema->n_columns; i++) {
		const char *name = table->schema->columns[i].told->name;

		if (lacks_column(&live, table->schema, i))
			strbuf_put(
				harms,
				"  '%s' is gone with its values: remove it from the source, "
				"and write [[%s::dropped(\"%s\")]] at the table %s\n",
				name, ns, name, table_name);
	}
	if (harms->len == len || migration_plan(&m, live.schema, table->schema, &live.lineage,
						cell_arena(command_call(command))))
		return;
	/* That edit makes a new declaration, which must name the later columns. */
	for (const struct migration_step *it = m.steps; it < m.steps + m.n_steps; it++) {
		const char *name;

		if (it->kind != MIGRATION_DROP_COLUMN || it->count != MIGRATION_COUNT_HELD ||
		    personal_is_hidden(m.before->told, (size_t)it->before))
			continue;
		name = m.before->columns[it->before].told->name;
		strbuf_put(
			harms,
			"  also declare '%s' again, or write [[%s::dropped(\"%s\")]] there, "
			"which deletes its values\n",
			name, ns, name);
	}
}

/* ---- the plan ---- */

struct listing {
	struct command *command;
	const struct planned *cell;
	const struct deploy_deployment *holder; /* it has the table now */
	struct program stable, next;
	struct planned_changes changes;
	/* It is called for each table that changes. OLD is NULL if no stable version has it.
	 */
	int (*visit)(struct listing *listing, const struct table *old,
		     const struct table *next);
	bool visits_unchanged; /* also the tables that both versions declare alike */
};

/* The rows that have a value of COLUMN; with NULL, all. "" if the database does not say. */
static const char *rows_count(const struct live *live, const struct table_column *column)
{
	const char *where = "";
	uint64_t n;

	/* A filter cannot see into an encrypted column. */
	if (column && column->nullable && !column->encrypted &&
	    !personal_is_member(live->schema->told, column->name))
		where = command_text(live->command, "!is_null(%s)", column->name);
	return live_count(live, where, &n) == 0 ? rows_text(live->command, n) : "";
}

/* STEP adds the envelopes of a personal member. */
static void sealing_describe(const struct listing *listing, const struct live *live,
			     const struct migration *m, const struct migration_step *step,
			     struct planned_change *change)
{
	const struct table_column *member =
		m->after->columns[personal_member_of(m->after->told, (size_t)step->after)]
			.told;
	const int was = schema_column_by_number(m->before, member->number);

	change->text = command_text(listing->command, "sealed column %s of table %s",
				    member->name, change->table);
	change->is_final = was >= 0 || !listing->stable.may_open_sealed;
	if (was >= 0)
		change->rows = rows_count(live, m->before->columns[was].told);
}

static bool is_hidden(const struct migration *m, const struct migration_step *step)
{
	const struct schema *before = m->before, *after = m->after;

	switch (step->kind) {
	case MIGRATION_DROP_COLUMN:
		return personal_is_hidden(before->told, (size_t)step->before);
	case MIGRATION_ADD_COLUMN:
	case MIGRATION_RENAME_COLUMN:
		return personal_is_hidden(after->told, (size_t)step->after);
	case MIGRATION_ADD_INDEX:
		return after->keys[step->after].columns[0] ==
		       personal_stamp_column(after->told);
	case MIGRATION_DROP_INDEX:
		return before->keys[step->before].columns[0] ==
		       personal_stamp_column(before->told);
	default: return false;
	}
}

static bool seals(const struct migration *m, const struct migration_step *step)
{
	return step->kind == MIGRATION_ADD_COLUMN && is_hidden(m, step) &&
	       len_before(m->after->columns[step->after].told->name, PERSONAL_SEALED);
}

/* An undo neither renames nor removes a column, so such a statement fails for good. */
static bool breaks_stable_sql(const struct listing *listing, const struct live *live,
			      const struct migration *m, const struct migration_step *step)
{
	struct statement_filter filter = { .table = m->before->told->name };

	if (!starts_with(live->database, SQL_ENGINE))
		return false;
	if (step->kind == MIGRATION_RENAME_COLUMN)
		filter.column = m->before->columns[step->before].told->name;
	else if (step->kind == MIGRATION_ADD_COLUMN)
		filter.need = STATEMENT_NEEDS_STAR;
	else
		return false;
	return statements_match(listing->command, listing->stable.statements, filter) != NULL;
}

static int steps_list(struct listing *listing, const struct live *live,
		      const struct schema *target)
{
	struct cell_call *call = command_call(listing->command);
	const char *all_rows = NULL;
	struct migration m;
	int err = migration_plan(&m, live->schema, target, &live->lineage, cell_arena(call));

	for (size_t i = 0; !err && i < m.n_steps; i++) {
		const struct migration_step *step = &m.steps[i];
		struct planned_change change = {
			.table = command_text(listing->command, "%s", target->told->name),
			.text = migration_print(&m, step, cell_arena(call)),
		};

		if (seals(&m, step)) {
			sealing_describe(listing, live, &m, step, &change);
		} else if (is_hidden(&m, step)) {
			continue;
		} else if (step->kind == MIGRATION_DROP_COLUMN) {
			change.rows = rows_count(live, m.before->columns[step->before].told);
			change.is_final = true;
		}
		/* Only an empty table gets its old key again. */
		change.is_final |= step->kind == MIGRATION_CHANGE_KEY;
		change.is_final |= breaks_stable_sql(listing, live, &m, step);
		if (!change.rows && !all_rows)
			all_rows = rows_count(live, NULL);
		if (!change.rows)
			change.rows = all_rows;
		err = cell_append(call, listing->changes.n, listing->changes.at, change);
	}
	return err;
}

/* Of a cell with several nodes and a database on each, this is the first one. */
static const char *database_of(const struct listing *listing, const struct table *table)
{
	const struct deploy_deployment *wanted = listing->holder;
	const struct deploy_revision *stable = deployment_revision(wanted, wanted->stable);
	const char *engine = table_engine_of_namespace(table->declared.ns)->name;
	const char *node = wanted->placement->node, *own = listing->next.node.node;

	if (!*node && stable->n_shares && !deployment_find_share(stable, own))
		node = stable->shares[0].node;
	if (!*node || strcmp(node, own) == 0 ||
	    table_mode_of(table->schema->told) != TABLE_LOCAL)
		return engine;
	return command_text(listing->command, "%s@%s", engine, node);
}

/*
 * Only a node's owner may read its tables. Then the earlier deploys must tell.
 * LIVE gets no schema if the table is new.
 */
static int live_find(struct live *live, const struct listing *listing,
		     const struct table *old, const struct table *next)
{
	if ((live_read(live, next) == 0 && live->schema) || !old)
		return 0;
	live->has_had =
		deployment_has_passed(listing->holder, listing->cell->version->bundle.hash);
	return schema_new(&live->schema, old->declared.body, old->declared.n_body,
			  &listing->command->error);
}

static int table_list(struct listing *listing, const struct table *old,
		      const struct table *next)
{
	struct command *command = listing->command;
	struct cell_arena *arena = cell_arena(command_call(command));
	cell_cleanup(live_deinit) struct live live = { .command = command,
						       .database =
							       database_of(listing, next) };
	struct rules_pair pair = { .wanted = next->schema };
	const struct rules_scope scope = { .tables = &pair,
					   .n_tables = 1,
					   .drops_indexes = !next->schema->told->shared };
	struct derived restored;
	int err = live_find(&live, listing, old, next);

	if (err || !live.schema)
		return err;
	if (!live.has_had || interim_is_for(live.schema, next->schema))
		return steps_list(listing, &live, next->schema);
	pair.now = live.schema;
	err = rules_restore(&restored, pair, &scope, arena, &command->error);
	if (!err && restored.schema)
		err = steps_list(listing, &live, restored.schema);
	schema_free(restored.schema);
	return err;
}

/* Visit those of NEXT that the stable version of HOLDER has, and mark them as reported. */
static int holder_list(struct listing *listing, const struct deploy_deployment *holder,
		       struct tables *next)
{
	const struct deploy_revision *stable = deployment_revision(holder, holder->stable);
	cell_cleanup(tables_deinit) struct tables old = { 0 };
	struct command *command = listing->command;
	struct version version;
	int err;

	if (!stable || holder->ended)
		return 0;
	listing->holder = holder;
	err = version_fetch(command, stable, &version);
	if (!err)
		err = program_read(command, &version.bundle, &listing->stable);
	if (!err)
		err = tables_parse(command, &listing->stable, &old, &command->error);
	for (struct table *is = next->at; !err && is < next->at + next->n; is++)
		for (const struct table *was = old.at; was < old.at + old.n; was++) {
			if (is->is_reported || !table_is_same(was, is))
				continue;
			is->is_reported = true;
			if (listing->visits_unchanged ||
			    was->schema->version != is->schema->version)
				err = listing->visit(listing, was, is);
		}
	return err;
}

/* The same for the other cells that have had TABLE. */
static int former_holders_list(struct listing *listing, const struct table *table,
			       struct tables *next)
{
	int err = 0;

	for (size_t i = 0; !err && !table->is_reported && i < table->renamed->n_cells; i++) {
		struct autoscaler_status status;

		err = status_get(listing->command, table->renamed->cells[i], &status);
		if (!err)
			err = holder_list(listing, status.deployment, next);
		else if (err == CELL_NOT_FOUND)
			err = 0;
	}
	return err;
}

static int tables_list(struct listing *listing)
{
	const struct deploy_deployment *wanted = listing->cell->wanted;
	cell_cleanup(tables_deinit) struct tables next = { 0 };
	struct command *command = listing->command;
	int err = program_read(command, &listing->cell->version->bundle, &listing->next);

	if (!err)
		err = tables_parse(command, &listing->next, &next, &command->error);
	if (err || !next.n)
		return err;
	tables_set_names(&next, declarations_in(command, listing->cell->order->release,
						listing->cell->version->bundle.hash));
	for (struct table *it = next.at; it < next.at + next.n; it++)
		it->is_reported = !table_engine_of_namespace(it->declared.ns);
	if (wanted)
		err = holder_list(listing, wanted, &next);
	for (const struct table *it = next.at; !err && it < next.at + next.n; it++)
		if (it->renamed)
			err = former_holders_list(listing, it, &next);
	if (!wanted || !deployment_revision(wanted, wanted->stable))
		return err;
	listing->holder = wanted;
	for (const struct table *it = next.at; !err && it < next.at + next.n; it++)
		if (!it->is_reported)
			err = listing->visit(listing, NULL, it);
	return err;
}

struct planned_changes table_changes_list(struct command *command, const struct planned *cell)
{
	struct listing listing = { .command = command, .cell = cell, .visit = table_list };

	if (tables_list(&listing) < 0) {
		command_note(command,
			     "warning: the plan lacks changes to the tables of %s: %s",
			     cell->version->bundle.cell,
			     command->error.code ? command->error.text
						 : cell_error(command_call(command))->text);
		command->error = (struct cell_error){ .code = 0 };
	}
	return listing.changes;
}

/* ---- for other checks ---- */

struct visitor {
	struct listing listing;
	const char *ns;
	void (*visit)(const struct changed_table *change, void *userdata);
	void *userdata;
};

static int table_visit(struct listing *listing, const struct table *old,
		       const struct table *next)
{
	const struct visitor *visitor = cell_container_of(listing, struct visitor, listing);
	cell_cleanup(live_deinit) struct live live = { .command = listing->command };
	struct changed_table change = { .next = next->schema };
	int err;

	if (strcmp(next->declared.ns, visitor->ns) != 0)
		return 0;
	live.database = database_of(listing, next);
	err = live_find(&live, listing, old, next);
	if (err || !live.schema)
		return err;
	change.database = live.database;
	change.now = live.schema;
	change.keeps_columns = live.has_had && !interim_is_for(live.schema, next->schema);
	visitor->visit(&change, visitor->userdata);
	return 0;
}

int table_changes_each(struct command *command, const struct planned *cell, const char *ns,
		       void (*visit)(const struct changed_table *change, void *userdata),
		       void *userdata)
{
	struct visitor visitor = {
		.listing = { .command = command,
			     .cell = cell,
			     .visit = table_visit,
			     .visits_unchanged = true },
		.ns = ns,
		.visit = visit,
		.userdata = userdata,
	};

	return tables_list(&visitor.listing);
}

/* ---- tables that come from another cell ---- */

static int table_list_harm(struct listing *listing, const struct table *old,
			   const struct table *next)
{
	struct command *command = listing->command;
	cell_cleanup(live_deinit) struct live live = { .command = command,
						       .database =
							       database_of(listing, next) };
	struct planned_change change = { 0 };
	struct cell_error harm;

	/* check_tables() judges the cell's own. An earlier declaration changes no column. */
	if (listing->holder == listing->cell->wanted ||
	    migration_harms(old->schema, next->schema, &harm) == 0 ||
	    (live_read(&live, next) == 0 && live.has_had))
		return 0;
	change.text = command_text(command, "%s would not survive the migration: it was %s",
				   listing->holder->cell, harm.text);
	return cell_append(command_call(command), listing->changes.n, listing->changes.at,
			   change);
}

int check_moved_tables(struct command *command, const struct options *o,
		       const struct planned *cell)
{
	struct listing listing = { .command = command,
				   .cell = cell,
				   .visit = table_list_harm };
	const struct ops_declarations *next =
		declarations_in(command, cell->order->release, cell->version->bundle.hash);
	int err;

	if (!next || !next->n_renamed || o->force || options_accept(o, "old-version"))
		return 0;
	err = tables_list(&listing);
	if (err) {
		warn_always(command,
			    "the tables that come from other cells were not compared");
		command->error = (struct cell_error){ .code = 0 };
	}
	if (!listing.changes.n)
		return 0;
	return command_fail(
		command, CELL_FAILED_PRECONDITION,
		"%s; so nothing was changed. Move the table in one deploy, and change "
		"it in another; or add --accept old-version",
		listing.changes.at->text);
}

/* ---- after a failure ---- */

/* A rollback brings rules back, but no columns. */
static bool step_stays(const struct migration *m, const struct migration_step *step)
{
	switch (step->kind) {
	case MIGRATION_ADD_COLUMN: return !is_hidden(m, step) || seals(m, step);
	case MIGRATION_DROP_COLUMN:
	case MIGRATION_RENAME_COLUMN: return !is_hidden(m, step);
	case MIGRATION_RETYPE_COLUMN: return true;
	default: return false;
	}
}

/* A migration goes on when its program has ended. The answer to a check comes after it. */
static int migration_await(const struct live *live, const struct table *old)
{
	const struct macro_provision_request request = { .declared = &old->declared,
							 .n_declared = 1,
							 .only_check = true };

	return macro_provider_provision(live_call(live), &request,
					&(struct macro_provisioned){ 0 });
}

static int table_list_kept(struct listing *listing, const struct table *old,
			   const struct table *next)
{
	struct command *command = listing->command;
	struct cell_call *call = command_call(command);
	cell_cleanup(live_deinit) struct live live = { .command = command,
						       .database =
							       database_of(listing, next) };
	struct migration m;
	bool is_known;
	int err;

	if (!old)
		return 0;
	is_known = migration_await(&live, old) == 0 && live_read(&live, next) == 0;
	if (is_known && !live.has_had)
		return 0;
	err = migration_plan(&m, old->schema, is_known ? live.schema : next->schema,
			     &live.lineage, cell_arena(call));
	for (size_t i = 0; !err && i < m.n_steps; i++) {
		const struct planned_change change = {
			.text = command_text(command, "this %s: %s",
					     is_known ? "stays" : "may stay",
					     migration_print(&m, &m.steps[i],
							     cell_arena(call))),
		};

		if (step_stays(&m, &m.steps[i]))
			err = cell_append(call, listing->changes.n, listing->changes.at,
					  change);
	}
	return err;
}

void table_changes_report_kept(struct command *command, const struct planned *cell)
{
	struct listing listing = { .command = command,
				   .cell = cell,
				   .visit = table_list_kept };
	int err = 0;

	if (cell->order->release)
		err = tables_list(&listing);
	command->error = (struct cell_error){ .code = 0 };
	for (size_t i = 0; i < listing.changes.n; i++)
		warn_always(command, "%s", listing.changes.at[i].text);
	if (err)
		warn_always(command, "the tables of %s may keep new columns",
			    cell->version->bundle.cell);
}
