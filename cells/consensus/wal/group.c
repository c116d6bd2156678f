/* The state of each group in memory. write.c brings changes of it to the log. */
#include "group.h"

#include <cell/internal/memory.h>
#include <stdlib.h>
#include <string.h>

struct wal_group *wal_group_find(struct wal *wal, uint64_t number)
{
	struct wal_group *group, **grown;
	size_t at = wal->n_groups;

	while (at > 0 && wal->groups[at - 1]->number >= number)
		at--;
	if (at < wal->n_groups && wal->groups[at]->number == number)
		return wal->groups[at];
	grown = realloc(wal->groups, (wal->n_groups + 1) * sizeof *wal->groups);
	if (!grown)
		return NULL;
	wal->groups = grown;
	group = malloc(sizeof *group);
	if (!group)
		return NULL;
	*group = (struct wal_group){
		.wal = wal, .number = number, .index.first = 1, .is_dropped = true
	};
	memmove(grown + at + 1, grown + at, (wal->n_groups - at) * sizeof *grown);
	grown[at] = group;
	wal->n_groups++;
	return group;
}

void wal_group_free(struct wal_group *group)
{
	wal_index_deinit(&group->index);
	wal_changes_deinit(&group->changes);
	free(group);
}

void wal_group_clear(struct wal_group *group)
{
	wal_index_deinit(&group->index);
	wal_index_reset(&group->index, 0, 0);
	wal_changes_truncate(&group->changes, 1);
	group->hard = (struct raft_hard){ 0 };
	group->seen = (struct wal_seen){ 0 };
	group->is_dropped = true;
}

uint64_t wal_next_group(const struct wal *wal, uint64_t after)
{
	for (size_t i = 0; i < wal->n_groups; i++)
		if (wal->groups[i]->number > after && !wal->groups[i]->is_dropped)
			return wal->groups[i]->number;
	return 0;
}

int wal_get_group(struct wal *wal, uint64_t number, struct wal_group **ret_group,
		  struct cell_error *err)
{
	static const struct consensus_members nobody;
	struct wal_group *group = wal_group_find(wal, number);

	if (!group || (group->is_dropped && wal_reset(group, 0, 0, &nobody) < 0))
		return no_memory(err, "a group of the log");
	group->is_dropped = false;
	*ret_group = group;
	return 0;
}

void wal_drop_group(struct wal_group *group)
{
	wal_group_clear(group);
	group->is_changed = true;
}

struct raft_hard wal_group_hard(const struct wal_group *group)
{
	return group->hard;
}

void wal_set_hard(struct wal_group *group, const struct raft_hard *hard)
{
	if (group->hard.term == hard->term && group->hard.vote == hard->vote)
		return;
	group->hard = *hard;
	group->is_changed = true;
}

struct wal_seen wal_group_seen(const struct wal_group *group)
{
	return group->seen;
}

void wal_set_seen(struct wal_group *group, struct wal_seen seen)
{
	if (group->seen.committed == seen.committed &&
	    group->seen.contradicted == seen.contradicted)
		return;
	group->seen = seen;
	group->is_changed = true;
}

int wal_compact(struct wal_group *group, uint64_t keep_from)
{
	struct wal_index *index = &group->index;

	if (keep_from > index->last + 1)
		keep_from = index->last + 1;
	if (keep_from <= index->first)
		return 0;
	wal_index_compact(index, keep_from, wal_index_term(index, keep_from - 1));
	wal_changes_compact(&group->changes, keep_from);
	group->is_changed = true;
	return 0;
}

int wal_reset(struct wal_group *group, uint64_t index, uint64_t term,
	      const struct consensus_members *members)
{
	size_t room = consensus_members_type.bound(members);
	uint8_t *bytes = room == SIZE_MAX ? NULL : malloc(room + 1);
	int r;

	if (!bytes)
		return -ENOMEM;
	r = wal_changes_set(&group->changes, 0, bytes,
			    (size_t)(consensus_members_type.encode(members, bytes) - bytes));
	free(bytes);
	if (r < 0)
		return r;
	wal_changes_truncate(&group->changes, 1);
	wal_index_reset(&group->index, index, term);
	group->is_changed = true;
	return 0;
}

/* ---- For Raft ---- */

static uint64_t log_first(void *self)
{
	return ((struct wal_group *)self)->index.first;
}

static uint64_t log_last(void *self)
{
	return ((struct wal_group *)self)->index.last;
}

static uint64_t log_term(void *self, uint64_t index)
{
	return wal_index_term(&((struct wal_group *)self)->index, index);
}

static void log_truncate(void *self, uint64_t from)
{
	struct wal_group *group = self;
	const struct wal_tail *tail = &group->wal->tail;

	wal_index_truncate(&group->index, from, wal_place(tail->file, tail->at));
	wal_changes_truncate(&group->changes, from);
	group->is_changed = true;
}

static uint64_t log_members(void *self, uint64_t index, struct consensus_members *ret_members)
{
	const struct wal_members *members =
		wal_changes_at(&((struct wal_group *)self)->changes, index);

	*ret_members = members->members;
	return members->index;
}

struct raft_log wal_group_log(struct wal_group *group)
{
	return (struct raft_log){ .self = group,
				  .first = log_first,
				  .last = log_last,
				  .term = log_term,
				  .read = wal_read,
				  .append = wal_append,
				  .truncate = log_truncate,
				  .members = log_members };
}
