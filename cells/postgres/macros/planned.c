/*
 * Tables are made when the compiler has succeeded, and queries are described while it has not
 * begun: what the program declares is remembered, so that its queries see its tables.
 */
#include "../sql/ddl.h"
#include "labels.h"
#include "provision.h"
#include "../macros.h"
#include "../rpc/query_declared.h"

#include <cell/cell.h>
#include <cell/internal/driver/provision.h>

const struct table_column *planned_enum(struct cell_call *call, const struct driver *driver,
					const struct type *type)
{
	const struct table_column *found = NULL;
	const struct driver_record *all;
	size_t n;

	(void)driver_planned(call, driver, NULL, &all, &n);
	for (size_t i = 0; !found && i < n; i++)
		found = query_enum_in(all[i].table, type);
	return found;
}

/* ---- as they will be ---------------------------------------------------------------------------- */

static int try_texts(struct driver_session *s, const struct schema *schema,
		     const struct ddl_place *place, const char *const *texts, size_t n)
{
	int r = 0;

	for (size_t i = 0; !r && i < n; i++)
		r = texts[i] ? labels_rehearse(s, place, schema, texts[i]) : -ENOMEM;
	return r;
}

static int try_create(struct driver_session *s, const struct schema *schema,
		      const struct ddl_place *place)
{
	struct cell_arena *arena = cell_arena(s->call);
	const char **texts = cell_arena_calloc(arena, ddl_create_bound(schema), sizeof *texts);
	size_t n = 0;

	if (!texts || !ddl_create(schema, place, arena, texts, &n))
		return -ENOMEM;
	return try_texts(s, schema, place, texts, n);
}

/* Whether it is allowed is for provisioning to say. */
static int try_change(struct driver_session *s, const struct schema *before,
		      const struct schema *after, const struct ddl_place *place)
{
	struct cell_call *call = s->call;
	struct migration migration;
	struct lineage lineage;
	int r = driver_lineage(s, before->told->store, place->name, &lineage);

	r = r ?: provision_name_clear(s, before->told, false);
	r = r ? r : migration_plan(&migration, before, after, &lineage, cell_arena(call));
	for (size_t i = 0; !r && i < migration.n_steps; i++) {
		struct ddl ddl;

		/* No statement's types depend on it, and a table that is to be renamed is
		 * empty here. */
		if (migration.steps[i].kind == MIGRATION_ADD_REFERENCE)
			continue;
		r = ddl_step(&migration, &migration.steps[i], place, cell_arena(call), &ddl)
			    ? try_texts(s, after, place, ddl.texts, ddl.n)
			    : -ENOMEM;
	}
	return r;
}

static int try_table(struct driver_session *s, const struct driver_record *table)
{
	const struct ddl_place place = ddl_place_of(table->table);
	cell_cleanup(schema_freep) struct schema *after = NULL, *before = NULL;
	struct cell_error *err = cell_error_slot(s->call);
	struct driver_record now;
	struct fact *facts;
	size_t n_facts;
	int r = schema_new(&after, table->body.at, table->body.len, err)
			?: driver_current(s, table->store, table->name, &now);

	if (!r && now.version != table->version)
		return schema_new(&before, now.body.at, now.body.len, err)
			       ?: try_change(s, before, after, &place);
	if (r != CELL_NOT_FOUND)
		return r;
	r = catalog_facts(s->call, s->connection, place.schema, place.name, &facts, &n_facts);
	if (r || n_facts)
		return r;
	return try_create(s, after, &place);
}

static int statement_prepare(struct driver_session *s, const struct driver_record *table,
			     const char **statement)
{
	const struct ddl_place place = ddl_place_of(table->table);
	cell_cleanup(schema_freep) struct schema *schema = NULL;

	return schema_new(&schema, table->body.at, table->body.len, cell_error_slot(s->call))
		       ?: labels_clear(s, &place, schema, statement);
}

/* Try the tables that are not DONE, the oldest first. Returns 1 if one more is done. */
static int try_tables(struct driver_session *s, const struct driver_record *all, size_t n,
		      bool *done)
{
	bool has_grown = false;
	int r = 0;

	while (!r && n--) {
		if (done[n])
			continue;
		r = session_do(s, "SAVEPOINT cell_planned");
		if (r)
			return r;
		done[n] = try_table(s, &all[n]) == 0;
		has_grown |= done[n];
		if (!done[n])
			r = session_do(s, "ROLLBACK TO SAVEPOINT cell_planned");
	}
	return r ?: has_grown;
}

int planned_begin(struct driver_session *s, const char *store, const char **statement)
{
	const struct driver_record *all;
	bool *done;
	size_t n;
	int r = driver_planned(s->call, s->driver, store, &all, &n);

	for (size_t i = 0; !r && i < n; i++)
		r = statement_prepare(s, &all[i], statement);
	if (r)
		return r;
	done = cell_arena_calloc(cell_arena(s->call), n + 1, sizeof *done);
	if (!done)
		return cell_refuse(s->call, -ENOMEM, "the tables of '%s'", store);
	r = session_do(s, "BEGIN");
	if (r)
		return r;
	/* A table may refer to one that comes later. */
	do
		r = try_tables(s, all, n, done);
	while (r > 0);
	return r;
}
