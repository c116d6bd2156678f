#include "describe.h"

#include <cell/internal/array.h>
#include <cell/internal/driver/sql.h>

static int table_ask(struct db *db, const struct external_table *table, const char *sql,
		     struct db_result *ret)
{
	return db_run(db, sql, DB_ARGS(db_text(table->name)), ret);
}

/* ---- columns ---- */

static int kind_read(struct db *db, const char *table, const char *column, const char **ret)
{
	const char *relation = sql_name(table, db->env.arena);
	const char *quoted = sql_name(column, db->env.arena);
	struct db_result found;
	int r;

	if (!relation || !quoted)
		return db_no_memory(db);
	r = db_run(db,
		   cell_arena_printf(db->env.arena,
				     "SELECT kind FROM (SELECT typeof(%s) AS kind FROM %s "
				     "LIMIT 1000) WHERE kind <> 'null' LIMIT 1",
				     quoted, relation),
		   DB_NO_ARGS, &found);
	if (!r && found.n)
		*ret = db_text_of(found.rows[0][0]);
	return r;
}

enum { NAME, TYPE, IS_NULLABLE, HAS_DEFAULT, IS_GENERATED, DEFAULT_TEXT };

/* A NULL in a key fails when it is read. */
static const char columns_sql[] =
	"SELECT name, type, NOT \"notnull\" AND NOT pk, dflt_value NOT NULL OR hidden OR " DESCRIBE_IS_ROWID
	", hidden, CASE WHEN " DESCRIBE_IS_ROWID " THEN 'rowid' "
	"WHEN upper(dflt_value) <> 'NULL' THEN dflt_value END FROM pragma_table_xinfo(?1)";

static int column_read(struct db *db, const char *table, const struct query_value *row,
		       struct external_column *ret)
{
	struct column_facts *facts = cell_arena_alloc(db->env.arena, sizeof *facts);
	int is_serial = 0;
	int code = sqlite3_table_column_metadata(db->handle, "main", table,
						 db_text_of(row[NAME]), NULL, NULL, NULL,
						 NULL, &is_serial);

	if (code)
		return db_fail(db, code);
	if (!facts)
		return db_no_memory(db);
	*facts = (struct column_facts){ .kind = "",
					.is_generated = row[IS_GENERATED].integer };
	*ret = (struct external_column){ .name = db_text_of(row[NAME]),
					 .type = db_text_of(row[TYPE]),
					 .is_nullable = row[IS_NULLABLE].integer,
					 .has_default = row[HAS_DEFAULT].integer,
					 .is_serial = is_serial,
					 .has_no_place = facts->is_generated,
					 .own = facts };
	if (row[DEFAULT_TEXT].kind != QUERY_VALUE_KIND_NONE)
		ret->default_text = db_text_of(row[DEFAULT_TEXT]);
	if (!facts->is_generated)
		return kind_read(db, table, ret->name, &facts->kind);
	ret->type = "generated";
	return 0;
}

static int columns_read(struct db *db, struct external_table *table)
{
	struct external_column *columns;
	struct db_result found;
	int r = table_ask(db, table, columns_sql, &found);

	if (r)
		return r;
	columns = cell_arena_calloc(db->env.arena, found.n + 1, sizeof *columns);
	if (!columns)
		return db_no_memory(db);
	for (size_t i = 0; !r && i < found.n; i++)
		r = column_read(db, table->name, found.rows[i], &columns[i]);
	table->columns = columns;
	table->n_columns = found.n;
	return r;
}

/* ---- indexes and references ---- */

struct collations {
	bool differ;
	bool lose_rule; /* values that the column takes for equal may differ in the index */
};

static int collations_compare(struct db *db, const char *table, const char *index,
			      struct collations *ret)
{
	struct db_result found;
	int r = db_run(db,
		       "SELECT name, coll FROM pragma_index_xinfo(?1) WHERE key AND cid >= 0",
		       DB_ARGS(db_text(index)), &found);

	*ret = (struct collations){ 0 };
	for (size_t i = 0; !r && i < found.n; i++) {
		const char *own;
		const int code = sqlite3_table_column_metadata(db->handle, "main", table,
							       db_text_of(found.rows[i][0]),
							       NULL, &own, NULL, NULL, NULL);

		if (code)
			return db_fail(db, code);
		if (strcasecmp(own, db_text_of(found.rows[i][1])) == 0)
			continue;
		ret->differ = true;
		ret->lose_rule |= strcasecmp(own, "BINARY") != 0;
	}
	return r;
}

int describe_collation_differs(struct db *db, const char *table, const char *index, bool *ret)
{
	struct collations collations;
	const int r = collations_compare(db, table, index, &collations);

	*ret = collations.differ;
	return r;
}

/* A lookup compares as the column does. So it could find two rows of a looser unique index.
 */
static int index_judge(struct db *db, const char *table, const char *name,
		       struct external_index *index)
{
	struct collations collations;
	const int r = collations_compare(db, table, name, &collations);

	if (collations.differ)
		index->flaw = "has another collation than its column";
	if (collations.lose_rule)
		index->is_unique = index->is_primary = false;
	/* Without its key, a table could not be used at all. */
	index->serves_unique = index->is_primary;
	return r;
}

/* A row for each column of each index. The primary key comes from the table itself. */
static const char indexes_sql[] =
	"SELECT pk - 1, name, 1, 1, coalesce((SELECT name FROM pragma_index_list(?1) "
	"WHERE origin = 'pk'), '') FROM pragma_table_info(?1) WHERE pk UNION ALL "
	"SELECT part.seqno, part.name, list.\"unique\", 0, list.name "
	"FROM pragma_index_list(?1) AS list, pragma_index_info(list.name) AS part "
	"WHERE NOT partial AND origin <> 'pk' AND "
	"NOT EXISTS (SELECT 1 FROM pragma_index_info(list.name) WHERE cid < 0) ORDER BY 4 DESC, 5, 1";

static int indexes_read(struct db *db, struct external_table *table)
{
	struct external_index *indexes;
	struct db_result found;
	const char **names;
	size_t n = 0;
	int r = table_ask(db, table, indexes_sql, &found);

	if (r)
		return r;
	indexes = cell_arena_calloc(db->env.arena, found.n + 1, sizeof *indexes);
	names = cell_arena_calloc(db->env.arena, found.n + 1, sizeof *names);
	if (!indexes || !names)
		return db_no_memory(db);
	for (size_t i = 0; !r && i < found.n; i++) {
		const struct query_value *row = found.rows[i];

		if (!n || row[0].integer == 0) {
			indexes[n++] =
				(struct external_index){ .columns = &names[i],
							 .is_unique = row[2].integer,
							 .is_primary = row[3].integer };
			r = index_judge(db, table->name, db_text_of(row[4]), &indexes[n - 1]);
		}
		names[i] = db_text_of(row[1]);
		indexes[n - 1].n++;
	}
	table->indexes = indexes;
	table->n_indexes = n;
	return r;
}

/* A foreign key that names no column refers to the primary key. */
static const char references_sql[] =
	"SELECT \"from\", \"table\", coalesce(\"to\", key), coalesce(\"to\", key) = key, on_delete "
	"FROM (SELECT *, (SELECT group_concat(name) FROM pragma_table_info(list.\"table\") "
	"WHERE pk) AS key FROM pragma_foreign_key_list(?1) AS list GROUP BY list.id "
	"HAVING count(*) = 1) WHERE on_delete <> 'SET DEFAULT'";

static enum table_on_delete action_of(const char *action)
{
	if (strcmp(action, "CASCADE") == 0)
		return TABLE_ON_DELETE_CASCADE;
	if (strcmp(action, "SET NULL") == 0)
		return TABLE_ON_DELETE_SET_NULL;
	return TABLE_ON_DELETE_RESTRICT;
}

static int references_read(struct db *db, struct external_table *table)
{
	struct external_reference *references;
	struct db_result found;
	int r = table_ask(db, table, references_sql, &found);

	if (r)
		return r;
	references = cell_arena_calloc(db->env.arena, found.n + 1, sizeof *references);
	if (!references)
		return db_no_memory(db);
	for (size_t i = 0; i < found.n; i++)
		references[i] = (struct external_reference){
			.column = db_text_of(found.rows[i][0]),
			.table = db_text_of(found.rows[i][1]),
			.ref_column = db_text_of(found.rows[i][2]),
			.is_to_key = found.rows[i][3].integer,
			.on_delete = action_of(db_text_of(found.rows[i][4])),
		};
	table->references = references;
	table->n_references = found.n;
	return 0;
}

/* ---- the whole ---- */

static int table_read(struct db *db, struct external_table *table)
{
	struct db_result found;
	/* Only a statement that reads the file notices a changed schema. */
	int r = db_exec(db, "SELECT 1 FROM sqlite_schema LIMIT 1")
			?: table_ask(db, table, "SELECT type FROM pragma_table_list(?1)",
				     &found);

	if (r || !found.n)
		return r;
	if (strcmp(db_text_of(found.rows[0][0]), "table") != 0) {
		table->obstacle = "is a view or belongs to a virtual table";
		return 0;
	}
	return columns_read(db, table) ?: indexes_read(db, table) ?: references_read(db, table);
}

/* One transaction never sees a half of the owner's migration. */
int describe_table(struct db *db, struct external_table *table)
{
	int r = db_exec(db, "SAVEPOINT describe");

	if (r)
		return r;
	r = table_read(db, table);
	db_undo(db, "RELEASE describe");
	return r;
}
