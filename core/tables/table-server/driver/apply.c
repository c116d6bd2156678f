/* Runs a commit on an engine that only stores rows. Pure. */
#include "apply.h"

#include <cell/internal/driver/unit.h>
#include <cell/internal/table/nested.h>
#include <cell/internal/table/personal.h>
#include <cell/internal/array.h>
#include <cell/internal/memory.h>

/* A commit holds each changed row about three times, however short its request is. */
#define HELD_BYTES_MAX ((size_t)704 << 20)

static const struct schema_key *primary(const struct driver_view *view)
{
	return &view->schema->keys[0];
}

static bool is_expired(const struct applying *a, const struct driver_view *view,
		       const struct value *values)
{
	return values && reading_is_expired(view->schema, values, a->commit->moment.now_us);
}

/* ---- reads ---- */

int apply_read(struct applying *a, const struct driver_view *view,
	       const struct schema_key *key, const struct value *values,
	       struct driver_row *ret)
{
	struct driver_row row = { 0 };
	int r = a->txn->get(a->txn, view, key, values, &row);

	*ret = (struct driver_row){ 0 };
	if (r || !row.values || is_expired(a, view, row.values))
		return r;
	ret->version = row.version;
	return driver_row_unseal(a->env, view, row.values, &ret->values);
}

int apply_scan(struct applying *a, struct reading *reading)
{
	struct driver_scan scan;
	int r;

	reading->env = *a->env;
	reading->now_us = a->commit->moment.now_us;
	scan = reading_begin(reading);
	r = a->txn->scan(a->txn, &scan, &reading->sink);
	return r == DRIVER_ENOUGH ? 0 : r;
}

static int check_read(struct applying *a, const struct driver_read *read)
{
	struct driver_row row;
	int r = apply_read(a, read->view, primary(read->view), read->key, &row);

	if (!r && row.values)
		r = reading_version(a->env, read->view, &row);
	if (r || row.version == read->version)
		return r;
	return cell_fail(a->env->err, CELL_ABORTED, "%s: a row has changed since it was read",
			 read->view->name);
}

static int check_range(struct applying *a, const struct driver_range *range)
{
	struct reading reading = { .scan = &range->scan, .has_mark = true };

	if (!range->query)
		return apply_scan(a, &reading) ?: reading_check(&reading, range->mark);
	if (!a->txn->check_query)
		return cell_fail(a->env->err, CELL_UNIMPLEMENTED,
				 "this database has no queries");
	return a->txn->check_query(a->txn, range);
}

/* ---- one row ---- */

void apply_violate(struct applying *a, enum table_violation_kind kind,
		   const struct driver_view *view, const struct schema_key *key)
{
	const char **names = cell_arena_calloc(a->env->arena, key->n + 1, sizeof *names);

	if (!names)
		return;
	for (size_t i = 0; i < key->n; i++)
		names[i] = personal_name_of(view->schema->told, key->columns[i]);
	a->commit->violation = (struct table_violation){
		.kind = kind, .table = view->name, .n_columns = key->n, .columns = names
	};
}

static bool is_taken(struct applying *a, const struct applied *row,
		     const struct schema_key *key)
{
	struct driver_row other = { 0 };

	if (row_key_has_null(key, row->after) ||
	    (row->before && driver_key_compare(key, row->before, row->after) == 0))
		return false;
	return a->txn->get(a->txn, row->view, key, row->after, &other) == 0 && other.values;
}

/* KEY is NULL if the engine has not said which one is taken. */
static int refuse_taken(struct applying *a, const struct applied *row,
			const struct schema_key *key)
{
	const struct schema *schema = row->view->schema;
	const char *name = row->view->name;
	const char *text = row_key_print(schema, &schema->keys[0], row->after, a->env->arena);

	for (size_t i = 0; !key && i < schema->n_keys; i++)
		if ((!i || schema->keys[i].is_unique) && is_taken(a, row, &schema->keys[i]))
			key = &schema->keys[i];
	/* An adopted table may have indexes that are not declared. */
	if (!key)
		return cell_wrap(a->env->err, CELL_ALREADY_EXISTS, "%s with %s", name, text);
	apply_violate(a, TABLE_VIOLATION_KIND_UNIQUE, row->view, key);
	if (key == &schema->keys[0])
		return cell_fail(a->env->err, CELL_ALREADY_EXISTS,
				 "%s with %s already exists", name, text);
	return cell_fail(a->env->err, CELL_ALREADY_EXISTS, "%s with %s: another %s has %s",
			 name, text, name,
			 row_key_print(schema, key, row->after, a->env->arena));
}

int apply_store(struct applying *a, const struct driver_write *write, struct applied row)
{
	struct applied *noted = array_push(a->env->arena, a->applied, a->n_applied);
	struct value *before = NULL, *after = NULL;
	const struct schema_key *taken = NULL;
	int r = 0;

	if (!noted)
		return no_memory(a->env->err, "%zu changes", a->n_applied);
	*noted = row;
	if (row.before)
		r = driver_row_seal(a->env, row.view, row.before, &before);
	if (!r && row.after)
		r = driver_row_seal(a->env, row.view, row.after, &after);
	if (r)
		return r;
	r = a->txn->write(a->txn, row.view, before, after, &taken);
	if (r == CELL_ALREADY_EXISTS && after)
		return refuse_taken(a, &row, taken);
	if (r)
		return r;
	return driver_commit_record(a->commit, write, row.view, row.before, row.after);
}

/* ---- writes ---- */

/* The row that WRITE replaces, or NULL. An expired one is deleted first. */
static int before_read(struct applying *a, const struct driver_write *write,
		       struct value **ret)
{
	const struct driver_view *view = write->view;
	struct driver_row row = { 0 };
	int r;

	*ret = NULL;
	if (row_key_has_null(primary(view), write->values) ||
	    (write->told->kind == TABLE_WRITE_KIND_INSERT && !view->schema->expires))
		return 0;
	r = a->txn->get(a->txn, view, primary(view), write->values, &row);
	if (r || !row.values)
		return r;
	r = driver_row_unseal(a->env, view, row.values, &row.values);
	if (r)
		return r;
	if (unit_is_coarse(view, row.values))
		return unit_fail(a->env->err, view, UNIT_COARSE);
	if (is_expired(a, view, row.values))
		return apply_store(a, NULL,
				   (struct applied){ .view = view, .before = row.values })
			       ?: reference_cascade(a);
	*ret = row.values;
	return 0;
}

/* Columns that the writer does not know keep their values, or get their defaults. */
static int unknown_keep(const struct schema *known, const struct applied *row,
			struct cell_error *err)
{
	const struct schema *now = row->view->schema;

	for (size_t i = 0; known != now && i < now->n_columns; i++) {
		if (schema_column_by_number(known, now->columns[i].told->number) >= 0)
			continue;
		if (row->before)
			row->after[i] = row->before[i];
		else if (now->columns[i].fallback == SCHEMA_FALLBACK_VALUE)
			row->after[i] = now->columns[i].value;
	}
	if (known == now || !row->before)
		return 0;
	return nested_keep(known, now, row->before, row->after, err);
}

/* Unchanged JSON may have members that another program has stored. The engine keeps them. */
static int foreign_members_skip(const struct driver_env *env, const struct applied *row)
{
	const struct schema *schema = row->view->schema;
	int r = 0;

	for (size_t i = 0; !r && row->before && i < schema->n_columns; i++)
		if (schema->columns[i].nested && row->after[i].kind == VALUE_TEXT &&
		    value_equal(&row->before[i], &row->after[i]))
			r = nested_finish(schema->columns[i].nested, &row->after[i],
					  NESTED_SKIP, env->arena, env->err);
	return r;
}

static int after_make(struct applying *a, const struct driver_write *write,
		      struct applied *row)
{
	const struct schema *schema = row->view->schema;
	bool is_increment = write->told->kind == TABLE_WRITE_KIND_INCREMENT;
	int r = 0;

	row->after = arena_copy(a->env->arena, is_increment ? row->before : write->values,
				schema->n_columns * sizeof *row->after);
	if (!row->after)
		return no_memory(a->env->err, "a row of %s", row->view->name);
	if (is_increment)
		r = row_increment(schema, write->told, row->after, a->env->arena,
				  a->env->err);
	else
		r = unknown_keep(a->commit->known[write->told->table]->schema, row,
				 a->env->err);
	if (r)
		return r;
	return foreign_members_skip(a->env, row)
		       ?: driver_write_finish(a->commit, write, row->after);
}

static int write_apply(struct applying *a, const struct driver_write *write)
{
	enum table_write_kind kind = write->told->kind;
	struct applied row = { .view = write->view };
	int r = before_read(a, write, &row.before);

	if (r || (!row.before && kind == TABLE_WRITE_KIND_DELETE))
		return r;
	if (!row.before && kind != TABLE_WRITE_KIND_PUT && kind != TABLE_WRITE_KIND_INSERT)
		return cell_fail(a->env->err, CELL_NOT_FOUND, "no %s with %s", row.view->name,
				 driver_write_print(a->commit, write));
	if (!driver_write_deletes(write))
		r = after_make(a, write, &row);
	if (r)
		return r;
	if (row.before && kind == TABLE_WRITE_KIND_INSERT)
		return refuse_taken(a, &row, primary(row.view));
	return apply_store(a, write, row) ?: reference_cascade(a);
}

static int check_memory(const struct driver_env *env)
{
	if (env->arena->held_bytes <= HELD_BYTES_MAX)
		return 0;
	return cell_fail(env->err, CELL_RESOURCE_EXHAUSTED,
			 "the rows of this commit need more than %zu MiB of memory; "
			 "nothing was changed: change fewer rows at a time",
			 HELD_BYTES_MAX >> 20);
}

int driver_apply(struct driver_txn *txn)
{
	struct driver_commit *commit = txn->commit;
	struct applying a = { .txn = txn, .commit = commit, .env = &commit->env };
	int r = 0;

	commit->n_changes = 0;
	commit->violation = (struct table_violation){ 0 };
	for (size_t i = 0; !r && i < commit->in->n_reads; i++)
		r = check_read(&a, &commit->reads[i]);
	for (size_t i = 0; !r && i < commit->in->n_ranges; i++)
		r = check_range(&a, &commit->ranges[i]);
	for (size_t i = 0; !r && i < commit->in->n_writes; i++)
		r = write_apply(&a, &commit->writes[i]) ?: check_memory(a.env);
	/* The transaction of a trial goes on, and may still write the targets. */
	if (r || commit->is_trial)
		return r;
	return reference_check(&a);
}
