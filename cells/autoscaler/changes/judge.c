/* Judges renames and moves: can each item take its data along? */
#include "findings.h"

#include <cell/internal/deliver.h>
#include <cell/internal/text.h>

static void refuse(struct planner *planner, struct entry *entry, const char *text,
		   const char *advice)
{
	entry_report(planner, entry,
		     (struct finding){ .refuses = true, .text = text, .advice = { advice } });
}

static void line_report(struct planner *planner, struct entry *entry, const char *reason,
			const char *advice)
{
	entry->is_reported = true;
	line_refuse(planner, entry->line, reason, advice);
}

/* ---- other names ---- */

/* Two items with data cannot become one. */
static void rival_judge(struct planner *planner, struct entry *entry)
{
	const char *from = entry->rival->stored.item;
	const struct amount amount = entry_count(planner, entry->rival);

	if (item_is(from, "cell")) {
		line_report(planner, entry,
			    planner_text(planner, "the name %s is in use already",
					 item_path(entry->stored.item)),
			    "choose a name that was never used, or remove the line");
		return;
	}
	if (!amount.stored && !amount.doubt)
		return;
	entry->rival->is_reported = true;
	line_report(planner, entry,
		    planner_text(planner, "%s, but %s is in use already",
				 amount_claim(planner, from, amount),
				 item_path(entry->stored.item)),
		    "choose a name that was never used, or remove the line");
}

/* The data under the name *FROM. For a cell, *FROM becomes an item of it that has some. */
static struct amount unrecorded_count(struct planner *planner, const struct entry *entry,
				      const char **from)
{
	if (*entry->stored.keeper)
		return planner->count(planner->userdata, entry->stored.keeper, *from);
	for (size_t i = 0; i < planner->n_entries; i++) {
		const struct record_entry *own = &planner->entries[i]->stored;
		const char *item = item_in(planner, own->item, item_path(*from));
		struct amount amount = { 0 };

		if (item_cell(planner, own->item) == entry)
			amount = planner->count(planner->userdata, own->keeper, item);
		if (amount.stored) {
			*from = item;
			return amount;
		}
	}
	return (struct amount){ 0 };
}

/* The data of a program from `cell run` is in no record, so no release could rename it. */
static void unrecorded_judge(struct planner *planner, struct entry *entry)
{
	for (size_t i = 0; i < entry->n_unrecorded; i++) {
		const char *from = entry->unrecorded[i];
		const struct amount amount = unrecorded_count(planner, entry, &from);

		if (!amount.stored)
			continue;
		line_report(
			planner, entry,
			planner_text(planner, "%s, but no release of %s has declared it",
				     amount_claim(planner, from, amount),
				     planner->application),
			"first deploy a release that has the old name, or remove the line");
		return;
	}
}

static void line_judge(struct planner *planner, struct entry *entry)
{
	const char *item = entry->stored.item, *keeper = entry->stored.keeper;
	struct amount taken;
	const char *advice;

	if (!*keeper)
		return;
	taken = planner->count(planner->userdata, keeper, item);
	if (taken.old_node) {
		line_report(planner, entry,
			    planner_text(planner, "%s cannot rename a %.*s", taken.old_node,
					 item_kind_len(item), item),
			    "upgrade Cell there first");
		return;
	}
	/* A group that was only built has no position. */
	if (!taken.stored || (item_is(item, "group") && !entry->takes_used_name))
		return;
	advice = "choose a name that was never used";
	if (entry->takes_used_name && !taken.is_adopted)
		advice = planner_text(planner, "choose another name, or delete that:   %s",
				      delete_command(planner, item));
	line_report(planner, entry,
		    planner_text(planner, "%s of its own",
				 amount_claim(planner, item, taken)),
		    advice);
}

/* The owner means to leave the data behind, but a former name would find it again. */
static void return_judge(struct planner *planner, struct entry *entry)
{
	const char *was = entry->former_name, *is = entry->stored.item;

	for (size_t i = 0; !planner->goes_back && i < planner->n_unused; i++) {
		const char *pattern = planner->unused[i].name;

		if (!item_matches(was, pattern) || item_matches(is, pattern))
			continue;
		if (planner->unused[i].line && entry_has_stale_line(entry))
			continue;
		refuse(planner, entry,
		       planner_text(planner,
				    "%s is a former name of %s, so it would get the data "
				    "that is to stay unused",
				    item_short_name(planner, is), item_title(planner, was)),
		       "choose a name that was never used; or to get that data, do not call "
		       "it unused");
		return;
	}
}

/* Nothing can count the tables in a backup, so only the owner knows whether one matters. */
static void backups_judge(struct planner *planner, struct entry *entry)
{
	if (planner->accepts_reuse || planner->is_forced)
		return;
	entry_report(
		planner, entry,
		(struct finding){
			.refuses = true,
			.text = planner_text(
				planner,
				"%s is a former name of the table %s, so a node "
				"from an older backup or disk snapshot would mix "
				"up the two tables",
				item_path(entry->freed_name), item_path(entry->stored.item)),
			.advice = {
				"give the new table a name that was never used",
				"or, if you will restore no node from before that rename, "
				"add --accept reused-name" } });
}

/* A node that has missed the rename of ENTRY would take its old table for the new one. */
static void reuse_judge(struct planner *planner, struct entry *entry)
{
	const char *name = entry->freed_name;
	const struct amount left =
		planner->count(planner->userdata, entry->stored.keeper, name);

	if (!left.stored && !left.doubt) {
		backups_judge(planner, entry);
		return;
	}
	entry_report(
		planner, entry,
		(struct finding){
			.refuses = !planner->is_forced,
			.text = planner_text(planner,
					     "%s from before it became %s, so no new table "
					     "can take that name yet",
					     amount_claim(planner, name, left),
					     item_path(entry->stored.item)),
			.advice = {
				"wait until every node has the running release, or choose "
				"a name that was never used" } });
}

/* ---- other cells ---- */

/* Whether the owner has used `cell db rename`, so that the new name of CELL has its data. */
static bool is_moved_already(struct planner *planner, const struct entry *cell)
{
	bool has_moved = false;

	for (size_t i = 0; i < planner->n_entries; i++) {
		const struct record_entry *stored = &planner->entries[i]->stored;

		if (item_cell(planner, stored->item) != cell)
			continue;
		for (size_t k = 0; k < stored->n_names; k++) {
			const char *name = stored->names[k];
			const char *moved =
				item_in(planner, name, item_path(cell->stored.item));

			if (!planner->count(planner->userdata, stored->keeper, name).stored)
				has_moved |= planner->count(planner->userdata, stored->keeper,
							    moved)
						     .stored > 0;
			else if (strcmp(name, moved) != 0)
				return false;
		}
	}
	return has_moved;
}

static bool is_untold(const struct items *items, const char *cell)
{
	return strings_have(items->untold_cells, items->n_untold_cells, cell);
}

/* A cell also has data that is no item, such as its outbox. */
static void cell_judge(struct planner *planner, struct entry *cell)
{
	const char *was = item_path(cell->former_name), *is = item_path(cell->stored.item);
	const char *node;

	if (cell->line && !cell->running && !cell->takes_used_name &&
	    is_moved_already(planner, cell)) {
		cell_rehome(planner, cell, cell->stored.item);
		return;
	}
	node = planner->count(planner->userdata, JOBS_CELL, NULL).unmoving_node;
	if (node)
		refuse(planner, cell, planner_text(planner, "%s cannot rename a cell", node),
		       "upgrade Cell there first");
	else if (is_untold(&planner->running, was) || is_untold(&planner->next, is))
		refuse(planner, cell,
		       planner_text(
			       planner,
			       "%s cannot become %s, as its program does not tell what it "
			       "declares",
			       was, is),
		       planner_text(planner, "build it again, and deploy it as %s first",
				    was));
}

static void move_judge(struct planner *planner, struct entry *entry)
{
	const char *from = entry->former_name, *to = entry->stored.item;
	const struct amount taken =
		planner->count(planner->userdata, entry->former_keeper, to);
	const struct entry *cell = item_cell(planner, to);

	if (cell && cell->is_reported)
		return;
	if (taken.unmoving_node)
		refuse(planner, entry,
		       planner_text(planner, "%s cannot move the %s to %s",
				    taken.unmoving_node, from, entry->stored.cell),
		       "upgrade Cell there first");
	else if (strcmp(entry->former_keeper, entry->stored.keeper) != 0)
		refuse(planner, entry,
		       planner_text(planner,
				    "the %s would change both its cell and its engine", from),
		       "do that in two deploys");
	else if (taken.stored && !entry->line && cell && cell->line)
		refuse(planner, entry,
		       planner_text(planner, "%s of its own",
				    amount_claim(planner, to, taken)),
		       "give the cell a name that was never used");
}

/* ---- all entries ---- */

void planner_judge(struct planner *planner)
{
	for (size_t i = 0; i < planner->n_entries; i++) {
		struct entry *entry = planner->entries[i];

		if (entry->former_name && item_is(entry->former_name, "cell"))
			cell_judge(planner, entry);
	}
	for (size_t i = 0; i < planner->n_entries; i++) {
		struct entry *entry = planner->entries[i];

		if (entry->rival)
			rival_judge(planner, entry);
		else if (entry->n_unrecorded)
			unrecorded_judge(planner, entry);
		else if (entry->line)
			line_judge(planner, entry);
		else if (entry->former_name)
			return_judge(planner, entry);
		if (!entry->is_reported && entry_changes_cell(entry))
			move_judge(planner, entry);
		if (!entry->is_reported && entry->freed_name)
			reuse_judge(planner, entry);
		if (!entry->is_reported && entry->next &&
		    item_is(entry->stored.item, "topic"))
			publishers_judge(planner, entry);
		if (!entry->is_reported && entry->next && !entry->running &&
		    !entry->former_name && !planner->goes_back &&
		    item_is(entry->stored.item, "group"))
			new_group_judge(planner, entry);
	}
	buckets_judge(planner);
	schedules_judge(planner);
	leftovers_judge(planner);
	stale_lines_record(planner);
}

bool planner_refuses(const struct planner *planner)
{
	for (size_t i = 0; i < planner->n_findings; i++)
		if (planner->findings[i].refuses)
			return true;
	return false;
}
