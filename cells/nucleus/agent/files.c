#include "files.h"

#include "holding.h"

#include <cell/internal/memory.h>
#include <cell/internal/path.h>
#include <cell/internal/state.h>
#include <cell/internal/thread.h>
#include <unistd.h>

#define DRAINED ".drained"

static const char *path_of(struct cell_call *call, const char *name)
{
	return cell_arena_printf(cell_arena(call), "%s/" DEPLOYMENT_FOLDER "/%s",
				 cell_state_folder() ?: "", name);
}

static int read_one(struct nucleus *nucleus, struct cell_call *call, const char *path)
{
	struct cell_error *err = cell_error_slot(call);
	struct holding *holding;
	size_t len;
	char *bytes;

	if (path_read(path, DEPLOYMENT_FILE_MAX, cell_arena(call), &bytes, &len, err))
		return err->code;
	if (holding_decode(&nucleus->agent,
			   (struct cell_bytes){ len, (const uint8_t *)bytes }, &holding, err))
		return cell_wrap(err, err->code, "%s", path);
	holding->nucleus = nucleus;
	/* The node may have taken the name of a lost one. */
	holding->kept.lacks_data =
		holding_lacks_data(holding, &holding->wanted, nucleus->node);
	return 0;
}

int files_read(struct nucleus *nucleus, struct cell_call *call)
{
	struct cell_arena_mark mark = cell_mark(call);
	const char *folder = path_of(call, ""), **names = NULL;
	char quoted[CELL_ERROR_TEXT_MAX * 2];
	size_t n = 0;
	int err = folder ? folder_list(folder, "*", cell_arena(call), &names, &n,
				       cell_error_slot(call))
			 : no_memory(cell_error_slot(call), "a path");

	for (size_t i = 0; !err && i < n; i++) {
		const char *path = path_of(call, names[i]);

		nucleus->agent.is_drained |= strcmp(names[i], DRAINED) == 0;
		if (path && cell_name_is_valid(names[i]) && read_one(nucleus, call, path))
			cell_log(CELL_LOG_ERR, "agent", "deployment_unread", "reason=\"%s\"",
				 cell_log_quote(quoted, sizeof quoted,
						cell_error(call)->text));
	}
	cell_rewind(call, mark);
	return err;
}

/* Without bytes, it removes the file. */
struct writing {
	const char *folder, *path;
	struct cell_bytes bytes;
};

static int write_now(void *userdata)
{
	const struct writing *writing = userdata;

	if (!writing->bytes.at)
		return unlink(writing->path) < 0 && errno != ENOENT
			       ? -errno
			       : folder_flush_above(writing->path);
	if (mkdir(writing->folder, 0700) == 0)
		(void)folder_flush(cell_state_folder());
	return path_put(writing->path, writing->bytes.at, writing->bytes.len, 0600,
			PUT_SYNC | PUT_SYNC_NAME | PUT_ONLY_WRITER);
}

static int write_file(struct cell_call *call, const char *name, struct cell_bytes bytes,
		      struct cell_error *err)
{
	struct writing writing = { path_of(call, ""), path_of(call, name), bytes };
	int r;

	if (!writing.folder || !writing.path)
		return no_memory(err, "a path");
	r = thread_run(call, write_now, &writing);
	return r < 0 ? path_fail(err, r, "write", writing.path) : 0;
}

int files_write(struct holding *holding, struct cell_call *call)
{
	struct cell_bytes bytes = holding_encode(holding, cell_arena(call));

	holding->unstored.code = 0;
	return bytes.at ? write_file(call, holding->cell, bytes, &holding->unstored)
			: no_memory(&holding->unstored, "a deployment");
}

int files_mark_drained(struct agent *agent, struct cell_call *call, bool is_drained)
{
	const struct cell_bytes bytes = { .at = is_drained ? (const uint8_t *)"" : NULL };
	int err = is_drained == agent->is_drained
			  ? 0
			  : write_file(call, DRAINED, bytes, cell_error_slot(call));

	if (!err)
		agent->is_drained = is_drained;
	return err;
}
