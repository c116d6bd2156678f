/* A release may rename a table. Checks that come before must find it under its present name.
 */
#include "cmd_tables.h"

#include <cell/internal/inventory.h>
#include <cell/internal/table/former.h>
#include <cell/internal/table/mode.h>
#include <cell/internal/text.h>

static bool item_is_table(const char *item, const struct table_table *table)
{
	const char *path = text_after(item, "table ");
	const char *rest = path ? text_after(path, table->store) : NULL;

	return rest && *rest == '/' && strcmp(rest + 1, table->name) == 0;
}

void tables_set_names(struct tables *tables, const struct ops_declarations *version)
{
	for (size_t i = 0; version && i < version->n_renamed; i++)
		for (struct table *it = tables->at; it < tables->at + tables->n; it++) {
			const struct ops_renamed *renamed = &version->renamed[i];

			if (item_name(renamed->item, "cell"))
				it->cell = renamed;
			else if (it->schema && item_is_table(renamed->item, it->schema->told))
				it->renamed = renamed;
		}
}

bool table_has_name_of(const struct table *table, const struct table_table *other)
{
	const struct table_table *own = table->schema->told;

	for (size_t i = 0; table->renamed && i < table->renamed->n_names; i++)
		if (item_is_table(table->renamed->names[i], other))
			return true;
	if (strcmp(own->store, other->store) != 0)
		return false;
	return strcmp(other->name, own->name) == 0 ||
	       strcmp(other->name, former_name(own)) == 0;
}

static int request_add(struct cell_call *call, const struct table *table,
		       struct ops_rename_request *request)
{
	const struct cell_bytes body = { .at = table->declared.body,
					 .len = table->declared.n_body };
	struct ops_table_names names = { 0 };
	int err = cell_append(call, request->n_tables, request->tables, body);

	if (err || !table->renamed)
		return err;
	names.item = table->renamed->item;
	for (size_t i = 0; !err && i < table->renamed->n_names; i++)
		if (strcmp(table->renamed->names[i], names.item) != 0)
			err = cell_append(call, names.n_others, names.others,
					  table->renamed->names[i]);
	return err ?: cell_append(call, request->n_renamed, request->renamed, names);
}

int tables_preview(struct cell_call *database, const struct table *const *tables, size_t n,
		   const struct ops_previewed **ret)
{
	struct ops_rename_request request = { .program = "" };
	struct ops_rename_preview preview;
	int err = 0;

	for (size_t i = 0; !err && i < n; i++) {
		if (!tables[i]->schema->told->shared)
			request.program = tables[i]->schema->told->store;
		err = request_add(database, tables[i], &request);
	}
	for (size_t i = 0; !err && n && tables[0]->cell && i < tables[0]->cell->n_names; i++)
		err = cell_append(database, request.n_former_cells, request.former_cells,
				  item_name(tables[0]->cell->names[i], "cell") ?: "");
	*ret = NULL;
	if (err || !request.n_renamed)
		return err;
	err = ops_table_rules_preview(database, &request, &preview);
	/* An engine of an earlier release renames only by the attribute. */
	if (err)
		return err == CELL_UNIMPLEMENTED ? 0 : err;
	if (preview.n_tables != n)
		return cell_refuse(database, CELL_INTERNAL, "its answer lacks tables");
	*ret = preview.tables;
	return 0;
}

int table_history_read(struct cell_call *database, const struct table *table,
		       struct ops_table_history *ret)
{
	const struct table_table *told = table->schema->told;
	struct ops_history_request request = { .store = told->store,
					       .name = told->name,
					       .mode = table_mode_of(told) };
	const struct ops_previewed *now;
	int err = tables_preview(database, &table, 1, &now);

	if (err)
		return err;
	if (now)
		request.name = now->name;
	if (now && *now->store)
		request.store = now->store;
	err = ops_table_rules_get_history(database, &request, ret);
	request.name = former_name(told);
	if (err || ret->n_declarations || !*request.name)
		return err;
	return ops_table_rules_get_history(database, &request, ret);
}
