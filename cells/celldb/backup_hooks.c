/* How `cell backup` saves and restores the tables. This file is linked into that command. */
#include <cell/internal/backup_hooks.h>

#include "move/location.h"
#include "move/restored.h"

#include "celldb.cell.h"
#include "locator.cell.h"
#include "ops.cell.h"
#include "tables_backup.cell.h"

#include <cell/cell.h>
#include <cell/internal/command_arena.h>
#include <cell/internal/facts.h>
#include <cell/internal/memory.h>
#include <cell/internal/path.h>
#include <errno.h>
#include <inttypes.h>
#include <string.h>
#include <sys/random.h>

static const struct celldb_tables_query all_tables = { .store = "" };

static struct cell_call *to_celldb(struct cell_call *call)
{
	return backup_own_cell(call, "celldb");
}

static bool folder_has(struct command *command, const char *folder, const char *name)
{
	return path_exists(command_text(command, "%s/%s", folder, name));
}

/* ---- saving ---- */

static bool has_database(struct command *command, const char *folder)
{
	return folder_has(command, folder, "data.mdb");
}

static struct cell_stream *snapshot_open(struct cell_call *call, struct backup_scope scope)
{
	if (!scope.has_replicated)
		return celldb_admin_backup_own(to_celldb(call)).stream;
	if (!scope.has_keys)
		return celldb_admin_backup(to_celldb(call)).stream;
	return celldb_admin_backup_with_keys(to_celldb(call)).stream;
}

static int snapshot_encode(const void *item, struct cell_arena *, struct backup_piece *ret,
			   struct cell_error *)
{
	const struct celldb_chunk *chunk = item;

	*ret = (struct backup_piece){ .data = { .at = chunk->data, .len = chunk->n_data },
				      .keys = { .at = chunk->keys, .len = chunk->n_keys } };
	return 0;
}

static struct cell_stream *changes_open(struct cell_call *call,
					const struct cell_bytes *cursor)
{
	struct tables_backup_request request = { 0 };

	if (cursor)
		request = (struct tables_backup_request){ .n_cursor = cursor->len,
							  .cursor = cursor->at,
							  .only_changes = true };
	return tables_backup_save(to_celldb(call), &request).stream;
}

static int changes_encode(const void *item, struct cell_arena *, struct backup_piece *ret,
			  struct cell_error *)
{
	const struct tables_backup_piece *piece = item;

	*ret = (struct backup_piece){ .data = { .at = piece->data, .len = piece->n_data },
				      .keys = { .at = piece->keys, .len = piece->n_keys },
				      .cursor = { .at = piece->cursor,
						  .len = piece->n_cursor } };
	return 0;
}

/* A table moves when its mode changes, so each key also has the mode. */
static int movables_list(struct command *command, struct cell_call *call, json_t *set)
{
	struct celldb_table_list list;
	int r = celldb_admin_list_tables(to_celldb(call), &all_tables, &list);

	if (r < 0)
		return r;
	for (size_t i = 0; i < list.n_tables; i++) {
		const struct celldb_table_info *table = &list.tables[i];
		const char *key = command_text(command, "%s table %s/%s", table->mode,
					       table->store, table->name);

		if (json_object_set_new(set, key, json_true()) < 0)
			return no_memory(&command->error, "the list of tables");
	}
	return 0;
}

static int homes_list(struct command *command, const struct backup_home **ret_homes,
		      size_t *ret_n)
{
	struct locator_homes all;
	struct backup_home *homes;
	int r = locator_list_homes(to_celldb(command_call(command)),
				   &(struct locator_homes_request){ 0 }, &all);

	/* An older celldb has none. */
	if (r == CELL_UNIMPLEMENTED)
		all = (struct locator_homes){ 0 };
	else if (r < 0)
		return r;
	homes = command_alloc(command, all.n_homes * sizeof *homes);
	for (size_t i = 0; i < all.n_homes; i++)
		homes[i] = (struct backup_home){ .region = all.homes[i].region,
						 .is_here = all.homes[i].is_here };
	*ret_homes = homes;
	*ret_n = all.n_homes;
	return 0;
}

/* Health names the regions that no backup has. */
static int homes_record(struct command *command)
{
	struct locator_homes all;

	return locator_note_backup(to_celldb(command_call(command)),
				   &(struct locator_homes_request){ 0 }, &all);
}

/* ---- restoring ---- */

/* New servers have audit entries, too: those of their own setup. */
static bool is_of_trail(const struct celldb_table_info *table)
{
	const struct facts *facts = facts_shipped(table->store);

	return facts_have_role(facts, ROLE_AUDITOR) &&
	       facts_have(facts, "cell", "tables", table->name);
}

static const char *data_find(struct command *command, const char *folder)
{
	struct celldb_table_list list;

	if (!has_database(command, folder))
		return NULL;
	if (celldb_admin_list_tables(to_celldb(command_call(command)), &all_tables, &list) <
	    0)
		return "a database that does not list its tables";
	for (size_t i = 0; i < list.n_tables; i++) {
		const struct celldb_table_info *table = &list.tables[i];

		/* The restore keeps these. */
		if (facts_have(facts_shipped(table->store), "copy", "rows", table->name))
			continue;
		if (table->rows && !is_of_trail(table))
			return command_text(command, "rows in %s/%s", table->store,
					    table->name);
	}
	return NULL;
}

/* Keep the raft and sharded tables together, if the folder has any. */
static int node_prepare(struct command *command, const char *folder)
{
	const char *path = command_text(command, "%s/" RESTORED_ID_FILE, folder);
	const char *text;
	uint64_t id;
	int r;

	if (!folder_has(command, folder, LOCATION_ALONE))
		return 0;
	if (getrandom(&id, sizeof id, 0) < 0)
		return command_fail(command, -errno, "no random numbers: %s",
				    strerror(errno));
	text = command_text(command, "%" PRIu64 "\n", id | 1);
	/* The cell may run as another user. */
	r = path_put(path, text, strlen(text), 0644,
		     PUT_SYNC | PUT_SYNC_NAME | PUT_EXACT_MODE);
	if (r < 0)
		return path_fail(&command->error, r, "write", path);
	return 0;
}

static int move_report(struct command *command, const char **ret_text)
{
	const char *text = "celldb moves the tables into the cluster";
	struct ops_health_report health;
	int r = ops_health(to_celldb(command_call(command)), &health);

	if (r < 0)
		return r;
	if (!health.healthy)
		text = command_text(command, "%s; it says: %s", text, health.reason);
	*ret_text = text;
	return 0;
}

/* The cell moves the replicated tables into the cluster by itself. */
static int mesh_poll(struct command *command, const char *folder, const char **ret_waits)
{
	const char **aside;
	size_t n = 0;
	int r;

	if (folder_has(command, folder, LOCATION_ALONE))
		return move_report(command, ret_waits);
	r = folder_list(command_text(command, "%s/" LOCATION_ASIDE, folder), "*",
			cell_arena(command_call(command)), &aside, &n, &command->error);
	if (r < 0)
		return r;
	if (n)
		return command_fail(
			command, CELL_ABORTED,
			"the cluster has not taken all tables; `cell logs celldb` says why");
	*ret_waits = NULL;
	return 0;
}

const struct backup_hooks celldb_backup_hooks = {
	.cell = "celldb",
	.kind = BACKUP_TABLES,
	.member = "online/celldb",
	.keys_member = "online/celldb.keys",
	.has_database = has_database,
	.snapshot_open = snapshot_open,
	.snapshot_encode = snapshot_encode,
	.changes_open = changes_open,
	.changes_encode = changes_encode,
	.movables_list = movables_list,
	.homes_list = homes_list,
	.homes_record = homes_record,
	.data_find = data_find,
	.restore_verb = "db",
	.node_prepare = node_prepare,
	.mesh_poll = mesh_poll,
};
