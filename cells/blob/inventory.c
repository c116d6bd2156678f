/* Counts and deletes the buckets whose names this node has: proto/ops_inventory.proto. */
#include "names.h"
#include "rename.h"

#include <cell/internal/array.h>
#include <cell/internal/inventory.h>
#include <cell/internal/release.h>
#include <stdio.h>

/* In one transaction. */
#define DELETE_OBJECTS 100

struct found {
	struct blob_key all; /* the prefix of each object */
	struct rows rows;
	struct blob_bucket bucket;
};

/* CELL_NOT_FOUND, also for an item of another kind. */
static int item_find(struct blob *blob, struct cell_call *call, const char *item,
		     struct found *found)
{
	const char *path = item_name(item, "bucket");

	found->all = (struct blob_key){ .bucket = item_bucket_name(item), .name = "" };
	if (!found->all.bucket)
		return CELL_NOT_FOUND;
	found->all.program = cell_arena_strndup(cell_arena(call), path, strcspn(path, "/"));
	if (!found->all.program)
		return no_memory(cell_error_slot(call), "a name");
	return bucket_locate(blob, call, &found->all, &found->rows, &found->bucket);
}

static int objects_count(struct cell_call *call, const struct found *found, uint64_t *n)
{
	const struct cell_arena_mark mark = cell_mark(call);
	char after[OBJECT_NAME_MAX + 1] = "";
	const struct blob_query query = { .prefix = &found->all, .after = after };

	do {
		struct blob_object_list list;
		int err = cell_blob_rows_list(call, &found->rows, &query, &list);

		if (err)
			return err;
		*n += list.n_objects;
		(void)snprintf(after, sizeof after, "%s", list.next);
		cell_rewind(call, mark);
	} while (*after);
	return 0;
}

/* The row of a program that has ended still says that it declares the bucket. */
static int unused_check(struct cell_call *call, const struct found *found)
{
	const char *program = found->all.program;
	struct core_cell_page page;
	bool is_running;
	int err;

	if (found->bucket.is_undeclared)
		return 0;
	err = core_list_cells(call, &(struct core_list_request){ .cell = program }, &page);
	if (err)
		return err;
	is_running = page.n_cells && page.cells[0].instances;
	if (!is_running && !release_is_in_force(call, program))
		return 0;
	return cell_refuse(call, CELL_FAILED_PRECONDITION, "%s still declares the bucket %s",
			   program, bucket_declared_name(&found->bucket));
}

/* The buckets of one cell. A walk rewinds its call, so they have their own arena. */
struct listing {
	struct cell_arena arena;
	const char *cell;
	struct ops_amount *amounts;
	size_t n;
};

static int page_list(struct cell_call *call, const struct page *page, void *userdata)
{
	struct listing *it = userdata;

	for (size_t i = 0; i < page->n; i++) {
		struct found found = { .all.program = it->cell };
		struct ops_amount *amount = array_push(&it->arena, it->amounts, it->n);
		int err;

		if (!amount)
			return no_memory(cell_error_slot(call), "a bucket");
		err = bucket_decode(cell_arena(call), &page->at[i], &found.bucket,
				    cell_error_slot(call))
			      ?: unused_check(call, &found);
		if (err && err != CELL_FAILED_PRECONDITION)
			return err;
		*amount = (struct ops_amount){
			.item = cell_arena_printf(&it->arena, "bucket %s/%s", it->cell,
						  bucket_declared_name(&found.bucket)),
			.is_in_use = err != 0,
		};
		if (!amount->item)
			return no_memory(cell_error_slot(call), "a bucket");
	}
	return 0;
}

static int names_list(struct blob *blob, struct cell_call *call, const char *cell,
		      struct ops_amounts *out)
{
	struct listing it = { .cell = cell };
	int err = 0;

	for (size_t i = 0; !err && i < blob->n_programs; i++)
		if (programs_are_same(blob, blob->programs[i].name, cell))
			err = names_walk(call, blob->programs[i], ROW_BUCKET, page_list, &it);
	for (size_t i = 0; !err && i < it.n; i++) {
		struct ops_amount amount = it.amounts[i];

		amount.item = cell_arena_strdup(cell_arena(call), amount.item);
		if (!amount.item || cell_append(call, out->n_amounts, out->amounts, amount))
			err = no_memory(cell_error_slot(call), "a bucket");
	}
	cell_arena_deinit(&it.arena);
	return err;
}

/* The cell whose buckets ITEM asks for, with a star in place of a name; or NULL. */
static const char *listed_cell(struct cell_call *call, const char *item)
{
	const char *path = item_name(item, "bucket");
	const size_t len = path ? len_before(path, "/*") : 0;

	return len ? cell_arena_strndup(cell_arena(call), path, len) : NULL;
}

static int on_count(struct cell_call *call, void *blob, const struct ops_items *in,
		    struct ops_amounts *out)
{
	int err = inventory_check(call);

	if (err)
		return err;
	out->can_move = out->can_move_buckets = true;
	for (size_t i = 0; i < in->n_items; i++) {
		/* A mesh has one table for a bucket. Health reports a second one. */
		struct ops_amount amount = { .item = in->items[i], .is_shared = true };
		const char *cell = listed_cell(call, in->items[i]);
		struct found found;

		if (cell) {
			err = names_list(blob, call, cell, out);
			if (err)
				return err;
			continue;
		}
		err = item_find(blob, call, in->items[i], &found);
		if (err == CELL_NOT_FOUND)
			continue;
		if (!err)
			err = objects_count(call, &found, &amount.stored);
		if (!err)
			err = cell_append(call, out->n_amounts, out->amounts, amount);
		if (err)
			return err;
	}
	return 0;
}

struct deletion {
	const struct found *found;
	bool is_done;
};

/* The bucket goes with its last objects, so a second try finds what is left. */
static int page_delete(struct cell_call *call, void *userdata)
{
	struct deletion *it = userdata;
	const struct found *found = it->found;
	struct blob_key key = found->all;
	const struct blob_query query = { .prefix = &found->all,
					  .after = "",
					  .limit = DELETE_OBJECTS };
	struct blob_object_list list;
	int err = cell_blob_rows_list(call, &found->rows, &query, &list);

	for (size_t i = 0; !err && i < list.n_objects; i++) {
		key.name = list.objects[i].name;
		err = cell_blob_rows_bind(call, &found->rows, &key, NULL);
	}
	if (err)
		return err;
	it->is_done = !*list.next;
	if (it->is_done)
		return bucket_drop(call, &found->rows, &found->bucket);
	return 0;
}

static int bucket_delete(struct cell_call *call, const struct found *found)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct deletion deletion = { .found = found };
	int err = unused_check(call, found);

	while (!err && !deletion.is_done) {
		cell_rewind(call, mark);
		err = cell_atomically(call, page_delete, &deletion);
	}
	return err;
}

static int on_delete(struct cell_call *call, void *blob, const struct ops_items *in)
{
	int err = inventory_check(call);

	if (err)
		return err;
	for (size_t i = 0; i < in->n_items; i++) {
		struct found found;

		err = item_find(blob, call, in->items[i], &found);
		if (err == CELL_NOT_FOUND)
			continue;
		if (!err)
			err = bucket_delete(call, &found);
		if (err)
			return err;
		upkeep_wake_all(blob);
	}
	return 0;
}

int blob_inventory_serve(struct cell_call *call, struct blob *blob)
{
	static const struct ops_inventory_handlers handlers = { .count = on_count,
								.delete_ = on_delete };

	return cell_serve(call, &ops_inventory_service, &handlers, blob);
}
