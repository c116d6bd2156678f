/*
 * The index gives only keys. The rows come from the table, so a hit never shows old data. A
 * row that is gone by now, or no longer passes a filter, is left out.
 */
#include "find.h"

#include "query.h"
#include "words.h"

#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/encode.h>
#include <cell/internal/table/row.h>
#include <sodium.h>

#define MARKS_MAX 64
/* Of one member's text, so much is read for marks. */
#define MARKED_BYTES_MAX 65536

struct finding {
	struct cell_call *call;
	const struct index *index;
	struct layout *layout; /* our own, since the copy's may go while we wait for rows */
	struct schema *schema;
	struct query query;
	struct answer ranked; /* key, score, key, score */
	struct search_found *out;
};

bool find_fits(const struct layout *layout, const struct search_request *in)
{
	for (size_t i = 0; i < in->n_filters + in->n_facets; i++)
		if (layout_filter(layout, i < in->n_filters
						  ? in->filters[i].member
						  : in->facets[i - in->n_filters]) < 0)
			return false;
	for (size_t i = 0; i < in->n_sort; i++)
		if (layout_filter(layout, sort_member(in->sort[i])) < 0)
			return false;
	return true;
}

/* ---- in the index ---- */

/* A row counts once for an item, however often its list has that. */
static void items_put(struct finding *f, struct sql *sql, int filter)
{
	const struct engine *engine = sql->copy->engine;

	strbuf_put(&sql->text,
		   "SELECT item, CAST(count(*) AS text) FROM (SELECT DISTINCT hit, "
		   "%s AS item FROM (SELECT key AS hit, f%d AS list",
		   engine->item, filter);
	query_put_rows(&f->query, sql, true);
	strbuf_put(&sql->text, ") AS hits, %slist%s) AS items", engine->items_open,
		   engine->items_close);
}

static int facets_count(struct finding *f, struct copy *copy, const char *member)
{
	const int filter = layout_filter(f->layout, member);
	struct sql sql = sql_new(copy, f->call);
	struct answer counts;
	int r;

	if (f->layout->filters[filter]->repeated) {
		items_put(f, &sql, filter);
	} else {
		strbuf_put(&sql.text, "SELECT f%d, CAST(count(*) AS text)", filter);
		query_put_rows(&f->query, &sql, true);
		strbuf_put(&sql.text, " AND f%d IS NOT NULL", filter);
	}
	sql_put(&sql, " GROUP BY 1 ORDER BY count(*) DESC, 1 LIMIT 100");
	r = sql_ask(&sql, copy, f->call, 2, &counts);
	for (size_t i = 0; r == 0 && i + 1 < counts.n_texts; i += 2) {
		const char *value = filter_print(f->layout->filters[filter], counts.texts[i],
						 cell_arena(f->call));

		r = cell_append(f->call, f->out->n_facets, f->out->facets,
				(struct search_facet){
					member, cell_arena_strdup(cell_arena(f->call), value),
					strtoull(counts.texts[i + 1], NULL, 10) });
	}
	return r;
}

static int browse(struct finding *f, struct copy *copy)
{
	struct sql sql = sql_new(copy, f->call);

	sql_put(&sql, "SELECT key, '0'");
	query_put_rows(&f->query, &sql, true);
	query_put_page(&f->query, &sql, "key");
	return sql_ask(&sql, copy, f->call, 2, &f->ranked)
		       ?: query_count(&f->query, copy, f->call, &f->out->total);
}

static int rank(struct finding *f, struct copy *copy)
{
	const struct search_request *in = f->query.in;
	int r;

	if (f->schema->expires && !copy->has_other_tokens) {
		f->query.expiring = f->schema;
		f->query.now_us = cell_time_now();
	}
	if (query_browses(&f->query)) {
		r = browse(f, copy);
	} else {
		r = query_expand(&f->query, copy, f->call);
		if (r < 0 || !f->query.n_terms)
			return r;
		r = copy->engine->rank(copy, f->call, &f->query, &f->ranked, &f->out->total);
	}
	for (size_t i = 0; r == 0 && i < in->n_facets; i++)
		r = facets_count(f, copy, in->facets[i]);
	return r;
}

/* ---- in the table ---- */

/* Marks that overlap, as those of pairs do, become one. */
static int text_mark(struct finding *f, struct search_hit *hit, struct search_mark mark,
		     const struct value *text)
{
	struct words words = { f->layout->stemmer, f->layout->declaration.language,
			       (const char *)text->bytes,
			       .len = text->len < MARKED_BYTES_MAX ? text->len
								   : MARKED_BYTES_MAX };
	struct token token;
	bool has_more;
	int r = 0;

	do {
		has_more = words_next(&words, &token);
		if (has_more && query_has(&f->query, token.chain.term))
			token.start = token.chain.start;
		else if (has_more && query_has(&f->query, token.compound))
			token.start = token.compound_start;
		else if (has_more && !query_has(&f->query, token.term) &&
			 !query_has(&f->query, token.variant))
			continue;
		if (mark.end && (!has_more || token.start >= mark.end)) {
			r = cell_append(f->call, hit->n_marks, hit->marks, mark);
			mark.end = 0;
		}
		if (has_more) {
			mark.start = mark.end ? mark.start : (uint32_t)token.start;
			mark.end = (uint32_t)token.end;
		}
	} while (r == 0 && has_more && hit->n_marks < MARKS_MAX);
	return r;
}

static int row_mark(struct finding *f, struct search_hit *hit, const struct value *values)
{
	const struct search_declaration *declaration = &f->layout->declaration;
	int r = 0;

	if (query_browses(&f->query))
		return 0;
	for (const struct search_field *field = declaration->fields;
	     field < declaration->fields + declaration->n_fields; field++) {
		struct value value = column_value(field->column, f->schema, values), text;
		struct search_mark mark = {
			.member = cell_arena_strdup(cell_arena(f->call), field->column->name)
		};

		for (; r == 0 && field->weight && hit->n_marks < MARKS_MAX &&
		       value_next_text(&value, &text);
		     mark.item++)
			r = text_mark(f, hit, mark, &text);
	}
	return r;
}

static int hit_add(struct finding *f, const struct table_get_reply *row, const char *score)
{
	struct cell_arena *arena = cell_arena(f->call);
	struct value *values = cell_arena_alloc(arena, f->schema->n_columns * sizeof *values);
	struct search_hit hit = { .row = row->row,
				  .n_row = row->n_row,
				  .score = strtod(score, NULL) };
	struct value members[FILTERS_MAX];
	int r = values ? row_decode(f->schema, row->row, row->n_row, values, arena,
				    cell_error_slot(f->call))
		       : no_memory(cell_error_slot(f->call), "a row");

	if (r < 0)
		return r;
	for (size_t i = 0; i < f->layout->n_filters; i++)
		members[i] = column_value(f->layout->filters[i], f->schema, values);
	r = query_admits(&f->query, f->layout, members, arena);
	if (r <= 0)
		return r;
	return row_mark(f, &hit, values)
		       ?: cell_append(f->call, f->out->n_hits, f->out->hits, hit);
}

static int hits_get(struct finding *f)
{
	const struct table_table_ref ref = { .store = f->index->store,
					     .name = f->index->table };
	const size_t n = f->ranked.n_texts / 2;
	struct cell_arena *arena = cell_arena(f->call);
	struct table_tables_get_future *gets = cell_arena_calloc(arena, n + 1, sizeof *gets);
	struct table_get_request *requests =
		cell_arena_calloc(arena, n + 1, sizeof *requests);
	struct cell_call *to = cell_to(f->call, f->index->cell, 0);
	int r = 0;

	for (size_t i = 0; i < n; i++) {
		const char *hex = f->ranked.texts[2 * i];
		uint8_t *key = cell_arena_alloc(arena, strlen(hex));

		if (!gets || !requests || !key)
			return no_memory(cell_error_slot(f->call), "%zu rows", n);
		requests[i] = (struct table_get_request){ .table = &ref, .key = key };
		(void)sodium_hex2bin(key, strlen(hex), hex, strlen(hex), NULL,
				     &requests[i].n_key, NULL);
		gets[i] = table_tables_get_start(to, &requests[i]);
	}
	for (size_t i = 0; r == 0 && i < n; i++) {
		struct table_get_reply row;

		r = table_tables_get_wait(&gets[i], &row);
		if (r == 0 && row.found)
			r = hit_add(f, &row, f->ranked.texts[2 * i + 1]);
	}
	return r;
}

int find_rows(struct index *index, struct cell_call *call, const struct search_request *in,
	      const struct table_table *table, struct search_found *out)
{
	const struct cell_bytes body =
		message_encode(cell_arena(call), &table_table_type, table);
	const bool is_declared = index->serving && !find_fits(index->serving->layout, in);
	struct cell_error *err = cell_error_slot(call);
	struct finding f = { call, index, .out = out };
	struct copy *copy;
	/* A request that makes no sense is refused before any wait. */
	int r = query_read(&f.query, in, index->wanted, call)
			?: index_enter(index, call, in->wait, is_declared, &copy);

	if (r < 0)
		return r;
	r = layout_new(&f.layout, copy->layout->bytes, err)
		    ?: query_read(&f.query, in, f.layout, call)
		    ?: schema_new(&f.schema, body.at, body.len, err);
	r = index_leave(index, copy, r < 0 ? 0 : rank(&f, copy)) ?: r;
	if (r == 0 && f.ranked.n_texts)
		r = hits_get(&f);
	out->knows_sort = true;
	index->n_searches++;
	schema_free(f.schema);
	layout_free(f.layout);
	return r;
}
