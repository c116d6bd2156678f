#include "indexes.h"

#include "../file/describe.h"
#include "../sql/ddl.h"

int indexes_drop_unused(struct db *db, const struct schema *schema)
{
	size_t n;
	const struct ddl_index *wanted = ddl_indexes(schema, db->env.arena, &n);
	struct db_result own;
	int r;

	if (!wanted)
		return db_no_memory(db);
	r = db_run(
		db,
		"SELECT sql, printf('DROP INDEX \"%w\"', name) FROM sqlite_schema WHERE type = 'index' "
		"AND tbl_name = ?1 COLLATE NOCASE AND name GLOB '" DDL_OWN "*'",
		DB_ARGS(db_text(LAYOUT_NAME(schema->told))), &own);
	for (size_t i = 0; !r && i < own.n; i++) {
		bool is_used = false;

		for (size_t k = 0; k < n; k++)
			is_used |= strcmp(wanted[k].sql, db_text_of(own.rows[i][0])) == 0;
		if (!is_used)
			r = db_exec(db, "%s", db_text_of(own.rows[i][1]));
	}
	return r;
}

/* The second part finds a key that is the rowid, which has no index. */
static const char present_sql[] =
	"SELECT (SELECT sql FROM sqlite_schema WHERE name = list.name), \"unique\", "
	"(SELECT group_concat(coalesce(name, '?') || iif(\"desc\", ' DESC,', ','), '') "
	"FROM pragma_index_xinfo(list.name) WHERE key), list.name "
	"FROM pragma_index_list(?1) AS list WHERE NOT partial "
	"UNION ALL SELECT '', 1, iif(count(*) = 1, name || ',', ''), "
	"coalesce((SELECT name FROM pragma_index_list(?1) WHERE origin = 'pk'), '') "
	"FROM pragma_table_info(?1) WHERE pk";

static int index_create(struct db *db, const char *table, const struct ddl_index *wanted)
{
	struct db_result present;
	int r = db_run(db, present_sql, DB_ARGS(db_text(table)), &present);

	if (r)
		return r;
	for (size_t i = 0; i < present.n; i++) {
		const struct ddl_index there = { .sql = db_text_of(present.rows[i][0]),
						 .is_unique = present.rows[i][1].integer,
						 .columns = db_text_of(present.rows[i][2]) };
		bool differs;

		if (strcmp(there.sql, wanted->sql) == 0)
			return 0;
		if (!ddl_index_serves(&there, wanted))
			continue;
		r = describe_collation_differs(db, table, db_text_of(present.rows[i][3]),
					       &differs);
		if (r || !differs)
			return r;
	}
	return db_run(db, wanted->sql, DB_NO_ARGS, NULL);
}

int indexes_create_missing(struct db *db, const struct schema *schema)
{
	size_t n;
	const struct ddl_index *wanted = ddl_indexes(schema, db->env.arena, &n);
	int r = 0;

	if (!wanted)
		return db_no_memory(db);
	for (size_t i = 0; !r && i < n; i++)
		r = index_create(db, LAYOUT_NAME(schema->told), &wanted[i]);
	return r;
}
