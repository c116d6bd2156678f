/* The cell's part in `cell backup` and `cell restore --objects`: proto/ops_immutable.proto.
 */
#include "copies.h"
#include "disk.h"
#include "names.h"
#include "repair.h"

#include "ops_immutable.cell.h"

#include <cell/internal/array.h>
#include <cell/internal/memory.h>
#include <cell/internal/owner.h>
#include <cell/internal/text.h>

static int on_verify(struct cell_call *call, void *self)
{
	return owner_check(call) ?: disk_verify(self, call);
}

struct search {
	struct blob *blob;
	struct ops_holders holders;
	struct ops_missing_file_sink *out;
};

static int missing_send(const struct search *it, struct cell_call *call,
			const struct page *page, const struct blob_row *row)
{
	const char *program = page->program.name;
	const char *bucket = row_bucket_name(call, &page->rows, row);
	struct cell_arena *arena = cell_arena(call);
	const struct ops_missing_file file = {
		.path = cell_arena_printf(arena, "contents/%.2s/%s", row->id, row->id),
		.program = program,
		.name = cell_arena_printf(arena, "%s/%s/%s", program, bucket, row->name),
	};

	if (!file.path || !file.name)
		return no_memory(cell_error_slot(call), "a name");
	return ops_missing_file_send(it->out, &file);
}

static int page_search(struct cell_call *call, const struct page *page, void *search)
{
	const struct search *it = search;
	bool is_held[WALK_ROWS] = { 0 };
	int err = 0;

	for (size_t k = 0; k < it->holders.n_nodes; k++) {
		struct blob_presence presence;

		err = presence_ask(it->blob, call, it->holders.nodes[k], page, &presence);
		if (err)
			return err;
		for (size_t i = 0; i < page->n; i++)
			is_held[i] |= presence.has[i];
	}
	for (size_t i = 0; !err && i < page->n; i++)
		if (!is_held[i] && strcmp(page->at[i].store, disk_store.name) == 0)
			err = missing_send(it, call, page, &page->at[i]);
	return err;
}

static int holders_find(struct blob *blob, struct cell_call *call,
			struct ops_holders *holders)
{
	struct peers peers;
	int err = peers_greet(blob, call, &peers);

	for (size_t i = 0; !err && i < peers.n; i++)
		if (peers.at[i].is_up)
			err = cell_append(call, holders->n_nodes, holders->nodes,
					  peers.at[i].node);
	if (err)
		return err;
	return cell_append(call, holders->n_nodes, holders->nodes, blob->node);
}

static int on_find_missing(struct cell_call *call, void *self, const struct ops_holders *in,
			   struct ops_missing_file_sink *out)
{
	struct search search = { .blob = self, .holders = *in, .out = out };
	int err = owner_check(call);

	if (!err && !in->n_nodes)
		err = holders_find(self, call, &search.holders);
	if (err)
		return err;
	return names_walk_all(self, call, ROW_OBJECT, page_search, &search);
}

static int on_restore(struct cell_call *call, void *self, struct ops_file_piece_source *in)
{
	cell_cleanup(copy_lock_release) struct copy_lock lock = { 0 };
	cell_cleanup(disk_close) struct disk_writer writer = { 0 };
	const struct ops_file_piece *piece;
	struct blob *blob = self;
	const char *id;
	int err = owner_check(call);

	if (err)
		return err;
	piece = ops_file_piece_recv(in);
	id = piece ? base_name(piece->path) : "";
	err = copy_lock_take(&lock, blob, call, id) ?: disk_create(&writer, blob, call, id);
	for (; !err && piece; piece = ops_file_piece_recv(in))
		err = disk_write_raw(&writer, call,
				     (struct cell_bytes){ .at = piece->data,
							  .len = piece->n_data });
	if (err)
		return err;
	err = disk_finish_raw(&writer, call);
	/* The next round makes the second copy. */
	blob->may_lack_copies = true;
	cell_event_set(&blob->has_work);
	return err;
}

static int on_replicate(struct cell_call *call, void *self)
{
	struct blob_repaired report = { 0 };
	struct blob *blob = self;
	struct peers peers;
	int err = owner_check(call) ?: peers_greet(blob, call, &peers);

	if (err || !peers.n)
		return err;
	err = repair(blob, call, &peers, false, &report);
	if (err)
		return err;
	/* It may have the only copy. */
	if (report.lost && blob->absence.code)
		return cell_refuse(call, CELL_UNAVAILABLE, "%s", blob->absence.text);
	if (report.single)
		return cell_refuse(call, CELL_UNAVAILABLE,
				   "objects with only one copy: %" PRIu64, report.single);
	return 0;
}

int blob_backup_serve(struct cell_call *call, struct blob *blob)
{
	static const struct ops_immutable_handlers handlers = {
		.verify = on_verify,
		.find_missing = on_find_missing,
		.restore = on_restore,
		.replicate = on_replicate,
	};

	return cell_serve(call, &ops_immutable_service, &handlers, blob);
}
