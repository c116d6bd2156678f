#include "drop.h"

#include "alter_rows.h"

#include <cell/cell.h>
#include <inttypes.h>

static const struct catalog_table *find(const struct engine *engine, const char *store,
					const char *name)
{
	const struct catalog_table *own =
		catalog_by_name(engine->view.catalog, false, store, name);

	return own ? own : catalog_by_name(engine->view.catalog, true, store, name);
}

static int referrers_check(const struct catalog_table *table, struct cell_error *err)
{
	for (size_t i = 0; i < table->n_referrers; i++) {
		const struct catalog_reference *reference = table->referrers[i];

		if (reference->child != table)
			return cell_fail(
				err, CELL_FAILED_PRECONDITION, "%s.%s refers to table '%s'",
				reference->child->name,
				reference->child->schema->columns[reference->column].told->name,
				table->name);
	}
	return 0;
}

/* Its changes stay in the log until they are too old: nobody else's have its number. */
static int drop_all(struct engine *engine, uint32_t id, struct cell_error *err)
{
	struct layout_key begins[9];
	int r = 0;

	layout_rows(&begins[0], id);
	layout_indexes(&begins[1], id);
	layout_count(&begins[2], id);
	layout_sequences(&begins[3], id);
	layout_versions_of(&begins[4], id);
	layout_table(&begins[5], id);
	layout_cuts(&begins[6], id);
	layout_backfills_of(&begins[7], id);
	layout_backfill(&begins[8], id, 0);
	for (size_t i = 0; r == 0 && i < sizeof begins / sizeof *begins; i++)
		r = alter_drop(engine, &begins[i], err);
	return r;
}

int drop_check(struct engine *engine, const struct celldb_drop_request *in,
	       uint64_t *ret_rows, struct cell_error *err)
{
	const struct catalog_table *table = find(engine, in->store, in->name);
	int r;

	if (!table)
		return cell_fail(err, CELL_NOT_FOUND, "no table '%s' in store %s", in->name,
				 in->store);
	r = referrers_check(table, err);
	if (r == 0)
		r = alter_may(engine, table, err);
	if (r == 0)
		r = apply_count(&engine->view, table, ret_rows, err);
	if (r == 0 && in->empty && *ret_rows)
		r = cell_fail(err, CELL_FAILED_PRECONDITION, "table '%s' has %" PRIu64 " row%s",
			      table->name, *ret_rows, *ret_rows == 1 ? "" : "s");
	return r;
}

int drop_table(struct engine *engine, const struct celldb_drop_request *in,
	       uint64_t *ret_rows, struct cell_error *err)
{
	const struct catalog_table *table = find(engine, in->store, in->name);
	int r = drop_check(engine, in, ret_rows, err);

	if (r == 0)
		r = alter_rows_expect(engine, table, err);
	if (r < 0)
		return r;
	engine_alter(engine, table->id);
	return drop_all(engine, table->id, err);
}
