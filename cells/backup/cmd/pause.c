#include "backup.h"

#include <cell/cell.h>
#include <cell/internal/clock.h>
#include <cell/internal/command_deployed.h>
#include <cell/internal/command_known.h>
#include <cell/internal/command_node.h>
#include <cell/internal/fd.h>
#include <cell/internal/manifest.h>
#include <cell/internal/node.h>
#include <cell/internal/path.h>
#include <cell/internal/pause.h>
#include <cell/internal/spread.h>
#include <cell/internal/text.h>
#include <cell/server.h>
#include <fcntl.h>
#include <kv.cell.h>
#include <sys/file.h>

/* The resolver holds back a cell that ends again and again, for up to 30 s. */
#define AWAIT_MS 40000
#define LOOK_MS  20

/* Another backup removes the file before it lets go. */
static int lock_take(struct pause *pause, struct cell_error *err)
{
	struct stat status = { 0 };

	while (status.st_nlink == 0) {
		fd_close(&pause->fd);
		pause->fd =
			open(pause->path, O_RDONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0644);
		if (pause->fd < 0 || TEMP_FAILURE_RETRY(flock(pause->fd, LOCK_EX)) < 0 ||
		    fstat(pause->fd, &status) < 0)
			return path_fail(err, -errno, "lock", pause->path);
		/* Root may back up a user's node, whose sandbox must open the file. */
		(void)fchmod(pause->fd, 0644);
	}
	return 0;
}

/* The resolver starts deployed cells. And a Spawn would deploy a cell that only a call
 * started. The node does not know yet of a MARK that the cell has made itself. */
static bool is_ours_to_start(struct cell_call *call, const char *cell, const char *mark)
{
	cell_cleanup(cell_manifest_freep) struct cell_manifest *manifest = NULL;
	struct core_cell_page page;
	struct cell_error ignored;

	if (deployed_has(call, cell) ||
	    core_list_cells(call, &(struct core_list_request){ .cell = cell }, &page) < 0 ||
	    !page.n_cells)
		return false;
	return page.cells->boot || path_exists(mark) ||
	       cell_manifest_read(&manifest, page.cells->manifest, &ignored) < 0 ||
	       manifest->start != CELL_START_DEPLOYED;
}

/* One order to retire. cellcore answers it with the end of only one instance. */
struct ending {
	struct core_retire_request request;
	struct cell_event begun, done;
	bool was_killed, has_failed;
};

static void ending_task(struct cell_call *call, void *userdata)
{
	struct ending *ending = userdata;
	struct core_instance_info gone;

	cell_event_set(&ending->begun);
	if (core_retire(cell_within_ms(call, KNOWN_STOP_MS), &ending->request, &gone) == 0) {
		ending->was_killed = strings_have(gone.labels, gone.n_labels, LABEL_KILLED);
		ending->has_failed = strings_have(gone.labels, gone.n_labels, LABEL_FAILED);
	}
	cell_event_set(&ending->done);
}

static void ending_warn(struct command *command, const struct ending *ending)
{
	const char *cell = ending->request.cell;

	if (ending->was_killed)
		backup_warn(command,
			    "%s was killed or crashed while it ended, so its saved files may "
			    "lack the last writes; raise `stop-timeout` under [cell]",
			    cell);
	else if (ending->has_failed)
		backup_warn(
			command,
			"%s has ended with an error, so its saved files may lack the last "
			"writes; see `cell logs %s`",
			cell, cell);
}

/* End all instances of CELL at once, and warn of each of these N that ends badly. */
static int instances_stop(struct command *command, const char *cell,
			  const struct core_instance_info *instances, size_t n)
{
	struct cell_call *call = command_call(command);
	struct ending *endings = cell_arena_calloc(cell_arena(call), n, sizeof *endings);
	size_t n_asked = 0;
	int r = endings ? 0 : -ENOMEM;

	for (size_t i = 0; r == 0 && i < n; i++) {
		if (instances[i].state > CORE_INSTANCE_STATE_DRAINING)
			continue;
		endings[n_asked].request =
			(struct core_retire_request){ .cell = cell,
						      .instance = instances[i].instance };
		r = cell_spawn_task(call, ending_task, &endings[n_asked]);
		if (r == 0)
			r = cell_event_wait(call, &endings[n_asked++].begun);
	}
	/* This also ends those without a process, and reports an order that fails. */
	r = r ?: known_stop(command, cell);
	for (size_t i = 0; i < n_asked; i++) {
		const int waited = cell_event_wait(call, &endings[i].done);

		if (waited < 0) {
			command->keeps_call = true;
			return waited;
		}
		ending_warn(command, &endings[i]);
	}
	return r;
}

int pause_begin(struct pause *pause, struct command *command, const char *cell,
		const char *folder)
{
	struct cell_call *call = command_call(command);
	const char *mark = command_text(command, "%s/" CELL_DEPLOYED_FILE, folder);
	const struct core_instance_info *instances;
	sigset_t ending;
	size_t n = 0;
	int r;

	*pause = (struct pause){ .cell = cell,
				 .path = command_text(command, "%s" PAUSE_SUFFIX, folder),
				 .fd = -1 };
	r = lock_take(pause, &command->error);
	/* These must wait until the cell runs again. */
	(void)sigemptyset(&ending);
	(void)sigaddset(&ending, SIGINT);
	(void)sigaddset(&ending, SIGTERM);
	(void)sigaddset(&ending, SIGHUP);
	(void)sigprocmask(SIG_BLOCK, &ending, &pause->signals);
	r = r ?: node_instances(call, cell, &instances, &n);
	if (r == 0 && n && is_ours_to_start(call, cell, mark))
		for (size_t i = 0; i < n; i++)
			pause->n_stopped +=
				instances[i].state == CORE_INSTANCE_STATE_READY ||
				instances[i].state == CORE_INSTANCE_STATE_STARTING ||
				instances[i].state == CORE_INSTANCE_STATE_BACKOFF;
	pause->is_awaited = r == 0 && n && node_runs(call, cell) && deployed_has(call, cell);
	/* A failed instance has no process, and to retire it would forgive it. */
	for (size_t i = 0; r == 0 && i < n; i++)
		if (instances[i].state != CORE_INSTANCE_STATE_FAILED)
			return instances_stop(command, cell, instances, n);
	return r;
}

static int restart(const struct pause *pause, struct cell_call *call)
{
	struct core_spawn_request spawn = { .cell = pause->cell, .only_if_none = true };
	const struct core_instance_info *instances;
	struct core_instance_info started;
	size_t n = 0;
	int r = core_spawn(call, &spawn, &started)
			?: node_instances(call, pause->cell, &instances, &n);

	for (spawn.only_if_none = false; r == 0 && n < pause->n_stopped; n++)
		r = core_spawn(call, &spawn, &started);
	return r;
}

void pause_end(struct pause *pause, struct command *command)
{
	struct cell_call *call = command_call(command);
	const struct cell_error before = *cell_error(call);

	if (pause->fd >= 0)
		(void)unlink(pause->path);
	fd_close(&pause->fd);
	if (pause->n_stopped && restart(pause, cell_within_ms(call, KNOWN_STOP_MS)) < 0)
		backup_warn(command, "%s did not start again: %s", pause->cell,
			    cell_error(call)->text);
	*cell_error_slot(call) = before;
	(void)sigprocmask(SIG_SETMASK, &pause->signals, NULL);
}

void pause_await(struct command *command, const json_t *cells)
{
	const uint64_t end_ms = clock_ms(CLOCK_MONOTONIC) + AWAIT_MS;
	struct cell_call *call = command_call(command);
	const struct cell_error before = *cell_error(call);

	for (size_t i = 0; i < json_array_size(cells); i++) {
		const char *cell = json_string_value(json_array_get(cells, i));
		const struct cell_arena_mark mark = cell_mark(call);

		while (!node_runs(call, cell) && deployed_has(call, cell)) {
			if (clock_ms(CLOCK_MONOTONIC) >= end_ms ||
			    cell_sleep_ms(call, LOOK_MS) < 0) {
				backup_warn(
					command,
					"%s did not start again: see `cell rollout status %s`",
					cell, cell);
				break;
			}
			cell_rewind(call, mark);
		}
	}
	*cell_error_slot(call) = before;
}

void consensus_dismiss(struct command *command)
{
	struct cell_call *call = cell_within_ms(command_call(command), KNOWN_STOP_MS);
	const struct core_list_request request = { .cell = "consensus" };
	const struct cell_error before = *cell_error(call), reported = command->error;
	struct kv_cluster_status status;
	struct core_cell_page page;

	if (node_runs(call, request.cell) &&
	    kv_cluster_status(call, &(struct kv_status_request){ 0 }, &status) == 0 &&
	    !status.n_cluster && !deployed_has(call, request.cell) &&
	    core_list_cells(call, &request, &page) == 0 && page.n_cells && !page.cells->boot)
		(void)known_stop(command, request.cell);
	*cell_error_slot(call) = before;
	command->error = reported;
}
