#include "raft_memory.h"

#include <stdlib.h>
#include <string.h>

/* Both are shared by the two states of the log and the changes between them. */
struct belonging {
	int refs;
	struct consensus_members members;
	struct cell_arena arena;
};

struct held {
	int refs;
	struct consensus_entry entry;
	struct belonging *belonging; /* what an entry of the kind MEMBERS says */
	uint8_t data[];
};

struct state {
	uint64_t before; /* the index before the first entry, and its term */
	uint64_t before_term;
	struct held **entries;
	size_t n;
	size_t room;
	struct raft_hard hard;
	struct belonging *belonging;
};

enum change_kind { APPEND, TRUNCATE, HARD, COMPACT, RESET };

struct change {
	enum change_kind kind;
	struct held *held;
	struct belonging *belonging;
	struct raft_hard hard;
	uint64_t index;
	uint64_t term;
	uint64_t write; /* the one that takes it along; 0 = nobody asked yet */
};

struct raft_memory {
	struct state seen;
	struct state durable;
	struct change *changes; /* that are only seen, oldest first */
	size_t n_changes;
	size_t changes_room;
	size_t n_asked; /* of them are being written */
	uint64_t last_write;
	int refuses;
};

static void *take(void *at, size_t size)
{
	void *memory = realloc(at, size);

	if (!memory)
		abort();
	return memory;
}

static void belonging_unref(struct belonging *belonging)
{
	if (!belonging || --belonging->refs > 0)
		return;
	cell_arena_deinit(&belonging->arena);
	free(belonging);
}

static void held_unref(struct held *held)
{
	if (!held || --held->refs > 0)
		return;
	belonging_unref(held->belonging);
	free(held);
}

static struct belonging *belonging_new(const struct consensus_members *members)
{
	struct belonging *belonging = take(NULL, sizeof *belonging);
	struct consensus_member *copy;

	*belonging = (struct belonging){ .refs = 1 };
	copy = cell_arena_calloc(&belonging->arena, members->n_members + 1, sizeof *copy);
	if (!copy)
		abort();
	for (size_t i = 0; i < members->n_members; i++) {
		const char *node = members->members[i].node;

		copy[i] = members->members[i];
		copy[i].node = node ? cell_arena_strdup(&belonging->arena, node) : NULL;
	}
	belonging->members = (struct consensus_members){ members->n_members, copy };
	return belonging;
}

static struct belonging *belonging_decode(const struct consensus_entry *entry)
{
	struct belonging *belonging = take(NULL, sizeof *belonging);

	*belonging = (struct belonging){ .refs = 1 };
	if (consensus_members_type.decode(&belonging->members, entry->data, entry->n_data, 0,
					  &belonging->arena, NULL) < 0)
		abort();
	return belonging;
}

static void state_cut(struct state *state, size_t n)
{
	while (state->n > n)
		held_unref(state->entries[--state->n]);
}

static void state_set_belonging(struct state *state, struct belonging *belonging)
{
	belonging->refs++;
	belonging_unref(state->belonging);
	state->belonging = belonging;
}

static void state_add(struct state *state, struct held *held)
{
	if (state->n == state->room) {
		state->room = state->room * 2 + 16;
		state->entries = take(state->entries, state->room * sizeof *state->entries);
	}
	held->refs++;
	state->entries[state->n++] = held;
}

/* What says who belongs to the group as of the entry before N more; *RET_INDEX = which. */
static struct belonging *state_members(const struct state *state, size_t n,
				       uint64_t *ret_index)
{
	while (n > 0 && !state->entries[n - 1]->belonging)
		n--;
	*ret_index = n ? state->entries[n - 1]->entry.index : 0;
	return n ? state->entries[n - 1]->belonging : state->belonging;
}

static void state_compact(struct state *state, uint64_t index)
{
	size_t n = (size_t)(index - state->before);
	uint64_t said;

	state_set_belonging(state, state_members(state, n, &said));
	state->before_term = state->entries[n - 1]->entry.term;
	state->before = index;
	for (size_t i = 0; i < n; i++)
		held_unref(state->entries[i]);
	state->n -= n;
	memmove(state->entries, state->entries + n, state->n * sizeof *state->entries);
}

static void state_change(struct state *state, const struct change *change)
{
	switch (change->kind) {
	case APPEND: state_add(state, change->held); break;
	case TRUNCATE: state_cut(state, (size_t)(change->index - state->before - 1)); break;
	case HARD: state->hard = change->hard; break;
	case COMPACT: state_compact(state, change->index); break;
	case RESET:
		state_cut(state, 0);
		state->before = change->index;
		state->before_term = change->term;
		state_set_belonging(state, change->belonging);
		break;
	}
}

static void state_copy(struct state *to, const struct state *from)
{
	state_cut(to, 0);
	to->before = from->before;
	to->before_term = from->before_term;
	to->hard = from->hard;
	for (size_t i = 0; i < from->n; i++)
		state_add(to, from->entries[i]);
	state_set_belonging(to, from->belonging);
}

static void state_deinit(struct state *state)
{
	state_cut(state, 0);
	free(state->entries);
	belonging_unref(state->belonging);
}

/* CHANGE is seen at once; its references are the list's. */
static void memory_change(struct raft_memory *memory, const struct change *change)
{
	if (memory->n_changes == memory->changes_room) {
		memory->changes_room = memory->changes_room * 2 + 16;
		memory->changes =
			take(memory->changes, memory->changes_room * sizeof *memory->changes);
	}
	memory->changes[memory->n_changes++] = *change;
	state_change(&memory->seen, change);
}

/* The first N changes are durable, or forgotten. */
static void memory_drop(struct raft_memory *memory, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		held_unref(memory->changes[i].held);
		belonging_unref(memory->changes[i].belonging);
	}
	memory->n_changes -= n;
	memory->n_asked -= n < memory->n_asked ? n : memory->n_asked;
	memmove(memory->changes, memory->changes + n,
		memory->n_changes * sizeof *memory->changes);
}

struct raft_memory *raft_memory_new(void)
{
	struct raft_memory *memory = take(NULL, sizeof *memory);

	*memory = (struct raft_memory){ 0 };
	memory->durable.belonging = belonging_new(&(struct consensus_members){ 0 });
	state_copy(&memory->seen, &memory->durable);
	return memory;
}

void raft_memory_free(struct raft_memory *memory)
{
	if (!memory)
		return;
	memory_drop(memory, memory->n_changes);
	free(memory->changes);
	state_deinit(&memory->seen);
	state_deinit(&memory->durable);
	free(memory);
}

static uint64_t log_first(void *self)
{
	return ((const struct raft_memory *)self)->seen.before + 1;
}

static uint64_t log_last(void *self)
{
	const struct state *seen = &((const struct raft_memory *)self)->seen;

	return seen->before + seen->n;
}

static uint64_t log_term(void *self, uint64_t index)
{
	const struct state *seen = &((const struct raft_memory *)self)->seen;

	if (index == seen->before)
		return seen->before_term;
	if (index < seen->before || index > seen->before + seen->n)
		return 0;
	return seen->entries[index - seen->before - 1]->entry.term;
}

static size_t log_read(void *self, uint64_t from, size_t bytes,
		       struct consensus_entry *entries, size_t max,
		       struct cell_arena *arena __attribute__((unused)))
{
	const struct state *seen = &((const struct raft_memory *)self)->seen;
	size_t n = 0;

	if (from <= seen->before)
		return 0;
	for (size_t at = (size_t)(from - seen->before - 1); at < seen->n && n < max; at++) {
		const struct consensus_entry *entry = &seen->entries[at]->entry;

		if (n > 0 && entry->n_data > bytes)
			break;
		bytes -= entry->n_data < bytes ? entry->n_data : bytes;
		entries[n++] = *entry;
	}
	return n;
}

static int log_append(void *self, const struct consensus_entry *entries, size_t n)
{
	struct raft_memory *memory = self;

	if (memory->refuses)
		return memory->refuses;
	for (size_t i = 0; i < n; i++) {
		struct held *held = take(NULL, sizeof *held + entries[i].n_data);

		if (entries[i].index != log_last(self) + 1)
			abort();
		*held = (struct held){ .refs = 1, .entry = entries[i] };
		if (entries[i].n_data)
			memcpy(held->data, entries[i].data, entries[i].n_data);
		held->entry.data = held->data;
		if (entries[i].kind == CONSENSUS_ENTRY_KIND_MEMBERS)
			held->belonging = belonging_decode(&held->entry);
		memory_change(memory, &(struct change){ APPEND, .held = held });
	}
	return 0;
}

static void log_truncate(void *self, uint64_t from)
{
	if (from <= log_first(self) - 1)
		abort();
	if (from <= log_last(self))
		memory_change(self, &(struct change){ TRUNCATE, .index = from });
}

static uint64_t log_members(void *self, uint64_t index, struct consensus_members *ret_members)
{
	const struct state *seen = &((const struct raft_memory *)self)->seen;
	uint64_t said;

	if (index < seen->before || index > seen->before + seen->n)
		abort();
	*ret_members = state_members(seen, (size_t)(index - seen->before), &said)->members;
	return said;
}

struct raft_log raft_memory_log(struct raft_memory *memory)
{
	return (struct raft_log){ .self = memory,
				  .first = log_first,
				  .last = log_last,
				  .term = log_term,
				  .read = log_read,
				  .append = log_append,
				  .truncate = log_truncate,
				  .members = log_members };
}

void raft_memory_set_hard(struct raft_memory *memory, const struct raft_hard *hard)
{
	memory_change(memory, &(struct change){ HARD, .hard = *hard });
}

struct raft_hard raft_memory_hard(const struct raft_memory *memory)
{
	return memory->seen.hard;
}

void raft_memory_compact(struct raft_memory *memory, uint64_t index)
{
	if (index > log_last(memory))
		abort();
	if (index >= log_first(memory))
		memory_change(memory, &(struct change){ COMPACT, .index = index });
}

void raft_memory_reset(struct raft_memory *memory, uint64_t index, uint64_t term,
		       const struct consensus_members *members)
{
	memory_change(memory, &(struct change){ RESET, .index = index, .term = term,
						.belonging = belonging_new(members) });
}

uint64_t raft_memory_write(struct raft_memory *memory)
{
	if (memory->n_asked == memory->n_changes)
		return memory->last_write;
	memory->last_write++;
	while (memory->n_asked < memory->n_changes)
		memory->changes[memory->n_asked++].write = memory->last_write;
	return memory->last_write;
}

void raft_memory_written(struct raft_memory *memory, uint64_t number)
{
	size_t n = 0;

	while (n < memory->n_asked && memory->changes[n].write <= number)
		state_change(&memory->durable, &memory->changes[n++]);
	memory_drop(memory, n);
}

struct raft_durable raft_memory_durable(const struct raft_memory *memory)
{
	const struct state *state = &memory->durable;
	uint64_t said;

	return (struct raft_durable){
		.hard = state->hard,
		.last = state->before + state->n,
		.last_term = state->n ? state->entries[state->n - 1]->entry.term
				      : state->before_term,
		.members = state_members(state, state->n, &said)->members,
	};
}

size_t raft_memory_n_torn(const struct raft_memory *memory)
{
	return memory->n_asked;
}

void raft_memory_crash(struct raft_memory *memory, size_t n_kept)
{
	if (n_kept > memory->n_asked)
		abort();
	for (size_t i = 0; i < n_kept; i++)
		state_change(&memory->durable, &memory->changes[i]);
	memory_drop(memory, memory->n_changes);
	state_copy(&memory->seen, &memory->durable);
}

void raft_memory_refuse(struct raft_memory *memory, int code)
{
	memory->refuses = code;
}
