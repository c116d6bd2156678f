#include "rows.h"

#include <cell/origin.h>
#include <string.h>

/* A column's number is its place: append only. */
static const struct cell_column columns[] = {
	CELL_OWN_COLUMN(blob_row, owner, TEXT),  CELL_OWN_COLUMN(blob_row, kind, UINT32),
	CELL_OWN_COLUMN(blob_row, bucket, TEXT), CELL_OWN_COLUMN(blob_row, name, TEXT),
	CELL_OWN_COLUMN(blob_row, id, TEXT),     CELL_OWN_COLUMN(blob_row, store, TEXT),
	CELL_OWN_COLUMN(blob_row, sha256, TEXT), CELL_OWN_COLUMN(blob_row, type, TEXT),
	CELL_OWN_COLUMN(blob_row, size, UINT64), CELL_OWN_TIME(blob_row, at),
	CELL_OWN_BYTES(blob_row, details),
};
static const struct cell_table_key keys[] = {
	CELL_OWN_KEY("owner, kind, bucket, name", true, 0, 1, 2, 3),
};
const struct cell_own_table cell_blob_table = {
	CELL_OWN_TABLE("cell_blobs", blob_row, columns, keys), .writer = "blob"
};

static int no_room(struct cell_call *call)
{
	return cell_refuse(call, -ENOMEM, "no memory for an object");
}

int cell_blob_row_keep(struct cell_call *call, struct blob_row *row)
{
	const char **texts[] = { &row->owner, &row->bucket, &row->name, &row->id,
				 &row->store, &row->sha256, &row->type };
	uint8_t *details = cell_arena_alloc(cell_arena(call), row->n_details + 1);

	if (!details)
		return no_room(call);
	if (row->n_details)
		row->details = memcpy(details, row->details, row->n_details);
	for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) {
		*texts[i] = cell_arena_strdup(cell_arena(call), *texts[i]);
		if (!*texts[i])
			return no_room(call);
	}
	return 0;
}

static struct blob_row object_row(const struct rows *rows, const struct blob_key *key)
{
	return row_at(rows, ROW_OBJECT, rows->bucket ?: key->bucket, key->name);
}

/* ---- reading ---- */

int cell_blob_rows_find(struct cell_call *call, const struct rows *rows,
			const struct blob_key *key, struct blob_object *ret_object)
{
	struct blob_row row = object_row(rows, key);
	struct blob_content *content;
	int err;

	if (rows->sealing)
		return rows->sealing->find(call, rows, key, ret_object);
	err = cell_table_get(call, rows->table, 0, &row, &row);
	if (err == CELL_NOT_FOUND)
		return cell_refuse(call, err, "%s has no object '%s'", key->bucket,
				   key->name);
	if (err)
		return err;
	content = cell_arena_alloc(cell_arena(call), sizeof *content);
	if (!content)
		return no_room(call);
	*content = row_content(&row);
	*ret_object = row_object(&row);
	ret_object->content = content;
	return 0;
}

static int page_fill(struct cell_cursor *cursor, const struct blob_query *query, size_t limit,
		     struct blob_object_list *list)
{
	const char *prefix = query->prefix->name;
	const struct blob_row *next;

	while ((next = cell_cursor_next(cursor)) &&
	       strncmp(next->name, prefix, strlen(prefix)) == 0) {
		struct blob_row row = *next;
		int err;

		if (strcmp(row.name, query->after) == 0)
			continue;
		if (list->n_objects == limit) {
			list->next = list->objects[limit - 1].name;
			break;
		}
		err = cell_blob_row_keep(cursor->call, &row);
		if (!err)
			err = cell_append(cursor->call, list->n_objects, list->objects,
					  row_object(&row));
		if (err)
			return err;
	}
	return 0;
}

int cell_blob_rows_list(struct cell_call *call, const struct rows *rows,
			const struct blob_query *query, struct blob_object_list *ret_list)
{
	struct blob_row first = object_row(rows, query->prefix);
	struct cell_scan scan = { .from = &first, .n_from = 4, .to = &first, .n_to = 3 };
	struct blob_object_list list = { .next = "" };
	const size_t limit = query_limit(query);
	struct cell_cursor cursor;
	int err, ended;

	if (rows->sealing)
		return rows->sealing->list(call, rows, query, ret_list);
	if (strcmp(query->after, first.name) > 0)
		first.name = query->after;
	/* It also meets the row `after`, and the first one of the next page. */
	scan.limit = limit + 2;
	cursor = cell_table_scan(call, rows->table, &scan);
	err = page_fill(&cursor, query, limit, &list);
	ended = cell_cursor_end(&cursor);
	if (err || ended)
		return err ?: ended;
	*ret_list = list;
	return 0;
}

/* ---- writing ---- */

int cell_blob_rows_mark(struct cell_call *call, const struct rows *rows, enum row_kind kind,
			const struct blob_content *content)
{
	struct blob_row row = row_at(rows, kind, "", content->id);

	row.id = content->id;
	row.store = content->store;
	row.sha256 = content->sha256;
	row.size = content->size_bytes;
	row.at = cell_time_now();
	return cell_table_put(call, rows->table, &row);
}

struct binding {
	const struct rows *rows;
	const struct blob_key *key;
	const struct blob_object *object;
};

static int pending_take(struct cell_call *call, const struct binding *it)
{
	struct blob_row row = row_at(it->rows, ROW_PENDING, "", it->object->content->id);
	int err = cell_table_get(call, it->rows->table, 0, &row, &row);

	if (err == CELL_NOT_FOUND)
		return cell_refuse_as(
			call, CELL_ORIGIN_SERVER, CELL_FAILED_PRECONDITION,
			"the object was collected before its commit; put it again");
	if (err)
		return err;
	err = cell_table_delete(call, it->rows->table, &row);
	if (err)
		return err;
	row.kind = ROW_OBJECT;
	row.bucket = it->rows->bucket ?: it->key->bucket;
	row.name = it->key->name;
	row.type = it->object->type;
	row.at = it->object->stored_us;
	return cell_table_put(call, it->rows->table, &row);
}

static int rebind(struct cell_call *call, void *userdata)
{
	const struct binding *it = userdata;
	struct blob_row old = object_row(it->rows, it->key);
	struct blob_content replaced;
	int err = cell_table_get(call, it->rows->table, 0, &old, &old);

	if (err == CELL_NOT_FOUND)
		return it->object ? pending_take(call, it) : 0;
	if (err)
		return err;
	if (it->object && strcmp(old.id, it->object->content->id) == 0)
		return 0;
	/* The name goes first: no failure may leave it on a content that is DELETED. */
	if (it->object)
		err = pending_take(call, it);
	else
		err = cell_table_delete(call, it->rows->table, &old);
	if (err)
		return err;
	replaced = row_content(&old);
	return cell_blob_rows_mark(call, it->rows, ROW_DELETED, &replaced);
}

int cell_blob_rows_bind(struct cell_call *call, const struct rows *rows,
			const struct blob_key *key, const struct blob_object *object)
{
	struct binding binding = { .rows = rows, .key = key, .object = object };

	if (rows->sealing)
		return rows->sealing->bind(call, rows, key, object);
	return cell_atomically(call, rebind, &binding);
}
