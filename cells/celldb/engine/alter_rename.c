#include "alter_rename.h"

#include <cell/cell.h>
#include <cell/internal/table/former.h>

const struct catalog_table *alter_former(const struct alter *alter)
{
	const struct catalog *catalog = alter->engine->view.catalog;
	const struct table_table *told = alter->after.schema->told;
	const struct catalog_table *table =
		catalog_by_name(catalog, told->shared, told->store, former_name(told));

	if (table)
		return table;
	table = catalog_by_former(catalog, alter->after.schema);
	/* A program that declares that table, too, means a new one. */
	return table && !alter_is_together(alter, table->name) ? table : NULL;
}

/* Store the declaration that TABLE has once the name has changed. */
static int follow(const struct alter *of, const struct catalog_table *table,
		  struct cell_error *err)
{
	struct alter alter = {
		.engine = of->engine, .arena = of->arena, .before = table, .after = *table
	};
	struct derived derived;
	int r = rename_derive(&derived, table->schema->told, of->before->name, of->after.name,
			      of->arena, err);

	if (r < 0)
		return r;
	alter.after.schema = derived.schema;
	alter.after.name = derived.schema->told->name;
	alter.body = derived.body;
	alter.body_len = derived.len;
	r = alter_rows(&alter, err);
	if (r == 0 && alter.row_error.code) {
		*err = alter.row_error;
		r = err->code;
	}
	if (r == 0)
		r = alter_write(&alter, err);
	schema_free(derived.schema);
	return r;
}

int alter_rename(struct alter *alter, struct cell_error *err)
{
	const struct catalog_table *table = alter->before;
	uint32_t id = table->id;
	int r = alter_may(alter->engine, table, err);

	if (r == 0)
		r = follow(alter, table, err);
	/* The references of one child are next to each other. */
	for (size_t i = 0; r == 0 && i < table->n_referrers; i++) {
		const struct catalog_table *child = table->referrers[i]->child;

		if (child != table && (i == 0 || child != table->referrers[i - 1]->child))
			r = follow(alter, child, err);
	}
	if (r == 0)
		r = engine_look(alter->engine, err);
	if (r == 0)
		alter->before = catalog_by_id(alter->engine->view.catalog, id);
	return r;
}
