#include "capable.h"

#include "agent/holding.h"

#include <cell/internal/memory.h>
#include <cell/internal/node.h>
#include <cell/internal/strbuf.h>
#include <string.h>

/* A near cell that the caller may not use must not hide a far one that it may. */
static struct strbuf without_nearby(const char *tag, struct cell_arena *arena)
{
	struct strbuf rest = strbuf_new(arena);

	while (*tag) {
		const size_t len = strcspn(tag, ":");

		if (len != strlen(TAGS_NEARBY) || strncmp(tag, TAGS_NEARBY, len) != 0)
			strbuf_put(&rest, "%s%.*s", rest.len ? ":" : "", (int)len, tag);
		tag += len + (tag[len] == ':');
	}
	return rest;
}

/* The N ENTRIES are of one cell, the nearest first. A rollout's weights choose the revision.
 */
static int send_one(struct nucleus *nucleus, const struct nucleus_entry *entries, size_t n,
		    bool wants_nearby, struct nucleus_entry_sink *out)
{
	struct holding *holding = holding_find(&nucleus->agent, entries->cell);
	const struct nucleus_entry *picked;
	struct nucleus_entry chosen;

	if (!holding || !holding->is_registered || !holding->wanted.stable)
		return nucleus_entry_send(out, entries);
	picked = pick(&holding->picker, &holding->wanted, entries, n, nucleus->node, 0);
	if (!picked || picked->health != NUCLEUS_HEALTH_PASSING)
		return 0;
	while (pick_revision_of(&holding->wanted, entries) !=
	       pick_revision_of(&holding->wanted, picked))
		entries++;
	chosen = wants_nearby ? *entries : *picked;
	chosen.instance |= CELL_PLACE_PREFERRED;
	return nucleus_entry_send(out, &chosen);
}

int capable_send(struct cell_call *call, struct nucleus *nucleus,
		 const struct nucleus_query *query, struct nucleus_entry_sink *out)
{
	const char *tag = query->capabilities[0];
	const struct strbuf rest = without_nearby(tag, cell_arena(call));
	struct nucleus_query anywhere = *query;
	struct nucleus_entry *all, *of_cell;
	size_t n;
	int err = 0;

	if (!rest.len && !rest.failed)
		return cell_refuse(call, CELL_INVALID_ARGUMENT, "'%s' names no capability",
				   tag);
	anywhere.capabilities = (const char *[]){ rest.text };
	if (rest.failed ||
	    directory_find(nucleus->directory, &anywhere, cell_arena(call), &all, &n) ||
	    !(of_cell = cell_arena_calloc(cell_arena(call), n + 1, sizeof *of_cell)))
		return no_memory(cell_error_slot(call), "the instances with %s", tag);
	while (!err && n > 0) {
		const char *cell = all[0].cell;
		size_t n_of_cell = 0, n_others = 0;

		for (size_t i = 0; i < n; i++)
			if (strcmp(all[i].cell, cell) == 0)
				of_cell[n_of_cell++] = all[i];
			else
				all[n_others++] = all[i];
		n = n_others;
		err = send_one(nucleus, of_cell, n_of_cell, tags_want_nearby(tag), out);
	}
	return err;
}
