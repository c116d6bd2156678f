/* Reading rows: one, a range, or their number. */
#include "mongo.h"

#include <cell/internal/array.h>
#include <cell/internal/memory.h>

struct finding {
	const struct layout *layout;
	struct driver_sink *sink;
	struct cell_error *err;
};

static int docs_take(void *userdata, const bson_t *docs, size_t n)
{
	const struct finding *f = userdata;
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	struct driver_row *rows = cell_arena_calloc(&arena, n + 1, sizeof *rows);
	int r = 0;

	if (!rows)
		return no_memory(f->err, "%zu rows", n);
	for (size_t i = 0; !r && i < n; i++) {
		struct witnesses *witnesses = f->layout->witnesses;

		if (witnesses && witnesses_note(witnesses, f->layout, &docs[i], &arena) < 0)
			return no_memory(f->err, "the fields of %s", f->layout->collection);
		r = document_read(f->layout, &docs[i], &rows[i].values, &arena, f->err);
	}
	return r ?: f->sink->take(f->sink, rows, n);
}

int rows_find(struct link *link, const struct layout *layout, bson_t *find,
	      struct driver_sink *sink)
{
	struct finding f = { .layout = layout,
			     .sink = sink,
			     .err = cell_error_slot(link->call) };

	BCON_APPEND(find, "batchSize", BCON_INT32(DRIVER_SCAN_SHORT));
	return link_each(link, LINK_READ, find, docs_take, &f);
}

static bool has_limit(const struct driver_scan *scan)
{
	return scan->limit && scan->limit < INT64_MAX;
}

int rows_scan(struct link *link, const struct driver_scan *scan, struct driver_sink *sink)
{
	cell_cleanup(doc_freep) bson_t *filter = bson_new(), *order = bson_new();
	const struct layout *layout = scan->view->own;
	int r = filter_scan(filter, layout, scan, cell_error_slot(link->call));
	bson_t *find;

	if (r)
		return r;
	index_order(order, layout, scan->key, scan->is_backwards);
	find = BCON_NEW("find", BCON_UTF8(layout->collection), "filter",
			BCON_DOCUMENT(filter), "sort", BCON_DOCUMENT(order));
	if (has_limit(scan))
		BCON_APPEND(find, "limit", BCON_INT64((int64_t)scan->limit));
	return rows_find(link, layout, find, sink);
}

struct getting {
	struct driver_sink sink;
	struct driver_env env;
	const struct driver_view *view;
	struct value **row;
};

static int one_take(struct driver_sink *sink, const struct driver_row *rows, size_t n)
{
	struct getting *g = cell_container_of(sink, struct getting, sink);

	return n ? driver_row_copy(&g->env, g->view, rows->values, g->row) : 0;
}

int rows_get(struct link *link, const struct driver_view *view, const struct schema_key *key,
	     const struct value *values, struct value **ret)
{
	cell_cleanup(doc_freep) bson_t *filter = bson_new();
	const struct layout *layout = view->own;
	struct getting g = {
		.sink.take = one_take,
		.env = { .arena = cell_arena(link->call),
			 .err = cell_error_slot(link->call) },
		.view = view,
		.row = ret,
	};
	int r = filter_key(filter, layout, key, values, g.env.err);

	if (r)
		return r;
	*ret = NULL;
	return rows_find(link, layout,
			 BCON_NEW("find", BCON_UTF8(layout->collection), "filter",
				  BCON_DOCUMENT(filter), "limit", BCON_INT32(1)),
			 &g.sink);
}

/* ---- for sessions ---- */

int read_get(struct driver_session *s, const struct driver_view *view,
	     const struct schema_key *key, const struct value *values, struct driver_row *ret)
{
	struct link *link;
	int r = session_link(s, &link);

	if (r)
		return r;
	return rows_get(link, view, key, values, &ret->values) ?: session_check(s, view);
}

struct scanning {
	struct driver_sink sink, *out;
	struct driver_session *session;
	const struct driver_view *unchecked; /* NULL after the first batch */
};

static int batch_pass(struct driver_sink *sink, const struct driver_row *rows, size_t n)
{
	struct scanning *scanning = cell_container_of(sink, struct scanning, sink);
	struct cell_arena_mark mark = cell_mark(scanning->session->call);
	int r = 0;

	if (scanning->unchecked)
		r = session_check(scanning->session, cell_steal(&scanning->unchecked));
	if (!r && n)
		r = scanning->out->take(scanning->out, rows, n);
	if (!r)
		cell_rewind(scanning->session->call, mark);
	return r;
}

int read_scan(struct driver_session *s, const struct driver_scan *scan,
	      struct driver_sink *sink)
{
	struct scanning scanning = {
		.sink.take = batch_pass, .out = sink, .session = s, .unchecked = scan->view
	};
	struct link *link;

	return session_link(s, &link) ?: rows_scan(link, scan, &scanning.sink);
}

int read_count(struct driver_session *s, const struct driver_scan *scan, uint64_t *ret)
{
	cell_cleanup(doc_freep) bson_t *filter = bson_new(), *stages = bson_new(),
				       *reply = NULL;
	const struct layout *layout = scan->view->own;
	struct link *link;
	int r = session_link(s, &link)
			?: filter_scan(filter, layout, scan, cell_error_slot(s->call));

	if (r)
		return r;
	doc_push(stages, BCON_NEW("$match", BCON_DOCUMENT(filter)));
	if (has_limit(scan))
		doc_push(stages, BCON_NEW("$limit", BCON_INT64((int64_t)scan->limit)));
	doc_push(stages, BCON_NEW("$count", "n"));
	r = link_run(link, LINK_READ,
		     BCON_NEW("aggregate", BCON_UTF8(layout->collection), "pipeline",
			      BCON_ARRAY(stages), "cursor", "{", "}"),
		     &reply);
	if (r)
		return r;
	*ret = (uint64_t)doc_integer(reply, FIRST_DOC ".n");
	return session_check(s, scan->view);
}
