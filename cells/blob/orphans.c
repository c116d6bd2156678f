/*
 * Files without any row, which a dropped or restored table leaves behind. A missing row
 * proves nothing, so only the owner deletes them.
 */
#include "collect.h"
#include "disk.h"
#include "peers.h"

#include <cell/internal/array.h>
#include <cell/internal/memory.h>
#include <sys/stat.h>

/* Each batch reads all tables. */
#define BATCH_FILES 32768

/* ---- the rows of this node ---- */

struct lookup {
	const struct blob_content_list *list;
	bool *has;
};

static int id_compare(const void *id, const void *content)
{
	return strcmp(id, ((const struct blob_content *)content)->id);
}

static int page_look_up(struct cell_call *, const struct page *page, void *userdata)
{
	const struct lookup *it = userdata;
	const struct blob_content_list *list = it->list;

	for (size_t i = 0; list->n_contents && i < page->n; i++) {
		const struct blob_content *found =
			bsearch(page->at[i].id, list->contents, list->n_contents,
				sizeof *found, id_compare);

		if (found)
			it->has[found - list->contents] = true;
	}
	return 0;
}

int rows_have_each(struct blob *blob, struct cell_call *call,
		   const struct blob_content_list *list, struct blob_presence *ret_presence)
{
	/* Rows change in this order, so the walks miss none. */
	static const enum row_kind kinds[] = { ROW_PENDING, ROW_OBJECT, ROW_DELETED };
	bool *has = cell_arena_calloc(cell_arena(call), list->n_contents + 1, sizeof *has);
	struct lookup lookup = { .list = list, .has = has };
	int err = 0;

	if (!has)
		return no_memory(cell_error_slot(call), "a list of contents");
	for (size_t i = 0; !err && i < sizeof kinds / sizeof *kinds; i++)
		err = names_walk_all(blob, call, kinds[i], page_look_up, &lookup);
	*ret_presence = (struct blob_presence){ .n_has = list->n_contents, .has = has };
	return err;
}

/* ---- the files of this node ---- */

struct batch {
	struct cell_arena *arena;
	struct blob_content *files;
	size_t n;
	struct peers peers;
	bool deletes;
	struct blob_collected *found;
};

/* Drop the files that have a row on NODE; NULL is this one. */
static int batch_reduce(struct blob *blob, struct cell_call *call, struct batch *batch,
			const char *node)
{
	const struct blob_content_list list = { .n_contents = batch->n,
						.contents = batch->files };
	struct blob_presence rows = { 0 };
	int err;

	if (node)
		err = blob_peer_has_rows(peer_call(call, node, WALK_TIMEOUT_MS), &list,
					 &rows);
	else
		err = rows_have_each(blob, call, &list, &rows);
	if (err)
		return err;
	batch->n = 0;
	for (size_t i = 0; i < list.n_contents && i < rows.n_has; i++)
		if (!rows.has[i])
			batch->files[batch->n++] = batch->files[i];
	return 0;
}

static int batch_finish(struct blob *blob, struct cell_call *call, struct batch *batch)
{
	int err = batch_reduce(blob, call, batch, NULL);

	for (size_t i = 0; !err && batch->n && i < batch->peers.n; i++)
		err = batch_reduce(blob, call, batch, batch->peers.at[i].node);
	for (size_t i = 0; !err && i < batch->n; i++) {
		char path[PATH_MAX];
		struct stat status;

		batch->found->objects++;
		if (stat(disk_path(blob, batch->files[i].id, "", path), &status) == 0)
			batch->found->size_bytes += (uint64_t)status.st_size;
		if (batch->deletes)
			err = disk_remove(blob, call, batch->files[i].id);
	}
	batch->n = 0;
	cell_arena_reset(batch->arena);
	return err;
}

static int batch_add(struct blob *blob, struct cell_call *call, const char *id,
		     void *userdata)
{
	struct batch *batch = userdata;
	const char *copy = cell_arena_strdup(batch->arena, id);

	if (!copy || !array_push(batch->arena, batch->files, batch->n))
		return no_memory(cell_error_slot(call), "a list of files");
	batch->files[batch->n - 1].id = copy;
	if (batch->n < BATCH_FILES)
		return 0;
	return batch_finish(blob, call, batch);
}

int orphans_find(struct blob *blob, struct cell_call *call, bool deletes,
		 struct blob_collected *found)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	struct batch batch = { .arena = &arena, .deletes = deletes, .found = found };
	int err = peers_greet(blob, call, &batch.peers);

	if (err)
		return err;
	return disk_walk(blob, call, batch_add, &batch) ?: batch_finish(blob, call, &batch);
}
