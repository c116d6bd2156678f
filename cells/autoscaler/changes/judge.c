/* Would the next release strand work, or lose data from sight? And what would help? */
#include "planner.h"

#include <cell/internal/deliver.h>
#include <cell/internal/table/schema.h>
#include <cell/internal/text.h>
#include <inttypes.h>

/* ---- amounts ---- */

static uint64_t larger(uint64_t a, uint64_t b)
{
	return a > b ? a : b;
}

/* A keeper may know the data under any of its names. */
struct amount entry_count(struct planner *planner, struct entry *entry)
{
	const struct record_entry *stored = &entry->stored;
	struct amount *sum = &entry->amount;

	if (entry->is_counted || !*stored->keeper)
		return *sum;
	*sum = (struct amount){ 0 };
	entry->is_counted = true;
	for (size_t i = 0; i < stored->n_names; i++) {
		const struct amount its =
			planner->count(planner->userdata, stored->keeper, stored->names[i]);

		sum->stored = larger(sum->stored, its.stored);
		sum->waiting = larger(sum->waiting, its.waiting);
		sum->may_be_more |= its.may_be_more;
		sum->is_local |= its.is_local;
		sum->doubt = sum->doubt ?: its.doubt;
		sum->old_node = sum->old_node ?: its.old_node;
	}
	return *sum;
}

static const char *unit_of(const char *item)
{
	if (item_is(item, "table"))
		return "row";
	if (item_is(item, "bucket"))
		return "object";
	if (item_is(item, "topic") || item_is(item, "group"))
		return "message";
	return "run";
}

const char *amount_text(struct planner *planner, const char *item, struct amount amount)
{
	const char *unit = unit_of(item), *state = "";
	const uint64_t n = amount.waiting ? amount.waiting : amount.stored;

	if (!n)
		return "";
	if (amount.waiting)
		state = strcmp(unit, "run") == 0 ? "unfinished " : "waiting ";
	else if (item_is(item, "group"))
		state = "handled ";
	return planner_text(planner, "%s%" PRIu64 " %s%s%s",
			    amount.may_be_more ? "at least " : "", n, state, unit,
			    n == 1 ? "" : "s");
}

/* Whether it is work, which stands still if no version declares it. */
static bool is_work(const char *item)
{
	return item_is(item, "group") || item_is(item, "job") || item_is(item, "signal");
}

/* ---- who goes, and who comes ---- */

static bool goes_now(const struct entry *entry)
{
	return entry && entry->running && entry_is_unused(entry);
}

static struct entry *topic_of(struct planner *planner, const char *group)
{
	return entry_named(planner, "topic", item_scope(planner, group));
}

static bool is_listed(const struct planner *planner, const struct entry *entry)
{
	for (size_t i = 0; entry && i < planner->n_unused; i++)
		if (entry_matches(entry, planner->unused[i].name))
			return true;
	return false;
}

/* A line for a cell or a topic also counts for what goes with it. */
static bool is_accepted(struct planner *planner, const struct entry *entry)
{
	const struct entry *cell = entry_named(planner, "cell", entry->stored.cell);

	if (is_listed(planner, entry))
		return true;
	return cell && entry_is_unused(cell) && is_listed(planner, cell);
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
		return topic_of(planner, was) == topic_of(planner, is);
	if (strcmp(item_base(was), item_base(is)) == 0)
		return true;
	if (item_is(was, "signal"))
		return item_same_cell(planner, was, is);
	return item_is(was, "bucket") || has_same_shape(&old->stored, &now->stored);
}

/* An item that returns to its own data takes nobody's place. */
static bool is_newcomer(struct planner *planner, struct entry *now)
{
	if (now->is_new)
		return true;
	if (item_is(now->stored.item, "group"))
		return false;
	return entry_count(planner, now).stored == 0;
}

/* The item that the next release seems to have in the place of OLD; or NULL. */
static const struct entry *successor_find(struct planner *planner, const struct entry *old)
{
	const struct entry *best = NULL;

	for (size_t i = 0; !planner->goes_back && i < planner->n_entries; i++) {
		struct entry *now = planner->entries[i];

		if (!now->next || now->running || now->former_name ||
		    !is_similar(planner, old, now) || !is_newcomer(planner, now))
			continue;
		if (strcmp(item_base(old->stored.item), item_base(now->stored.item)) == 0)
			return now;
		if (!best || (!item_same_cell(planner, old->stored.item, best->stored.item) &&
			      item_same_cell(planner, old->stored.item, now->stored.item)))
			best = now;
	}
	return best;
}

/* ---- advice ---- */

/* The name of ITEM in a line: without its scope, if that leaves no doubt. */
static const char *short_name(const struct planner *planner, const char *item)
{
	const struct entry *own = entry_find(planner, item);

	for (size_t i = 0; i < planner->n_entries; i++) {
		const struct entry *other = planner->entries[i];

		if (other != own && item_same_kind(other->stored.item, item) &&
		    strcmp(item_base(other->stored.item), item_base(item)) == 0)
			return item_path(item);
	}
	return item_base(item);
}

static const char *title_of(struct planner *planner, const char *item)
{
	return planner_text(planner, "the %.*s %s", item_kind_len(item), item,
			    short_name(planner, item));
}

/* The line that leaves ITEM behind. */
static const char *unused_line(struct planner *planner, const char *item)
{
	const char *name = short_name(planner, item);

	if (!planner->file)
		return planner_text(planner, "--accept %.*s.%s", item_kind_len(item), item,
				    name);
	return planner_text(planner, "[unused] %.*s = %s", item_kind_len(item), item, name);
}

static const char *line_advice(struct planner *planner, const char *item, const char *from,
			       const char *to)
{
	if (!planner->file)
		return "keep its name, or rename it in the file of an application; see "
		       "cell-changes(7)";
	return planner_text(planner, "add to %s:   [renamed] %.*s.%s = %s", planner->file,
			    item_kind_len(item), item, from, to);
}

/* FROM is a bucket, job or signal, and TO is in another cell. */
static const char *stay_advice(struct planner *planner, const char *from, const char *to)
{
	const struct entry *cell = item_cell(planner, from);
	const char *owner = cell ? item_path(cell->stored.item) : item_scope(planner, from);

	if (item_is(from, "bucket"))
		return planner_text(
			planner,
			"a bucket moves only with all others of its cell, to a cell that has "
			"none; else keep it in %s with writers = [\"%s\"], "
			"and in %s write blob::bucket(\"%s\", of = \"%s\")",
			owner, item_scope(planner, to), item_scope(planner, to),
			item_base(from), owner);
	return planner_text(
		planner,
		"only a deployed task can move; keep it also in %s until its runs "
		"have finished, and start new runs in %s",
		owner, item_scope(planner, to));
}

const char *rename_advice(struct planner *planner, const char *from, const char *to)
{
	if (item_same_cell(planner, from, to) ||
	    (item_is(from, "group") && topic_of(planner, from) == topic_of(planner, to)))
		return line_advice(planner, from, short_name(planner, from),
				   short_name(planner, to));
	if (item_can_move(planner, from, to))
		return line_advice(planner, from, item_path(from), item_path(to));
	if (item_is(from, "group"))
		return "a group stays with its topic; rename the topic instead";
	if (item_is(from, "table"))
		return planner_text(planner,
				    "keep it in %s, or give %s the attribute "
				    "db::renamed(from = \"%s\"); see db-macros(7)",
				    item_scope(planner, from), item_path(to),
				    item_path(from));
	return stay_advice(planner, from, to);
}

static const char *delete_command(struct planner *planner, const char *item)
{
	return planner_text(planner, "cell app delete %s %.*s %s%s", planner->application,
			    item_kind_len(item), item, item_path(item), planner->env);
}

/* ---- findings ---- */

static bool has_same_advice(const struct finding *a, const struct finding *b)
{
	return a->advice[1] && b->advice[1] && strcmp(a->advice[0], b->advice[0]) == 0 &&
	       strcmp(a->advice[1], b->advice[1]) == 0;
}

/* Several items of one cell may have one remedy. It is told once. */
static void report(struct planner *planner, struct entry *entry, struct finding finding)
{
	entry->is_reported = true;
	for (size_t i = 0; i < planner->n_findings; i++)
		if (has_same_advice(&planner->findings[i], &finding))
			return;
	planner_add(planner, finding);
}

static const char *has_text(struct planner *planner, const char *item, struct amount amount)
{
	if (amount.stored || amount.waiting)
		return planner_text(planner, "%s has %s", title_of(planner, item),
				    amount_text(planner, item, amount));
	if (amount.doubt)
		return planner_text(planner, "%s may have %ss (%s)", title_of(planner, item),
				    unit_of(item), amount.doubt);
	return planner_text(planner, "%s has had other names", title_of(planner, item));
}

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

static void replaced_report(struct planner *planner, struct entry *entry,
			    const struct entry *successor, struct amount amount)
{
	const char *from = entry->stored.item, *to = successor->stored.item;
	struct finding finding = {
		.refuses = !planner->is_forced,
		.text = planner_text(planner, "%s, and this release names %s in its place",
				     has_text(planner, from, amount),
				     short_name(planner, to)),
	};

	if (is_cell_replaced(planner, entry, successor)) {
		from = planner_text(planner, "cell %s", entry->stored.cell);
		to = planner_text(planner, "cell %s", successor->stored.cell);
	}
	finding.advice[0] = rename_advice(planner, from, to);
	finding.advice[1] =
		planner_text(planner, "or, to leave it:   %s", unused_line(planner, from));
	report(planner, entry, finding);
}

static void stranded_report(struct planner *planner, struct entry *entry,
			    struct amount amount)
{
	const char *item = entry->stored.item;
	const char *lead = planner->file ? planner_text(planner, "add to %s", planner->file)
					 : "add the option";

	report(planner, entry,
	       (struct finding){
		       .refuses = !planner->is_forced,
		       .text = planner_text(planner, "%s, and this release lacks it",
					    has_text(planner, item, amount)),
		       .advice = {
			       planner_text(planner,
					    "wait until that work is done, or to leave it, "
					    "%s:   %s",
					    lead, unused_line(planner, item)) } });
}

static void left_report(struct planner *planner, struct entry *entry, struct amount amount)
{
	const char *item = entry->stored.item;
	struct finding finding = {
		.text = planner_text(planner,
				     "%s, and this release lacks it; nothing is deleted",
				     has_text(planner, item, amount)),
	};

	if (*planner->application)
		finding.advice[0] = planner_text(planner, "to delete it later:   %s",
						 delete_command(planner, item));
	report(planner, entry, finding);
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
			     has_text(planner, entry->stored.item, amount),
			     entry->stored.cell);
	finding.refuses =
		!item->table->shared && !planner->is_forced && !planner->accepts_expiry;
	if (finding.refuses)
		finding.advice[0] = planner_text(planner,
						 "first deploy %s without that table; or to "
						 "let those rows go, add --accept expiry",
						 entry->stored.cell);
	report(planner, entry, finding);
}

/* The waiting work of the items of KIND that go now, in the scope NAME. */
static uint64_t waiting_in(struct planner *planner, const char *kind, const char *name)
{
	uint64_t sum = 0;

	for (size_t i = 0; i < planner->n_entries; i++) {
		struct entry *entry = planner->entries[i];

		if (goes_now(entry) && item_is(entry->stored.item, kind) &&
		    strcmp(item_scope(planner, entry->stored.item), name) == 0)
			sum = larger(sum, entry_count(planner, entry).waiting);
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
		report(planner, entry,
		       (struct finding){
			       .refuses = !planner->is_forced,
			       .text = planner_text(
				       planner,
				       "%s, and was called %s; this release would get another table by that name",
				       has_text(planner, item, entry->amount),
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

static void unused_judge(struct planner *planner, struct entry *entry)
{
	const char *item = entry->stored.item;
	const struct entry *successor;
	struct amount amount;
	bool has_data;

	if (item_is(item, "cell"))
		return;
	if (is_accepted(planner, entry)) {
		entry->is_newly_accepted = !entry->stored.is_accepted;
		entry->stored.is_accepted = true;
		expiry_judge(planner, entry);
		return;
	}
	if (item_is(item, "group") && (!entry->running || goes_now(topic_of(planner, item))))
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
	else if (amount.waiting || (has_data && amount.doubt && is_work(item)))
		stranded_report(planner, entry, amount);
	else
		expiry_judge(planner, entry);
	if (!entry->is_reported && has_data && !is_work(item))
		left_report(planner, entry, amount);
}

static void line_report(struct planner *planner, struct entry *entry, const char *reason,
			const char *advice)
{
	report(planner, entry,
	       (struct finding){ .refuses = true,
				 .text = planner_text(planner, "%s:%u: %s", planner->file,
						      entry->line->line, reason),
				 .advice = { advice } });
}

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
				 has_text(planner, from, amount),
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
				     has_text(planner, from, amount), planner->application),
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
	if (entry->takes_used_name)
		advice = planner_text(planner, "choose another name, or delete that:   %s",
				      delete_command(planner, item));
	line_report(planner, entry,
		    planner_text(planner, "%s of its own", has_text(planner, item, taken)),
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
		report(planner, entry,
		       (struct finding){
			       .refuses = true,
			       .text = planner_text(
				       planner,
				       "%s is a former name of %s, so it would get the data "
				       "that is to stay unused",
				       short_name(planner, is), title_of(planner, was)),
			       .advice = {
				       "choose a name that was never used; or to get that data, "
				       "do not call it unused" } });
		return;
	}
}

/* Nothing can count the tables in a backup, so only the owner knows whether one matters. */
static void backups_judge(struct planner *planner, struct entry *entry)
{
	if (planner->accepts_reuse || planner->is_forced)
		return;
	report(planner, entry,
	       (struct finding){
		       .refuses = true,
		       .text = planner_text(planner,
					    "%s is a former name of the table %s, so a node "
					    "from an older backup or disk snapshot would mix "
					    "up the two tables",
					    item_path(entry->freed_name),
					    item_path(entry->stored.item)),
		       .advice = { "give the new table a name that was never used",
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
	report(planner, entry,
	       (struct finding){
		       .refuses = !planner->is_forced,
		       .text = planner_text(planner,
					    "%s from before it became %s, so no new table "
					    "can take that name yet",
					    has_text(planner, name, left),
					    item_path(entry->stored.item)),
		       .advice = { "wait until every node has the running release, or choose "
				   "a name that was never used" } });
}

/* Whether a cell of ITEMS declares the topic ENTRY, and does not only subscribe to it. */
static bool is_published(const struct items *items, const struct entry *entry)
{
	for (size_t i = 0; i < items->n; i++)
		if (!items->at[i].is_only_read &&
		    strings_have(entry->stored.names, entry->stored.n_names,
				 items->at[i].name))
			return true;
	return false;
}

/* A topic has lost its publishers, perhaps by a rename that its subscribers have missed. */
static void publishers_judge(struct planner *planner, struct entry *entry)
{
	const char *item = entry->stored.item;
	const struct entry *successor;
	struct finding finding = { 0 };

	if (!is_published(&planner->running, entry) || is_published(&planner->next, entry) ||
	    is_published(&planner->foreign, entry) || is_listed(planner, entry))
		return;
	finding.text =
		planner_text(planner,
			     "%s subscribes to %s, which this release no longer declares",
			     entry->next->cell, title_of(planner, item));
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
	report(planner, entry, finding);
}

/* ---- other cells ---- */

static void refuse(struct planner *planner, struct entry *entry, const char *text,
		   const char *advice)
{
	report(planner, entry,
	       (struct finding){ .refuses = true, .text = text, .advice = { advice } });
}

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
		       planner_text(planner, "%s of its own", has_text(planner, to, taken)),
		       "give the cell a name that was never used");
}

/* ---- all entries ---- */

static void leftovers_judge(struct planner *planner)
{
	for (size_t i = 0; i < planner->n_entries; i++) {
		struct entry *entry = planner->entries[i];

		if (!entry->is_reported && entry_is_unused(entry))
			unused_judge(planner, entry);
	}
}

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
	}
	buckets_judge(planner);
	leftovers_judge(planner);
}

void planner_judge_again(struct planner *planner)
{
	planner->n_findings = 0;
	planner->is_forced = true;
	for (size_t i = 0; i < planner->n_entries; i++)
		planner->entries[i]->is_counted = false;
	leftovers_judge(planner);
}

bool planner_refuses(const struct planner *planner)
{
	for (size_t i = 0; i < planner->n_findings; i++)
		if (planner->findings[i].refuses)
			return true;
	return false;
}
