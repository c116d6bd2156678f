/* Counts the rows that are in the way of a migration, with one scan for each step. */
#include "apply.h"
#include "inside.h"

#include <cell/internal/array.h>
#include <cell/internal/table/expression.h>
#include <cell/internal/table/float_member.h>

/* Digests stand for the values of keys, so a million rows need only 16 MB. */
struct digests {
	struct digest {
		uint8_t bytes[DRIVER_KEY_DIGEST_SIZE];
	} *all;
	size_t n, room;
};

struct counting {
	struct reading reading;
	struct driver_provision *p;
	struct migration_step *step;
	const struct driver_view *to; /* rows are converted to it */
	const struct schema_key *key; /* of TO, for the digests */
	struct digests *digests;
	/* To name two rows: the digest that they share, and the first of them. */
	const struct migration *migration;
	struct digest repeated;
	struct cell_arena *arena;
	struct value *first;
};

static int digest_compare(const void *a, const void *b)
{
	return memcmp(a, b, sizeof(struct digest));
}

/* *RET is NULL for a row that cannot be converted: another step counts that. */
static int converted(struct counting *c, const struct driver_row *row, struct value **ret)
{
	int r = driver_convert_plain(&c->reading.env, c->reading.scan->view, c->to,
				     row->values, ret);

	if (r)
		*ret = NULL;
	return r == -ENOMEM ? r : 0;
}

static int on_key(struct reading *reading, const struct driver_row *row)
{
	struct counting *c = cell_container_of(reading, struct counting, reading);
	struct digests *digests = c->digests;
	struct value *values;
	int r = converted(c, row, &values);

	if (!values || row_key_has_null(c->key, values))
		return r;
	if (!array_reserve(digests->all, digests->room, digests->n + 1))
		return no_memory(reading->env.err, "the keys of %zu rows", digests->n);
	reading_key_digest(c->key, values, digests->all[digests->n++].bytes);
	return 0;
}

static bool is_unfit(const struct counting *c, const struct value *value)
{
	const struct table_column *before =
		float_column(c->p->stored, (size_t)c->step->before);
	const struct table_column *after = c->p->after->columns[c->step->after].told;
	cell_cleanup(cell_arena_deinit) struct cell_arena scratch = { 0 };
	struct value result;

	return value->kind != VALUE_NULL &&
	       !migration_convert(before, c->step->lasting ?: after, value, &result,
				  &scratch);
}

static int on_value(struct reading *reading, const struct driver_row *row)
{
	struct counting *c = cell_container_of(reading, struct counting, reading);
	const struct value *value = &row->values[c->step->before];

	if (c->step->count == MIGRATION_COUNT_UNFIT)
		c->step->n += is_unfit(c, value);
	else if (c->step->count == MIGRATION_COUNT_NULLS)
		c->step->n += value->kind == VALUE_NULL;
	else
		c->step->n += value->kind != VALUE_NULL &&
			      (value->kind != VALUE_LIST || value->len);
	return 0;
}

static int on_check(struct reading *reading, const struct driver_row *row)
{
	struct counting *c = cell_container_of(reading, struct counting, reading);
	struct value *values, holds;
	int r = converted(c, row, &values);

	if (!values)
		return r;
	r = expression_value(c->step->check, values, &holds, reading->env.arena,
			     reading->env.err);
	c->step->n += r || (holds.kind == VALUE_BOOL && !holds.boolean);
	return r == -ENOMEM ? r : 0;
}

/* Expired rows count too, because the engine still has them. */
static int rows_scan(struct counting *c, const struct driver_view *view,
		     int (*on_row)(struct reading *, const struct driver_row *))
{
	const struct driver_scan scan = { .view = view, .key = &view->schema->keys[0] };
	int r;

	c->reading = (struct reading){ .scan = &scan, .now_us = INT64_MIN, .on_row = on_row };
	r = driver_read(c->p->session, &c->reading);
	c->reading.scan = NULL;
	return r;
}

/* The sorted digests of KEY, for the rows of FROM as they are in TO. */
static int digests_read(struct driver_provision *p, const struct driver_view *from,
			const struct driver_view *to, const struct schema_key *key,
			struct digests *ret)
{
	struct counting c = { .p = p, .to = to, .key = key, .digests = ret };
	int r = rows_scan(&c, from, on_key);

	if (ret->n)
		qsort(ret->all, ret->n, sizeof *ret->all, digest_compare);
	return r;
}

static int count_duplicates(struct counting *c)
{
	struct digests keys = { 0 };
	int r = digests_read(c->p, c->p->stored, c->to, &c->to->schema->keys[c->step->after],
			     &keys);

	for (size_t i = 0; i < keys.n; i++)
		c->step->n +=
			(i > 0 && digest_compare(&keys.all[i], &keys.all[i - 1]) == 0) ||
			(i + 1 < keys.n &&
			 digest_compare(&keys.all[i], &keys.all[i + 1]) == 0);
	free(keys.all);
	return r;
}

static int parents_read(struct counting *c, const struct table_reference *reference,
			struct digests *ret)
{
	struct driver_provision *p = c->p;
	const struct driver_provision *sibling =
		driver_provision_sibling(p, reference->table);
	/* Then the engine does not have the parent's new declaration yet. */
	bool is_pending = sibling == p || (sibling && p->is_dry && sibling->is_bound);
	struct driver_record record = { 0 };
	const struct schema_key *key;
	DRIVER_VIEW *parent = NULL;
	int r;

	if (is_pending) {
		record.body = sibling->body;
		r = driver_view_of(p->call, &record, NULL, &parent);
	} else {
		r = driver_current(p->session, c->to->store, reference->table, &record) ?: driver_view_of(p->call, &record, NULL, &parent) ?: driver_bind(p->session, parent);
	}
	if (r)
		return r == CELL_NOT_FOUND ? 0 : r;
	key = reference_key(reference, parent->schema);
	if (!key)
		return 0;
	return digests_read(p, is_pending ? sibling->stored : parent, parent, key, ret);
}

static int count_orphans(struct counting *c)
{
	const struct schema *schema = c->to->schema;
	const struct table_reference *reference = &schema->told->references[c->step->after];
	const uint16_t column = (uint16_t)schema_column_by_number(schema, reference->column);
	const struct schema_key key = { .n = 1, .columns = &column };
	struct digests children = { 0 }, parents = { 0 };
	int r = digests_read(c->p, c->p->stored, c->to, &key, &children);

	if (!r && children.n)
		r = parents_read(c, reference, &parents);
	for (size_t i = 0; i < children.n; i++)
		c->step->n += !parents.n || !bsearch(&children.all[i], parents.all, parents.n,
						     sizeof *parents.all, digest_compare);
	free(children.all);
	free(parents.all);
	return r;
}

static int count_step(struct counting *c)
{
	const struct driver_view *view = c->p->stored;
	const struct driver_scan all = { .view = view, .key = &view->schema->keys[0] };
	struct driver_session *s = c->p->session;

	switch (c->step->count) {
	case MIGRATION_COUNT_NOTHING: break;
	case MIGRATION_COUNT_ROWS: return s->driver->ops->count(s, &all, &c->step->n);
	case MIGRATION_COUNT_HELD:
	case MIGRATION_COUNT_NULLS:
	case MIGRATION_COUNT_UNFIT: return rows_scan(c, view, on_value);
	case MIGRATION_COUNT_VIOLATIONS: return rows_scan(c, view, on_check);
	case MIGRATION_COUNT_DUPLICATES: return count_duplicates(c);
	case MIGRATION_COUNT_ORPHANS: return count_orphans(c);
	}
	return 0;
}

int driver_provision_count(struct driver_provision *p, struct migration *migration)
{
	const struct driver_record after = { .body = p->body };
	DRIVER_VIEW *to = NULL;
	int r = driver_view_of(p->call, &after, NULL, &to);

	for (size_t i = 0; !r && i < migration->n_steps; i++) {
		struct counting c = { .p = p, .step = &migration->steps[i], .to = to };

		r = count_step(&c);
	}
	return r;
}

/* ---- naming rows ---- */

static int on_repeated(struct reading *reading, const struct driver_row *row)
{
	struct counting *c = cell_container_of(reading, struct counting, reading);
	const struct driver_env lasting = { .arena = c->arena, .err = reading->env.err };
	struct digest digest;
	struct value *values;
	int r = converted(c, row, &values);

	if (!values || row_key_has_null(c->key, values))
		return r;
	reading_key_digest(c->key, values, digest.bytes);
	if (digest_compare(&digest, &c->repeated) != 0)
		return 0;
	if (!c->first)
		return driver_row_copy(&lasting, c->to, values, &c->first);
	migration_name_rows(c->migration, c->step, c->first, values, c->arena);
	return DRIVER_ENOUGH;
}

static int rows_name(struct counting *c)
{
	struct digests keys = { 0 };
	struct cell_arena arena;
	size_t i = 1;
	int r = digests_read(c->p, c->p->stored, c->to, c->key, &keys);

	while (i < keys.n && digest_compare(&keys.all[i], &keys.all[i - 1]) != 0)
		i++;
	if (!r && i < keys.n) {
		cell_arena_init(&arena, 0);
		c->arena = &arena;
		c->repeated = keys.all[i];
		r = rows_scan(c, c->p->stored, on_repeated);
		c->arena = NULL;
		cell_arena_deinit(&arena);
	}
	free(keys.all);
	return r;
}

int driver_provision_name_rows(struct driver_provision *p, struct migration *migration)
{
	const struct driver_record after = { .body = p->body };
	DRIVER_VIEW *to = NULL;
	int r = 0;

	for (size_t i = 0; !r && i < migration->n_steps; i++) {
		struct migration_step *step = &migration->steps[i];

		if (step->count != MIGRATION_COUNT_DUPLICATES || !step->n)
			continue;
		if (!to)
			r = driver_view_of(p->call, &after, NULL, &to);
		if (!r && !p->is_bound)
			r = driver_bind(p->session, p->stored);
		if (r)
			return r;
		p->is_bound = true;
		r = rows_name(&(struct counting){ .p = p,
						  .migration = migration,
						  .step = step,
						  .to = to,
						  .key = &to->schema->keys[step->after] });
	}
	return r;
}
