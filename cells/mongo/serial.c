/* Numbers for serial columns. cell-serials has the last one of each. */
#include "mongo.h"

/* Apply the operator OP with N to the counter. Only "$max" creates it. *ret_last 0: none. */
static int counter_update(struct link *link, const struct layout *layout, size_t column,
			  const char *op, int64_t n, int64_t *ret_last)
{
	cell_cleanup(doc_freep) bson_t *reply = NULL;
	cell_cleanup(doc_freep) bson_t *query =
		BCON_NEW("_id", "{", "table", BCON_INT64(layout->table), "column",
			 BCON_INT64(layout->fields[column].column->number), "}");
	int r = link_run(link, LINK_WRITE,
			 BCON_NEW("findAndModify", OWN_SERIALS, "query", BCON_DOCUMENT(query),
				  "update", "{", op, "{", "last", BCON_INT64(n), "}", "}",
				  "upsert", BCON_BOOL(strcmp(op, "$max") == 0), "new",
				  BCON_BOOL(true)),
			 &reply);

	if (!r)
		*ret_last = doc_integer(reply, "value.last");
	return r;
}

/* Rows may have numbers that no counter can reach. Those do not count. */
static int largest_find(struct link *link, const struct layout *layout, size_t column,
			int64_t *ret)
{
	cell_cleanup(doc_freep) bson_t *reply = NULL;
	const char *name = layout->fields[column].name;
	bson_iter_t at;
	bson_t doc;
	int r = link_run(link, LINK_READ,
			 BCON_NEW("find", BCON_UTF8(layout->collection), "filter", "{", name,
				  "{", "$gt", BCON_INT64(0), "$lt", BCON_INT64(INT64_MAX),
				  "}", "}", "sort", "{", name, BCON_INT32(-1), "}", "limit",
				  BCON_INT32(1)),
			 &reply);

	if (!r && doc_find(reply, FIRST_DOC, &at) && doc_open(&at, &doc))
		*ret = doc_integer(&doc, name);
	return r;
}

static int counter_raise(struct link *link, const struct layout *layout, size_t column,
			 int64_t first)
{
	int64_t last = 0;
	int r = largest_find(link, layout, column, &last);

	if (r)
		return r;
	if (first > last)
		last = first - 1;
	return counter_update(link, layout, column, "$max", last, &last);
}

int serial_adopt(struct link *link, const struct layout *layout)
{
	int r = 0;

	for (size_t i = 0; !r && i < layout->schema->n_columns; i++)
		if (layout->fields[i].column->serial)
			r = counter_raise(link, layout, i, 1);
	return r;
}

int serial_raise(struct driver_session *s, const struct driver_view *view, size_t column,
		 int64_t first)
{
	struct link *link;

	return session_link(s, &link) ?: counter_raise(link, view->own, column, first);
}

int serial_next(struct driver_session *s, const struct driver_view *view, size_t column,
		uint32_t n, int64_t *ret_first)
{
	struct link *link;
	int64_t last = 0;
	int r = session_link(s, &link);

	/* Other programs number their documents without the counter. */
	if (!r && view->is_adopted)
		r = serial_raise(s, view, column, 1);
	while (!r && !last) {
		r = counter_update(link, view->own, column, "$inc", n, &last);
		if (!r && !last)
			r = serial_raise(s, view, column, 1);
	}
	if (!r)
		*ret_first = last - n + 1;
	return r;
}
