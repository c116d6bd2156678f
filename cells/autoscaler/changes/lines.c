/* Finds the lines of [renamed] and [unused] that do nothing, such as mistyped ones. */
#include "planner.h"

void line_refuse(struct planner *planner, const struct app_value *line, const char *reason,
		 const char *advice)
{
	planner_add(planner,
		    (struct finding){ .refuses = true,
				      .text = planner_text(planner, "%s:%u: %s",
							   planner->file, line->line, reason),
				      .advice = { advice } });
}

static void line_warn(struct planner *planner, const struct app_value *line,
		      const char *reason)
{
	planner_add(planner,
		    (struct finding){
			    .text = planner_text(planner,
						 "%s:%u: %s, so this line does nothing",
						 planner->file, line->line, reason) });
}

bool entry_matches(const struct entry *entry, const char *pattern)
{
	for (size_t i = 0; i < entry->stored.n_names; i++)
		if (item_matches(entry->stored.names[i], pattern))
			return true;
	return false;
}

struct entry *pattern_find(const struct planner *planner, const char *pattern)
{
	for (size_t i = 0; i < planner->n_entries; i++)
		if (entry_matches(planner->entries[i], pattern))
			return planner->entries[i];
	return NULL;
}

/* Whether the next release, or a later line, has the new name of LINE. */
static bool line_leads_on(const struct planner *planner, const struct app_value *line)
{
	for (size_t i = 0; i < planner->next.n; i++)
		if (item_matches(planner->next.at[i].name, line->value))
			return true;
	for (size_t i = 0; i < planner->n_renamed; i++)
		if (&planner->renamed[i] != line &&
		    item_matches(line->value, planner->renamed[i].name))
			return true;
	return false;
}

static void renamed_check(struct planner *planner, const struct app_value *line)
{
	struct entry *from = pattern_find(planner, line->name);
	const struct entry *to = pattern_find(planner, line->value);
	const char *reason =
		planner_text(planner, "this release declares no %s", line->value);

	if (from && from->running && entry_is_unused(from) && !to) {
		line_refuse(planner, line, reason,
			    "correct the name, or build the cells again");
		/* One refusal is enough. */
		from->is_foreign = true;
		return;
	}
	/* The line has been applied, or this mesh began after it. */
	if (to && (to == from || !from || to->stored.n_freed))
		return;
	/* A first deploy cannot tell a mistake from a line about the past. */
	if (!line_leads_on(planner, line) && (from || planner->running.n))
		line_warn(planner, line, reason);
}

static void unused_check(struct planner *planner, const struct app_value *line)
{
	const struct entry *declared = NULL;

	for (size_t i = 0; i < planner->n_entries; i++) {
		const struct entry *entry = planner->entries[i];

		if (!entry_matches(entry, line->name))
			continue;
		/* The judge refuses an item that would return to a former name. */
		if (!entry->next || entry->former_name || entry->next->is_only_read)
			return;
		declared = entry;
	}
	if (declared)
		line_warn(planner, line,
			  planner_text(planner, "this release still declares the %s",
				       declared->stored.item));
	else if (planner->running.n)
		line_warn(planner, line,
			  planner_text(planner, "the record of %s has no %s",
				       planner->application, line->name));
}

bool entry_has_stale_line(const struct entry *entry)
{
	return entry && entry->running && entry->stored.has_stale_line;
}

const struct app_value *unused_line_find(const struct planner *planner,
					 const struct entry *entry)
{
	for (size_t i = 0; entry && i < planner->n_unused; i++) {
		const struct app_value *line = &planner->unused[i];

		if (entry_matches(entry, line->name) &&
		    !(line->line && entry_has_stale_line(entry)))
			return line;
	}
	return NULL;
}

static bool has_unused_line(const struct planner *planner, const struct entry *entry)
{
	for (size_t i = 0; i < planner->n_unused; i++)
		if (planner->unused[i].line && entry_matches(entry, planner->unused[i].name))
			return true;
	return false;
}

void stale_lines_record(struct planner *planner)
{
	for (size_t i = 0; planner->file && i < planner->n_entries; i++) {
		struct entry *entry = planner->entries[i];
		const bool is_stale = has_unused_line(planner, entry);

		if (!entry_is_published(entry, &planner->next))
			continue;
		entry->needs_release = is_stale != entry->stored.has_stale_line;
		entry->stored.has_stale_line = is_stale;
		entry->stored.has_returned = false;
	}
}

void lines_check(struct planner *planner)
{
	for (size_t i = 0; i < planner->n_renamed; i++)
		renamed_check(planner, &planner->renamed[i]);
	/* An option --accept has no line. If it is mistyped, the refusal comes again. */
	for (size_t i = 0; i < planner->n_unused; i++)
		if (planner->unused[i].line)
			unused_check(planner, &planner->unused[i]);
}
