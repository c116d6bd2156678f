#include "plan.h"

#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/encode.h>
#include <cell/internal/table/schema.h>
#include <cell/internal/text.h>

/* ---- groups ---- */

static bool refers_to(const struct table_table *child, const struct table_table *parent)
{
	if (child == parent || child->shared != parent->shared ||
	    strcmp(child->store, parent->store) != 0)
		return false;
	for (size_t i = 0; i < child->n_references; i++)
		if (strcmp(child->references[i].table, parent->name) == 0)
			return true;
	return false;
}

static void swap(struct plan_table *a, struct plan_table *b)
{
	struct plan_table other = *a;

	*a = *b;
	*b = other;
}

static bool refers_to_any(const struct table_table *child, const struct plan_table *tables,
			  size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (refers_to(child, tables[i].declaration))
			return true;
	return false;
}

size_t plan_group(struct plan_table *tables, size_t n, size_t index)
{
	size_t size = 1;

	swap(&tables[0], &tables[index]);
	for (size_t i = 0; i < size; i++)
		for (size_t k = size; k < n; k++)
			if (refers_to(tables[i].declaration, tables[k].declaration) ||
			    refers_to(tables[k].declaration, tables[i].declaration))
				swap(&tables[size++], &tables[k]);
	for (size_t done = 0; done < size; done++) {
		size_t i = done;

		while (i + 1 < size &&
		       refers_to_any(tables[i].declaration, &tables[done], size - done))
			i++;
		swap(&tables[done], &tables[i]);
	}
	return size;
}

/* ---- declarations ---- */

static const struct table_column *column_numbered(const struct table_table *declaration,
						  uint32_t number)
{
	for (size_t i = 0; i < declaration->n_columns; i++)
		if (declaration->columns[i].number == number)
			return &declaration->columns[i];
	return NULL;
}

/* The column whose name is the first LEN bytes of NAME, or NULL. */
static const struct table_column *column_named(const struct table_table *declaration,
					       const char *name, size_t len)
{
	for (size_t i = 0; i < declaration->n_columns; i++)
		if (strlen(declaration->columns[i].name) == len &&
		    strncmp(declaration->columns[i].name, name, len) == 0)
			return &declaration->columns[i];
	return NULL;
}

static bool index_has(const struct table_index *index, uint32_t column)
{
	for (size_t i = 0; index && i < index->n_columns; i++)
		if (index->columns[i] == column)
			return true;
	return false;
}

/* Note that the table loses a RULE, such as "the check", of the column or index NAME. */
static int note(struct plan_table *table, const char *rule, const char *name,
		struct cell_arena *arena)
{
	const char **slot = array_push(arena, table->notes, table->n_notes);

	if (!slot)
		return -ENOMEM;
	*slot = cell_arena_printf(arena, "%s %s", rule, name);
	return *slot ? 0 : -ENOMEM;
}

/* Take the desired column, else a key column with a reference, else the first key column. */
static int shard_key_choose(const struct plan_table *table, uint32_t *ret,
			    struct cell_error *err)
{
	const struct table_table *declaration = table->declaration;
	const char *name = table->desired ? table->desired->key : "";
	const struct table_column *column = column_named(declaration, name, strlen(name));

	if (*name && !column && !table->is_loose)
		return cell_fail(err, CELL_INVALID_ARGUMENT, "%s has no column '%.60s'",
				 declaration->name, name);
	*ret = declaration->key && declaration->key->n_columns ? declaration->key->columns[0]
							       : 0;
	for (size_t i = declaration->n_references; i > 0; i--)
		if (index_has(declaration->key, declaration->references[i - 1].column))
			*ret = declaration->references[i - 1].column;
	if (column)
		*ret = column->number;
	return 0;
}

const char *plan_home_name(const struct table_table *declaration)
{
	const struct table_column *home =
		column_numbered(declaration, table_home_column(declaration));

	return home ? home->name : "";
}

static int home_declare(struct plan_table *table, struct cell_arena *arena,
			struct cell_error *err)
{
	const char *name = table->desired ? table->desired->home : NULL;
	const struct table_column *column;

	if (!name || !*name)
		return 0;
	column = column_named(table->declaration, name, strlen(name));
	if (!column)
		return cell_fail(err, CELL_INVALID_ARGUMENT, "%s has no column '%.60s'",
				 table->declaration->name, name);
	return table_home_set(&table->after, column->number, arena) ? 0 : -ENOMEM;
}

static int merges_set(struct plan_table *table, struct table_column *columns,
		      struct cell_error *err)
{
	for (size_t i = 0; table->desired && i < table->desired->n_merges; i++) {
		const char *text = table->desired->merges[i], *sign = strchrnul(text, '=');
		const struct table_column *column =
			column_named(table->declaration, text, (size_t)(sign - text));
		const char *merge_name = *sign ? sign + 1 : "";
		enum table_merge merge = MERGE_NEWEST;

		while (merge <= MERGE_MAX && strcmp(table_merge_name(merge), merge_name) != 0)
			merge++;
		if (!column && table->is_loose)
			continue;
		if (!column || merge > MERGE_MAX)
			return cell_fail(
				err, CELL_INVALID_ARGUMENT,
				"'%.60s' is no merge: write a column of %s, and =sum or =max",
				text, table->declaration->name);
		columns[column - table->declaration->columns].native =
			table_merge_spell(merge);
	}
	return 0;
}

static int columns_declare(struct plan_table *table, enum table_mode mode,
			   struct cell_arena *arena, struct cell_error *err)
{
	const struct table_table *declaration = table->declaration;
	struct table_column *columns = array_copy(arena, declaration->columns,
						  declaration->n_columns, 1, sizeof *columns);
	int r = 0;

	if (!columns)
		return -ENOMEM;
	for (size_t i = 0; r == 0 && i < declaration->n_columns; i++) {
		columns[i].native = table_native_type(&columns[i]);
		if (mode == TABLE_GOSSIP && columns[i].serial) {
			columns[i].serial = false;
			r = note(table, "the serial numbers of", columns[i].name, arena);
		}
	}
	table->after.columns = columns;
	if (r)
		return r;
	return merges_set(table, columns, err);
}

/* Whether REFERENCE leads to a row in the same shard. Parents are declared first. */
static bool stays_in_shard(const struct plan_table *group, const struct plan_table *table,
			   const struct table_reference *reference)
{
	const struct plan_table *parent = group;
	const struct table_column *key;

	while (parent < table && strcmp(parent->declaration->name, reference->table) != 0)
		parent++;
	if (table_home_column(&parent->after) || table_home_column(&table->after))
		return false;
	key = column_numbered(parent->declaration, table_shard_column(&parent->after));
	return key && reference->column == table_shard_column(&table->after) &&
	       (!*reference->ref_column || strcmp(reference->ref_column, key->name) == 0);
}

static bool can_be_unique(const struct table_table *table, const struct table_index *index)
{
	const uint32_t home = table_home_column(table);

	return index_has(index, table_shard_column(table)) &&
	       (!home || index_has(index, home));
}

/* Gossip and shards see only some rows when they write. */
static int rules_declare(const struct plan_table *group, struct plan_table *table,
			 struct cell_arena *arena)
{
	const struct table_table *declaration = table->declaration;
	struct table_table *after = &table->after;
	struct table_index *indexes = array_copy(arena, declaration->indexes,
						 declaration->n_indexes, 1, sizeof *indexes);
	struct table_reference *references =
		cell_arena_calloc(arena, declaration->n_references + 1, sizeof *references);
	int r = 0;

	if (!indexes || !references)
		return -ENOMEM;
	for (size_t i = 0; r == 0 && i < declaration->n_indexes; i++)
		if (indexes[i].unique && !can_be_unique(after, &indexes[i])) {
			indexes[i].unique = false;
			r = note(table, "the uniqueness of", indexes[i].name, arena);
		}
	after->indexes = indexes;
	after->references = references;
	after->n_references = 0;
	for (size_t i = 0; r == 0 && i < declaration->n_references; i++)
		if (stays_in_shard(group, table, &declaration->references[i]))
			references[after->n_references++] = declaration->references[i];
		else
			r = note(table, "the reference to", declaration->references[i].table,
				 arena);
	return r;
}

static int declaration_check(const struct table_table *declaration, struct cell_arena *arena,
			     struct cell_error *err)
{
	struct cell_bytes body = message_encode(arena, &table_table_type, declaration);
	cell_cleanup(schema_freep) struct schema *schema = NULL;

	if (!body.at)
		return -ENOMEM;
	return schema_new(&schema, body.at, body.len, err);
}

/* Keep each check that a merge cannot break. */
static int checks_declare(struct plan_table *table, struct cell_arena *arena)
{
	const struct table_table *declaration = table->declaration;
	struct table_table *after = &table->after;
	struct table_check *checks =
		cell_arena_calloc(arena, declaration->n_checks + 1, sizeof *checks);
	int r = 0;

	if (!checks)
		return -ENOMEM;
	after->checks = checks;
	after->n_checks = 0;
	for (size_t i = 0; r == 0 && i < declaration->n_checks; i++) {
		struct cell_error fault;

		checks[after->n_checks++] = declaration->checks[i];
		r = declaration_check(after, arena, &fault);
		if (r == CELL_INVALID_ARGUMENT) {
			after->n_checks--;
			r = note(table, "the check", declaration->checks[i].text, arena);
		}
	}
	return r;
}

static int table_declare(const struct plan_table *group, struct plan_table *table,
			 enum table_mode mode, struct cell_arena *arena,
			 struct cell_error *err)
{
	uint32_t key = 0;
	const char *regions = table->desired ? table->desired->regions : NULL;
	int r = 0;

	if (table_is_custom(table->declaration))
		return cell_fail(err, CELL_FAILED_PRECONDITION, TABLE_CUSTOM_CHANGE_TEXT,
				 table->declaration->name, "custom", table_mode_name(mode),
				 table->declaration->store, table->declaration->name);
	if (mode == TABLE_SHARDED)
		r = shard_key_choose(table, &key, err);
	if (r)
		return r;
	if (!table_mode_set(&table->after, mode, key, regions, arena))
		return -ENOMEM;
	r = home_declare(table, arena, err) ?: columns_declare(table, mode, arena, err);
	if (r == 0 && (mode == TABLE_GOSSIP || mode == TABLE_SHARDED))
		r = rules_declare(group, table, arena);
	if (r == 0 && mode == TABLE_GOSSIP)
		r = checks_declare(table, arena);
	if (r)
		return r;
	return declaration_check(&table->after, arena, err);
}

int plan_declare(struct plan_table *group, size_t n, enum table_mode mode,
		 struct cell_arena *arena, struct cell_error *err)
{
	int r = 0;

	for (struct plan_table *table = group; r == 0 && table < group + n; table++) {
		table->after = *table->declaration;
		table->n_notes = 0;
		if (table_mode_of(table->declaration) != mode)
			r = table_declare(group, table, mode, arena, err);
	}
	if (r == -ENOMEM)
		return no_memory(err, "a declaration");
	return r;
}

struct move_order *plan_order_for(const struct table_table *declaration,
				  struct cell_arena *arena)
{
	const struct table_column *key =
		column_numbered(declaration, table_shard_column(declaration));
	const char **merges =
		cell_arena_calloc(arena, declaration->n_columns + 1, sizeof *merges);
	const char *regions = strstr(declaration->schema, "regions=");
	struct move_order desired = { .store = declaration->store,
				      .name = declaration->name,
				      .to = table_mode_name(table_mode_of(declaration)),
				      .key = key ? key->name : "",
				      .regions =
					      regions ? text_after(regions, "regions=") : "",
				      .home = plan_home_name(declaration),
				      .merges = merges };

	if (!merges)
		return NULL;
	for (size_t i = 0; i < declaration->n_columns; i++) {
		enum table_merge merge = table_merge_of(&declaration->columns[i]);
		const char *text;

		if (merge == MERGE_NEWEST)
			continue;
		text = cell_arena_printf(arena, "%s=%s", declaration->columns[i].name,
					 table_merge_name(merge));
		if (!text)
			return NULL;
		merges[desired.n_merges++] = text;
	}
	return message_clone(arena, &move_order_type, &desired);
}
