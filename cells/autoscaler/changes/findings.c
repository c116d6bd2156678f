/* The parts of a finding: amounts, names and advice. */
#include "findings.h"

#include <inttypes.h>
#include <sys/param.h>

/* ---- amounts ---- */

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

		sum->stored = MAX(sum->stored, its.stored);
		sum->waiting = MAX(sum->waiting, its.waiting);
		sum->failed = MAX(sum->failed, its.failed);
		sum->may_be_more |= its.may_be_more;
		sum->is_adopted |= its.is_adopted;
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

static const char *failed_text(struct planner *planner, struct amount amount)
{
	const char *failed = planner_text(planner, "%s%" PRIu64 " failed run%s",
					  amount.may_be_more ? "at least " : "",
					  amount.failed, amount.failed == 1 ? "" : "s");

	if (!amount.waiting)
		return failed;
	return planner_text(planner, "%" PRIu64 " unfinished and %s", amount.waiting, failed);
}

const char *amount_text(struct planner *planner, const char *item, struct amount amount)
{
	const char *unit = unit_of(item), *state = "";
	const uint64_t n = amount.waiting ? amount.waiting : amount.stored;

	if (amount.failed)
		return failed_text(planner, amount);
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

/* ---- advice ---- */

struct entry *group_topic(struct planner *planner, const char *group)
{
	return entry_named(planner, "topic", item_scope(planner, group));
}

const char *item_short_name(const struct planner *planner, const char *item)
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

const char *item_title(struct planner *planner, const char *item)
{
	return planner_text(planner, "the %.*s %s", item_kind_len(item), item,
			    item_short_name(planner, item));
}

const char *unused_line(struct planner *planner, const char *item)
{
	const char *name = item_short_name(planner, item);

	if (!planner->file || entry_has_stale_line(entry_find(planner, item)))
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
	    (item_is(from, "group") &&
	     group_topic(planner, from) == group_topic(planner, to)))
		return line_advice(planner, from, item_short_name(planner, from),
				   item_short_name(planner, to));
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

const char *delete_command(struct planner *planner, const char *item)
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

void entry_report(struct planner *planner, struct entry *entry, struct finding finding)
{
	entry->is_reported = true;
	if (finding.refuses && !entry->next && planner->file && entry_has_stale_line(entry))
		finding.text = planner_text(
			planner,
			"%s; it was in use after [unused] had named it, so no line there counts",
			finding.text);
	for (size_t i = 0; i < planner->n_findings; i++)
		if (has_same_advice(&planner->findings[i], &finding))
			return;
	planner_add(planner, finding);
}

const char *amount_claim(struct planner *planner, const char *item, struct amount amount)
{
	if (amount.stored || amount.waiting)
		return planner_text(planner, "%s has %s", item_title(planner, item),
				    amount_text(planner, item, amount));
	if (amount.doubt)
		return planner_text(planner, "%s may have %ss (%s)",
				    item_title(planner, item), unit_of(item), amount.doubt);
	return planner_text(planner, "%s has had other names", item_title(planner, item));
}
