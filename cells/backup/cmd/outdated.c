#include "outdated.h"

#include "database.cell.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/internal/path.h>
#include <cell/internal/replayed.h>
#include <cell/internal/table/engine.h>
#include <cell/internal/table/outbox.h>
#include <cell/internal/text.h>

#define DOUBT "it may have been sent since the full backup, so a retry may repeat it"

/* Of one commit. */
#define BATCH_ENTRIES 256
#define BATCH_BYTES   (4 << 20)

/* NULL if the cell has not run on the saved node. */
static const char *folder_find(struct command *command, const char *statedir,
			       const struct facts *facts)
{
	const char *folder = command_text(command, "%s/%s%s", statedir, facts->name,
					  facts_state_suffix(facts, statedir));

	return path_exists(folder) ? folder : NULL;
}

int outdated_tell(struct command *command, const char *statedir, uint64_t moment_ms,
		  uint64_t skipped_ms)
{
	const char *text = command_text(command, "%" PRIu64 " %" PRIu64 "\n",
					moment_ms * 1000, skipped_ms * 1000);

	if (!moment_ms)
		return 0;
	for (const struct facts *it = facts_next(NULL); it; it = facts_next(it)) {
		const char *folder = folder_find(command, statedir, it);
		int r;

		if (!folder || !facts_have_role(it, ROLE_DELIVERER))
			continue;
		r = path_write(command_text(command, "%s/" REPLAYED_FILE, folder), text,
			       strlen(text), &command->error);
		if (r < 0)
			return r;
	}
	return 0;
}

/* ---- outboxes ---- */

struct batch {
	const struct cell_table *outbox;
	struct outbox_row from; /* only its key counts */
	struct outbox_row last; /* the key of the last entry that the commit has read */
	size_t n_changed;
};

static int entry_fail(struct cell_call *call, const struct cell_table *outbox,
		      struct outbox_row *row)
{
	int r = 0;

	if (row->state == OUTBOX_WAITING) {
		r = cell_table_delete(call, outbox, row);
		row->error = DOUBT;
	} else {
		row->error = cell_arena_printf(cell_arena(call), DOUBT ": %s", row->error)
				     ?: DOUBT;
	}
	row->state = OUTBOX_FAILED;
	return r ?: cell_table_put(call, outbox, row);
}

static int batch_fail(struct cell_call *call, void *userdata)
{
	struct batch *batch = userdata;
	const struct cell_scan scan = { .from = &batch->from,
					.n_from = batch->from.has_at ? 4 : 1,
					.to = &batch->from,
					.n_to = 1,
					.limit = BATCH_ENTRIES };
	struct cell_cursor cursor = cell_table_scan(call, batch->outbox, &scan);
	struct outbox_row *row;
	size_t bytes = 0;
	int ended, r = 0;

	batch->n_changed = 0;
	while (r == 0 && bytes < BATCH_BYTES && (row = cell_cursor_next(&cursor))) {
		batch->last = *row;
		batch->n_changed++;
		bytes += row->n_request;
		r = entry_fail(call, batch->outbox, row);
	}
	ended = cell_cursor_end(&cursor);
	return r ?: ended;
}

static int batch_commit(struct cell_call *call, void *batch)
{
	return cell_atomically(call, batch_fail, batch);
}

static int state_fail(struct cell_call *call, const struct cell_table *outbox,
		      enum outbox_state state)
{
	struct batch batch = { .outbox = outbox, .from.state = state };

	for (;;) {
		const int r = cell_call_apart(call, batch_commit, &batch);

		if (r < 0 || !batch.n_changed)
			return r;
		batch.from = (struct outbox_row){ .state = state,
						  .has_at = true,
						  .at = batch.last.at,
						  .origin = batch.last.origin,
						  .number = batch.last.number + 1 };
	}
}

static int outbox_fail(struct command *command, const struct facts *engine, const char *store)
{
	struct cell_call *call = command_call(command);
	const struct cell_table *outbox;
	const int r = cell_own_table_of(call, &outbox_table, engine->name, store, &outbox);

	if (r < 0)
		return r;
	return state_fail(call, outbox, OUTBOX_FAILED)
		       ?: state_fail(call, outbox, OUTBOX_WAITING);
}

/* The keys of its hook are "MODE table STORE/NAME". */
static int replicator_fail(struct command *command, const struct facts *engine,
			   const struct backup_hooks *hooks)
{
	json_auto_t *tables = json_object();
	const char *key;
	json_t *value;
	int r = hooks->movables_list(command, command_call(command), tables);

	json_object_foreach(tables, key, value) {
		const char *path = text_after(key, "local table ") ?: "";
		const int len = (int)len_before(path, "/" OUTBOX_TABLE);

		if (r == 0 && len)
			r = outbox_fail(command, engine,
					command_text(command, "%.*s", len, path));
	}
	return r;
}

static int driver_fail(struct command *command, const struct facts *engine)
{
	struct database_status_report status;
	int r = database_status(cell_to(command_call(command), engine->name, 0),
				&(struct database_status_request){ 0 }, &status);

	if (r == 0 && *status.trouble && !status.n_tables)
		return command_fail(command, CELL_UNAVAILABLE, "%s: %s", engine->name,
				    status.trouble);
	for (size_t i = 0; r == 0 && i < status.n_tables; i++)
		if (strcmp(status.tables[i].name, OUTBOX_TABLE) == 0)
			r = outbox_fail(command, engine, status.tables[i].store);
	return r;
}

int outdated_fail_entries(struct command *command, const char *statedir)
{
	table_engine_each(engine) {
		const struct backup_hooks *hooks = hooks_find(engine->name);
		int r;

		if (table_engine_has(engine, ENGINE_SAME_ROWS) ||
		    !folder_find(command, statedir, engine))
			continue;
		if (hooks && hooks->movables_list)
			r = replicator_fail(command, engine, hooks);
		else
			r = driver_fail(command, engine);
		if (r < 0)
			return r;
	}
	return 0;
}
