/*
 * --watch polls. That also works on network file systems, for files and folders that do not
 * exist yet, for cells on other nodes, and across a restart of the node.
 *
 * A call would start a cell that was retired. So it looks at the cell's instances, and asks
 * for the schema only when they change.
 */
#include "cmd.h"

#include "core.cell.h"

#include <cell/cell.h>
#include <cell/internal/hash.h>
#include <cell/internal/place.h>
#include <sys/stat.h>
#include <time.h>

#define POLL_MS 200
/* For errors that may pass, and for cells whose instances we cannot see. */
#define RETRY_MS 2000

struct watched {
	struct watched *next;
	const char *name;
	bool is_cell;
	uint64_t stamp; /* 0: no such file, or no ready instance */
};

static uint64_t file_stamp(const char *path)
{
	struct stat status;
	uint64_t stamp;

	if (stat(path, &status) < 0)
		return 0;
	stamp = hash_bytes(status.st_ino, &status.st_size, sizeof status.st_size);
	stamp = hash_bytes(stamp, &status.st_ctim, sizeof status.st_ctim);
	/* File times are coarse: a fresh file may change again and keep its time. Look twice.
	 */
	return stamp + (time(NULL) - status.st_ctime > 1);
}

static uint64_t cell_stamp(struct cell_call *call, const char *name)
{
	const struct cell_arena_mark mark = cell_mark(call);
	const struct place place = place_of(name);
	const struct core_list_request request = { .cell = place.cell };
	struct core_instance_page page = { 0 };
	uint64_t stamp = 0;

	(void)place_list_instances(cell_within_ms(call, RETRY_MS), &place, &request, &page);
	for (size_t i = 0; i < page.n_instances; i++) {
		const struct core_instance_info *instance = &page.instances[i];

		if (instance->state == CORE_INSTANCE_STATE_READY)
			stamp += hash_bytes(instance->instance, &instance->pid,
					    sizeof instance->pid);
	}
	cell_rewind(call, mark);
	return stamp;
}

static void watch_add(struct watch *watch, const char *name, bool is_cell, uint64_t stamp)
{
	struct watched *one = cell_arena_alloc(&watch->arena, sizeof *one);

	name = cell_arena_strdup(&watch->arena, name);
	if (!one || !name) {
		watch->is_incomplete = true;
		return;
	}
	*one = (struct watched){ watch->first, name, is_cell, stamp };
	watch->first = one;
}

void watch_file(struct round *round, const char *path)
{
	if (round->watch)
		watch_add(round->watch, path, false, file_stamp(path));
}

void watch_cell(struct round *round, const char *name)
{
	uint64_t stamp;

	if (!round->watch)
		return;
	stamp = cell_stamp(command_call(round->command), name);
	round->watch->is_incomplete |= stamp == 0;
	watch_add(round->watch, name, true, stamp);
}

static bool has_changed(const struct watch *watch, struct cell_call *call)
{
	for (const struct watched *one = watch->first; one; one = one->next) {
		uint64_t stamp =
			one->is_cell ? cell_stamp(call, one->name) : file_stamp(one->name);

		if (stamp != one->stamp && (stamp || !one->is_cell))
			return true;
	}
	return false;
}

void watch_wait(struct watch *watch, struct command *command, int result)
{
	const bool retries =
		watch->is_incomplete || (result < 0 && result != CELL_INVALID_ARGUMENT);
	struct cell_call *call = command_call(command);

	for (uint64_t waited_ms = 0; !retries || waited_ms < RETRY_MS; waited_ms += POLL_MS) {
		(void)cell_sleep_ms(call, POLL_MS);
		if (has_changed(watch, call))
			break;
	}
	cell_arena_reset(&watch->arena);
	watch->first = NULL;
	watch->is_incomplete = false;
}
