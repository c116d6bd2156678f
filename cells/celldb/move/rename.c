/*
 * `cell db rename` makes tables local for a while. A file keeps their modes until it has
 * finished, so that a second run can go on.
 */
#include "inside.h"

#include "../gossip/gossip.h"
#include "../peers.h"

#include <cell/cell.h>
#include <cell/internal/deployed_mark.h>
#include <cell/internal/encode.h>
#include <cell/internal/path.h>

#define RENAME_FILE      "rename"
#define RENAME_MAX_BYTES (16 << 20)
#define ASK_MS           20000
#define UNFINISHED       "a rename is not finished; if it was cut off, run: cell db rename %s %s"

int rename_file_read(struct cell_call *call, const char *path, struct move_rename *ret)
{
	char *bytes;
	size_t len;
	int r = path_read(path, RENAME_MAX_BYTES, cell_arena(call), &bytes, &len, NULL);

	*ret = (struct move_rename){ 0 };
	if (r == -ENOENT)
		return 0;
	if (r == 0)
		r = move_rename_type.decode(ret, (uint8_t *)bytes, len, 0, cell_arena(call),
					    NULL);
	if (r < 0 || !ret->n_tables)
		return cell_refuse(call, CELL_DATA_LOSS, "cannot read %s; remove it", path);
	return 0;
}

int rename_file_write(struct cell_call *call, const char *path, const struct move_rename *in)
{
	const struct cell_bytes bytes =
		message_encode(cell_arena(call), &move_rename_type, in);
	int r;

	if (!bytes.at)
		return no_memory(cell_error_slot(call), "a rename");
	/* The file's alarm must return after a restart of the node. */
	if (in->n_tables && !deployed_mark_exists())
		(void)deployed_mark_put(NULL);
	if (in->n_tables)
		r = path_put(path, bytes.at, bytes.len, 0600,
			     PUT_SYNC | PUT_SYNC_NAME | PUT_ONLY_WRITER);
	else
		r = path_remove(path, NULL) ?: folder_flush_above(path);
	if (r < 0)
		return path_fail(cell_error_slot(call), r, "write", path);
	return 0;
}

int rename_load(struct mover *mover, struct cell_call *call, struct move_rename *ret)
{
	const char *path = location_path(mover->modes, call, RENAME_FILE);
	struct health *health = &mover->modes->context->health;

	if (rename_file_read(call, path, ret) < 0) {
		health_set(health, &mover->renaming, "%s, and repeat the last cell db rename",
			   cell_error(call)->text);
		return cell_refuse(call, CELL_DATA_LOSS, "%s", mover->renaming.text);
	}
	if (ret->n_tables)
		health_set(health, &mover->renaming, UNFINISHED, ret->from, ret->to);
	else
		health_clear(health, &mover->renaming);
	return 0;
}

int rename_list_gossip(struct mover *mover, struct cell_call *call, const char *store,
		       struct plan_table **ret, size_t *ret_n)
{
	struct location gossip;

	*ret = NULL;
	*ret_n = 0;
	if (!modes_has(mover->modes, TABLE_GOSSIP, call))
		return 0;
	return location_open(&gossip, mover->modes, call, "gossip")
		       ?: location_tables(&gossip, store, ret, ret_n);
}

static uint64_t rows_of(const struct plan_table *tables, size_t n, const char *name)
{
	for (size_t i = 0; i < n; i++)
		if (strcmp(tables[i].declaration->name, name) == 0)
			return tables[i].rows;
	return 0;
}

/* The tables of BEGUN may have left gossip here, so their counts mean nothing. */
static int copies_check(struct mover *mover, struct cell_call *call, const char *store,
			const char *node, const struct move_rename *begun)
{
	const struct move_order count = { .action = MOVE_ORDER_ACTION_COUNT, .store = store };
	struct move_outcome theirs;
	struct plan_table *ours;
	struct cell_call *to;
	size_t n;
	int r = peers_to(mover->modes->context->peers, call, node, &to);

	if (r == 0)
		r = move_mover_replicate(cell_within_ms(to, ASK_MS), &count, &theirs);
	/* It shares no tables with this node. */
	if (r == CELL_PERMISSION_DENIED)
		return 0;
	if (r == CELL_INVALID_ARGUMENT)
		return cell_refuse(
			call, CELL_FAILED_PRECONDITION,
			"%s cannot list its gossip tables: upgrade Cell there first", node);
	if (r < 0)
		return cell_wrap(
			cell_error_slot(call), CELL_FAILED_PRECONDITION,
			"%s may have gossip tables of %s; start that node, or remove it from the mesh",
			node, store);
	r = rename_list_gossip(mover, call, store, &ours, &n);
	for (size_t i = 0; r == 0 && i < theirs.n_tables; i++) {
		const struct table_table table = { .store = store,
						   .name = theirs.tables[i].name };

		if (!rename_order(begun, &table) &&
		    theirs.tables[i].rows > rows_of(ours, n, table.name))
			return cell_refuse(
				call, CELL_FAILED_PRECONDITION,
				"%s has rows of the gossip table %s/%s that would stay behind; run this command there, or run the old program here until they have come",
				node, store, table.name);
	}
	for (size_t i = 0; r == 0 && i < n; i++)
		if (!ours[i].declaration->shared)
			r = gossip_compare(mover->modes->gossip, call, node,
					   ours[i].declaration);
	return r;
}

int rename_check(struct mover *mover, struct cell_call *call, const struct move_rename *in)
{
	const char *const *nodes;
	struct move_rename stored;
	struct plan_table *ours;
	size_t n = 0, n_ours;
	int r = rename_load(mover, call, &stored);

	if (r < 0 || !in->n_tables)
		return r;
	/* With nothing left to compare, a rename goes on without the other nodes. */
	r = rename_list_gossip(mover, call, in->from, &ours, &n_ours);
	if (r < 0 || (stored.n_tables && !n_ours))
		return r;
	r = peers_list(mover->modes->context->peers, call, &nodes, &n);
	for (size_t i = 0; r == 0 && i < n; i++)
		r = copies_check(mover, call, in->from, nodes[i], &stored);
	return r;
}

/* The old names are on disk before the plan goes. */
static int rename_end(struct move_job *job)
{
	const char *path = location_path(job->mover->modes, job->call, RENAME_FILE);
	struct move_rename stored;
	int r = rename_load(job->mover, job->call, &stored);

	if (r == 0)
		r = renamed_add(job->mover, job->call, &stored);
	if (r < 0)
		return r;
	renamed_report(job->mover, job->call);
	return rename_file_write(job->call, path, &(struct move_rename){ 0 });
}

int rename_store(struct mover *mover, struct cell_call *call, const struct move_rename *in)
{
	const char *path = location_path(mover->modes, call, RENAME_FILE);
	struct move_job job = { .mover = mover, .call = call };
	struct move_rename stored;
	int r = rename_load(mover, call, &stored);

	if (r < 0)
		return r;
	if (stored.n_tables &&
	    (strcmp(stored.from, in->from) != 0 || strcmp(stored.to, in->to) != 0))
		return cell_refuse(call, CELL_FAILED_PRECONDITION, UNFINISHED, stored.from,
				   stored.to);
	if (in->n_tables)
		r = rename_file_write(call, path, in);
	else
		r = mover_run(&job, rename_end);
	return r ?: rename_load(mover, call, &stored);
}

const struct move_order *rename_order(const struct move_rename *rename,
				      const struct table_table *table)
{
	for (size_t i = 0; i < rename->n_tables; i++)
		if (strcmp(rename->tables[i].name, table->name) == 0 &&
		    (strcmp(rename->from, table->store) == 0 ||
		     strcmp(rename->to, table->store) == 0))
			return &rename->tables[i];
	return NULL;
}
