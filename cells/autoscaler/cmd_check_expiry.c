/* Before a rollout or its undo: would an expiry come back, and delete rows that were kept? */
#include "cmd_tables.h"

#include <cell/internal/table/mode.h>
#include <cell/internal/table/unit.h>

#define ASK_MS 20000

struct check {
	struct command *command;
	const struct deploy_deployment *before; /* or NULL */
	const struct deploy_placement *placement;
};

/* ---- the tables of a version ---- */

static int version_tables(struct command *command, const struct version *version,
			  struct tables *tables)
{
	struct program program;

	return program_read(command, &version->bundle, &program)
		       ?: tables_parse(command, &program, tables, &command->error);
}

static int release_tables(struct command *command, const struct ops_declarations *all,
			  struct tables *tables)
{
	int err = 0;

	tables->at = command_alloc(command, all->n_items * sizeof *tables->at);
	for (size_t i = 0; !err && i < all->n_items; i++) {
		const struct ops_declaration *item = &all->items[i];

		if (!table_engine_of_cell(item->cell))
			continue;
		tables->at[tables->n].declared = (struct macro_declared){
			.ns = item->ns, .body = item->body, .n_body = item->n_body
		};
		err = schema_new(&tables->at[tables->n++].schema, item->body, item->n_body,
				 &command->error);
	}
	tables_set_names(tables, all);
	return err;
}

/* False if neither the release nor a node's files tell. */
static bool revision_tables(const struct check *check, const struct deploy_revision *revision,
			    struct tables *tables)
{
	struct command *command = check->command;
	const struct ops_declarations *all =
		declarations_of(command, check->before, revision);
	struct version version;
	int err;

	if (all)
		err = release_tables(command, all, tables);
	else
		err = version_fetch(command, revision, &version)
			      ?: version_tables(command, &version, tables);
	command->error = (struct cell_error){ .code = 0 };
	return !err;
}

/* How another version declares a table that expires. */
enum expiry {
	EXPIRY_UNKNOWN,
	EXPIRY_NO_COLUMN,
	EXPIRY_LACKING,
	EXPIRY_SAME,
	EXPIRY_SAME_TABLE, /* the whole declaration is the same */
};

static enum expiry expiry_in(const struct check *check,
			     const struct deploy_revision *revision,
			     const struct table *table)
{
	const struct schema *schema = table->schema;
	const uint32_t column = schema->columns[expiry_column(schema)].told->number;
	cell_cleanup(tables_deinit) struct tables tables = { 0 };

	if (!revision_tables(check, revision, &tables))
		return EXPIRY_UNKNOWN;
	for (size_t i = 0; i < tables.n; i++) {
		const struct table *other = &tables.at[i];

		if (!table_is_same(other, table) && !table_is_same(table, other))
			continue;
		if (other->schema->version == schema->version)
			return EXPIRY_SAME_TABLE;
		if (!expiry_is_new(other->schema, schema))
			return EXPIRY_SAME;
		if (schema_column_by_number(other->schema, column) >= 0)
			return EXPIRY_LACKING;
	}
	return EXPIRY_NO_COLUMN;
}

/* ---- whether one table's expiry returns ---- */

enum verdict { VERDICT_NO, VERDICT_UNKNOWN, VERDICT_RETURNS };

/* Whether this node's ENGINE has TABLE as the program will see it. */
static bool is_here(const struct check *check, const struct table *table,
		    const struct facts *engine)
{
	const struct deploy_placement *placement = check->placement;
	struct cell_call *call = command_call(check->command);
	struct core_node_status own;

	if (table_mode_of(table->schema->told) != TABLE_LOCAL)
		return true;
	if (placement->node[0])
		return core_status(call, &own) == 0 && strcmp(own.node, placement->node) == 0;
	return !table_is_local(table) &&
	       (!placement->n_labels || table_engine_runs(call, engine));
}

static enum verdict engine_judge(const struct check *check, const struct table *table)
{
	const struct facts *engine = table_engine_of_namespace(table->declared.ns);
	struct ops_table_history history;
	struct cell_call *call;
	int err;

	if (!engine || !is_here(check, table, engine))
		return VERDICT_UNKNOWN;
	call = cell_to(cell_within_ms(command_call(check->command), ASK_MS), engine->name, 0);
	err = table_history_read(call, table, &history);
	for (size_t i = 0; !err && i < history.n_declarations; i++) {
		cell_cleanup(schema_freep) struct schema *past = NULL;

		err = schema_new(&past, history.declarations[i].at,
				 history.declarations[i].len, cell_error_slot(call));
		if (!err && !expiry_is_new(past, table->schema))
			return i == 0 ? VERDICT_NO : VERDICT_RETURNS;
	}
	return err ? VERDICT_UNKNOWN : VERDICT_NO;
}

/* For a table that no engine here shows. LAST is of the version that ran last. */
static enum verdict deploys_judge(const struct check *check, const struct table *table,
				  enum expiry last)
{
	const struct deploy_deployment *before = check->before;
	bool has_gap = before->history[before->n_history - 1].revision->number > 1;

	if (last >= EXPIRY_SAME)
		return VERDICT_NO;
	if (last == EXPIRY_UNKNOWN)
		return VERDICT_UNKNOWN;
	for (size_t i = 0; i < before->n_history; i++) {
		const enum expiry expiry =
			expiry_in(check, before->history[i].revision, table);

		if (expiry >= EXPIRY_SAME)
			return VERDICT_RETURNS;
		has_gap |= expiry == EXPIRY_UNKNOWN;
	}
	return has_gap && last == EXPIRY_LACKING ? VERDICT_UNKNOWN : VERDICT_NO;
}

/* During a rollout, the new version may have migrated the table already. */
static const struct deploy_revision *revision_last(const struct deploy_deployment *before)
{
	size_t i = 0;

	if (!before->ended)
		return revision_wanted(before);
	while (i + 1 < before->n_history &&
	       before->history[i].outcome == DEPLOY_OUTCOME_ROLLED_BACK)
		i++;
	return before->history[i].revision;
}

static enum verdict judge(const struct check *check, const struct table *table)
{
	const bool has_run = check->before && check->before->n_history;
	enum expiry last = EXPIRY_UNKNOWN;
	enum verdict verdict;

	if (has_run)
		last = expiry_in(check, revision_last(check->before), table);
	if (last == EXPIRY_SAME_TABLE && !check->before->ended)
		return VERDICT_NO;
	verdict = engine_judge(check, table);
	if (verdict != VERDICT_UNKNOWN)
		return verdict;
	if (has_run)
		return deploys_judge(check, table, last);
	if (!holders_may_exist(check->command, table, check->placement->node))
		return VERDICT_NO;
	if (check->placement->node[0] && table_is_local(table) &&
	    !table->schema->told->shared)
		return VERDICT_UNKNOWN;
	warn_always(
		check->command,
		"this node cannot see the table %s; if it exists, it loses all rows whose time has passed",
		table->schema->told->name);
	return VERDICT_NO;
}

static int tables_check(const struct check *check, const struct options *o,
			const struct tables *next)
{
	bool deletes = false;

	for (size_t i = 0; i < next->n; i++) {
		const struct schema *schema = next->at[i].schema;
		const enum verdict verdict =
			schema->expires ? judge(check, &next->at[i]) : VERDICT_NO;

		if (verdict == VERDICT_NO)
			continue;
		warn_always(
			check->command,
			"this version %s back the expiry of %s/%s, which deletes all rows whose time has passed",
			verdict == VERDICT_RETURNS ? "brings" : "may bring",
			schema->told->store, schema->told->name);
		deletes = true;
	}
	if (!deletes || o->force || options_accept(o, "expiry"))
		return 0;
	return command_fail(check->command, CELL_FAILED_PRECONDITION,
			    "nothing was changed; to let those rows go, add --accept expiry");
}

int check_expiry(struct command *command, const struct options *o,
		 const struct deploy_deployment *before, const struct version *version,
		 const struct deploy_order *order)
{
	const struct check check = { .command = command,
				     .before = before,
				     .placement = order->placement };
	cell_cleanup(tables_deinit) struct tables next = { 0 };

	/* An engine will refuse what cannot be read. */
	if (version_tables(command, version, &next) < 0) {
		command->error = (struct cell_error){ .code = 0 };
		return 0;
	}
	tables_set_names(&next,
			 declarations_in(command, order->release, version->bundle.hash));
	return tables_check(&check, o, &next);
}

int check_abort(struct command *command, const struct options *o,
		const struct deploy_deployment *wanted)
{
	const struct check check = { .command = command,
				     .before = wanted,
				     .placement = wanted->placement };
	const struct deploy_revision *stable = deployment_revision(wanted, wanted->stable);
	cell_cleanup(tables_deinit) struct tables next = { 0 };

	/* Only rules that the release lists come back. */
	if (!stable || !revision_tables(&check, stable, &next))
		return 0;
	return tables_check(&check, o, &next);
}
