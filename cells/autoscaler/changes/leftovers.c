/* Judges the items that the next release lacks. Would it strand work, or lose sight of data?
 */
#include "findings.h"

#include <cell/internal/table/engine.h>
#include <cell/internal/table/schema.h>
#include <cell/internal/text.h>
#include <sys/param.h>

/* Whether it is work, which stands still if no version declares it. */
static bool is_work(const char *item)
{
	return item_is(item, "group") || item_is(item, "job") || item_is(item, "signal");
}

/* The part of a group's AMOUNT that it has handled. */
static struct amount handled_of(struct amount amount)
{
	return (struct amount){ .stored =
					amount.stored - MIN(amount.waiting, amount.stored) };
}

/* ---- who goes, and who comes ---- */

static bool goes_now(const struct entry *entry)
{
	return entry && entry->running && entry_is_unused(entry);
}

/* A line for a cell also counts for what goes with it. */
static const struct app_value *acceptance_find(struct planner *planner,
					       const struct entry *entry)
{
	const struct entry *cell = entry_named(planner, "cell", entry->stored.cell);
	const struct app_value *own = unused_line_find(planner, entry);

	if (own || !cell || !entry_is_unused(cell))
		return own;
	return unused_line_find(planner, cell);
}

/* The same types in the same order, or more than half of the old members. */
static bool has_same_shape(const struct record_entry *old, const struct record_entry *now)
{
	bool has_same_types = old->n_shape == now->n_shape;
	size_t n_kept = 0;

	for (size_t i = 0; i < old->n_shape; i++) {
		const char *member = old->shape[i];

		n_kept += strings_have(now->shape, now->n_shape, member);
		if (has_same_types)
			has_same_types = strcmp(strchr(member, ':') ?: "",
						strchr(now->shape[i], ':') ?: "") == 0;
	}
	return has_same_types || 2 * n_kept > old->n_shape;
}

static bool is_similar(struct planner *planner, const struct entry *old,
		       const struct entry *now)
{
	const char *was = old->stored.item, *is = now->stored.item;

	if (!item_same_kind(was, is))
		return false;
	if (item_is(was, "group"))
		return group_topic(planner, was) == group_topic(planner, is);
	if (strcmp(item_base(was), item_base(is)) == 0)
		return true;
	if (item_is(was, "signal"))
		return item_same_cell(planner, was, is);
	return item_is(was, "bucket") || has_same_shape(&old->stored, &now->stored);
}

/*
 * An item that returns to its own data takes nobody's place. But a group does, if it is
 * behind OLD, which runs.
 */
static bool is_newcomer(struct planner *planner, struct entry *old, struct entry *now)
{
	if (now->is_new || entry_count(planner, now).stored == 0)
		return true;
	return item_is(now->stored.item, "group") && old->running &&
	       entry_count(planner, now).waiting > entry_count(planner, old).waiting;
}

/* The item that the next release seems to have in the place of OLD; or NULL. */
static const struct entry *successor_find(struct planner *planner, struct entry *old)
{
	const struct entry *best = NULL;

	for (size_t i = 0; !planner->goes_back && i < planner->n_entries; i++) {
		struct entry *now = planner->entries[i];

		if (!now->next || now->running || now->former_name ||
		    !is_similar(planner, old, now) || !is_newcomer(planner, old, now))
			continue;
		if (strcmp(item_base(old->stored.item), item_base(now->stored.item)) == 0)
			return now;
		if (!best || (!item_same_cell(planner, old->stored.item, best->stored.item) &&
			      item_same_cell(planner, old->stored.item, now->stored.item)))
			best = now;
	}
	return best;
}

/* ---- findings ---- */

/* The part of a group's name behind that of its cell, such as "-bill"; or NULL. */
static const char *group_suffix(const struct entry *entry)
{
	const char *rest = text_after(item_base(entry->stored.item), entry->stored.cell);

	if (!item_is(entry->stored.item, "group") || !rest || *rest != '-')
		return NULL;
	return rest;
}

/* Whether a new cell has SUCCESSOR, in the place of the cell that had ENTRY. */
static bool is_cell_replaced(struct planner *planner, const struct entry *entry,
			     const struct entry *successor)
{
	struct entry *was = item_cell(planner, entry->stored.item);
	const struct entry *is = item_cell(planner, successor->stored.item);
	const char *old_suffix = group_suffix(entry), *new_suffix = group_suffix(successor);

	if (old_suffix && new_suffix && strcmp(old_suffix, new_suffix) == 0) {
		was = entry_named(planner, "cell", entry->stored.cell);
		is = entry_named(planner, "cell", successor->stored.cell);
	}
	if (!was || !is || !entry_is_unused(was) || is->running || is->former_name)
		return false;
	/* A cell that is split has one new name. Its other items move alone. */
	if (!was->heir)
		was->heir = is;
	return was->heir == is;
}

/* The column of STATE that stands for the map whose table is ITEM; or NULL. */
static const char *map_find(const struct table_table *state, const char *item)
{
	const char *rest = text_after(item_base(item), state->name);
	const char *member = rest ? text_after(rest, "__") : NULL;

	if (!member || (state->key && state->key->n_columns))
		return NULL;
	for (size_t i = 0; i < state->n_columns; i++)
		if (state->columns[i].type == TABLE_COLUMN_TYPE_BOOL &&
		    strcmp(state->columns[i].name, member) == 0)
			return member;
	return NULL;
}

/*
 * If TO is the table of a map that had the table FROM, the advice for that; else NULL. A line
 * in [renamed] would leave out the state's column.
 */
static const char *map_advice(struct planner *planner, const char *from, const char *to)
{
	for (size_t i = 0; item_same_cell(planner, from, to) && i < planner->n_entries; i++) {
		const struct item *state = planner->entries[i]->next;
		const char *member, *former, *ns;

		if (!state || !state->table || !item_same_cell(planner, state->name, to))
			continue;
		member = map_find(state->table, to);
		former = text_after(item_base(from),
				    planner_text(planner, "%s__", state->table->name));
		if (!member || !former)
			continue;
		ns = table_engine_namespace(table_engine_of_cell(state->keeper)
						    ?: table_engine_default());
		return planner_text(planner,
				    "give the map '%s' these attributes:   "
				    "[[%s::entries(\"%s\"), %s::renamed(from = \"%s\")]]",
				    member, ns, item_base(from), ns, former);
	}
	return NULL;
}

static void replaced_report(struct planner *planner, struct entry *entry,
			    const struct entry *successor, struct amount amount)
{
	const char *from = entry->stored.item, *to = successor->stored.item;
	struct finding finding = {
		.refuses = !planner->is_forced,
		.text = planner_text(planner, "%s, and this release names %s in its place",
				     amount_claim(planner, from, amount),
				     item_short_name(planner, to)),
	};

	if (is_cell_replaced(planner, entry, successor)) {
		from = planner_text(planner, "cell %s", entry->stored.cell);
		to = planner_text(planner, "cell %s", successor->stored.cell);
	}
	if (item_is(from, "table"))
		finding.advice[0] = map_advice(planner, from, to);
	if (!finding.advice[0])
		finding.advice[0] = rename_advice(planner, from, to);
	finding.advice[1] =
		planner_text(planner, "or, to %s:   %s",
			     item_is(from, "group") ? "handle all again" : "leave it",
			     unused_line(planner, from));
	entry_report(planner, entry, finding);
}

static void stranded_report(struct planner *planner, struct entry *entry,
			    struct amount amount)
{
	const char *item = entry->stored.item;
	const char *lead = "add the option", *remedy = "wait until that work is done";

	if (amount.failed)
		remedy = planner_text(
			planner,
			"%sretry what has failed or run `cell jobs cancel --all --state failed %s`",
			amount.waiting ? "let the runs end, and " : "", item_path(item));
	if (planner->file && !entry_has_stale_line(entry))
		lead = planner_text(planner, "add to %s", planner->file);
	entry_report(planner, entry,
		     (struct finding){
			     .refuses = !planner->is_forced,
			     .text = planner_text(planner, "%s, and this release lacks it",
						  amount_claim(planner, item, amount)),
			     .advice = { planner_text(planner, "%s, or to leave it, %s:   %s",
						      remedy, lead,
						      unused_line(planner, item)) } });
}

static void left_report(struct planner *planner, struct entry *entry, struct amount amount)
{
	const char *item = entry->stored.item;
	struct finding finding = {
		.text = planner_text(planner,
				     "%s, and this release lacks it; nothing is deleted",
				     amount_claim(planner, item, amount)),
	};

	if (amount.is_adopted)
		finding.advice[0] =
			"it was adopted, so only its database's own tools delete it";
	else if (*planner->application)
		finding.advice[0] = planner_text(planner, "to delete it later:   %s",
						 delete_command(planner, item));
	entry_report(planner, entry, finding);
}

static bool has_expiry(const struct table_table *table)
{
	for (size_t i = 0; i < table->n_indexes; i++)
		if (strcmp(table->indexes[i].name, SCHEMA_EXPIRES) == 0)
			return true;
	return false;
}

/* Only a release of its own cell ends the expiry of a table. A shared table keeps it. */
static void expiry_judge(struct planner *planner, struct entry *entry)
{
	const struct entry *cell = entry_named(planner, "cell", entry->stored.cell);
	const struct item *item = NULL;
	struct finding finding = { 0 };
	struct amount amount;

	if (entry->running)
		item = items_find(&planner->running, entry->running);
	if (!item || !item->table || !has_expiry(item->table))
		return;
	if (!item->table->shared && !goes_now(cell))
		return;
	amount = entry_count(planner, entry);
	if (!amount.stored && !amount.doubt)
		return;
	finding.text =
		planner_text(planner, "%s, and its expiry goes on deleting rows without %s",
			     amount_claim(planner, entry->stored.item, amount),
			     entry->stored.cell);
	finding.refuses =
		!item->table->shared && !planner->is_forced && !planner->accepts_expiry;
	if (finding.refuses)
		finding.advice[0] = planner_text(planner,
						 "first deploy %s without that table; or to "
						 "let those rows go, add --accept expiry",
						 entry->stored.cell);
	entry_report(planner, entry, finding);
}

/* The waiting work of the items of KIND that go now, in the scope NAME. */
static uint64_t waiting_in(struct planner *planner, const char *kind, const char *name)
{
	uint64_t sum = 0;

	for (size_t i = 0; i < planner->n_entries; i++) {
		struct entry *entry = planner->entries[i];

		if (goes_now(entry) && item_is(entry->stored.item, kind) &&
		    strcmp(item_scope(planner, entry->stored.item), name) == 0)
			sum = MAX(sum, entry_count(planner, entry).waiting);
	}
	return sum;
}

/* The data that ENTRY leaves behind, unless another finding tells of it. */
static struct amount amount_left(struct planner *planner, struct entry *entry,
				 const struct entry *successor)
{
	const char *item = entry->stored.item;
	struct amount amount = entry_count(planner, entry);

	/* The groups of other applications go on. */
	if (item_is(item, "topic"))
		amount.waiting = waiting_in(planner, "group", item_path(item));
	if (successor && item_same_cell(planner, item, successor->stored.item))
		return amount;
	if (item_is(item, "signal") &&
	    amount.waiting <= waiting_in(planner, "job", item_scope(planner, item)))
		return (struct amount){ 0 };
	return amount;
}

/* Refuse a table of the shape and a former name of ENTRY, if that name is another table's
 * now. */
static void namesake_judge(struct planner *planner, struct entry *entry)
{
	const char *item = entry->stored.item;

	if (entry->stored.is_accepted && !planner->goes_back)
		return;
	for (size_t i = 0; i < planner->n_entries; i++) {
		const struct entry *other = planner->entries[i];
		const char *name = other->stored.item;

		if (!other->next || !item_is(name, "table") ||
		    !entry_has_freed(planner, entry, name) ||
		    !has_same_shape(&entry->stored, &other->stored) ||
		    !entry_count(planner, entry).stored)
			continue;
		entry_report(
			planner, entry,
			(struct finding){
				.refuses = !planner->is_forced,
				.text = planner_text(
					planner,
					"%s, and was called %s; this release would get another table by that name",
					amount_claim(planner, item, entry->amount),
					item_base(name)),
				.advice = {
					planner_text(
						planner,
						"to get these rows, deploy a source that calls the table %s",
						item_base(item)),
					planner_text(planner, "or, to leave it:   %s",
						     unused_line(planner, item)) } });
		return;
	}
}

/* LINE may be older than the work, or meant for an earlier item of that name. */
static void accepted_report(struct planner *planner, struct entry *entry,
			    const struct app_value *line)
{
	const char *item = entry->stored.item, *text;
	const struct entry *successor;
	struct amount amount;

	if (!line->line)
		return;
	successor = successor_find(planner, entry);
	if (!entry->running && !(successor && successor->is_new))
		return;
	amount = amount_left(planner, entry, successor);
	if (!amount.waiting && !amount.failed && !(successor && amount.stored))
		return;
	/* The successor of a group also gets what waits. */
	if (successor && item_is(item, "group") && handled_of(amount).stored)
		amount = handled_of(amount);
	text = planner_text(planner, "%s, and %s:%u leaves it behind",
			    amount_claim(planner, item, amount), planner->file, line->line);
	if (successor)
		text = planner_text(planner, "%s; %s %s", text,
				    item_short_name(planner, successor->stored.item),
				    item_is(item, "group") ? "may handle them all again"
							   : "starts empty");
	entry_report(planner, entry, (struct finding){ .text = text });
}

/*
 * An undo or a failed rollout has reversed the line of ENTRY. It still counts for the release
 * that it was written for, but not for a successor that no release has had.
 */
static void reversed_line_distrust(struct planner *planner, struct entry *entry)
{
	struct entry *cell = entry_named(planner, "cell", entry->stored.cell);
	const struct entry *successor;

	if (!entry->running || !(entry->stored.has_returned || entry->stored.is_accepted))
		return;
	successor = successor_find(planner, entry);
	if (!successor || !successor->is_new)
		return;
	entry->stored.has_stale_line = true;
	if (goes_now(cell) && unused_line_find(planner, cell))
		cell->stored.has_stale_line = true;
}

static void unused_judge(struct planner *planner, struct entry *entry)
{
	const char *item = entry->stored.item;
	const struct app_value *line;
	const struct entry *successor;
	struct amount amount;
	bool has_data;

	if (item_is(item, "cell"))
		return;
	reversed_line_distrust(planner, entry);
	line = acceptance_find(planner, entry);
	if (line) {
		entry->needs_release = !entry->stored.is_accepted &&
				       (item_is(item, "job") || item_is(item, "table"));
		entry->stored.is_accepted = true;
		accepted_report(planner, entry, line);
		expiry_judge(planner, entry);
		return;
	}
	if (item_is(item, "group") && goes_now(group_topic(planner, item)))
		return;
	if (item_is(item, "table"))
		namesake_judge(planner, entry);
	successor = successor_find(planner, entry);
	if (entry->is_reported || (!entry->running && !successor))
		return;
	amount = amount_left(planner, entry, successor);
	has_data = amount.stored || amount.waiting || (amount.doubt && entry->running);
	/* After `cell db rename`, only the record knows under which name the data is. */
	if (successor && entry->stored.n_names > 1 && !item_is(item, "table"))
		has_data |= is_cell_replaced(planner, entry, successor);
	if (successor && has_data)
		replaced_report(planner, entry, successor, amount);
	else if (amount.waiting || amount.failed ||
		 (has_data && amount.doubt && is_work(item)))
		stranded_report(planner, entry, amount);
	else
		expiry_judge(planner, entry);
	if (!entry->is_reported && has_data && !is_work(item))
		left_report(planner, entry, amount);
}

void publishers_judge(struct planner *planner, struct entry *entry)
{
	const char *item = entry->stored.item;
	const struct entry *successor;
	struct finding finding = { 0 };

	if (!entry_is_published(entry, &planner->running) ||
	    entry_is_published(entry, &planner->next) ||
	    entry_is_published(entry, &planner->foreign) || unused_line_find(planner, entry))
		return;
	finding.text =
		planner_text(planner,
			     "%s subscribes to %s, which this release no longer declares",
			     entry->next->cell, item_title(planner, item));
	successor = successor_find(planner, entry);
	if (successor) {
		finding.refuses = !planner->is_forced;
		finding.advice[0] =
			planner_text(planner, "subscribe to %s, and %s",
				     item_path(successor->stored.item),
				     rename_advice(planner, item, successor->stored.item));
		finding.advice[1] = planner_text(planner, "or, to leave it:   %s",
						 unused_line(planner, item));
	}
	entry_report(planner, entry, finding);
}

void new_group_judge(struct planner *planner, struct entry *entry)
{
	const char *item = entry->stored.item;

	for (size_t i = 0; i < planner->n_entries; i++) {
		struct entry *other = planner->entries[i];
		const char *name = other->stored.item;
		struct finding finding = { 0 };
		struct amount handled = { 0 };

		if (other->running && other->next && is_similar(planner, other, entry))
			handled = handled_of(entry_count(planner, other));
		if (!handled.stored || (!entry->is_new && entry_count(planner, entry).stored))
			continue;
		finding.text = planner_text(
			planner,
			"the new group %s begins at the oldest message, so it also gets the %s of %s",
			item_short_name(planner, item), amount_text(planner, name, handled),
			item_short_name(planner, name));
		finding.advice[0] =
			"a rename takes one deploy, and a line under [renamed]; see cell-changes(7)";
		entry_report(planner, entry, finding);
		return;
	}
}

void leftovers_judge(struct planner *planner)
{
	for (size_t i = 0; i < planner->n_entries; i++) {
		struct entry *entry = planner->entries[i];

		if (!entry->is_reported && entry_is_unused(entry))
			unused_judge(planner, entry);
	}
}

void planner_judge_again(struct planner *planner)
{
	planner->n_findings = 0;
	planner->is_forced = true;
	for (size_t i = 0; i < planner->n_entries; i++)
		planner->entries[i]->is_counted = false;
	leftovers_judge(planner);
}
