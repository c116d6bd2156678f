#include "collect.h"

#include "content.h"

/* Reads and backups that have begun, and transactions that are open, get this long. */
#define GRACE_US (3600 * CELL_TIME_SECOND)

struct collector {
	struct blob *blob;
	enum collect_scope scope;
	cell_time until; /* of collect_condemned() */
	struct blob_collected *collected;
	struct cell_error setback; /* an error after which it went on */
};

static bool is_due(const struct blob_row *row, const struct collector *it)
{
	const enum collect_scope scope = it->scope;

	if (scope == COLLECT_CONDEMNED)
		return row->at <= it->until;
	if (scope == COLLECT_UNCOMMITTED ||
	    (scope == COLLECT_DELETED && row->kind == ROW_DELETED))
		return true;
	/* A large object takes longer: a second more for each megabyte. */
	return (double)cell_time_now() - (double)row->at > GRACE_US + (double)row->size;
}

struct change {
	const struct rows *rows;
	const struct blob_row *row;
	cell_time until; /* of object_condemn(); else 0 */
};

static int row_delete(struct cell_call *call, void *userdata)
{
	const struct change *it = userdata;

	return cell_table_delete(call, it->rows->table, it->row);
}

/* Make it DELETED, with its time. This conflicts with a commit that names the content. */
static int row_condemn(struct cell_call *call, void *userdata)
{
	const struct change *it = userdata;
	struct blob_row row;
	int err = cell_table_get(call, it->rows->table, 0, it->row, &row);

	if (err)
		return err;
	if (it->until) {
		if (row.at > it->until)
			return 0;
		row.at = 0;
	}
	err = row_delete(call, userdata);
	if (err)
		return err;
	row.kind = ROW_DELETED;
	row.bucket = "";
	row.name = row.id;
	return cell_table_put(call, it->rows->table, &row);
}

/* Another node, or the program, may have been first. */
static int row_change(struct cell_call *call, const struct page *page, size_t i,
		      int (*fn)(struct cell_call *, void *))
{
	struct change change = { .rows = &page->rows, .row = &page->at[i] };
	int err = cell_atomically(call, fn, &change);

	return err == CELL_NOT_FOUND ? 0 : err;
}

static int page_condemn(struct cell_call *call, const struct page *page, void *userdata)
{
	const struct collector *it = userdata;
	int err = 0;

	for (size_t i = 0; !err && i < page->n; i++)
		if (is_due(&page->at[i], it))
			err = row_change(call, page, i, row_condemn);
	return err;
}

static int page_remove(struct cell_call *call, const struct page *page, void *userdata)
{
	struct collector *it = userdata;

	for (size_t i = 0; i < page->n; i++) {
		const struct blob_content content = row_content(&page->at[i]);
		int err;

		if (!is_due(&page->at[i], it))
			continue;
		err = content_remove(it->blob, call, &content);
		/* The row stays until each server has removed its copy. */
		if (err == CELL_UNAVAILABLE) {
			it->setback = *cell_error(call);
			continue;
		}
		if (!err)
			err = row_change(call, page, i, row_delete);
		if (err)
			return err;
		it->blob->n_collected++;
		it->collected->objects++;
		it->collected->size_bytes += content.size_bytes;
	}
	return 0;
}

static int page_delete(struct cell_call *call, const struct page *page, void *)
{
	int err = 0;

	for (size_t i = 0; !err && i < page->n; i++)
		err = row_change(call, page, i, row_delete);
	return err;
}

static int collector_end(const struct collector *it, struct cell_call *call)
{
	if (it->setback.code)
		return cell_refuse(call, it->setback.code, "%s", it->setback.text);
	return 0;
}

int collect(struct blob *blob, struct cell_call *call, enum collect_scope scope,
	    struct blob_collected *collected)
{
	struct collector it = { .blob = blob, .scope = scope, .collected = collected };
	int err;

	/* A full database refuses this step, and the next one may make room. */
	if (names_walk_all(blob, call, ROW_PENDING, page_condemn, &it) < 0)
		it.setback = *cell_error(call);
	err = names_walk_all(blob, call, ROW_DELETED, page_remove, &it);
	if (err)
		return err;
	return collector_end(&it, call);
}

int object_condemn(struct cell_call *call, const struct rows *rows,
		   const struct blob_key *key, cell_time until)
{
	const struct blob_row row = row_at(rows, ROW_OBJECT, key->bucket, key->name);
	struct change change = { .rows = rows, .row = &row, .until = until };
	int err = cell_atomically(call, row_condemn, &change);

	return err == CELL_NOT_FOUND ? 0 : err;
}

int collect_condemned(struct blob *blob, struct cell_call *call, struct blob_program program,
		      cell_time until)
{
	struct blob_collected collected = { 0 };
	struct collector it = { .blob = blob,
				.scope = COLLECT_CONDEMNED,
				.until = until,
				.collected = &collected };

	return names_walk(call, program, ROW_DELETED, page_remove, &it)
		       ?: collector_end(&it, call);
}

int collect_program(struct blob *blob, struct cell_call *call, struct blob_program program)
{
	struct blob_collected collected = { 0 };
	struct collector it = { .blob = blob,
				.scope = COLLECT_UNCOMMITTED,
				.collected = &collected };
	/* Without its bucket, no upload can add a row. */
	int err = names_walk(call, program, ROW_BUCKET, page_delete, NULL);

	if (err)
		return err;
	err = names_walk(call, program, ROW_SALT, page_delete, NULL);
	if (err)
		return err;
	err = names_walk(call, program, ROW_PENDING, page_condemn, &it);
	if (err)
		return err;
	err = names_walk(call, program, ROW_OBJECT, page_condemn, &it);
	if (err)
		return err;
	err = names_walk(call, program, ROW_DELETED, page_remove, &it);
	if (err)
		return err;
	return collector_end(&it, call);
}
