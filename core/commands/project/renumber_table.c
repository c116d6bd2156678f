/* A build follows this node's table, so that must not keep a column under a wrong number. */
#include "renumber.h"

#include "../../compiler/cellc/expand/deployed.h"
#include "../../compiler/cellc/util/writer.h"
#include "celldb.cell.h"
#include "database.cell.h"
#include "macro.cell.h"

#include <cell/cell.h>
#include <cell/internal/encode.h>
#include <cell/internal/table/engine.h>
#include <sodium.h>

#define ASK_MS 60000

/* For a state that loses all its columns. It has no values, so the next build drops it. */
static const struct table_column placeholder = { .name = "cell_placeholder",
						 .number = 10000,
						 .type = TABLE_COLUMN_TYPE_BOOL,
						 .nullable = true };

static int table_describe(struct cell_call *call, const struct facts *engine,
			  const struct renumbering *wanted, struct table_table *ret_table)
{
	const struct celldb_table_name name = { .store = wanted->store,
						.name = wanted->table };
	const struct table_table_ref ref = { .store = wanted->store, .name = wanted->table };
	struct celldb_table_description found;
	int r;

	if (engine != table_engine_default())
		return database_describe(call, &ref, ret_table);
	r = celldb_admin_describe_table(call, &name, &found);
	if (r == 0)
		*ret_table = *found.table;
	return r;
}

static bool is_wrong(const struct renumbering *wanted, const struct table_column *column)
{
	for (size_t i = 0; i < wanted->n_entries; i++) {
		const struct renumbered *entry = &wanted->entries[i];
		const bool has_name = strcmp(entry->name, column->name) == 0;

		if (entry->number == column->number && !has_name)
			return true;
		if (entry->number != column->number && has_name && entry->is_last)
			return true;
	}
	return false;
}

static bool index_has(const struct table_index *index, uint32_t number)
{
	for (size_t i = 0; i < index->n_columns; i++)
		if (index->columns[i] == number)
			return true;
	return false;
}

/* Take COLUMN out of TABLE, with the indexes and rules that may use it. */
static void column_remove(struct table_table *table, const struct table_column *column,
			  struct cell_arena *arena)
{
	const struct table_table old = *table;
	struct table_column *columns = NULL;
	struct table_index *indexes = NULL;
	struct table_check *checks = NULL;
	struct table_reference *references = NULL;
	const char **dropped = NULL;

	table->n_columns = table->n_indexes = table->n_checks = 0;
	table->n_references = table->n_dropped = 0;
	for (size_t i = 0; i < old.n_columns; i++)
		if (old.columns[i].number != column->number)
			*must_add(arena, columns, table->n_columns) = old.columns[i];
	for (size_t i = 0; i < old.n_indexes; i++)
		if (!index_has(&old.indexes[i], column->number))
			*must_add(arena, indexes, table->n_indexes) = old.indexes[i];
	for (size_t i = 0; i < old.n_checks; i++)
		if (!strstr(old.checks[i].text, column->name) &&
		    strcmp(old.checks[i].column, column->name) != 0)
			*must_add(arena, checks, table->n_checks) = old.checks[i];
	for (size_t i = 0; i < old.n_references; i++)
		if (old.references[i].column != column->number)
			*must_add(arena, references, table->n_references) = old.references[i];
	/* The last entries have other meanings. */
	*must_add(arena, dropped, table->n_dropped) = column->name;
	for (size_t i = 0; i < old.n_dropped; i++)
		*must_add(arena, dropped, table->n_dropped) = old.dropped[i];
	table->columns = columns;
	table->indexes = indexes;
	table->checks = checks;
	table->references = references;
	table->dropped = dropped;
}

/* The text of a failure is in CALL. */
static int table_declare(struct cell_call *call, const char *ns, const char *program,
			 const struct table_table *table, struct cell_arena *arena)
{
	const struct cell_bytes body = message_encode(arena, &table_table_type, table);
	uint8_t digest[crypto_generichash_BYTES];
	const struct macro_declared declared = {
		.ns = ns,
		.name = must_printf(arena, "table %s", table->name),
		.digest = digest,
		.n_digest = sizeof digest,
		.body = must((void *)body.at),
		.n_body = body.len,
	};
	const struct macro_provision_request request = { .declared = &declared,
							 .n_declared = 1,
							 .program = program };
	struct macro_provisioned answer;
	int r;

	(void)crypto_generichash(digest, sizeof digest, body.at, body.len, NULL, 0);
	r = macro_provider_provision(call, &request, &answer);
	if (r < 0 || !answer.status)
		return r;
	return cell_refuse(call, cell_status_from_wire(answer.status), "%s",
			   answer.n_diagnostics ? answer.diagnostics[0].text
						: "it is refused");
}

static int columns_drop(struct command *command, struct cell_call *root,
			const struct renumbering *wanted, const char *ns,
			struct cell_arena *arena)
{
	const struct facts *engine = table_engine_of_namespace(ns);
	const char *path = must_printf(arena, "%s/%s", wanted->store, wanted->table);
	struct cell_call *call = cell_to(cell_within_ms(root, ASK_MS), engine->name, 0);
	struct strbuf names = writer_new(arena);
	struct table_table live, table;
	int r = table_describe(call, engine, wanted, &live);

	if (r == CELL_NOT_FOUND)
		return 0;
	if (r < 0)
		return command_fail(command, r, "the table %s cannot be inspected: %s", path,
				    cell_error(call)->text);
	table = live;
	for (size_t i = 0; i < live.n_columns; i++) {
		if (!is_wrong(wanted, &live.columns[i]))
			continue;
		column_remove(&table, &live.columns[i], arena);
		strbuf_put(&names, "%s%s", names.len ? ", " : "", live.columns[i].name);
	}
	if (!names.len)
		return 0;
	if (deployed_is(root, wanted->cell))
		return command_fail(
			command, CELL_FAILED_PRECONDITION,
			"%s is deployed on this node, and %s would lose the values of "
			"%s; run this on another node",
			wanted->cell, path, names.text);
	if (!table.n_columns) {
		table.columns = &placeholder;
		table.n_columns = 1;
	}
	r = table_declare(call, ns, wanted->cell, &table, arena);
	if (r < 0)
		return command_fail(
			command, r,
			"save the rows of %s, drop that table, and repeat this; "
			"Merging in cell-lock(5) has the commands. It cannot lose %s: %s",
			path, names.text, cell_error(call)->text);
	out_print(&command->err, OUT_PLAIN,
		  "%s: warning: on this node, %s has lost the values of %s\n", command->name,
		  path, names.text);
	return 0;
}

int renumber_table(struct command *command, const struct renumbering *wanted, const char *ns,
		   struct cell_arena *arena)
{
	struct cell_call *call;
	int r;

	if (!table_engine_of_namespace(ns))
		return 0;
	call = cell_open("cell build");
	r = columns_drop(command, call, wanted, ns, arena);
	cell_close(call);
	return r;
}
