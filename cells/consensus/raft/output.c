/* The memory of a turn's output. It is kept, so steady traffic allocates nothing. */
#include "inside.h"

#include <cell/internal/array.h>
#include <stdlib.h>

/* A turn that needs more, as when a member catches up, takes the rest from the arena. */
#define ENTRIES_KEPT_MAX 4096

struct raft_send *raft_output_send(struct raft_output *out)
{
	if (!array_reserve(out->sends, out->sends_room, out->n_sends + 1))
		return NULL;
	return &out->sends[out->n_sends++];
}

struct consensus_entry *raft_output_entries(struct raft_output *out, size_t n)
{
	out->entries_wanted += n;
	if (out->entries_wanted <= out->entries_room)
		return out->entries + out->entries_wanted - n;
	return cell_arena_alloc(&out->arena, n * sizeof *out->entries);
}

/* Sends point into the array, so it may move only between turns. */
static void grow_entries(struct raft_output *out)
{
	size_t room = MIN(2 * out->entries_wanted, ENTRIES_KEPT_MAX);

	free(out->entries);
	out->entries = malloc(room * sizeof *out->entries);
	out->entries_room = out->entries ? room : 0;
}

void raft_output_clear(struct raft_output *out)
{
	if (out->entries_room < MIN(out->entries_wanted, ENTRIES_KEPT_MAX))
		grow_entries(out);
	cell_arena_reset(&out->arena);
	*out = (struct raft_output){ .arena = out->arena,
				     .sends = out->sends,
				     .sends_room = out->sends_room,
				     .entries = out->entries,
				     .entries_room = out->entries_room };
}

void raft_output_deinit(struct raft_output *out)
{
	cell_arena_deinit(&out->arena);
	free(out->sends);
	free(out->entries);
	*out = (struct raft_output){ 0 };
}
