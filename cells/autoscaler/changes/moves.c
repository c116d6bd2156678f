/* Items that go to another cell: alone, or with their renamed cell. */
#include "planner.h"

#include "jobs_marks.cell.h"

#include <cell/internal/text.h>

const char *item_in(struct planner *planner, const char *item, const char *scope)
{
	return planner_text(planner, "%.*s %s/%s", item_kind_len(item), item, scope,
			    item_base(item));
}

struct entry *item_cell(struct planner *planner, const char *item)
{
	if (!strchr(item, '/') || item_is(item, "group"))
		return NULL;
	return entry_named(planner, "cell", item_scope(planner, item));
}

bool item_same_cell(struct planner *planner, const char *a, const char *b)
{
	const struct entry *cell;

	if (item_same_scope(a, b))
		return true;
	cell = item_cell(planner, a);
	return cell && cell == item_cell(planner, b);
}

bool entry_changes_cell(const struct entry *entry)
{
	const char *was = entry->former_name;

	if (!was || item_is(was, "group") || item_same_scope(was, entry->stored.item))
		return false;
	/* An attribute or `cell db rename` moves the data, and the former name goes. */
	return strings_have(entry->stored.names, entry->stored.n_names, was);
}

static bool is_task(const struct item *item)
{
	return item && item->job && !item->job->workflow;
}

/* A workflow stays: only its own cell can signal a run, or commit a step with its writes. */
bool item_can_move(struct planner *planner, const char *from, const char *to)
{
	if (item_is(from, "job"))
		return is_task(items_find(&planner->running, from)) &&
		       is_task(items_find(&planner->next, to));
	if (item_is(from, "bucket"))
		return bucket_can_move(planner, from, to);
	return item_is(from, "table") && item_cell(planner, from) && item_cell(planner, to);
}

static bool has_schedule(const struct items *items, const char *name)
{
	return strings_have(items->schedules, items->n_schedules, name);
}

void schedules_judge(struct planner *planner)
{
	const struct items *running = &planner->running, *next = &planner->next;

	for (size_t i = 0; i < running->n_schedules; i++) {
		const char *from = running->schedules[i];

		for (size_t k = 0; !has_schedule(next, from) && k < next->n_schedules; k++) {
			const char *to = next->schedules[k];

			if (strcmp(item_base(from), item_base(to)) != 0 ||
			    has_schedule(running, to) || item_same_cell(planner, from, to))
				continue;
			planner_add(
				planner,
				(struct finding){
					.text = planner_text(
						planner,
						"the schedule %s goes and %s comes; both may run for a time that is due in the rollout",
						item_path(from), item_path(to)),
					.advice = {
						"to prevent that, remove the old one in a deploy of its own" } });
		}
	}
}

/* ---- what goes along ---- */

struct entry *carried_find(struct planner *planner, const char *name)
{
	struct entry *found = NULL;

	for (size_t i = 0; i < planner->n_entries; i++) {
		struct entry *entry = planner->entries[i];
		const char *item = entry->stored.item;

		if (!item_same_kind(item, name) ||
		    strcmp(item_base(item), item_base(name)) != 0)
			continue;
		if (item_same_scope(item, name))
			return entry;
		if (!items_find(&planner->next, item) && item_same_cell(planner, item, name))
			found = entry;
	}
	return found;
}

/* ---- data that `cell db rename` has moved ---- */

static void entry_rehome(struct planner *planner, struct entry *entry, const char *cell)
{
	struct record_entry *stored = &entry->stored;
	const struct record_entry old = *stored;

	stored->n_names = 0;
	stored->item = item_in(planner, old.item, cell);
	for (size_t i = 0; i < old.n_names; i++)
		strings_include(planner, &stored->names, &stored->n_names,
				item_in(planner, old.names[i], cell));
}

void cell_rehome(struct planner *planner, struct entry *cell, const char *home)
{
	struct record_entry *stored = &cell->stored;
	const struct record_entry old = *stored;

	for (size_t i = 0; i < planner->n_entries; i++)
		if (item_cell(planner, planner->entries[i]->stored.item) == cell)
			entry_rehome(planner, planner->entries[i], item_path(home));
	stored->n_names = 0;
	strings_include(planner, &stored->names, &stored->n_names, home);
	for (size_t i = 0; i < old.n_names; i++)
		strings_include(planner, &stored->names, &stored->n_names, old.names[i]);
}
