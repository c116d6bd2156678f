/* The record in memory: its entries, and what releases carry of them. */
#include "planner.h"

#include <cell/internal/array.h>
#include <cell/internal/strbuf.h>
#include <cell/internal/text.h>

const char *planner_text(struct planner *planner, const char *format, ...)
{
	const char *text;
	va_list args;

	va_start(args, format);
	text = cell_arena_vprintf(planner->arena, format, args);
	va_end(args);
	planner->failed |= !text;
	return text ? text : "";
}

void planner_add(struct planner *planner, struct finding finding)
{
	struct finding *added =
		array_push(planner->arena, planner->findings, planner->n_findings);

	if (added)
		*added = finding;
	planner->failed |= !added;
}

void strings_include(struct planner *planner, const char *const **list, size_t *n,
		     const char *text)
{
	const char **copy;

	if (strings_have(*list, *n, text))
		return;
	copy = array_copy(planner->arena, *list, *n, 1, sizeof *copy);
	planner->failed |= !copy;
	if (!copy)
		return;
	copy[(*n)++] = text;
	*list = copy;
}

struct entry *entry_find(const struct planner *planner, const char *item)
{
	for (size_t i = 0; i < planner->n_entries; i++) {
		const struct record_entry *stored = &planner->entries[i]->stored;

		if (strings_have(stored->names, stored->n_names, item))
			return planner->entries[i];
	}
	return NULL;
}

struct entry *entry_named(struct planner *planner, const char *kind, const char *name)
{
	return entry_find(planner, planner_text(planner, "%s %s", kind, name));
}

const char *item_scope(struct planner *planner, const char *item)
{
	return planner_text(planner, "%.*s", (int)strcspn(item_path(item), "/"),
			    item_path(item));
}

static struct entry *entry_push(struct planner *planner, struct record_entry stored)
{
	struct entry *entry = cell_arena_calloc(planner->arena, 1, sizeof *entry);
	struct entry **slot = NULL;

	if (entry)
		slot = array_push(planner->arena, planner->entries, planner->n_entries);
	planner->failed |= !slot;
	if (!slot)
		return NULL;
	entry->stored = stored;
	*slot = entry;
	return entry;
}

struct entry *entry_add(struct planner *planner, const struct item *item)
{
	struct entry *entry = entry_push(planner, (struct record_entry){ 0 });

	if (entry)
		entry_update(planner, entry, item);
	return entry;
}

void entry_remove(struct planner *planner, const struct entry *entry)
{
	size_t n = 0;

	for (size_t i = 0; i < planner->n_entries; i++)
		if (planner->entries[i] != entry)
			planner->entries[n++] = planner->entries[i];
	planner->n_entries = n;
}

void entry_update(struct planner *planner, struct entry *entry, const struct item *item)
{
	struct record_entry *stored = &entry->stored;

	stored->item = item->name;
	stored->keeper = item->keeper;
	stored->cell = item->cell;
	strings_include(planner, &stored->names, &stored->n_names, item->name);
	strings_include(planner, &stored->cells, &stored->n_cells, item->cell);
	if (item->method)
		strings_include(planner, &stored->methods, &stored->n_methods, item->method);
	if (!item->n_shape)
		return;
	stored->shape = item->shape;
	stored->n_shape = item->n_shape;
}

void entry_free_name(struct planner *planner, struct entry *entry, const char *name)
{
	struct record_entry *stored = &entry->stored;
	const struct record_entry old = *stored;

	stored->n_names = 0;
	for (size_t i = 0; i < old.n_names; i++)
		if (strcmp(old.names[i], name) != 0)
			strings_include(planner, &stored->names, &stored->n_names,
					old.names[i]);
	strings_include(planner, &stored->freed, &stored->n_freed, name);
}

bool entry_is_unused(const struct entry *entry)
{
	return !entry->next && !entry->is_foreign;
}

bool entry_is_published(const struct entry *entry, const struct items *items)
{
	for (size_t i = 0; i < items->n; i++)
		if (!items->at[i].is_only_read &&
		    strings_have(entry->stored.names, entry->stored.n_names,
				 items->at[i].name))
			return true;
	return false;
}

static bool is_known(const struct planner *planner, const struct record_entry *stored)
{
	for (size_t i = 0; i < stored->n_names; i++)
		if (entry_find(planner, stored->names[i]))
			return true;
	return false;
}

/* Its last name, unless the deploy that gave it has failed. */
static const char *running_name(const struct planner *planner,
				const struct record_entry *stored)
{
	if (items_find(&planner->running, stored->item))
		return stored->item;
	for (size_t i = 0; i < stored->n_names; i++)
		if (items_find(&planner->running, stored->names[i]))
			return stored->names[i];
	return stored->item;
}

void planner_load(struct planner *planner, const struct record_record *record,
		  const char *cell)
{
	const size_t first = planner->n_entries;

	for (size_t i = 0; i < record->n_entries; i++) {
		const struct record_entry *stored = &record->entries[i];

		if (cell && !strings_have(stored->cells, stored->n_cells, cell))
			continue;
		if (stored->n_names && !is_known(planner, stored))
			(void)entry_push(planner, *stored);
	}
	for (size_t i = first; !record->keeps_first_names && i < planner->n_entries; i++) {
		struct entry *entry = planner->entries[i];

		if (item_is(entry->stored.item, "cell") && entry->stored.n_names > 1)
			cell_rehome(planner, entry, running_name(planner, &entry->stored));
	}
}

void planner_store(struct planner *planner, struct record_record *record)
{
	struct record_entry *all =
		cell_arena_calloc(planner->arena, planner->n_entries + 1, sizeof *all);

	planner->failed |= !all;
	if (!all)
		return;
	for (size_t i = 0; i < planner->n_entries; i++)
		all[i] = planner->entries[i]->stored;
	record->entries = all;
	record->n_entries = planner->n_entries;
	record->application = planner->application;
	record->keeps_first_names = true;
}

/* Several cells may declare a topic, but a group has one at a time. */
static bool is_renamed(const struct record_entry *stored)
{
	if (stored->n_names > 1 || stored->n_methods > 1)
		return true;
	return item_is(stored->item, "group") && stored->n_cells > 1;
}

static bool items_have(const struct planner *planner, const struct items *items,
		       const struct entry *entry)
{
	for (size_t i = 0; i < items->n; i++)
		if (entry_find(planner, items->at[i].name) == entry)
			return true;
	return false;
}

/* Whether CELL has declared ENTRY, under any of the cell's names. */
static bool has_declared(struct planner *planner, const char *cell, const struct entry *entry)
{
	const struct entry *own = entry_named(planner, "cell", cell);

	for (size_t i = 0; own && i < entry->stored.n_cells; i++)
		if (entry_named(planner, "cell", entry->stored.cells[i]) == own)
			return true;
	return false;
}

/* Whether ENTRY is a table that only CELL uses, so that a rollback may leave it behind. */
static bool is_table_of(const struct entry *entry, const char *cell)
{
	if (!item_is(entry->stored.item, "table") || !entry->next ||
	    strcmp(entry->next->cell, cell) != 0)
		return false;
	return !entry->running || entry->stored.n_cells == 1;
}

void planner_declare(struct planner *planner, const struct items *items,
		     struct ops_declarations *version)
{
	struct ops_renamed *renamed =
		cell_arena_calloc(planner->arena, items->n, sizeof *renamed);
	const char *cell = items->at[0].cell;

	planner->failed |= !renamed;
	version->renamed = renamed;
	version->n_renamed = 0;
	version->n_unused = 0;
	for (size_t i = 0; renamed && i < items->n; i++) {
		const struct item *item = &items->at[i];
		const struct entry *entry = entry_find(planner, item->name);

		if (!entry || !is_renamed(&entry->stored) ||
		    items_find(items, item->name) != item)
			continue;
		renamed[version->n_renamed++] =
			(struct ops_renamed){ .item = item->name,
					      .n_names = entry->stored.n_names,
					      .names = entry->stored.names,
					      .n_cells = entry->stored.n_cells,
					      .cells = entry->stored.cells,
					      .n_methods = entry->stored.n_methods,
					      .methods = entry->stored.methods };
	}
	buckets_declare(planner, version);
	for (size_t i = 0; i < planner->n_entries; i++) {
		const struct entry *entry = planner->entries[i];

		/* The health of jobs tells of runs that nobody meant to leave. */
		if (item_is(entry->stored.item, "job") && !entry->stored.is_accepted)
			continue;
		if (!entry_is_unused(entry) && !is_table_of(entry, cell))
			continue;
		if (!items_have(planner, items, entry) && has_declared(planner, cell, entry))
			strings_include(planner, &version->unused, &version->n_unused,
					entry->stored.item);
	}
}

bool entry_has_freed(struct planner *planner, const struct entry *entry, const char *name)
{
	for (size_t i = 0; i < entry->stored.n_freed; i++) {
		const char *freed = entry->stored.freed[i];

		if (strcmp(item_base(freed), item_base(name)) == 0 &&
		    item_same_cell(planner, freed, name))
			return true;
	}
	return false;
}
