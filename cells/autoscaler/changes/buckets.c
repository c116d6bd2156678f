/*
 * Buckets that move to another cell. A cell has all of its buckets in one table, which it
 * writes in its own transactions. So they move only together, and that table moves with them.
 * Its former names lead to it for good.
 */
#include "planner.h"

#include <cell/internal/array.h>
#include <cell/internal/table/buckets.h>

/* Whether ITEMS has a bucket in the cell of the item OF. */
static bool has_bucket(struct planner *planner, const struct items *items, const char *of)
{
	for (size_t i = 0; i < items->n; i++)
		if (item_is(items->at[i].name, "bucket") &&
		    item_same_cell(planner, items->at[i].name, of))
			return true;
	return false;
}

bool bucket_can_move(struct planner *planner, const char *from, const char *to)
{
	return item_cell(planner, from) && item_cell(planner, to) &&
	       !has_bucket(planner, &planner->next, from) &&
	       !has_bucket(planner, &planner->running, to);
}

bool bucket_leaves_cell(struct planner *planner, const struct entry *entry)
{
	return item_is(entry->stored.item, "bucket") && entry->former_name &&
	       !item_same_cell(planner, entry->former_name, entry->stored.item);
}

static bool has_moved(struct planner *planner, const struct entry *entry)
{
	const struct record_entry *stored = &entry->stored;

	for (size_t i = 0; item_is(stored->item, "bucket") && i < stored->n_names; i++)
		if (!item_same_cell(planner, stored->names[i], stored->item))
			return true;
	return false;
}

/* Whether the bucket ENTRY has ever been in the cell of ITEM. */
static bool was_beside(struct planner *planner, const struct entry *entry, const char *item)
{
	for (size_t i = 0; i < entry->stored.n_names; i++)
		if (item_same_cell(planner, entry->stored.names[i], item))
			return true;
	return false;
}

static void refuse(struct planner *planner, const char *text, const char *advice)
{
	planner_add(planner,
		    (struct finding){ .refuses = true, .text = text, .advice = { advice } });
}

/* MOVED leaves its cell now, and OTHER is or was in one of its cells. */
static void companion_judge(struct planner *planner, const struct entry *moved,
			    struct entry *other)
{
	const char *was = other->former_name ?: other->stored.item;
	struct amount amount;

	if (item_same_cell(planner, was, moved->former_name) &&
	    item_same_cell(planner, other->stored.item, moved->stored.item))
		return;
	if (!other->next && !other->running) {
		amount = entry_count(planner, other);
		if (!amount.stored && !amount.doubt)
			return;
	}
	refuse(planner,
	       planner_text(planner, "the %s cannot move to %s beside the %s",
			    moved->former_name, moved->stored.cell, was),
	       "all buckets of a cell move at once, to a cell that has none; add, remove or "
	       "delete others in a step of their own");
}

/* MOVED stays where it is, and OTHER is or was in one of its cells. */
static void newcomer_judge(struct planner *planner, const struct entry *moved,
			   const struct entry *other)
{
	if (!other->next || item_same_cell(planner, other->stored.item, moved->stored.item))
		return;
	refuse(planner,
	       planner_text(planner, "%s cannot have the %s, as its buckets have moved to %s",
			    other->stored.cell, other->stored.item, moved->stored.cell),
	       planner_text(planner, "declare it in %s, and share it with `writers` and `of`",
			    moved->stored.cell));
}

static void departure_judge(struct planner *planner, const struct entry *moved)
{
	const char *node =
		planner->count(planner->userdata, moved->stored.keeper, NULL).old_blob_node;

	if (node)
		refuse(planner,
		       planner_text(planner, "%s cannot move the %s to %s", node,
				    moved->former_name, moved->stored.cell),
		       "upgrade Cell there first");
	else if (!moved->running)
		refuse(planner,
		       planner_text(planner, "the %s cannot move, as no cell declares it now",
				    moved->former_name),
		       planner_text(planner, "first deploy %s with that bucket",
				    item_scope(planner, moved->former_name)));
}

static void moved_judge(struct planner *planner, const struct entry *moved)
{
	const bool leaves = bucket_leaves_cell(planner, moved);

	if (leaves)
		departure_judge(planner, moved);
	for (size_t i = 0; i < planner->n_entries; i++) {
		struct entry *other = planner->entries[i];
		const char *item = other->stored.item;

		if (other == moved || !item_is(item, "bucket"))
			continue;
		if (!was_beside(planner, moved, item) &&
		    !was_beside(planner, moved, other->former_name ?: item))
			continue;
		if (leaves)
			companion_judge(planner, moved, other);
		else if (!bucket_leaves_cell(planner, other))
			newcomer_judge(planner, moved, other);
	}
}

void buckets_judge(struct planner *planner)
{
	const size_t n_before = planner->n_findings;

	/* A deploy that has failed must get back. */
	if (planner->goes_back && planner->is_forced)
		return;
	for (size_t i = 0; planner->n_findings == n_before && i < planner->n_entries; i++)
		if (has_moved(planner, planner->entries[i]))
			moved_judge(planner, planner->entries[i]);
}

static const char *table_of(struct planner *planner, const char *bucket)
{
	return item_in(planner, "table " BUCKETS_TABLE, item_scope(planner, bucket));
}

void buckets_declare(struct planner *planner, struct ops_declarations *version)
{
	struct ops_renamed table = { 0 }, *all;

	for (size_t i = 0; i < version->n_renamed; i++) {
		const struct ops_renamed *bucket = &version->renamed[i];

		if (!has_moved(planner, entry_find(planner, bucket->item)))
			continue;
		table.item = table_of(planner, bucket->item);
		for (size_t k = 0; k < bucket->n_names; k++)
			strings_include(planner, &table.names, &table.n_names,
					table_of(planner, bucket->names[k]));
	}
	if (!table.item)
		return;
	all = array_copy(planner->arena, version->renamed, version->n_renamed, 1,
			 sizeof *all);
	planner->failed |= !all;
	if (!all)
		return;
	all[version->n_renamed++] = table;
	version->renamed = all;
}
