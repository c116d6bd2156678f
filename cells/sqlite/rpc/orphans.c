/* Else sqlite3.h leaves out that hook. */
#define SQLITE_ENABLE_PREUPDATE_HOOK

#include "orphans.h"

#include <cell/internal/array.h>
#include <cell/internal/driver/sql.h>

#define NOTED_MIB_MAX 256u

struct noted_value {
	struct query_value value;
	int column;
	bool is_new;
};

struct noted_values {
	struct noted_value *all;
	size_t n;
	bool is_written;
};

/* The index of the table with that NAME in SQLite, or -1. */
static int record_find(const struct catalog *catalog, const char *name)
{
	for (size_t i = 0; i < catalog->n; i++)
		if (catalog->records[i].is_current &&
		    sqlite3_stricmp(LAYOUT_NAME(&catalog->records[i]), name) == 0)
			return (int)i;
	return -1;
}

/* ---- noting ---- */

static int value_note(struct db *db, struct noted_values *values,
		      const struct noted_value *value)
{
	if (value->value.kind == QUERY_VALUE_KIND_NONE)
		return 0;
	if (!array_push(db->env.arena, values->all, values->n))
		return db_no_memory(db);
	values->all[values->n - 1] = *value;
	return 0;
}

static bool are_same(const struct query_value *a, const struct query_value *b)
{
	return a->kind == b->kind && a->integer == b->integer && a->real == b->real &&
	       a->n_bytes == b->n_bytes &&
	       (!a->n_bytes || memcmp(a->bytes, b->bytes, a->n_bytes) == 0);
}

/* An insert has no old value, and a deletion no new one. */
static int column_note(struct db *db, struct noted_values *values, int event, int column)
{
	const struct cell_arena_mark mark = cell_arena_mark(db->env.arena);
	struct noted_value old = { .column = column };
	struct noted_value new = { .column = column, .is_new = true };
	sqlite3_value *value;
	int r = 0;

	if (event != SQLITE_INSERT && !sqlite3_preupdate_old(db->handle, column, &value))
		r = db_value(db, value, &old.value);
	if (!r && event != SQLITE_DELETE &&
	    !sqlite3_preupdate_new(db->handle, column, &value))
		r = db_value(db, value, &new.value);
	if (r)
		return r;
	if (!are_same(&old.value, &new.value))
		return value_note(db, values, &old) ?: value_note(db, values, &new);
	cell_arena_rewind(db->env.arena, mark);
	return 0;
}

static int row_note(struct orphans *it, int table, int event)
{
	int r = 0;

	if (!it->tables)
		it->tables =
			cell_arena_calloc(&it->arena, it->catalog->n, sizeof *it->tables);
	if (!it->tables)
		return -ENOMEM;
	it->tables[table].is_written = true;
	for (int i = 0; !r && i < sqlite3_preupdate_count(it->db->handle); i++)
		r = column_note(it->db, &it->tables[table], event, i);
	return r;
}

static void on_write(void *userdata, sqlite3 *handle, int event, const char *,
		     const char *name, sqlite3_int64, sqlite3_int64)
{
	struct orphans *it = userdata;
	const int table =
		sqlite3_preupdate_depth(handle) ? record_find(it->catalog, name) : -1;
	struct cell_arena *const arena = it->db->env.arena;

	if (table < 0 || it->is_full)
		return;
	it->db->env.arena = &it->arena;
	it->is_full = row_note(it, table, event) < 0;
	it->db->env.arena = arena;
}

void orphans_watch(struct orphans *it, struct db *db, const struct catalog *catalog)
{
	*it = (struct orphans){ .db = db, .catalog = catalog };
	cell_arena_init(&it->arena, NOTED_MIB_MAX << 20);
	(void)sqlite3_preupdate_hook(db->handle, on_write, it);
}

void orphans_stop(struct orphans *it)
{
	if (!it->db)
		return;
	(void)sqlite3_preupdate_hook(it->db->handle, NULL, NULL);
	cell_arena_deinit(&it->arena);
}

/* ---- checking ---- */

/* One end of a reference. */
struct end {
	const struct driver_record *record;
	const char *column;
};

/* Each finds an orphan of one reference. */
struct searches {
	const char *by_value, *anywhere;
};

/* Search by the new values at END, or else by the old ones. Returns DB_ROW for an orphan. */
static int end_check(const struct orphans *it, struct end end, bool is_new,
		     struct searches sql)
{
	const struct noted_values *values = &it->tables[end.record - it->catalog->records];
	struct db_result place, found = { 0 };
	int r;

	if (!values->is_written)
		return 0;
	r = db_run(it->db,
		   "SELECT max(cid) FILTER (WHERE name = ?2 COLLATE NOCASE), max(hidden = 2) "
		   "FROM pragma_table_xinfo(?1)",
		   DB_ARGS(db_text(LAYOUT_NAME(end.record)), db_text(end.column)), &place);
	if (r)
		return r;
	/* Beside a virtual column, older versions of SQLite give the hook wrong values. */
	if (place.rows[0][1].integer)
		return db_run(it->db, sql.anywhere, DB_NO_ARGS, &found) ?: (int)found.n;
	for (size_t i = 0; !r && !found.n && i < values->n; i++) {
		const struct noted_value *at = &values->all[i];

		if (at->is_new == is_new && at->column == place.rows[0][0].integer)
			r = db_run(it->db, sql.by_value, DB_ARGS(at->value), &found);
	}
	return r ?: (int)found.n;
}

static int ends_check(const struct orphans *it, struct end child, struct end parent)
{
	struct cell_arena *arena = it->db->env.arena;
	const char *parents = sql_name(LAYOUT_NAME(parent.record), arena);
	const char *children = sql_name(LAYOUT_NAME(child.record), arena);
	const char *key = sql_name(parent.column, arena),
		   *ref = sql_name(child.column, arena);
	struct searches sql;
	int r;

	if (!parents || !children || !key || !ref)
		return db_no_memory(it->db);
	sql.by_value = cell_arena_printf(
		arena,
		"SELECT 1 WHERE NOT EXISTS (SELECT 1 FROM %s WHERE %s = ?1) "
		"AND EXISTS (SELECT 1 FROM %s WHERE %s = ?1)",
		parents, key, children, ref);
	sql.anywhere = cell_arena_printf(
		arena,
		"SELECT 1 FROM %s AS c WHERE c.%s IS NOT NULL AND NOT EXISTS "
		"(SELECT 1 FROM %s AS p WHERE p.%s = c.%s) LIMIT 1",
		children, ref, parents, key, ref);
	r = end_check(it, child, true, sql) ?: end_check(it, parent, false, sql);
	if (r != DB_ROW)
		return r;
	return cell_fail(
		it->db->env.err, CELL_FAILED_PRECONDITION,
		"a trigger leaves %s.%s without its %s: no cascade follows the writes "
		"of a trigger, so it must keep the reference itself",
		child.record->name, child.column, parent.record->name);
}

static int reference_check(const struct orphans *it, struct end child,
			   const struct table_reference *reference)
{
	const struct table_table_ref target = { .store = child.record->store,
						.name = reference->table };
	const int index = record_find(it->catalog, LAYOUT_NAME(&target));
	cell_cleanup(schema_freep) struct schema *schema = NULL;
	struct end parent = { .column = reference->ref_column };
	int r;

	if (index < 0 || (!it->tables[index].is_written &&
			  !it->tables[child.record - it->catalog->records].is_written))
		return 0;
	parent.record = &it->catalog->records[index];
	r = schema_new(&schema, parent.record->body.at, parent.record->body.len,
		       it->db->env.err);
	if (r)
		return r;
	if (!*parent.column)
		parent.column = schema->columns[schema->keys[0].columns[0]].told->name;
	return ends_check(it, child, parent);
}

/* A declaration has its own name, and those of its parents. */
static bool may_name_noted(const struct orphans *it, const struct driver_record *record)
{
	for (size_t i = 0; i < it->catalog->n; i++) {
		const char *name = it->catalog->records[i].name;

		if (it->tables[i].is_written &&
		    memmem(record->body.at, record->body.len, name, strlen(name)))
			return true;
	}
	return false;
}

static int table_check(const struct orphans *it, const struct driver_record *record)
{
	cell_cleanup(schema_freep) struct schema *schema = NULL;
	int r = schema_new(&schema, record->body.at, record->body.len, it->db->env.err);

	for (size_t i = 0; !r && i < schema->told->n_references; i++) {
		const struct table_reference *reference = &schema->told->references[i];
		const int column = schema_column_by_number(schema, reference->column);
		const struct end child = { .record = record,
					   .column = schema->columns[column].told->name };

		r = reference_check(it, child, reference);
	}
	return r;
}

int orphans_check(const struct orphans *it)
{
	int r = 0;

	if (it->is_full)
		return cell_fail(
			it->db->env.err, CELL_RESOURCE_EXHAUSTED,
			"the triggers of one commit change more than %u MiB of values",
			NOTED_MIB_MAX);
	for (size_t i = 0; !r && it->tables && i < it->catalog->n; i++) {
		const struct driver_record *record = &it->catalog->records[i];

		if (record->is_current && may_name_noted(it, record))
			r = table_check(it, record);
	}
	return r;
}
