/* Back to a version with a dropped column. */
#include "cmd_table_live.h"

#include <cell/internal/table/mode.h>
#include <cell/internal/table/personal.h>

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
