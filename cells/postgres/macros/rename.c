#include "rename.h"

#include "../macros.h"

#include <cell/cell.h>
#include <cell/internal/table/former.h>
#include <string.h>

int rename_lineage(struct cell_call *call, struct pg_session *session, const char *store,
		   const char *name, struct lineage *ret)
{
	const struct pg_value values[] = { pg_text_value(store), pg_text_value(name) };

	return catalog_declarations(
		call, session,
		"SELECT v.body FROM cell.tables t JOIN cell.versions v USING (store, name) "
		"WHERE store = $1 AND name = $2 ORDER BY v.digest = t.digest DESC",
		values, 2, &ret->versions, &ret->n);
}

/* The name of the table that says it is renamed from NAME, or NULL. */
static int renamed_from(struct cell_call *call, struct pg_session *session, const char *store,
			const char *name, const char **ret)
{
	const struct table_table *tables;
	size_t n = 0;
	int r = catalog_mentions(call, session, name, &tables, &n);

	*ret = NULL;
	for (size_t i = 0; i < n; i++)
		if (strcmp(tables[i].store, store) == 0 &&
		    strcmp(former_name(&tables[i]), name) == 0)
			*ret = tables[i].name;
	return r;
}

int rename_find_later(struct cell_call *call, struct pg_session *session,
		      const struct schema *schema, const char **ret)
{
	const struct table_table *told = schema->told;
	const struct table_table_ref ref = { .store = told->store,
					     .name = told->name,
					     .version = schema->version };
	int r = catalog_name_now(call, session, &ref, ret);

	return r || *ret ? r : renamed_from(call, session, told->store, told->name, ret);
}

int postgres_past(struct cell_call *call, void *self, const char *store, const char *name,
		  struct lineage *ret)
{
	struct postgres *postgres = self;
	struct pg_session *session;
	const char *later = NULL;
	int r = pg_take(call, postgres->pg, false, &session);

	if (r)
		return r;
	r = rename_lineage(call, session, store, name, ret);
	if (!r && !ret->n)
		r = renamed_from(call, session, store, name, &later);
	if (!r && later)
		r = rename_lineage(call, session, store, later, ret);
	pg_give(session);
	return r;
}

/* An adopted table may be declared by several programs. The others would lose it. */
static int check_alone(struct cell_call *call, struct pg_session *session,
		       const struct table_table *told, const char *schema)
{
	const struct pg_value values[] = { pg_text_value(schema), pg_text_value(told->name),
					   pg_text_value(told->store) };
	const struct pg_result *result;
	int r = pg_do(
		call, session,
		"SELECT store FROM cell.tables WHERE schema = $1 AND name = $2 AND store <> $3",
		values, 3, &result);

	if (r || !pg_rows(result))
		return r;
	return cell_refuse(call, CELL_FAILED_PRECONDITION,
			   "table %s.%s cannot be renamed: program '%s' declares it too",
			   schema, told->name, pg_text(result, 0, 0));
}

/* What the catalog has under the new name is of a table that was dropped. */
static int catalog_move(struct cell_call *call, struct pg_session *session,
			const struct table_table *told, const char *name)
{
	static const char *const texts[][2] = {
		{ "DELETE FROM cell.tables WHERE store = $1 AND name = $2",
		  "UPDATE cell.tables SET name = $2 WHERE store = $1 AND name = $3" },
		{ "DELETE FROM cell.versions WHERE store = $1 AND name = $2",
		  "UPDATE cell.versions SET name = $2 WHERE store = $1 AND name = $3" },
		{ "DELETE FROM cell.changes WHERE store = $1 AND name = $2",
		  "UPDATE cell.changes SET name = $2 WHERE store = $1 AND name = $3" },
	};
	const struct pg_value values[] = { pg_text_value(told->store), pg_text_value(name),
					   pg_text_value(told->name) };

	for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) {
		pg_add(session, texts[i][0], values, 2);
		pg_add(session, texts[i][1], values, 3);
	}
	return pg_run(call, session, NULL);
}

int rename_table(struct cell_call *call, struct postgres *postgres,
		 struct pg_session *session, const struct schema *before,
		 const struct ddl_place *place, struct derived *ret)
{
	const struct table_table *told = before->told;
	const char *text = ddl_rename(before, place, cell_arena(call));
	int r = text ? check_alone(call, session, told, place->schema)
		     : cell_refuse(call, -ENOMEM, "a statement");

	r = r ? r : pg_do(call, session, text, NULL, 0, NULL);
	r = r ? r : catalog_move(call, session, told, place->name);
	r = r ? r
	      : rename_derive(ret, told, told->name, place->name, cell_arena(call),
			      cell_error_slot(call));
	return r ? r : reseal_renamed(call, postgres, session, place->schema, ret);
}
