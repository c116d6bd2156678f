#include <cell/internal/table/interim.h>

#include <cell/internal/array.h>
#include <cell/internal/encode.h>
#include <cell/internal/table/former.h>
#include <cell/internal/table/migrate.h>
#include <cell/internal/table/mode.h>
#include <cell/internal/table/moving.h>
#include <cell/internal/table/personal.h>
#include <cell/internal/table/rules.h>
#include <errno.h>
#include <inttypes.h>

/* This entry of `dropped` names the version that is rolled out. */
#define ENTRY_INTERIM "interim "

/* ---- entries ---- */

bool interim_is_for(const struct schema *now, const struct schema *next)
{
	const char *version = former_entry(now->told, ENTRY_INTERIM);

	return *version && strtoull(version, NULL, 16) == next->version;
}

/* A release derives the declarations that have RULES_ENTRY_AFTER. */
bool interim_is_due(const struct schema *now, const struct schema *next)
{
	return interim_is_for(now, next) ||
	       (table_is_moving(now->told) && !*former_entry(next->told, RULES_ENTRY_AFTER));
}

/* TABLE goes on with the move of NOW. False: no memory. */
static bool move_keep(struct table_table *table, const struct table_table *now,
		      struct cell_arena *arena)
{
	const char **all = cell_arena_calloc(arena, table->n_dropped + 1, sizeof *all);

	if (!all)
		return false;
	all[0] = MOVING_ENTRY;
	for (size_t i = 0; i < table->n_dropped; i++)
		all[i + 1] = table->dropped[i];
	table->dropped = all;
	table->n_dropped++;
	return former_name_set(table, former_path(now), arena);
}

static bool has_column(const struct table_table *table, const char *name)
{
	for (size_t i = 0; i < table->n_columns; i++)
		if (strcmp(table->columns[i].name, name) == 0)
			return true;
	return false;
}

/*
 * Make TABLE a declaration that follows NOW, and is for the rollout of NEXT, unless that is
 * NULL. New entries come first, since the former name and the guard must be last.
 */
static bool entries_set(struct table_table *table, const struct schema *now,
			const struct schema *next, struct cell_arena *arena)
{
	const char **all = cell_arena_calloc(arena, table->n_dropped + 2, sizeof *all);
	size_t n = 0;

	if (!all)
		return false;
	all[n++] = cell_arena_printf(arena, RULES_ENTRY_AFTER "%016" PRIx64, now->version);
	if (next)
		all[n++] =
			cell_arena_printf(arena, ENTRY_INTERIM "%016" PRIx64, next->version);
	if (!all[0] || !all[n - 1])
		return false;
	for (size_t i = 0; i < table->n_dropped; i++) {
		const char *entry = table->dropped[i];

		if (!starts_with(entry, RULES_ENTRY_AFTER) &&
		    !starts_with(entry, ENTRY_INTERIM) && !has_column(table, entry))
			all[n++] = entry;
	}
	table->dropped = all;
	table->n_dropped = n;
	return true;
}

/* *RET gets no schema if TABLE is not valid, as when a kept column is computed from another.
 */
static int derive(struct derived *ret, struct table_table table, const struct schema *now,
		  const struct schema *next, struct cell_arena *arena)
{
	struct cell_error err = { .code = 0 };
	struct cell_bytes body;
	struct schema *schema;
	int r;

	*ret = (struct derived){ 0 };
	if (!entries_set(&table, now, next, arena))
		return -ENOMEM;
	body = message_encode(arena, &table_table_type, &table);
	if (!body.at)
		return -ENOMEM;
	r = schema_new(&schema, body.at, body.len, &err);
	if (r == 0)
		*ret = (struct derived){ .schema = schema, .body = body.at, .len = body.len };
	return r == -ENOMEM ? r : 0;
}

/* ---- columns ---- */

static bool column_stays(const struct schema *now, const struct schema *next, size_t i)
{
	const struct table_column *column = now->columns[i].told;

	if (column->serial || now->columns[i].is_key ||
	    personal_is_member(now->told, column->name))
		return false;
	return schema_column_by_number(next, column->number) < 0 &&
	       strings_have(next->told->dropped, next->told->n_dropped, column->name);
}

bool migration_is_in_unique_index(const struct schema *schema, size_t column)
{
	for (size_t i = 1; i < schema->n_keys; i++)
		for (size_t k = 0; schema->keys[i].is_unique && k < schema->keys[i].n; k++)
			if (schema->keys[i].columns[k] == column)
				return true;
	return false;
}

/* Whether any number of rows may come without column I. */
static bool column_is_filled(const struct schema *schema, size_t i)
{
	if (schema->columns[i].fallback == SCHEMA_FALLBACK_VALUE &&
	    migration_is_in_unique_index(schema, i))
		return false;
	return migration_fills(&schema->columns[i]);
}

int interim_unfilled_column(const struct schema *old, const struct schema *next)
{
	for (size_t i = 0; i < old->n_columns; i++)
		if (column_stays(old, next, i) && !column_is_filled(old, i))
			return (int)i;
	return -1;
}

/* The zero of COLUMN as a default; NULL if not every engine takes one. */
static const char *zero_of(const struct table_column *column)
{
	if (*column->native || column->encrypted || column->fixed || column_is_nested(column))
		return NULL;
	switch (column->type) {
	case TABLE_COLUMN_TYPE_BOOL: return "false";
	case TABLE_COLUMN_TYPE_TEXT: return "\"\"";
	case TABLE_COLUMN_TYPE_INT32:
	case TABLE_COLUMN_TYPE_UINT32:
	case TABLE_COLUMN_TYPE_INT64:
	case TABLE_COLUMN_TYPE_UINT64:
	case TABLE_COLUMN_TYPE_FLOAT:
	case TABLE_COLUMN_TYPE_DOUBLE: return "0";
	default: return NULL;
	}
}

/* The new version gives no value. A default is better than NULL, which SQL may not expect. */
static struct table_column column_keep(const struct schema *now, size_t i)
{
	struct table_column column = *now->columns[i].told;
	const char *zero = zero_of(&column);

	column.renamed_from = "";
	if (column_is_filled(now, i))
		return column;
	if (zero && !migration_is_in_unique_index(now, i)) {
		column.fallback = zero;
	} else {
		column.fallback = "";
		column.nullable = true;
	}
	return column;
}

/* ---- indexes ---- */

static bool index_stays(const struct schema *now, const struct schema *next, size_t i)
{
	const struct schema_key *key = &now->keys[i];

	if (i == now->expires || migration_has_index(next, now, i))
		return false;
	for (size_t k = 0; k < key->n; k++) {
		const struct table_column *was = now->columns[key->columns[k]].told;
		const int is = schema_column_by_number(next, was->number);

		if (is < 0 && !column_stays(now, next, key->columns[k]))
			return false;
		if (is >= 0 && (next->columns[is].told->encrypted ||
				personal_is_member(next->told, next->columns[is].told->name)))
			return false;
	}
	return true;
}

/* Add index I of NOW to the *N in ALL, which begin with those of NEXT. False if it cannot
 * stay.
 */
static bool index_keep(struct table_index *all, size_t *n, const struct schema *now,
		       const struct schema *next, size_t i)
{
	for (size_t k = 1; k < next->n_keys; k++) {
		if (strcmp(next->keys[k].name, now->keys[i].name) != 0)
			continue;
		/* A unique index takes the place of a plain one. */
		if (!migration_same_columns(now, &now->keys[i], next, &next->keys[k]))
			return false;
		all[k - 1] = now->told->indexes[i - 1];
		return true;
	}
	all[(*n)++] = now->told->indexes[i - 1];
	return true;
}

/* ---- the steps ---- */

int interim_derive(struct derived *ret, const struct schema *now, const struct schema *next,
		   struct cell_arena *arena)
{
	struct table_table table = *next->told;
	struct table_column *columns = array_copy(arena, table.columns, table.n_columns,
						  now->n_columns, sizeof *columns);
	struct table_index *indexes = array_copy(arena, table.indexes, table.n_indexes,
						 now->n_keys, sizeof *indexes);
	bool keeps;

	*ret = (struct derived){ 0 };
	if (!columns || !indexes)
		return -ENOMEM;
	/* Other programs may use a shared table. Gossip tables migrate on each node apart. */
	if (table.shared || table_mode_of(&table) == TABLE_GOSSIP ||
	    table_mode_of(&table) != table_mode_of(now->told))
		return 0;
	for (size_t i = 0; i < now->n_columns; i++)
		if (column_stays(now, next, i))
			columns[table.n_columns++] = column_keep(now, i);
	if (table_is_moving(now->told) && !move_keep(&table, now->told, arena))
		return -ENOMEM;
	keeps = table.n_columns > next->n_columns || table_is_moving(now->told);
	for (size_t i = 1; i < now->n_keys; i++)
		if (index_stays(now, next, i))
			keeps |= index_keep(indexes, &table.n_indexes, now, next, i);
	table.columns = columns;
	table.indexes = indexes;
	return keeps ? derive(ret, table, now, next, arena) : 0;
}

int interim_announce(struct derived *ret, const struct schema *now, const struct schema *next,
		     struct cell_arena *arena)
{
	struct derived interim;
	int r;

	*ret = (struct derived){ 0 };
	if (interim_is_for(now, next))
		return 0;
	r = interim_derive(&interim, now, next, arena);
	if (r < 0 || !interim.schema)
		return r;
	schema_free(interim.schema);
	return derive(ret, *now->told, now, next, arena);
}

int interim_end(struct derived *ret, const struct schema *now, const struct schema *next,
		struct cell_arena *arena)
{
	*ret = (struct derived){ 0 };
	return interim_is_for(now, next) ? derive(ret, *next->told, now, NULL, arena) : 0;
}
