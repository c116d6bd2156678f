#include "request.h"

#include <cell/internal/array.h>
#include <cell/internal/driver/net.h>
#include <cell/internal/encode.h>
#include <cell/internal/table/float_member.h>
#include <cell/internal/table/expression.h>
#include <cell/internal/table/increment.h>
#include <cell/internal/table/trial_note.h>
#include <query.cell.h>

#define TABLES_MAX 64
#define READS_MAX  65536
#define WRITES_MAX 65536

/* ---- keys and scans ---- */

static bool is_in_key(const struct schema_key *key, uint16_t column)
{
	for (size_t i = 0; i < key->n; i++)
		if (key->columns[i] == column)
			return true;
	return false;
}

int driver_order_column(const struct schema *schema, const struct schema_key *key, size_t i)
{
	const struct schema_key *primary = &schema->keys[0];

	if (i < key->n)
		return key->columns[i];
	for (size_t k = 0; k < primary->n; k++)
		if (!is_in_key(key, primary->columns[k]) && i-- == key->n)
			return primary->columns[k];
	return -1;
}

int driver_key_compare(const struct schema_key *key, const struct value *a,
		       const struct value *b)
{
	return row_key_compare(key, a, b, key->n);
}

int request_index(const struct driver_env *env, const struct driver_view *known,
		  const struct driver_view *view, uint32_t index,
		  const struct schema_key **ret)
{
	struct schema_key *key;
	uint16_t *columns;

	if (index >= known->schema->n_keys)
		return cell_fail(env->err, CELL_INVALID_ARGUMENT,
				 "table '%s' has no index %u", known->schema->told->name,
				 index);
	if (known == view || !index) {
		*ret = &view->schema->keys[index];
		return 0;
	}
	key = arena_copy(env->arena, &known->schema->keys[index], sizeof *key);
	columns =
		cell_arena_calloc(env->arena, known->schema->keys[index].n, sizeof *columns);
	if (!key || !columns)
		return no_memory(env->err, "an index");
	/* The catalog gives out no version whose columns are gone. */
	for (size_t i = 0; i < key->n; i++)
		columns[i] = (uint16_t)schema_column_by_number(
			view->schema, known->columns[key->columns[i]].told->number);
	key->columns = columns;
	*ret = key;
	return 0;
}

int request_key(const struct driver_env *env, const struct driver_view *view,
		const struct schema_key *key, struct cell_bytes bytes, struct value **ret)
{
	int r = driver_row_decode(env, view, bytes.at, bytes.len, ret);

	if (r || row_key_given(key, *ret) == key->n)
		return r;
	return cell_fail(env->err, CELL_INVALID_ARGUMENT, "table '%s': the key is incomplete",
			 view->name);
}

/* TEXT calls the columns by the names that they have in KNOWN. */
static int where_read(const struct driver_env *env, const struct driver_view *known,
		      const char *text, struct driver_scan *scan)
{
	const struct schema *schema = scan->view->schema;
	struct table_column *columns = arena_copy(env->arena, schema->told->columns,
						  schema->n_columns * sizeof *columns);
	size_t at = 0;
	int r;

	if (!columns)
		return no_memory(env->err, "a filter");
	for (size_t i = 0; i < schema->n_columns; i++) {
		int k = schema_column_by_number(known->schema, columns[i].number);

		if (k < 0)
			columns[i].name = "";
		else
			columns[i] = *known->columns[k].told;
	}
	r = expression_parse(&scan->where, text, columns, schema->n_columns, env->arena, &at,
			     env->err);
	if (r)
		return cell_wrap(env->err, r, "where, character %zu", at + 1);
	for (size_t i = 0; i < schema->n_columns; i++) {
		if (schema->columns[i].told->encrypted && expression_uses(scan->where, i))
			return cell_fail(env->err, CELL_INVALID_ARGUMENT,
					 "where: '%s' is encrypted", columns[i].name);
		/* The expression points to these, and an engine needs today's names. */
		columns[i].name = scan->view->columns[i].name;
		if (float_may_be_double(scan->view, i))
			columns[i].native = EXPRESSION_ROUNDED;
	}
	return 0;
}

static int bounds_read(const struct driver_env *env, const struct table_scan_request *in,
		       struct driver_scan *scan)
{
	const uint16_t *columns = scan->key->columns;
	struct value *from, *to;
	enum value_kind last = VALUE_NULL;
	int r = driver_row_decode(env, scan->view, in->from, in->n_from, &from)
			?: driver_row_decode(env, scan->view, in->to, in->n_to, &to);

	if (r)
		return r;
	scan->from = from;
	scan->to = to;
	scan->n_from = row_key_given(scan->key, from);
	scan->n_to = row_key_given(scan->key, to);
	if (scan->n_from)
		last = from[columns[scan->n_from - 1]].kind;
	if (in->prefix && (scan->n_to || (last != VALUE_TEXT && last != VALUE_BYTES)))
		return cell_fail(
			env->err, CELL_INVALID_ARGUMENT,
			"a prefix is the last column of 'from', and 'to' is left out");
	while (scan->n_fixed < scan->n_from &&
	       value_equal(&from[columns[scan->n_fixed]], &to[columns[scan->n_fixed]]))
		scan->n_fixed++;
	return 0;
}

int request_scan(const struct driver_env *env, const struct driver_view *known,
		 const struct driver_view *view, const struct table_scan_request *in,
		 struct driver_scan *ret)
{
	struct value *after = NULL;
	int r;

	*ret = (struct driver_scan){ .view = view,
				     .is_prefix = in->prefix,
				     .is_backwards = in->backwards,
				     .limit = in->limit };
	r = request_index(env, known, view, in->index, &ret->key)
		    ?: bounds_read(env, in, ret);
	if (r || !*in->where)
		return r;
	if (!row_is_position(in->where))
		return where_read(env, known, in->where, ret);
	r = row_position_read(view->schema, in->where, &after, env->arena, env->err);
	ret->after = after;
	/* A rounded position would skip or repeat rows. */
	for (size_t i = 0; !r && after && i < ret->key->n; i++)
		if (float_is_noted(view, ret->key->columns[i]))
			r = cell_fail(
				env->err, CELL_FAILED_PRECONDITION,
				"%s.%s: no scan can go on from a rounded float; make that member a double",
				view->name, view->columns[ret->key->columns[i]].name);
	return r;
}

/* ---- commits ---- */

static bool is_query(const struct table_range_read *range)
{
	return range->scan && range->scan->index == UINT32_MAX;
}

bool request_has_hold(const struct table_commit_request *in)
{
	for (size_t i = 0; i < in->n_ranges; i++)
		if (is_query(&in->ranges[i]) &&
		    in->ranges[i].scan->limit == TRIAL_RANGE_HOLDS)
			return true;
	return false;
}

int request_check_commit(const struct table_commit_request *in, struct cell_error *err)
{
	if (in->n_id != DRIVER_ID_SIZE)
		return cell_fail(err, CELL_INVALID_ARGUMENT, "an id of %zu bytes, not %d",
				 in->n_id, DRIVER_ID_SIZE);
	if (in->n_tables > TABLES_MAX || in->n_reads > READS_MAX ||
	    in->n_ranges > READS_MAX || in->n_writes > WRITES_MAX)
		return cell_fail(
			err, CELL_RESOURCE_EXHAUSTED,
			"%zu tables, %zu reads, %zu ranges, %zu writes: at most %d, and %d each",
			in->n_tables, in->n_reads, in->n_ranges, in->n_writes, TABLES_MAX,
			READS_MAX);
	for (size_t i = 0; i < in->n_reads; i++)
		if (in->reads[i].table >= in->n_tables)
			return cell_fail(err, CELL_INVALID_ARGUMENT, "read %zu: no table %u",
					 i, in->reads[i].table);
	for (size_t i = 0; i < in->n_ranges; i++)
		if ((in->ranges[i].table >= in->n_tables && !is_query(&in->ranges[i])) ||
		    !in->ranges[i].scan || in->ranges[i].n_mark != DRIVER_MARK_SIZE)
			return cell_fail(err, CELL_INVALID_ARGUMENT, "range %zu is invalid",
					 i);
	for (size_t i = 0; i < in->n_writes; i++) {
		if (in->writes[i].table >= in->n_tables)
			return cell_fail(err, CELL_INVALID_ARGUMENT, "write %zu: no table %u",
					 i, in->writes[i].table);
		if ((unsigned)in->writes[i].kind > TABLE_WRITE_KIND_INCREMENT)
			return cell_fail(err, CELL_INVALID_ARGUMENT, "a write of kind %d",
					 (int)in->writes[i].kind);
	}
	return 0;
}

static int read_decode(struct driver_commit *c, const struct table_row_read *in,
		       struct driver_read *ret)
{
	const struct cell_bytes key = { .at = in->key, .len = in->n_key };

	ret->view = c->views[in->table];
	ret->version = in->version;
	return request_key(&c->env, ret->view, &ret->view->schema->keys[0], key, &ret->key);
}

static int range_decode(struct driver_commit *c, const struct table_range_read *in,
			struct driver_range *ret)
{
	struct query_request *query;

	ret->mark = in->mark;
	if (!is_query(in))
		return request_scan(&c->env, c->known[in->table], c->views[in->table],
				    in->scan, &ret->scan);
	query = cell_arena_alloc(c->env.arena, sizeof *query);
	if (!query)
		return no_memory(c->env.err, "a query");
	ret->query = query;
	return query_request_type.decode(query, in->scan->from, in->scan->n_from, 0,
					 c->env.arena, c->env.err);
}

static int write_decode(struct driver_commit *c, const struct table_write *in,
			struct driver_write *ret)
{
	ret->told = in;
	ret->view = c->views[in->table];
	if (in->kind == TABLE_WRITE_KIND_INCREMENT)
		ret->view = ret->view->now;
	else if (!driver_write_deletes(ret))
		return driver_row_decode(&c->env, ret->view, in->row, in->n_row,
					 &ret->values);
	return request_key(&c->env, ret->view, &ret->view->schema->keys[0], write_key(in),
			   &ret->values);
}

int request_commit(struct driver_commit *c)
{
	const struct table_commit_request *in = c->in;
	struct cell_arena *arena = c->env.arena;
	int r = 0;

	c->reads = cell_arena_calloc(arena, in->n_reads + 1, sizeof *c->reads);
	c->ranges = cell_arena_calloc(arena, in->n_ranges + 1, sizeof *c->ranges);
	c->writes = cell_arena_calloc(arena, in->n_writes + 1, sizeof *c->writes);
	c->rows = cell_arena_calloc(arena, in->n_writes + 1, sizeof *c->rows);
	if (!c->reads || !c->ranges || !c->writes || !c->rows)
		return no_memory(c->env.err, "a commit of %zu writes", in->n_writes);
	for (size_t i = 0; !r && i < in->n_reads; i++)
		r = read_decode(c, &in->reads[i], &c->reads[i]);
	for (size_t i = 0; !r && i < in->n_ranges; i++)
		r = range_decode(c, &in->ranges[i], &c->ranges[i]);
	for (size_t i = 0; !r && i < in->n_writes; i++)
		r = write_decode(c, &in->writes[i], &c->writes[i]);
	return r;
}

struct table_commit_request driver_query_writes(const struct query_request *query)
{
	static const uint8_t no_id[DRIVER_ID_SIZE];
	struct table_commit_request in = { .n_id = sizeof no_id,
					   .id = no_id,
					   .n_tables = query->n_tables,
					   .tables = query->tables };

	if (query->joined) {
		in.n_writes = query->joined->n_writes;
		in.writes = query->joined->writes;
	}
	return in;
}

int driver_commit_of_query(const struct driver_commit *commit,
			   const struct query_request *query, struct driver_commit *ret)
{
	struct table_commit_request *in = cell_arena_alloc(commit->env.arena, sizeof *in);

	if (!in)
		return no_memory(commit->env.err, "a query");
	*in = driver_query_writes(query);
	/* The tables of a transaction keep their numbers. */
	in->n_tables = commit->in->n_tables;
	in->tables = commit->in->tables;
	in->want_rows =
		in->n_writes && driver_write_is_returned(&in->writes[in->n_writes - 1]);
	*ret = *commit;
	ret->in = in;
	ret->is_trial = true;
	ret->n_changes = 0;
	return request_check_commit(in, ret->env.err) ?: request_commit(ret);
}

int driver_commit_newest(const struct driver_commit *commit, struct driver_commit *ret)
{
	*ret = *commit;
	ret->views = cell_arena_calloc(commit->env.arena, commit->n_views + 1,
				       sizeof(struct driver_view *));
	if (!ret->views)
		return no_memory(commit->env.err, "the tables of a commit");
	for (size_t i = 0; i < commit->n_views; i++)
		ret->views[i] = commit->views[i]->now;
	return request_commit(ret);
}
