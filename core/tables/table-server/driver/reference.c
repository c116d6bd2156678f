/* References for an engine that has none. As in celldb, they must hold when a commit ends.
 * Pure. */
#include "apply.h"

#include <cell/internal/array.h>
#include <cell/internal/memory.h>

/* Of the rows that the cascade of one row reaches directly. */
#define CHILDREN_BYTES_MAX (64u << 20)

/* A reference from COLUMN of CHILD to KEY of PARENT. */
struct link {
	const struct driver_view *child, *parent;
	uint16_t column;
	const struct schema_key *key;
	enum table_on_delete on_delete;
};

typedef int link_fn(struct applying *a, const struct link *link, const struct applied *row);

const struct schema_key *reference_key(const struct table_reference *reference,
				       const struct schema *target)
{
	int column = schema_column_by_name(target, reference->ref_column);

	if (!*reference->ref_column)
		return target->keys[0].n == 1 ? &target->keys[0] : NULL;
	for (size_t i = 0; i < target->n_keys; i++) {
		const struct schema_key *key = &target->keys[i];

		if ((!i || key->is_unique) && key->n == 1 && key->columns[0] == column)
			return key;
	}
	return NULL;
}

static bool is_table(const struct driver_view *view, const char *store, const char *name)
{
	return strcmp(view->name, name) == 0 && strcmp(view->store, store) == 0;
}

static int link_read(struct applying *a, const struct driver_view *child,
		     const struct table_reference *reference, struct link *ret)
{
	*ret = (struct link){ .child = child,
			      .column = (uint16_t)schema_column_by_number(child->schema,
									  reference->column),
			      .on_delete = reference->on_delete };
	for (size_t i = 0; !ret->parent && i < a->commit->n_views; i++)
		if (is_table(a->commit->views[i], child->store, reference->table))
			ret->parent = a->commit->views[i];
	if (ret->parent)
		ret->key = reference_key(reference, ret->parent->schema);
	if (ret->key)
		return 0;
	return cell_fail(a->env->err, CELL_FAILED_PRECONDITION,
			 "%s.%s refers to a key that table '%s' does not have", child->name,
			 child->columns[ret->column].name, reference->table);
}

/* Call FN for each reference to the table of ROW. */
static int links_to(struct applying *a, const struct applied *row, link_fn *fn)
{
	for (size_t i = 0; i < a->commit->n_views; i++) {
		const struct driver_view *child = a->commit->views[i];
		const struct table_table *told = child->schema->told;

		for (size_t k = 0; k < told->n_references; k++) {
			struct link link;
			int r;

			if (child->is_external ||
			    !is_table(row->view, child->store, told->references[k].table))
				continue;
			r = link_read(a, child, &told->references[k], &link)
				    ?: fn(a, &link, row);
			if (r)
				return r;
		}
	}
	return 0;
}

/* Give READING up to LIMIT rows that refer to VALUE. */
static int children_scan(struct applying *a, const struct link *link,
			 const struct value *value, uint64_t limit, struct reading *reading)
{
	const struct schema_key key = { .name = link->child->columns[link->column].name,
					.n = 1,
					.columns = &link->column };
	struct driver_scan scan = { .view = link->child,
				    .key = &key,
				    .n_from = 1,
				    .n_to = 1,
				    .n_fixed = 1,
				    .limit = limit };
	struct value *bound;
	int r = driver_row_new(a->env, link->child, &bound);

	if (r)
		return r;
	bound[link->column] = *value;
	scan.from = scan.to = bound;
	reading->scan = &scan;
	r = apply_scan(a, reading);
	reading->scan = NULL;
	return r;
}

/* ---- cascades ---- */

static int child_change(struct applying *a, const struct link *link,
			const struct value *values)
{
	const struct schema *schema = link->child->schema;
	struct applied row = { .view = link->child };
	int r = driver_row_copy(a->env, row.view, values, &row.before);

	if (r)
		return r;
	if (link->on_delete == TABLE_ON_DELETE_CASCADE)
		return apply_store(a, NULL, row);
	row.after = arena_copy(a->env->arena, row.before, schema->n_columns * sizeof *values);
	if (!row.after)
		return no_memory(a->env->err, "a row of %s", row.view->name);
	row.after[link->column] = (struct value){ .kind = VALUE_NULL };
	return row_finish(schema, row.after, false, &a->commit->moment, a->env->arena,
			  a->env->err)
		       ?: apply_store(a, NULL, row);
}

static int link_cascade(struct applying *a, const struct link *link,
			const struct applied *row)
{
	const struct value *value = &row->before[link->key->columns[0]];
	struct reading_page page = { .reading.on_row = reading_keep };
	int r;

	if (link->on_delete == TABLE_ON_DELETE_RESTRICT || value->kind == VALUE_NULL)
		return 0;
	cell_arena_init(&page.arena, CHILDREN_BYTES_MAX);
	r = children_scan(a, link, value, 0, &page.reading);
	for (size_t i = 0; !r && i < page.n; i++)
		r = child_change(a, link, page.rows[i].values);
	cell_arena_deinit(&page.arena);
	return r;
}

/* The list grows meanwhile, so a long chain needs no deep stack. */
int reference_cascade(struct applying *a)
{
	while (a->n_cascaded < a->n_applied) {
		const struct applied row = a->applied[a->n_cascaded++];
		int r = row.after ? 0 : links_to(a, &row, link_cascade);

		if (r)
			return r;
	}
	return 0;
}

/* ---- checks ---- */

/* A parent must have VALUE, or no child may. */
static int value_check(struct applying *a, const struct link *link, const struct value *value)
{
	const struct schema_key column = { .n = 1, .columns = &link->column };
	const struct table_column *told = link->child->columns[link->column].told;
	struct reading children = { 0 };
	struct driver_row parent = { 0 };
	struct value *key;
	int r = driver_row_new(a->env, link->parent, &key);

	if (r)
		return r;
	key[link->key->columns[0]] = *value;
	/* An expired parent counts until it is deleted. */
	r = a->txn->get(a->txn, link->parent, link->key, key, &parent);
	if (r || parent.values)
		return r;
	r = children_scan(a, link, value, 1, &children);
	if (r || !children.n)
		return r;
	apply_violate(a, TABLE_VIOLATION_KIND_REFERENCE, link->child, &column);
	return cell_fail(a->env->err, CELL_FAILED_PRECONDITION,
			 "%s.%s refers to the %s with %s, so that row must exist",
			 link->child->name, told->name, link->parent->name,
			 told->secret ? "a secret key"
				      : row_key_print(link->parent->schema, link->key, key,
						      a->env->arena));
}

/* Check the value in COLUMN of ROW, unless OTHER, which may be NULL, has the same. */
static int change_check(struct applying *a, const struct link *link, size_t column,
			const struct value *row, const struct value *other)
{
	if (row[column].kind == VALUE_NULL ||
	    (other && value_equal(&row[column], &other[column])))
		return 0;
	return value_check(a, link, &row[column]);
}

static int parent_check(struct applying *a, const struct link *link,
			const struct applied *row)
{
	/* Its cascade has left no child. A later one has a check of its own. */
	if (!row->after && link->on_delete != TABLE_ON_DELETE_RESTRICT)
		return 0;
	return change_check(a, link, link->key->columns[0], row->before, row->after);
}

static int child_check(struct applying *a, const struct applied *row)
{
	const struct table_table *told = row->view->schema->told;

	for (size_t i = 0; i < told->n_references; i++) {
		struct link link;
		int r = link_read(a, row->view, &told->references[i], &link)
				?: change_check(a, &link, link.column, row->after,
						row->before);

		if (r)
			return r;
	}
	return 0;
}

int reference_check(struct applying *a)
{
	for (size_t i = 0; i < a->n_applied; i++) {
		const struct applied *row = &a->applied[i];
		int r = row->before ? links_to(a, row, parent_check) : 0;

		/* The engine enforces the foreign keys of an external table. */
		if (!r && row->after && !row->view->is_external)
			r = child_check(a, row);
		if (r)
			return r;
	}
	return 0;
}
