/*
 * An owner of a named log, as proto/logs.proto describes one. Its state is a count and a hash
 * of all entries. It keeps them in a file, and releases the log at once.
 */
#include "journal.cell.h"
#include "logs.cell.h"

#include <cell/cell.h>
#include <cell/internal/condition.h>
#include <cell/internal/fd.h>
#include <cell/internal/hash.h>
#include <cell/internal/node.h>
#include <fcntl.h>

#define IN_FLIGHT 500

static struct logs_log opened;
static struct journal_state state;
static struct condition progress;
static int file;

static struct cell_call *fellow(struct cell_call *call, const char *node)
{
	return cell_to(call, cell_arena_printf(cell_arena(call), "journal@%s", node), 0);
}

static int store(struct cell_call *call)
{
	struct logs_done done;

	cell_assert(fd_write_all_at(file, &state, sizeof state, 0) == 0 &&
		    fdatasync(file) == 0);
	condition_wake(&progress);
	return logs_release(call, &(struct logs_position){ opened.log, state.index }, &done);
}

static void fetch(struct cell_call *call, const struct logs_gap *gap)
{
	static const struct journal_query stale = { .stale = true };
	struct journal_state theirs;

	for (size_t i = 0; i < gap->n_nodes && state.index < gap->index; i++) {
		if (journal_read(fellow(call, gap->nodes[i]), &stale, &theirs) ||
		    theirs.index < gap->index)
			continue;
		theirs.snapshots = state.snapshots + 1;
		state = theirs;
	}
}

static void follow(struct cell_call *call)
{
	struct logs_follow_cursor cursor =
		logs_follow(call, &(struct logs_position){ opened.log, state.index });
	const struct logs_batch *batch;

	while ((batch = logs_follow_next(&cursor))) {
		for (size_t i = 0; i < batch->n_entries; i++, state.count++)
			state.hash = hash_bytes(state.hash, batch->entries[i].data,
						batch->entries[i].n_data);
		state.index = batch->index;
		if (batch->gap)
			fetch(call, batch->gap);
		if (store(call) < 0)
			break;
	}
	(void)logs_follow_end(&cursor);
}

static void follow_task(struct cell_call *call, void *userdata)
{
	(void)userdata;
	cell_idle_begin(call);
	do
		follow(call);
	while (cell_sleep_ms(call, 20) == 0);
	cell_idle_end(call);
}

static int read_state(struct cell_call *call, void *self, const struct journal_query *in,
		      struct journal_state *out)
{
	struct logs_position barrier = { 0 };
	int err = in->stale ? 0 : logs_barrier(call, &opened, &barrier);

	(void)self;
	while (!err && state.index < barrier.index)
		err = condition_wait(&progress, call);
	*out = state;
	return err;
}

static int add(struct cell_call *call, void *self, const struct journal_numbers *in,
	       struct journal_state *out)
{
	struct logs_append_future futures[IN_FLIGHT];
	struct logs_leadership lead;
	struct logs_position at;
	uint32_t n = 0;
	int err = logs_lead(call, &opened, &lead);

	if (err || !lead.term)
		return err ? err : journal_add(fellow(call, lead.node), in, out);
	cell_assert(in->count <= IN_FLIGHT);
	for (; n < in->count; n++)
		futures[n] = logs_append_start(call, &(struct logs_proposal){
							     .log = opened.log,
							     .term = lead.term,
							     .previous = lead.last + n,
							     .n_data = sizeof n,
							     .data = (const uint8_t *)&n });
	for (uint32_t i = 0; !err && i < n; i++)
		err = logs_append_wait(&futures[i], &at);
	return err ? err : read_state(call, self, &(struct journal_query){ 0 }, out);
}

int main(void)
{
	static const struct journal_handlers handlers = { .add = add, .read = read_state };
	struct cell_call *call = cell_open("journal");
	int err = logs_open(call, &(struct logs_name){ .name = "numbers" }, &opened);

	file = open("state", O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	cell_assert(file >= 0 && read(file, &state, sizeof state) >= 0);
	if (!err)
		err = cell_serve(call, &journal_service, &handlers, NULL);
	if (!err)
		err = cell_spawn_task(call, follow_task, NULL);
	return cell_exit(call, err ? err : cell_loop_run(call));
}
