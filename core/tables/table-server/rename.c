#include <cell/internal/array.h>
#include <cell/internal/encode.h>
#include <cell/internal/table/former.h>
#include <cell/internal/table/grant.h>
#include <cell/internal/table/rename.h>

#include <cell/internal/memory.h>
#include <cell/internal/table/migrate.h>
#include <cell/internal/table/personal.h>
#include <macro.cell.h>
#include <string.h>

#include "migrate_shared.h"

static bool was_called(const struct lineage *lineage, uint32_t number, const char *name)
{
	for (size_t i = 0; i < lineage->n; i++)
		for (size_t k = 0; k < lineage->versions[i].n_columns; k++) {
			const struct table_column *column = &lineage->versions[i].columns[k];

			if (column->number == number && *column->renamed_from &&
			    (strcmp(column->name, name) == 0 ||
			     strcmp(column->renamed_from, name) == 0))
				return true;
		}
	return false;
}

bool lineage_joins(const struct lineage *lineage, uint32_t number, const char *a,
		   const char *b)
{
	return lineage && was_called(lineage, number, a) && was_called(lineage, number, b);
}

static bool renames_value(const struct table_table *table, const char *from, const char *to)
{
	size_t len = strlen(from);

	for (size_t i = 0; i < table->n_dropped; i++) {
		const char *pair = table->dropped[i];

		if (strncmp(pair, from, len) == 0 && pair[len] == '=' &&
		    strcmp(pair + len + 1, to) == 0)
			return true;
	}
	return false;
}

bool rename_joins_values(const struct table_table *table, const struct lineage *lineage,
			 const char *a, const char *b)
{
	for (size_t i = 0; lineage && i < lineage->n; i++)
		if (renames_value(&lineage->versions[i], a, b) ||
		    renames_value(&lineage->versions[i], b, a))
			return true;
	return renames_value(table, a, b) || renames_value(table, b, a);
}

static int derive(struct derived *ret, const struct table_table *table,
		  struct cell_arena *arena, struct cell_error *err)
{
	struct cell_bytes body = message_encode(arena, &table_table_type, table);

	if (!body.at)
		return no_memory(err, "table %s", table->name);
	*ret = (struct derived){ .body = body.at, .len = body.len };
	return schema_new(&ret->schema, body.at, body.len, err);
}

int rename_derive(struct derived *ret, const struct table_table *table, const char *from,
		  const struct table_table *to, struct cell_arena *arena,
		  struct cell_error *err)
{
	struct table_table copy = *table;
	struct table_reference *references =
		array_copy(arena, table->references, table->n_references, 1,
			   sizeof *references);

	if (!references)
		return no_memory(err, "table %s", table->name);
	for (size_t i = 0; i < table->n_references; i++)
		if (strcmp(references[i].table, from) == 0)
			references[i].table = to->name;
	copy.references = references;
	if (strcmp(table->name, from) == 0) {
		copy.name = to->name;
		if (strcmp(table->store, to->store) != 0) {
			from = cell_arena_printf(arena, "%s/%s", table->store, from);
			copy.store = to->store;
			copy.shared = to->shared;
			copy.schema = to->schema;
		}
		if (!from || !former_name_set(&copy, from, arena))
			return no_memory(err, "table %s", table->name);
	}
	return derive(ret, &copy, arena, err);
}

const char *rename_print(const struct table_table *from, const struct table_table *to,
			 struct cell_arena *arena)
{
	if (strcmp(from->store, to->store) == 0)
		return cell_arena_printf(arena, "renamed table %s to %s", from->name,
					 to->name);
	return cell_arena_printf(arena, "moved table %s/%s to %s/%s", from->store, from->name,
				 to->store, to->name);
}

/* ---- back to an older declaration ---- */

/* Whether M drops the column NUMBER, though the source does not ask for that. */
static bool is_later(const struct migration *m, uint32_t number)
{
	for (size_t i = 0; i < m->n_steps; i++)
		if (m->steps[i].kind == MIGRATION_DROP_COLUMN &&
		    m->steps[i].count != MIGRATION_COUNT_NOTHING &&
		    m->before->told->columns[m->steps[i].before].number == number)
			return true;
	return false;
}

static bool is_later_index(const struct migration *m, const struct table_index *index)
{
	for (size_t i = 0; i < index->n_columns; i++)
		if (is_later(m, index->columns[i]))
			return true;
	return false;
}

static bool is_later_check(const struct migration *m, const struct table_check *check)
{
	int i = schema_column_by_name(m->before, check->column);

	return i >= 0 && is_later(m, m->before->told->columns[i].number);
}

static bool later_add(struct table_table *table, const struct migration *m,
		      struct cell_arena *arena)
{
	const struct table_table *now = m->before->told;
	struct table_column *columns = array_copy(arena, table->columns, table->n_columns,
						  now->n_columns + 1, sizeof *columns);
	struct table_index *indexes = array_copy(arena, table->indexes, table->n_indexes,
						 now->n_indexes + 1, sizeof *indexes);
	struct table_check *checks = array_copy(arena, table->checks, table->n_checks,
						now->n_checks + 1, sizeof *checks);
	struct table_reference *references =
		array_copy(arena, table->references, table->n_references,
			   now->n_references + 1, sizeof *references);

	if (!columns || !indexes || !checks || !references)
		return false;
	for (size_t i = 0; i < now->n_columns; i++)
		if (is_later(m, now->columns[i].number))
			columns[table->n_columns++] = now->columns[i];
	for (size_t i = 0; i < now->n_indexes; i++)
		if (is_later_index(m, &now->indexes[i]))
			indexes[table->n_indexes++] = now->indexes[i];
	for (size_t i = 0; i < now->n_checks; i++)
		if (is_later_check(m, &now->checks[i]))
			checks[table->n_checks++] = now->checks[i];
	for (size_t i = 0; i < now->n_references; i++)
		if (is_later(m, now->references[i].column))
			references[table->n_references++] = now->references[i];
	table->columns = columns;
	table->indexes = indexes;
	table->checks = checks;
	table->references = references;
	return true;
}

static bool drops_hidden(const struct migration *m, const struct migration_step *step)
{
	return step->kind == MIGRATION_DROP_COLUMN &&
	       personal_is_hidden(m->before->told, (size_t)step->before);
}

/* No schema if no columns came later, or if the older program could not run beside them. */
static int later_keep(struct derived *ret, const struct migration *migration,
		      struct cell_arena *arena)
{
	struct table_table table = *migration->after->told;
	struct cell_error err = { .code = 0 };
	struct derived both = { 0 };
	const char *member;
	int r;

	/* Envelopes mean nothing without their mark. */
	for (size_t i = 0; i < migration->n_steps; i++)
		if (drops_hidden(migration, &migration->steps[i]))
			return 0;
	if (!later_add(&table, migration, arena))
		return -ENOMEM;
	if (table.n_columns == migration->after->n_columns)
		return 0;
	r = derive(&both, &table, arena, &err);
	if (r == 0)
		r = migration_coexists(migration->after, both.schema, &member, &err);
	if (r == 0)
		*ret = both;
	else
		schema_free(both.schema);
	return r == -ENOMEM ? r : 0;
}

/* Whether a step is about which rows there may be, and what they get. */
static bool is_rule(const struct migration *migration, const struct migration_step *step)
{
	switch (step->kind) {
	case MIGRATION_SET_NULLABLE:
	case MIGRATION_SET_REQUIRED:
	case MIGRATION_SET_FALLBACK:
	case MIGRATION_SET_COMPUTED:
	case MIGRATION_SET_ENCRYPTED:
	case MIGRATION_SET_VALUES:
	case MIGRATION_ADD_CHECK:
	case MIGRATION_ADD_REFERENCE:
	case MIGRATION_DROP_REFERENCE: return true;
	case MIGRATION_RETYPE_COLUMN:
		return migration_widens(migration->after->columns[step->after].told,
					migration->before->columns[step->before].told);
	case MIGRATION_DROP_CHECK: return !migration_overlooks_check(migration, step);
	case MIGRATION_ADD_INDEX:
		return migration->after->keys[step->after].is_unique ||
		       (size_t)step->after == migration->after->expires;
	case MIGRATION_DROP_INDEX:
		return migration->before->keys[step->before].is_unique ||
		       (size_t)step->before == migration->before->expires;
	default: return false;
	}
}

/*
 * Whether STEP drops a column that the source names as dropped, and that an older source has
 * brought back. If the name has had several numbers, the column may be a later one instead.
 */
static bool drops_again(const struct migration *m, const struct migration_step *step)
{
	const struct table_column *column;

	if (step->kind != MIGRATION_DROP_COLUMN || step->count != MIGRATION_COUNT_NOTHING ||
	    drops_hidden(m, step))
		return false;
	column = &m->before->told->columns[step->before];
	for (size_t i = 0; m->lineage && i < m->lineage->n; i++) {
		const struct table_table *version = &m->lineage->versions[i];

		for (size_t k = 0; k < version->n_columns; k++)
			if (strcmp(version->columns[k].name, column->name) == 0 &&
			    version->columns[k].number != column->number)
				return false;
	}
	return true;
}

int migration_go_back(const struct migration *migration, bool is_renamed,
		      struct cell_arena *arena, bool *ret_is_change, struct derived *ret)
{
	struct cell_error err = { .code = 0 };
	bool is_asked = is_renamed;
	const char *member;

	*ret = (struct derived){ 0 };
	*ret_is_change =
		migration_coexists(migration->after, migration->before, &member, &err) < 0;
	for (size_t i = 0; i < migration->n_steps; i++) {
		is_asked |= migration->steps[i].kind == MIGRATION_RENAME_COLUMN ||
			    drops_again(migration, &migration->steps[i]);
		*ret_is_change |= is_rule(migration, &migration->steps[i]);
	}
	*ret_is_change |= is_asked || strcmp(former_heir(migration->before->told),
					     former_heir(migration->after->told)) != 0;
	*ret_is_change |= grants_exceed(migration->before->told, migration->after->told) ||
			  grants_exceed(migration->after->told, migration->before->told);
	*ret_is_change |= table_has_outside_writes(migration->before->told) !=
			  table_has_outside_writes(migration->after->told);
	*ret_is_change |= strcmp(table_replica(migration->before->told),
				 table_replica(migration->after->told)) != 0;
	*ret_is_change |=
		personal_marks_differ(migration->before->told, migration->after->told);
	/* The later columns of a shared state may be another program's. */
	is_asked |= *ret_is_change && migration_is_of_shared_state(migration);
	return is_asked ? later_keep(ret, migration, arena) : 0;
}

bool rename_is_declared(const struct macro_declared *declared, const char *store,
			const char *name, struct cell_arena *arena)
{
	struct cell_arena_mark mark = cell_arena_mark(arena);
	struct table_table told;
	bool is_it = table_table_type.decode(&told, declared->body, declared->n_body, 0,
					     arena, NULL) == 0 &&
		     strcmp(told.name, name) == 0 && strcmp(told.store, store) == 0;

	cell_arena_rewind(arena, mark);
	return is_it;
}
