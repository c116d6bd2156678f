#include "branch.h"

#include "shared_key.h"

#include <cell/cell.h>
#include <string.h>

/* A branch is in memory beside its draft, and later beside the changed pages of the map. */
#define BYTES_MAX (QUOTA_BYTES / 2)

struct branch_base branch_base_read(const struct engine *writer)
{
	return (struct branch_base){ .generation = writer->meta.generation,
				     .version = writer->meta.version,
				     .now_us = writer->now_us,
				     .expiry_us = writer->expiry_us };
}

int branch_open(struct branch *branch, const struct engine *writer, const char *keys,
		cell_store_change_fn *fn, void *userdata, struct cell_error *err)
{
	struct cell_store_txn txn = { 0 };
	struct engine *engine;
	/* The snapshot comes first. So it has all changes behind the engine's `log_from`. */
	int r = cell_store_branch(writer->store, fn, userdata, &txn, err);

	if (r == 0)
		r = seal_open(&branch->seal, keys, err);
	if (r == 0)
		r = engine_open(&branch->engine, writer->store, branch->seal, writer->pulse,
				&writer->options, err);
	if (r < 0) {
		cell_store_abort(&txn);
		return r;
	}
	engine = branch->engine;
	engine->txn = txn;
	engine->view.txn = &engine->txn;
	engine->view.seal = engine->seal;
	engine->now_us = branch->base.now_us;
	engine->expiry_us = branch->base.expiry_us;
	engine->backfills = ENGINE_BACKFILLS_NONE;
	engine->bytes_max = BYTES_MAX;
	engine->meta.version = branch->base.version + BRANCH_VERSIONS_AHEAD - 1;
	return shared_key_follow(engine, err) ?: engine_look(engine, err);
}

void branch_close(struct branch *branch)
{
	if (branch->engine)
		quota_release(&branch->engine->quota);
	engine_close(cell_steal(&branch->engine));
	seal_close(cell_steal(&branch->seal));
}

int branch_commit(struct branch *branch, const struct catalog_peer *peer,
		  const struct table_commit_request *in, struct table_committed *out,
		  struct cell_arena *arena, struct cell_error *err)
{
	struct engine *engine = branch->engine;
	const int r = engine_commit(engine, peer, in, out, arena, err);

	if (r < 0)
		return r;
	memcpy(branch->id, in->id, LAYOUT_ID);
	if (!engine->is_dirty && !answers_find(engine->answers, in->id))
		out->version = branch->base.version;
	return 0;
}

int branch_merge(struct branch *branch, struct engine *writer, struct cell_error *err)
{
	struct engine *own = branch->engine;

	if (writer->meta.version >= own->meta.version ||
	    writer->meta.generation != branch->base.generation)
		return cell_fail(err, BRANCH_DECLINED,
				 "other commits have overtaken a large one");
	writer->branch = &own->txn;
	writer->is_dirty = true;
	writer->meta.version = own->meta.version;
	writer->meta.has_hashes |= own->meta.has_hashes;
	writer->meta.log_entries += own->added;
	answers_add(writer->answers, branch->id, own->meta.version, (uint64_t)writer->now_us);
	return 0;
}
