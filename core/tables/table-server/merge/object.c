/* Structs and maps. Stored members keep their order, and new ones follow them. */
#include "inside.h"

#include <stdlib.h>

/* The members of an object, by name. A map may have very many. */
struct index {
	struct entry {
		const char *name;
		const struct merge_node *node;
		bool is_stored;
	} *entries;
	size_t n;
};

struct merging {
	const struct merge *merge;
	const struct merge_part *object;
	struct index before, after;
	struct merge_node *members;
	size_t n;
};

static int entry_compare(const void *a, const void *b)
{
	const struct entry *left = a, *right = b;

	return strcmp(left->name, right->name);
}

static bool index_init(struct index *index, const struct merge_node *object,
		       struct cell_arena *arena)
{
	index->n = object->n;
	index->entries = cell_arena_calloc(arena, object->n + 1, sizeof *index->entries);
	if (!index->entries)
		return false;
	for (size_t i = 0; i < object->n; i++)
		index->entries[i] = (struct entry){ .name = object->below[i].name,
						    .node = &object->below[i] };
	qsort(index->entries, index->n, sizeof *index->entries, entry_compare);
	return true;
}

static struct entry *index_find(const struct index *index, const char *name)
{
	return bsearch(&(struct entry){ .name = name }, index->entries, index->n,
		       sizeof *index->entries, entry_compare);
}

static int member_add(struct merging *m, const char *name, const struct merge_part *part)
{
	struct merge_node *member = &m->members[m->n++];
	const int r = merge_value(m->merge, part, member);

	member->name = name;
	return r;
}

/* The program has not seen STORED. A migration's new member takes it as its value. */
static int unknown_keep(struct merging *m, const struct merge_node *stored)
{
	const struct cell_nested *member = merge_shape_below(m->object->shape, stored->name);
	struct entry *after = index_find(&m->after, stored->name);

	if (member && member->former &&
	    merge_shape_below(m->object->old_shape, member->former)) {
		if (stored->kind == MERGE_NULL)
			return 0;
		return cell_fail(m->merge->err, CELL_FAILED_PRECONDITION,
				 "%s: this would lose data that the struct does not have; "
				 "choose another name for the renamed member",
				 m->merge->column);
	}
	if (after)
		after->is_stored = true;
	m->members[m->n++] = *stored;
	return 0;
}

static int stored_add(struct merging *m, const struct merge_node *stored)
{
	const bool is_map = m->object->shape->form == CELL_NESTED_MAP;
	struct merge_part part = {
		.old_shape = merge_shape_below(m->object->old_shape, stored->name),
		.stored = stored,
	};
	struct entry *before, *after;
	const char *name;

	if (!part.old_shape)
		return unknown_keep(m, stored);
	name = is_map ? stored->name : part.old_shape->name;
	part.shape = merge_shape_below(m->object->shape, name);
	if (!part.shape)
		return 0;
	before = index_find(&m->before, name);
	if (is_map && !before)
		return cell_fail(m->merge->err, CELL_FAILED_PRECONDITION,
				 "%s: a key of the map is stored in another spelling; make "
				 "its keys const char *",
				 m->merge->column);
	name = is_map ? name : part.shape->name;
	after = index_find(&m->after, name);
	/* A null that the program has left alone. */
	if (!before && !after) {
		m->members[m->n] = *stored;
		m->members[m->n++].name = m->merge->is_migration ? name : stored->name;
	}
	if (!after)
		return 0;
	after->is_stored = true;
	part.before = before ? before->node : NULL;
	part.after = after->node;
	return member_add(m, m->merge->is_migration ? name : stored->name, &part);
}

/* A missing member has read as zero. It stays missing unless the program has changed it. */
static int written_add(struct merging *m, const struct merge_node *after)
{
	const struct entry *before = index_find(&m->before, after->name);
	const struct merge_part part = {
		.old_shape = merge_shape_below(m->object->old_shape, after->name),
		.shape = merge_shape_below(m->object->shape, after->name),
		.before = before ? before->node : NULL,
		.after = after,
	};

	if (index_find(&m->after, after->name)->is_stored)
		return 0;
	if (before && merge_node_equal(before->node, after))
		return 0;
	/* Nor does a rename add it. */
	if (!before && part.shape && part.shape->former &&
	    index_find(&m->before, part.shape->former))
		return 0;
	return member_add(m, after->name, &part);
}

int merge_object(const struct merge *merge, const struct merge_part *object,
		 struct merge_node *ret)
{
	const bool is_stored = object->stored && object->stored->kind == MERGE_OBJECT;
	const size_t n_stored = is_stored ? object->stored->n : 0;
	struct merging m = {
		.merge = merge,
		.object = object,
		.members = cell_arena_calloc(merge->arena, n_stored + object->after->n + 1,
					     sizeof *m.members),
	};
	int r = 0;

	if (!m.members || !index_init(&m.before, object->before, merge->arena) ||
	    !index_init(&m.after, object->after, merge->arena))
		return no_memory(merge->err, "%s", merge->column);
	for (size_t i = 0; !r && i < n_stored; i++)
		r = stored_add(&m, &object->stored->below[i]);
	for (size_t i = 0; !r && i < object->after->n; i++)
		r = written_add(&m, &object->after->below[i]);
	if (r)
		return r;
	*ret = is_stored ? *object->stored : *object->after;
	ret->is_rebuilt = true;
	ret->n = m.n;
	ret->below = m.members;
	return 0;
}
