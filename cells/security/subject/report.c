#include "report.h"

#include <cell/internal/facts.h>
#include <cell/internal/memory.h>
#include <cell/internal/text.h>

int report_add(struct cell_call *call, struct security_report *report,
	       struct security_place place)
{
	struct security_place *places = (struct security_place *)report->places;

	for (size_t i = 0; i < report->n_places; i++) {
		if (strcmp(places[i].place, place.place) == 0) {
			places[i].count += place.count;
			return 0;
		}
	}
	return cell_append(call, report->n_places, report->places, place);
}

static int line_add(struct cell_call *call, size_t *n, const char *const **lines,
		    const char *place, const char *reason)
{
	const char *line = cell_arena_printf(cell_arena(call), "%s: %s", place, reason);

	if (!line)
		return no_memory(cell_error_slot(call), "a report");
	return strings_have(*lines, *n, line) ? 0 : cell_append(call, *n, *lines, line);
}

int report_skip(struct cell_call *call, struct security_report *report, const char *place,
		const char *reason)
{
	return line_add(call, &report->n_not_covered, &report->not_covered, place, reason);
}

int report_fail(struct cell_call *call, struct security_report *report, const char *place,
		const char *reason)
{
	return line_add(call, &report->n_unfinished, &report->unfinished, place, reason);
}

/* Servers share most data, so they repeat each other's lines. One line names them all. */
static int skip_merge(struct cell_call *call, struct security_report *report,
		      const char *node, const char *line)
{
	struct cell_arena *arena = cell_arena(call);
	const char *ending = cell_arena_printf(arena, ": %s", line);

	if (!ending)
		return no_memory(cell_error_slot(call), "a report");
	for (size_t i = 0; i < report->n_not_covered; i++) {
		const char **known =
			(const char **)&report->not_covered[i]; /* in the arena */
		const int nodes_len = (int)len_before(*known, ending);
		const char *merged;

		if (nodes_len)
			merged = cell_arena_printf(arena, "%.*s, %s%s", nodes_len, *known,
						   node, ending);
		else if (strcmp(*known, line) == 0)
			merged = cell_arena_printf(arena, "this node, %s%s", node, ending);
		else
			continue;
		if (!merged)
			return no_memory(cell_error_slot(call), "a report");
		*known = merged;
		return 0;
	}
	return report_skip(call, report, node, line);
}

int report_merge(struct cell_call *call, struct security_report *report, const char *node,
		 const struct security_report *other)
{
	int err = 0;

	for (size_t i = 0; !err && i < other->n_places; i++)
		err = report_add(call, report, other->places[i]);
	for (size_t i = 0; !err && i < other->n_unfinished; i++)
		err = report_fail(call, report, node, other->unfinished[i]);
	for (size_t i = 0; !err && i < other->n_not_covered; i++)
		err = skip_merge(call, report, node, other->not_covered[i]);
	return err;
}

int report_add_limits(struct cell_call *call, struct security_report *report,
		      bool has_account)
{
	int err = 0;

	for (const struct facts *it = facts_next(NULL); it; it = facts_next(it)) {
		if (has_account && facts_get(it, "personal", "accounts"))
			continue;
		for (size_t i = 0; !err && i < it->n_items; i++)
			if (strcmp(it->items[i].key, "not-covered") == 0)
				err = cell_append(call, report->n_not_covered,
						  report->not_covered, it->items[i].value);
	}
	return err;
}
