#include "held.h"

#include "../cellcore/instance.h"
#include "../cellcore/watch.h"
#include "data_marks.h"
#include "marks.h"

#include <cell/internal/clock.h>
#include <cell/internal/facts.h>
#include <cell/internal/file.h>
#include <cell/internal/held.h>
#include <cell/internal/memory.h>
#include <cell/internal/path.h>
#include <errno.h>
#include <stdio.h>

/* A control packet has room for so many names. */
#define WAITING_MAX 32
#define PATH_SIZE   (RUNDIR_PATH_MAX + sizeof "/" HELD_FILE)

/* A process has one node. */
static char mark[HELD_TEXT_SIZE];
static bool is_read;

static char *path_of(const struct launch *launch, char out[PATH_SIZE])
{
	(void)snprintf(out, PATH_SIZE, "%s/" HELD_FILE, launch->rundir.state);
	return out;
}

static const char *mark_get(const struct launch *launch)
{
	char path[PATH_SIZE];
	ssize_t len;

	if (is_read)
		return mark;
	is_read = true;
	len = file_read(path_of(launch, path), mark, sizeof mark);
	if (len == -ENOENT || len == -ENOTDIR)
		return mark;
	/* A file that is damaged or cut off holds all. */
	if (len > 0 && strchr(mark, '\n')) {
		*strchr(mark, '\n') = '\0';
		if (held_has(mark, HELD_COPY))
			return mark;
	}
	return strcpy(mark, HELD_ALL);
}

static bool has_network(const struct kernel_cell *cell)
{
	const struct kernel_revision *revision;

	list_walk(revision, &cell->revisions, struct kernel_revision, in_cell)
		if (revision->is_listed && revision->manifest->network == CELL_NETWORK_HOST)
			return true;
	return cell->manifest && cell->manifest->network == CELL_NETWORK_HOST;
}

/* Without its file, a driver takes the server from the environment, as the original may. */
static bool lacks_own_server(const struct launch *launch, const struct kernel_cell *cell,
			     const struct facts *facts)
{
	const char *files = facts_get(facts, "settings", "files");
	char path[2 * RUNDIR_PATH_MAX];

	if (!files || !facts_have(facts, "copy", "own", "settings"))
		return false;
	(void)snprintf(path, sizeof path, "%s/%s%s/%.*s", launch->rundir.state, cell->name,
		       kernel_cell_state_suffix(cell), (int)strcspn(files, " "), files);
	return !path_exists(path);
}

static bool must_wait(const struct launch *launch, const struct kernel_cell *cell)
{
	const struct facts *facts = cell->origin.is_user ? NULL : facts_shipped(cell->name);

	if (!held_has(mark_get(launch), HELD_NETWORK) || !has_network(cell))
		return false;
	return !facts_get(facts, "copy", "part") || lacks_own_server(launch, cell, facts);
}

void held_review(struct launch *launch, struct kernel_cell *cell)
{
	const bool is_disabled = disabled_has(launch, cell->name);

	cell->is_held = !is_disabled && must_wait(launch, cell);
	cell->is_borrowed =
		data_marks_check_start(launch, cell, &(struct cell_error){ 0 }) < 0;
	cell->is_disabled = is_disabled || cell->is_held || cell->is_borrowed;
}

int order_get_held(struct order_call *call)
{
	const struct kernel *kernel = &call->daemon->kernel;
	const char **names =
		cell_arena_calloc(&call->daemon->arena, WAITING_MAX, sizeof *names);
	struct held_mark *out = call->out;

	if (!names)
		return no_memory(call->err, "names");
	out->text = mark_get(launch_of(call->daemon));
	out->waiting = names;
	for (size_t i = 0; *out->text && i < kernel->n_cells; i++)
		if (kernel->cells[i]->is_held && out->n_waiting < WAITING_MAX)
			names[out->n_waiting++] = kernel->cells[i]->name;
	return 0;
}

static void cells_review(struct launch *launch)
{
	struct kernel *kernel = &launch->daemon.kernel;

	for (size_t i = 0; i < kernel->n_cells; i++) {
		struct kernel_cell *cell = kernel->cells[i];
		const bool was_held = cell->is_held;

		held_review(launch, cell);
		if (was_held && !cell->is_disabled && !kernel->is_stopping &&
		    kernel_cell_starts_with_node(cell))
			kernel_cell_boot(kernel, cell, clock_ns(CLOCK_MONOTONIC));
	}
	watch_reloaded(&launch->daemon);
}

int order_set_held(struct order_call *call)
{
	struct launch *launch = launch_of(call->daemon);
	const struct held_mark *in = call->in;
	char path[PATH_SIZE], line[HELD_TEXT_SIZE];
	const int len = snprintf(line, sizeof line, "%s\n", in->text);
	int r;

	if (len >= HELD_TEXT_SIZE - 1 || strchr(in->text, '\n') ||
	    !held_has(in->text, HELD_COPY))
		return cell_fail(call->err, CELL_INVALID_ARGUMENT,
				 "that is no mark of a copy");
	r = folder_create_above(path_of(launch, path), 0700);
	if (r == 0)
		r = path_put(path, line, (size_t)len, 0600, PUT_SYNC | PUT_SYNC_NAME);
	if (r == 0)
		r = folder_flush(launch->rundir.state);
	if (r < 0)
		return path_fail(call->err, r, "write", path);
	is_read = true;
	(void)strcpy(mark, in->text);
	cells_review(launch);
	return 0;
}
