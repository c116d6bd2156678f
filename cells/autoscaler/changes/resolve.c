/* Which entry of the record is each item of a release? Names, lines and attributes tell. */
#include "planner.h"

#include <cell/internal/array.h>
#include <cell/internal/text.h>

/* The name of a later kind may begin with that of an earlier one. */
static const char *const kinds[] = { APP_KINDS };

#define N_KINDS (sizeof kinds / sizeof *kinds)

/* ---- names ---- */

/* ITEM with another SCOPE and BASE. */
static const char *name_make(struct planner *planner, const char *item, const char *scope,
			     const char *base)
{
	return planner_text(planner, "%.*s %s/%s", item_kind_len(item), item, scope, base);
}

/* The group BASE of the topic of GROUP, under any name that the topic has had. */
static struct entry *group_find(struct planner *planner, const char *group, const char *base)
{
	const struct entry *topic = entry_named(planner, "topic", item_scope(planner, group));

	for (size_t i = 0; topic && i < topic->stored.n_names; i++) {
		const char *scope = item_path(topic->stored.names[i]);
		struct entry *found =
			entry_find(planner, name_make(planner, group, scope, base));

		if (found)
			return found;
	}
	return NULL;
}

/* A group that names itself after its cell follows a rename of that. */
static struct entry *default_group_find(struct planner *planner, const struct item *item)
{
	const struct entry *cell = entry_named(planner, "cell", item->cell);
	const char *method = text_after(item_base(item->name), item->cell);

	for (size_t i = 0; cell && method && *method == '-' && i < cell->stored.n_names;
	     i++) {
		const char *base = planner_text(planner, "%s%s",
						item_path(cell->stored.names[i]), method);
		struct entry *found = group_find(planner, item->name, base);

		if (found)
			return found;
	}
	return NULL;
}

/* So does the topic of an aggregate, which is called CELL.AGGREGATE. */
static struct entry *default_topic_find(struct planner *planner, const char *topic)
{
	const char *path = item_path(topic), *dot = strchr(path, '.');
	const struct entry *cell;

	if (!dot)
		return NULL;
	cell = entry_named(planner, "cell",
			   planner_text(planner, "%.*s", (int)(dot - path), path));
	for (size_t i = 0; cell && i < cell->stored.n_names; i++) {
		const char *former = planner_text(planner, "topic %s%s",
						  item_path(cell->stored.names[i]), dot);
		struct entry *found = entry_find(planner, former);

		if (found && !items_find(&planner->next, found->stored.item))
			return found;
	}
	return NULL;
}

static struct entry *name_resolve(struct planner *planner, const char *name)
{
	struct entry *entry = entry_find(planner, name);

	if (entry)
		return entry;
	if (item_is(name, "group"))
		return group_find(planner, name, item_base(name));
	return carried_find(planner, name);
}

static struct entry *item_resolve(struct planner *planner, const struct item *item)
{
	struct entry *entry = name_resolve(planner, item->name);

	if (!entry && item_is(item->name, "topic"))
		return default_topic_find(planner, item->name);
	if (entry || !item_is(item->name, "group"))
		return entry;
	return default_group_find(planner, item);
}

/* ---- what runs ---- */

static void running_add(struct planner *planner, const struct item *item)
{
	struct entry *entry = item_resolve(planner, item);

	if (!entry)
		entry = entry_add(planner, item);
	if (!entry)
		return;
	/* During a rollout, both names run. The first one is that of the stable version. */
	if (entry->running && strcmp(entry->running, item->name) != 0)
		return;
	entry_update(planner, entry, item);
	entry->running = item->name;
}

static void past_add(struct planner *planner, const struct item *item)
{
	const struct entry *cell = entry_named(planner, "cell", item->cell);

	/* A renamed cell has taken its items along. */
	if (cell && strcmp(item_path(cell->stored.item), item->cell) != 0)
		return;
	if (!item_resolve(planner, item))
		(void)entry_add(planner, item);
}

/* ---- the next release ---- */

static void entry_bind(struct planner *planner, struct entry *entry, const struct item *item)
{
	const struct record_entry before = entry->stored;

	if (!entry->next && strcmp(before.item, item->name) != 0) {
		entry->former_name = before.item;
		entry->former_keeper = before.keeper;
	}
	if (item_is(item->name, "group") && strcmp(before.cell, item->cell) != 0)
		entry->former_cell = before.cell;
	if (!entry->next)
		entry->next = item;
	entry_update(planner, entry, item);
	entry->stored.item = entry->next->name;
	entry->stored.has_returned |= entry->stored.is_accepted;
	entry->stored.is_accepted = false;
}

/* A table moves to its new name. The data of other kinds stays under the first one. */
static bool may_reuse_name(const char *item)
{
	return item_is(item, "table");
}

/* ITEM has a name of ENTRY, which the next release also declares under another. */
static void clash_resolve(struct planner *planner, struct entry *entry,
			  const struct item *item)
{
	const char *other = entry->next->name;

	/* Each cell goes back alone, and a restart changes nothing. */
	if (planner->goes_back || (items_find(&planner->running, item->name) &&
				   items_find(&planner->running, other)))
		return;
	if (may_reuse_name(item->name)) {
		entry_free_name(planner, entry, item->name);
		entry->freed_name = item->name;
		return;
	}
	planner_add(
		planner,
		(struct finding){
			.refuses = true,
			.text = planner_text(
				planner,
				"%s and %s are two names of one %.*s, and this release has both",
				item_path(item->name), item_path(other), item_kind_len(other),
				other),
			.advice = { "use one of them in all cells, and give a new one a name "
				    "that was never used" } });
}

/* Bind ITEM to the entry that has its name now, or that goes along to it. */
static void present_bind(struct planner *planner, const struct item *item)
{
	struct entry *entry = carried_find(planner, item->name);
	struct entry *holder = entry_find(planner, item->name);

	if (!entry)
		return;
	if (holder && holder != entry) {
		if (planner->goes_back || !may_reuse_name(item->name))
			return;
		entry_free_name(planner, holder, item->name);
		holder->freed_name = item->name;
	}
	entry_bind(planner, entry, item);
}

/* Bind ITEM to an entry that has ever had its name. */
static void name_bind(struct planner *planner, const struct item *item)
{
	struct entry *entry = item_resolve(planner, item);

	if (!entry)
		return;
	if (entry->next && strcmp(entry->next->name, item->name) != 0)
		clash_resolve(planner, entry, item);
	else
		entry_bind(planner, entry, item);
}

/* A line that names the scope too comes first. */
static const struct app_value *line_find(const struct planner *planner, const char *name)
{
	for (size_t i = 0; i < planner->n_renamed; i++)
		if (strcmp(name, planner->renamed[i].value) == 0)
			return &planner->renamed[i];
	for (size_t i = 0; i < planner->n_renamed; i++)
		if (item_matches(name, planner->renamed[i].value))
			return &planner->renamed[i];
	return NULL;
}

/* An item's former name, as the lines of [renamed] give it. */
struct former {
	const struct app_value *line; /* the last one that leads to the item */
	const char *name;
	struct entry *entry; /* NULL: the record has none of its names */
};

/* The former name that LINE gives the item NAME. */
static const char *name_before(struct planner *planner, const struct app_value *line,
			       const char *name)
{
	if (strchr(line->name, '/') || !strchr(name, '/'))
		return line->name;
	return name_make(planner, name, item_scope(planner, name), item_path(line->name));
}

/* A mesh may have missed releases, so one line may lead to another. */
static struct former former_find(struct planner *planner, const char *name)
{
	struct former former = { .line = line_find(planner, name), .name = name };
	const struct app_value *line = former.line;

	for (size_t i = 0; line && !former.entry && i < planner->n_renamed; i++) {
		former.name = name_before(planner, line, former.name);
		former.entry = name_resolve(planner, former.name);
		line = line_find(planner, former.name);
	}
	return former;
}

/* Whether the line FORMER can take its item to the cell or topic of ITEM. */
static bool line_reaches(struct planner *planner, const struct former *former,
			 const struct item *item)
{
	if (item_is(item->name, "group"))
		return group_find(planner, item->name, item_base(former->name)) ==
		       former->entry;
	if (item_same_cell(planner, former->entry->stored.item, item->name))
		return true;
	/* A line that names only the old cell does not say where the item goes. */
	if (strchr(former->line->name, '/') && !strchr(former->line->value, '/'))
		return false;
	return item_can_move(planner, former->entry->stored.item, item->name);
}

/* An entry that has the name which one of CELL would have in the cell TO; or NULL. */
static struct entry *twin_find(struct planner *planner, const struct entry *cell,
			       const char *to)
{
	for (size_t i = 0; i < planner->n_entries; i++) {
		const struct entry *entry = planner->entries[i];
		struct entry *twin = NULL;

		if (item_cell(planner, entry->stored.item) == cell)
			twin = entry_find(planner, item_in(planner, entry->stored.item, to));
		if (twin && twin != entry)
			return twin;
	}
	return NULL;
}

/*
 * An earlier cell TO, or a deploy that has failed, may have recorded the new names. The judge
 * counts their data. Returns false if that is under other names.
 */
static bool twins_remove(struct planner *planner, const struct entry *cell, const char *to)
{
	for (struct entry *twin; (twin = twin_find(planner, cell, to));) {
		if (twin->stored.n_names > 1)
			return false;
		entry_remove(planner, twin);
	}
	return true;
}

/* The release declares both names of the line. That is harmless only if the old one is new.
 */
static void line_skip(struct planner *planner, const struct former *former, struct entry *own)
{
	if (own && own->former_name)
		line_refuse(
			planner, former->line,
			planner_text(planner,
				     "%s is a former name of the %s, and leads to its data",
				     item_path(own->stored.item), own->former_name),
			"choose a name that was never used");
	else if (!former->entry->is_new)
		line_refuse(
			planner, former->line,
			planner_text(planner, "this release still declares the %s",
				     former->entry->next->name),
			"first deploy a release in which no cell has that name, or remove the line");
	else if (own)
		entry_free_name(planner, own, former->name);
}

/* The names that a table has got with its renamed cell do not count. It has left nothing
 * there. */
static bool has_other_names(struct planner *planner, const struct entry *entry)
{
	const struct record_entry *stored = &entry->stored;

	if (!item_is(stored->item, "table"))
		return stored->n_names > 1;
	for (size_t i = 0; i < stored->n_names; i++)
		if (strcmp(item_base(stored->names[i]), item_base(stored->item)) != 0 ||
		    !item_same_cell(planner, stored->names[i], stored->item))
			return true;
	return false;
}

/* OWN is the entry that has the name of ITEM already; or NULL. */
static void line_apply(struct planner *planner, const struct item *item, struct entry *own)
{
	const struct former former = former_find(planner, item->name);
	struct entry *entry = former.entry;

	/* This mesh never had the old name, so a later item may take it. */
	if (!entry && former.line && own && may_reuse_name(item->name))
		entry_free_name(planner, own, former.name);
	if (!entry || entry == own)
		return;
	if (own && entry_has_freed(planner, own, former.name))
		return;
	if (entry->next) {
		line_skip(planner, &former, own);
		return;
	}
	if (!line_reaches(planner, &former, item)) {
		line_refuse(planner, former.line,
			    planner_text(planner, "the %s cannot become %s",
					 entry->stored.item, item_path(item->name)),
			    rename_advice(planner, entry->stored.item, item->name));
		/* One refusal is enough. */
		entry->is_foreign = true;
		return;
	}
	if (own &&
	    (own->running || has_other_names(planner, own) ||
	     (item_is(item->name, "cell") && !twins_remove(planner, entry, item->cell)))) {
		own->rival = entry;
		own->line = former.line;
		return;
	}
	entry_remove(planner, own);
	entry->line = former.line;
	entry->takes_used_name = own != NULL;
	entry_bind(planner, entry, item);
}

/* db::renamed counts as a line. But a table that leaves or enters a shared store does not
 * return. */
static void attribute_apply(struct planner *planner, const struct item *item)
{
	struct entry *entry = name_resolve(planner, item->former);

	if (!entry || entry->next)
		return;
	if (!item_same_scope(item->former, item->name) &&
	    !item_can_move(planner, item->former, item->name))
		entry->stored.n_names = 0;
	entry_bind(planner, entry, item);
}

static struct entry *new_entry_add(struct planner *planner, const struct item *item)
{
	struct entry *entry = entry_add(planner, item);
	const struct app_value *line = item->former ? NULL : line_find(planner, item->name);
	const char *name = item->name;

	if (!entry)
		return NULL;
	entry->is_new = true;
	for (size_t i = 0; line && i < planner->n_renamed; i++) {
		const char **slot;

		name = name_before(planner, line, name);
		if (may_reuse_name(name) && strcmp(name, item->name) != 0)
			entry_free_name(planner, entry, name);
		if (name_resolve(planner, name) || items_find(&planner->next, name))
			break;
		slot = array_push(planner->arena, entry->unrecorded, entry->n_unrecorded);
		planner->failed |= !slot;
		if (slot)
			*slot = name;
		entry->line = entry->line ?: line;
		line = line_find(planner, name);
	}
	return entry;
}

static void next_add(struct planner *planner, const struct item *item)
{
	struct entry *entry = entry_find(planner, item->name);

	if (!entry && item->former)
		attribute_apply(planner, item);
	if (items_find(&planner->next, item->name) == item)
		line_apply(planner, item, entry_find(planner, item->name));
	entry = entry_find(planner, item->name) ?: new_entry_add(planner, item);
	if (entry && (!entry->next || strcmp(entry->next->name, item->name) == 0))
		entry_bind(planner, entry, item);
}

static void kind_resolve(struct planner *planner, const char *kind)
{
	const struct item *const first = planner->next.at;
	const struct item *const end = first + planner->next.n;

	for (const struct item *item = first; item < end; item++)
		if (item_is(item->name, kind))
			present_bind(planner, item);
	for (const struct item *item = first; item < end; item++)
		if (item_is(item->name, kind) &&
		    items_find(&planner->next, item->name) == item)
			name_bind(planner, item);
	for (const struct item *item = first; item < end; item++)
		if (item_is(item->name, kind))
			next_add(planner, item);
}

/* ---- the rest of the record ---- */

static bool is_foreign(const struct planner *planner, const struct record_entry *stored)
{
	const struct items *next = &planner->next, *foreign = &planner->foreign;

	for (size_t i = 0; i < stored->n_names; i++)
		if (items_find(foreign, stored->names[i]))
			return true;
	for (size_t i = 0; i < stored->n_cells; i++)
		if (strings_have(next->untold_cells, next->n_untold_cells,
				 stored->cells[i]) ||
		    strings_have(foreign->untold_cells, foreign->n_untold_cells,
				 stored->cells[i]))
			return true;
	return item_is(stored->item, "signal") &&
	       strings_have(next->untold_signals, next->n_untold_signals, stored->cell);
}

/* An engine moves all tables of a renamed cell, so an unused one gets the new name, too. */
static void unused_table_follow(struct planner *planner, struct entry *entry)
{
	const struct entry *cell = item_cell(planner, entry->stored.item);
	struct item item = { .keeper = entry->stored.keeper };
	const struct entry *other;

	if (!item_is(entry->stored.item, "table") || entry->next || !cell)
		return;
	item.cell = item_path(cell->stored.item);
	item.name = item_in(planner, entry->stored.item, item.cell);
	other = entry_find(planner, item.name);
	if (strcmp(item.name, entry->stored.item) != 0 && (!other || other == entry))
		entry_update(planner, entry, &item);
}

void planner_resolve(struct planner *planner)
{
	for (size_t k = 0; k < N_KINDS; k++)
		for (size_t i = 0; i < planner->running.n; i++)
			if (item_is(planner->running.at[i].name, kinds[k]))
				running_add(planner, &planner->running.at[i]);
	for (size_t i = 0; i < planner->past.n; i++)
		past_add(planner, &planner->past.at[i]);
	for (size_t k = 0; k < N_KINDS; k++)
		kind_resolve(planner, kinds[k]);
	for (size_t i = 0; i < planner->n_entries; i++) {
		struct entry *entry = planner->entries[i];

		entry->is_foreign |= !entry->next && is_foreign(planner, &entry->stored);
		unused_table_follow(planner, entry);
	}
	lines_check(planner);
}
