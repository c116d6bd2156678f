/*
 * An owner of named logs, as proto/logs.proto describes one. The state of each is a count and
 * a hash of all entries. It keeps them in a file, and releases the log at once. It follows
 * the log "numbers", and all others that its node holds.
 */
#include "journal.cell.h"
#include "logs.cell.h"

#include <cell/cell.h>
#include <cell/internal/condition.h>
#include <cell/internal/fd.h>
#include <cell/internal/hash.h>
#include <cell/internal/node.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>

#define IN_FLIGHT 500
#define LOGS_MAX  64
#define LIST_MS   500

static struct journal {
	char name[16];
	struct logs_log opened;
	struct journal_state state;
	bool is_followed;
} journals[LOGS_MAX];
static struct condition progress;
static int file;

static struct cell_call *fellow(struct cell_call *call, const char *node)
{
	return cell_to(call, cell_arena_printf(cell_arena(call), "journal@%s", node), 0);
}

static struct journal *journal_of(const char *name)
{
	struct journal *journal = journals;

	while (*name && *journal->name && strcmp(journal->name, name) != 0)
		cell_assert(++journal < journals + LOGS_MAX);
	if (!*journal->name)
		(void)snprintf(journal->name, sizeof journal->name, "%s", name);
	return journal;
}

static void save(const struct journal *journal)
{
	cell_assert(fd_write_all_at(file, journal, sizeof *journal,
				    (journal - journals) * (off_t)sizeof *journal) == 0);
	condition_wake(&progress);
}

static void fetch(struct journal *journal, struct cell_call *call, const struct logs_gap *gap)
{
	const struct journal_query stale = { .stale = true, .log = journal->name };
	struct journal_state theirs;

	for (size_t i = 0; i < gap->n_nodes && journal->state.index < gap->index; i++) {
		if (journal_read(fellow(call, gap->nodes[i]), &stale, &theirs) ||
		    theirs.index < gap->index)
			continue;
		theirs.snapshots = journal->state.snapshots + 1;
		journal->state = theirs;
	}
}

static int follow(struct journal *journal, struct cell_call *call)
{
	struct journal_state *state = &journal->state;
	struct logs_position at = { journal->opened.log, state->index };
	struct logs_follow_cursor cursor = logs_follow(call, &at);
	const struct logs_batch *batch;
	struct logs_done done;

	while ((batch = logs_follow_next(&cursor))) {
		for (size_t i = 0; i < batch->n_entries; i++, state->count++)
			state->hash = hash_bytes(state->hash, batch->entries[i].data,
						 batch->entries[i].n_data);
		state->index = batch->index;
		if (batch->gap)
			fetch(journal, call, batch->gap);
		if (!batch->gap && at.index == state->index)
			continue;
		at.index = state->index;
		save(journal);
		if (logs_release(call, &at, &done) < 0)
			break;
	}
	return logs_follow_end(&cursor);
}

static void follow_task(struct cell_call *call, void *userdata)
{
	struct journal *journal = userdata;
	int err;

	cell_idle_begin(call);
	do
		err = follow(journal, call);
	while (err != CELL_FAILED_PRECONDITION && err != CELL_NOT_FOUND &&
	       cell_sleep_ms(call, 20) == 0);
	if (err == CELL_FAILED_PRECONDITION) {
		journal->state = (struct journal_state){ 0 };
		save(journal);
	}
	journal->is_followed = false;
	cell_idle_end(call);
}

static int attend(struct journal *journal, struct cell_call *call)
{
	struct logs_log opened;
	int err = journal->is_followed
			  ? 0
			  : logs_open(call, &(struct logs_name){ .name = journal->name },
				      &opened);

	if (err || journal->is_followed)
		return err;
	if (opened.incarnation != journal->opened.incarnation)
		journal->state = (struct journal_state){ 0 };
	journal->opened = opened;
	journal->is_followed = true;
	return cell_spawn_task(call, follow_task, journal);
}

static void list_task(struct cell_call *call, void *)
{
	cell_idle_begin(call);
	do {
		struct cell_arena_mark mark = cell_mark(call);
		struct logs_log_list list = { 0 };

		(void)logs_list(call, &(struct logs_list_request){ 0 }, &list);
		for (size_t i = 0; i < list.n_logs; i++)
			if (list.logs[i].is_here)
				(void)attend(journal_of(list.logs[i].name), call);
		cell_rewind(call, mark);
	} while (cell_sleep_ms(call, LIST_MS) == 0);
	cell_idle_end(call);
}

static int find(struct journal *journal, struct cell_call *call,
		struct logs_location *ret_where)
{
	int err = logs_find(call, &(struct logs_name){ .name = journal->name }, ret_where);

	return err || !ret_where->is_here ? err : attend(journal, call);
}

static int read_state(struct cell_call *call, void *, const struct journal_query *in,
		      struct journal_state *out)
{
	struct journal *journal = journal_of(in->log);
	struct logs_location where = { .is_here = true };
	struct logs_position barrier = { 0 };
	int err = in->stale ? 0 : find(journal, call, &where);

	if (!err && !where.is_here)
		return journal_read(fellow(call, where.leader), in, out);
	if (!err && !in->stale)
		err = logs_barrier(call, &journal->opened, &barrier);
	while (!err && journal->state.index < barrier.index)
		err = condition_wait(&progress, call);
	*out = journal->state;
	return err;
}

static int add(struct cell_call *call, void *self, const struct journal_numbers *in,
	       struct journal_state *out)
{
	struct journal *journal = journal_of(in->log);
	struct logs_append_future futures[IN_FLIGHT];
	struct logs_leadership lead = { 0 };
	struct logs_location where;
	struct logs_position at;
	uint32_t n = 0;
	int err = find(journal, call, &where);

	if (!err && where.is_here)
		err = logs_lead(call, &journal->opened, &lead);
	if (err || !lead.term)
		return err ? err
			   : journal_add(fellow(call, lead.node ?: where.leader), in, out);
	cell_assert(in->count <= IN_FLIGHT);
	for (; n < in->count; n++)
		futures[n] = logs_append_start(call, &(struct logs_proposal){
							     .log = journal->opened.log,
							     .term = lead.term,
							     .previous = lead.last + n,
							     .n_data = sizeof n,
							     .data = (const uint8_t *)&n });
	for (uint32_t i = 0; !err && i < n; i++)
		err = logs_append_wait(&futures[i], &at);
	return err ? err
		   : read_state(call, self, &(struct journal_query){ .log = in->log }, out);
}

static int create(struct cell_call *call, void *, const struct journal_shape *in,
		  struct journal_state *)
{
	struct logs_name name = { .copies = in->copies,
				  .n_regions = in->n_regions,
				  .regions = in->regions };
	struct logs_location where;
	int err = 0;

	for (uint32_t i = 0; !err && i < in->count; i++) {
		name.name = cell_arena_printf(cell_arena(call), "%u", i);
		err = logs_locate(call, &name, &where);
	}
	return err;
}

static int abdicate(struct cell_call *call, void *, const struct journal_query *in,
		    struct journal_state *)
{
	struct logs_done done;

	return logs_hand_over(call, &journal_of(in->log)->opened, &done);
}

int main(void)
{
	static const struct journal_handlers handlers = {
		.add = add, .read = read_state, .create = create, .abdicate = abdicate
	};
	struct cell_call *call = cell_open("journal");
	int err;

	file = open("state", O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	cell_assert(file >= 0 && read(file, journals, sizeof journals) >= 0);
	for (size_t i = 0; i < LOGS_MAX; i++)
		journals[i].is_followed = false;
	strcpy(journals->name, "numbers");
	err = attend(journals, call);
	if (!err)
		err = cell_serve(call, &journal_service, &handlers, NULL);
	if (!err)
		err = cell_spawn_task(call, list_task, NULL);
	return cell_exit(call, err ? err : cell_loop_run(call));
}
