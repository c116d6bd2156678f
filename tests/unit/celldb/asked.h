/* Queries over a base: the real workers and sources, without a node. */
#pragma once

#include "base.h"
#include "celldb/query/library.h"
#include "celldb/query/query.h"
#include "celldb/rpc/serve.h"

#include <cell/internal/encode.h>
#include <cell/internal/strbuf.h>

#define N_OF(items) (sizeof(items) / sizeof *(items))
#define COLUMN(n, called, of, ...)                                                           \
	{                                                                                    \
		.number = n, .name = called, .type = TABLE_COLUMN_TYPE_##of, .native = "",   \
		__VA_ARGS__                                                                  \
	}
#define NUMBERS(...)                                                                         \
	.n_columns = N_OF(((const uint32_t[]){ __VA_ARGS__ })),                              \
	.columns = (const uint32_t[])                                                        \
	{                                                                                    \
		__VA_ARGS__                                                                  \
	}
#define KEY(...) (&(const struct table_index){ NUMBERS(__VA_ARGS__) })

static struct base base;
static struct context context;
static struct database db;

/* A query, and what came of it. */
struct asked {
	struct sink sink;
	struct query_request in;
	const char *cell;   /* who asks; NULL = the owner */
	struct strbuf text; /* a line for each row, with '|' between its values */
	struct cell_bytes last_row;
	size_t n_columns, n_rows;
	uint64_t rows_read;
};

static void asked_setup(void)
{
	base_init(&base);
	context = (struct context){ .call = cell_open("test") };
	db = (struct database){ .context = &context };
	(void)snprintf(db.keys, sizeof db.keys, "%s", stored_path(&base.stored, "keys"));
	BASE_OK(&base,
		reader_open(&db.reader, base.stored.store, &base.pulse, db.keys, &base.err));
}

static void asked_teardown(void)
{
	query_close(&context);
	reader_close(db.reader);
	cell_close(context.call);
	base_deinit(&base);
}

static void asked_put(struct strbuf *text, const struct query_value *value)
{
	switch (value->kind) {
	case QUERY_VALUE_KIND_NONE: strbuf_put(text, "NULL"); break;
	case QUERY_VALUE_KIND_INTEGER:
		strbuf_put(text, "%lld", (long long)value->integer);
		break;
	case QUERY_VALUE_KIND_REAL: strbuf_put(text, "%.17gr", value->real); break;
	case QUERY_VALUE_KIND_TEXT:
		strbuf_put(text, "'%.*s'", (int)value->n_bytes,
			   value->n_bytes ? (const char *)value->bytes : "");
		break;
	case QUERY_VALUE_KIND_BLOB:
		strbuf_put(text, "x");
		for (size_t i = 0; i < value->n_bytes; i++)
			strbuf_put(text, "%02x", value->bytes[i]);
	}
}

static int asked_take(struct sink *sink, const void *sent)
{
	struct asked *asked = cell_container_of(sink, struct asked, sink);
	const struct query_item *item = sent;

	asked->n_columns += item->n_columns;
	asked->n_rows +=
		item->n_rows + (item->n_values ? item->n_values / asked->n_columns : 0);
	asked->rows_read += item->rows_read;
	for (size_t i = 0; i < item->n_values; i++) {
		asked_put(&asked->text, &item->values[i]);
		strbuf_put(&asked->text, (i + 1) % asked->n_columns ? "|" : "\n");
	}
	if (item->n_rows) {
		asked->last_row = item->rows[item->n_rows - 1];
		asked->last_row.at =
			(void *)cell_arena_strndup(&base.arena,
						   (const char *)asked->last_row.at,
						   asked->last_row.len);
	}
	return 0;
}

/* Run TEXT over N TABLES. The text of an error is in CALL. */
static int asked_run(struct asked *asked, struct cell_call *call,
		     const struct table_table *tables, size_t n, const char *text)
{
	struct table_table_ref *refs = cell_arena_calloc(&base.arena, n + 1, sizeof *refs);
	const struct request request = { OP_QUERY,
					 { .cell = asked->cell ?: "", .is_owner = !asked->cell },
					 .in = &asked->in,
					 .sink = &asked->sink };

	for (size_t i = 0; i < n; i++)
		refs[i] = base_ref(&tables[i]);
	asked->sink.send = asked_take;
	asked->text = strbuf_new(&base.arena);
	asked->n_columns = asked->n_rows = asked->rows_read = 0;
	asked->in.text = text;
	asked->in.tables = refs;
	asked->in.n_tables = n;
	return serve_query(&db, call, &request);
}
