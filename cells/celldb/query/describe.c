/* Queries.Describe. To find a missing index, it plans again as if the table had it. */
#include "query.h"
#include "statement.h"

#include <cell/internal/array.h>
#include <cell/internal/encode.h>
#include <cell/internal/memory.h>
#include <cell/internal/strbuf.h>
#include <stdlib.h>

#define PLAN_DEPTH_MAX 32

/* A table that need not exist. */
struct sketch {
	struct source source;
	struct catalog_table table;
	struct schema *schema;
	struct catalog_index *indexes; /* with room for one more */
	bool is_whole;
};

struct describing {
	const struct query_describe_request *in;
	struct query_description *out;
	struct cell_arena *arena;
	struct sketch *sketches;
	struct source **sources;
	struct statement *statement;
	const char **lines;
};

static int sketch_init(struct sketch *sketch, struct cell_bytes body,
		       struct cell_arena *arena, struct cell_error *err)
{
	size_t n;
	int r = schema_new(&sketch->schema, body.at, body.len, err);

	if (r < 0)
		return r;
	if (catalog_wants(sketch->schema, arena, &sketch->indexes, &n) < 0 ||
	    !(sketch->indexes =
		      array_copy(arena, sketch->indexes, n, 1, sizeof *sketch->indexes)))
		return no_memory(err, "a query");
	sketch->table = (struct catalog_table){ .schema = sketch->schema,
						.indexes = sketch->indexes };
	sketch->source = (struct source){ .table = &sketch->table,
					  .n_indexes = n,
					  .declared = sketch->schema };
	return 0;
}

/*
 * MARK is an idxStr of plan.c. Put it into words, and return whether it reads a whole table.
 */
static bool plan_read(struct describing *d, const char *mark, struct strbuf *line)
{
	size_t n_letters = strcspn(mark + 1, " "), at = 0;
	char *end;
	size_t table = strtoul(mark + 1 + n_letters, &end, 10),
	       number = strtoul(end, &end, 10);
	struct sketch *sketch = &d->sketches[table];
	const struct schema_key *key = &sketch->indexes[number / PLAN_INDEX].key;
	/* A walk in the wanted order stops at a LIMIT. One row is not worth an index. */
	bool is_whole = !n_letters && key->n &&
			!(number & PLAN_ORDERED && strcasestr(d->in->text, "limit"));

	if (!line)
		return is_whole;
	sketch->is_whole |= is_whole;
	strbuf_put(line, "%s %s by %s (", n_letters ? "SEARCH" : "SCAN",
		   sketch->schema->told->name, number < PLAN_INDEX ? "key" : "index");
	for (size_t i = 0; i < key->n; i++) {
		strbuf_put(line, "%s%s%s", i ? ", " : "",
			   sketch->schema->told->columns[key->columns[i]].name,
			   schema_key_descends(key, i) ? " DESC" : "");
		if (at == i && at < n_letters)
			strbuf_put(line,
				   strchr("=i", mark[1 + at++]) ? " = ?" : " in a range");
		if (at && !strchr("=i", mark[at]))
			at = n_letters;
	}
	strbuf_put(line, ")%s%s", number & PLAN_BACKWARDS ? " backwards" : "", end);
	return is_whole;
}

/* Plan it, and return the number of whole reads. IS_KEPT: the lines go to the description. */
static int plan_survey(struct describing *d, bool is_kept, struct cell_error *err)
{
	char *text = sqlite3_mprintf("EXPLAIN QUERY PLAN %s",
				     d->in->text + strspn(d->in->text, " \t\r\n;"));
	int parents[PLAN_DEPTH_MAX], depth = 0, n = 0;
	sqlite3_stmt *stmt = NULL;
	int code = text ? sqlite3_prepare_v2(d->statement->db, text, -1, &stmt, NULL)
			: SQLITE_NOMEM;

	while (!code && (code = sqlite3_step(stmt)) == SQLITE_ROW) {
		const char *detail = (const char *)sqlite3_column_text(stmt, 3) ?: "";
		const char *mark = strchr(detail, PLAN_MARK), **kept;
		struct strbuf line = { .arena = d->arena };

		while (depth && parents[depth - 1] != sqlite3_column_int(stmt, 1))
			depth--;
		if (is_kept)
			strbuf_put(&line, "%*s%s", 2 * depth, "", mark ? "" : detail);
		if (depth < PLAN_DEPTH_MAX)
			parents[depth++] = sqlite3_column_int(stmt, 0);
		n += mark && plan_read(d, mark, is_kept ? &line : NULL);
		code = SQLITE_OK;
		if (!is_kept)
			continue;
		kept = array_push(d->arena, d->lines, d->out->n_plan);
		if (kept)
			*kept = strbuf_text(&line);
		if (!kept || !*kept)
			code = SQLITE_NOMEM;
	}
	if (code != SQLITE_DONE)
		n = statement_fail(d->statement, code, err);
	(void)sqlite3_finalize(stmt);
	sqlite3_free(text);
	return n;
}

/* If an index of N COLUMNS leaves fewer than N_WHOLE whole reads, name it in READ. */
static int index_try(struct describing *d, struct sketch *sketch, const uint16_t *columns,
		     size_t n, int n_whole, struct query_whole_read *read,
		     struct cell_error *err)
{
	const char **names = cell_arena_calloc(d->arena, n + 1, sizeof *names);
	int r;

	if (!names)
		return no_memory(err, "a query");
	for (size_t i = 0; i < n; i++) {
		const struct table_column *declaration =
			sketch->schema->columns[columns[i]].told;

		if (declaration->repeated || declaration->encrypted ||
		    declaration->type == TABLE_COLUMN_TYPE_MESSAGE ||
		    column_is_nested(declaration))
			return 0;
		names[i] = declaration->name;
	}
	sketch->indexes[sketch->source.n_indexes++].key =
		(struct schema_key){ .n = n, .columns = columns };
	r = plan_survey(d, false, err);
	sketch->source.n_indexes--;
	if (r >= 0 && r < n_whole) {
		read->index = names;
		read->n_index = n;
	}
	return r < 0 ? r : 0;
}

static int index_find(struct describing *d, size_t table, int n_whole,
		      struct query_whole_read *read, struct cell_error *err)
{
	const struct vtab planned = d->statement->tables[table];
	int r = 0;

	for (uint16_t i = 0; r == 0 && !read->n_index && i < planned.n_columns; i++)
		if (planned.columns[i].is_compared)
			r = index_try(d, &d->sketches[table], &i, 1, n_whole, read, err);
	if (r < 0 || read->n_index || !planned.n_order)
		return r;
	return index_try(d, &d->sketches[table], planned.order, planned.n_order, n_whole,
			 read, err);
}

/* A plan sees only literals. So plan once more, with a literal in place of each parameter. */
static int compared_find(struct describing *d, struct cell_error *err)
{
	struct statement *statement = d->statement;
	sqlite3_stmt *stmt = NULL;
	char *text;

	for (uint32_t i = 0; i < statement->n_parameters; i++) {
		if (!statement->slots[i])
			return cell_fail(err, CELL_INVALID_ARGUMENT,
					 "the statement has $%u, but no $%u",
					 statement->n_parameters, i + 1);
		(void)sqlite3_bind_blob(statement->stmt, statement->slots[i],
					(uint32_t[]){ PLAN_PARAMETER, i }, 8,
					SQLITE_TRANSIENT);
	}
	d->out->n_compared = statement->n_parameters;
	d->out->compared = statement->compared =
		cell_arena_calloc(d->arena, statement->n_parameters,
				  sizeof *statement->compared);
	text = statement->compared ? sqlite3_expanded_sql(statement->stmt) : NULL;
	if (!text)
		return no_memory(err, "a query");
	for (uint32_t i = 0; i < statement->n_parameters; i++) {
		const struct column_ref *ref = &statement->encoded[i];
		const struct table_table *declaration;

		if (!ref->table)
			continue;
		declaration = ref->table->source->declared->told;
		statement->compared[i] =
			(struct query_result){ .table = declaration->name,
					       .origin = &declaration->columns[ref->column] };
	}
	(void)sqlite3_prepare_v2(statement->db, text, -1, &stmt, NULL);
	(void)sqlite3_finalize(stmt);
	sqlite3_free(text);
	if (statement->error.code)
		return statement_fail(statement, SQLITE_ERROR, err);
	return 0;
}

static int description_fill(struct describing *d, struct cell_error *err)
{
	struct query_description *out = d->out;
	size_t n = d->in->n_declared;
	const char **tables = cell_arena_calloc(d->arena, n + 1, sizeof *tables);
	struct query_whole_read *reads = cell_arena_calloc(d->arena, n + 1, sizeof *reads);
	int r = 0, n_whole = plan_survey(d, true, err);

	if (n_whole < 0)
		return n_whole;
	out->parameters = d->statement->n_parameters;
	out->n_columns = (size_t)sqlite3_column_count(d->statement->stmt);
	out->columns = statement_results(d->statement, d->arena);
	out->tables = tables;
	out->whole_reads = reads;
	out->plan = d->lines;
	if (!tables || !reads || !out->columns)
		return no_memory(err, "a query");
	for (size_t i = 0; r == 0 && i < n; i++) {
		if (d->statement->tables[i].is_used)
			tables[out->n_tables++] = d->sketches[i].schema->told->name;
		if (!d->sketches[i].is_whole)
			continue;
		reads[out->n_whole_reads].table = d->sketches[i].schema->told->name;
		r = index_find(d, i, n_whole, &reads[out->n_whole_reads++], err);
	}
	if (r < 0)
		return r;
	return compared_find(d, err);
}

/* On a worker. */
static int describe(void *userdata, struct cell_error *err)
{
	struct describing *d = userdata;
	struct cell_bytes bytes;
	int r = 0;

	for (size_t i = 0; r == 0 && i < d->in->n_declared; i++) {
		d->sources[i] = &d->sketches[i].source;
		r = sketch_init(&d->sketches[i], d->in->declared[i], d->arena, err);
	}
	if (r < 0)
		return r;
	r = statement_new(&d->statement, d->in->text, d->sources, d->in->n_declared,
			  &d->out->offset, err);
	if (r == 0)
		r = description_fill(d, err);
	if (r == CELL_INVALID_ARGUMENT || r == CELL_PERMISSION_DENIED) {
		*d->out = (struct query_description){ .error = err->text,
						      .offset = d->out->offset };
		r = 0;
	}
	statement_free(d->statement);
	if (r < 0)
		return r;
	/* The description points into the schemas, which end here. */
	bytes = message_encode(d->arena, &query_description_type, d->out);
	if (!bytes.at)
		return no_memory(err, "a query");
	return query_description_type.decode(d->out, bytes.at, bytes.len, 0, d->arena, err);
}

int query_describe(struct context *context, struct cell_call *call,
		   const struct query_describe_request *in, struct query_description *out)
{
	struct describing d = { in, out, .arena = cell_arena(call) };
	struct queries *queries = queries_of(context);
	int r;

	*out = (struct query_description){ .error = "" };
	d.sketches = cell_arena_calloc(d.arena, in->n_declared + 1, sizeof *d.sketches);
	d.sources = cell_arena_calloc(d.arena, in->n_declared + 1, sizeof(void *));
	if (!queries || !d.sketches || !d.sources)
		return no_memory(cell_error_slot(call), "a query");
	r = workers_run(&queries->workers, call, describe, &d);
	for (size_t i = 0; i < in->n_declared; i++)
		schema_free(d.sketches[i].schema);
	return r;
}
