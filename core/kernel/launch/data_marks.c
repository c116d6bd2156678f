#include "data_marks.h"

#include "../cellcore/watch.h"
#include "held.h"

#include <cell/internal/file.h>
#include <cell/internal/path.h>
#include <cell/internal/state_data.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>

#define PATH_SIZE (RUNDIR_PATH_MAX + 2 * RUNDIR_NAME_MAX)
#define BLANKS    " \t\n"

static bool is_here(void *daemon, const struct facts *cell)
{
	const char *state = launch_of(daemon)->rundir.state;
	const char *mark = facts_get(cell, "cell", "node-data");

	while (*(mark += strspn(mark, BLANKS))) {
		const int len = (int)strcspn(mark, BLANKS);
		char path[PATH_SIZE];

		(void)snprintf(path, sizeof path, "%s/%s%s/%.*s", state, cell->name,
			       facts_state_suffix(cell, state), len, mark);
		if (path_exists(path))
			return true;
		mark += len;
	}
	return false;
}

static char *path_of(const struct launch *launch, const char *cell, char out[PATH_SIZE])
{
	(void)snprintf(out, PATH_SIZE, "%s/" DISABLED_FOLDER "/%s" BORROWED_SUFFIX,
		       launch->rundir.state, cell);
	return out;
}

static int lender_get(void *userdata, const struct facts *cell, struct kernel_remote *ret,
		      struct cell_error *err)
{
	const struct launch *launch = launch_of(userdata);
	char path[PATH_SIZE], text[2 * sizeof ret->node];
	const ssize_t len =
		file_read_text(path_of(launch, cell->name, path), text, sizeof text);
	size_t end;

	*ret = (struct kernel_remote){ 0 };
	if (len == -ENOENT || len == -ENOTDIR)
		return 0;
	if (len < 0)
		return path_fail(err, (int)len, "read", path);
	end = strcspn(text, BLANKS);
	if (!text[end + strspn(text + end, BLANKS)])
		text[end] = '\0';
	if (strcmp(text, "*") == 0 && facts_have(cell, "tables", "features", "same-rows"))
		return 0;
	/* A restore may have made this node of the other one. */
	if (strcmp(text, launch->daemon.conf.node) == 0)
		return 0;
	if (!settings_is_node(text))
		return cell_fail(err, CELL_FAILED_PRECONDITION,
				 "%s must hold the name of one node", path);
	ret->is_set = true;
	(void)strcpy(ret->node, text);
	return 0;
}

static void lender_put(void *daemon, const struct facts *facts, const char *node)
{
	struct launch *launch = launch_of(daemon);
	struct kernel_cell *cell = kernel_cell_find(&launch->daemon.kernel, facts->name);
	char path[PATH_SIZE], line[SETTINGS_NODE_MAX + 2];
	const int len = snprintf(line, sizeof line, "%s\n", node);
	int r;

	if (path_exists(path_of(launch, facts->name, path)))
		return;
	r = folder_create_above(path, 0700);
	if (r == 0)
		r = path_put(path, line, (size_t)len, 0600, PUT_SYNC | PUT_SYNC_NAME);
	if (r == 0)
		r = folder_flush(launch->rundir.state);
	if (r < 0) {
		cell_log(CELL_LOG_ERR, "route", "borrowed_not_marked",
			 "cell_name=%s node=%s reason=\"%s\"", facts->name, node,
			 strerror(-r));
		return;
	}
	cell_log(CELL_LOG_INFO, "route", "borrowed", "cell_name=%s node=%s", facts->name,
		 node);
	if (!cell)
		return;
	held_review(launch, cell);
	watch_reloaded(daemon);
}

const struct kernel_data_marks data_marks = { .is_here = is_here,
					      .lender_get = lender_get,
					      .lender_put = lender_put };

int data_marks_check_start(struct launch *launch, const struct kernel_cell *cell,
			   struct cell_error *err)
{
	const struct facts *facts = facts_shipped(cell->name);
	struct kernel_remote lender;
	char path[PATH_SIZE];
	int r;

	if (cell->origin.is_user || !facts_have_node_data(facts))
		return 0;
	r = lender_get(&launch->daemon, facts, &lender, err);
	if (r < 0 || !lender.is_set)
		return r;
	return cell_fail(err, CELL_FAILED_PRECONDITION,
			 "%s has this node's data on %s; to start empty here, run: rm %s && "
			 "cell enable %s && cell run %s",
			 cell->name, lender.node, path_of(launch, cell->name, path),
			 cell->name, cell->name);
}
