/*
 * `cell db rename` makes tables local for a while. A file keeps their modes until it has
 * finished, so that a second run can go on.
 */
#include "inside.h"

#include <cell/cell.h>
#include <cell/internal/encode.h>
#include <cell/internal/path.h>

#define RENAME_FILE      "rename"
#define RENAME_MAX_BYTES (16 << 20)
#define UNFINISHED       "a rename is not finished; if it was cut off, run: cell db rename %s %s"

int rename_load(struct mover *mover, struct cell_call *call, struct move_rename *ret)
{
	const char *path = location_path(mover->modes, call, RENAME_FILE);
	struct health *health = &mover->modes->context->health;
	char *bytes;
	size_t len;
	int r = path_read(path, RENAME_MAX_BYTES, cell_arena(call), &bytes, &len, NULL);

	*ret = (struct move_rename){ 0 };
	if (r == -ENOENT) {
		health_clear(health, &mover->renaming);
		return 0;
	}
	if (r == 0)
		r = move_rename_type.decode(ret, (uint8_t *)bytes, len, 0, cell_arena(call),
					    NULL);
	if (r < 0 || !ret->n_tables) {
		health_set(health, &mover->renaming,
			   "cannot read %s; remove it, and repeat the last cell db rename",
			   path);
		return cell_refuse(call, CELL_DATA_LOSS, "%s", mover->renaming.text);
	}
	health_set(health, &mover->renaming, UNFINISHED, ret->from, ret->to);
	return 0;
}

int rename_store(struct mover *mover, struct cell_call *call, const struct move_rename *in)
{
	const char *path = location_path(mover->modes, call, RENAME_FILE);
	const struct cell_bytes bytes =
		message_encode(cell_arena(call), &move_rename_type, in);
	struct move_rename stored;
	int r = rename_load(mover, call, &stored);

	if (r < 0)
		return r;
	if (!bytes.at)
		return no_memory(cell_error_slot(call), "a rename");
	if (stored.n_tables &&
	    (strcmp(stored.from, in->from) != 0 || strcmp(stored.to, in->to) != 0))
		return cell_refuse(call, CELL_FAILED_PRECONDITION, UNFINISHED, stored.from,
				   stored.to);
	if (in->n_tables)
		r = path_put(path, bytes.at, bytes.len, 0600,
			     PUT_SYNC | PUT_SYNC_NAME | PUT_ONLY_WRITER);
	else
		r = path_remove(path, NULL) ?: folder_flush_above(path);
	if (r < 0)
		return path_fail(cell_error_slot(call), r, "write", path);
	return rename_load(mover, call, &stored);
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
