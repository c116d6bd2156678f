#include "grants.h"

#include "record.h"

#include <cell/internal/memory.h>
#include <cell/internal/text.h>
#include <sys/param.h>

/* Revoked cells count, too. */
#define CHANGES_MAX (2 * GRANTS_MAX)

static struct secret_grants grants_of(const struct secret_record *record)
{
	if (record->grants)
		return *record->grants;
	return (struct secret_grants){ .n_base = record->n_cells,
				       .base = record->cells,
				       .base_ms = record->granted_ms };
}

/* The shorter list comes first. */
static int lists_compare(const char *const *a, size_t n_a, const char *const *b, size_t n_b)
{
	if (n_a != n_b)
		return n_a < n_b ? -1 : 1;
	for (size_t i = 0; i < n_a; i++)
		if (strcmp(a[i], b[i]) != 0)
			return strcmp(a[i], b[i]);
	return 0;
}

/* ---- changes ---- */

/* Grants that are being built. CHANGES is their list, and has room for all. */
struct draft {
	struct secret_grants grants;
	struct secret_grant_change *changes;
};

/* Returns whether CHANGE is news. At the same time, the revocation wins. */
static bool draft_take(struct draft *draft, struct secret_grant_change change)
{
	if (change.at_ms < draft->grants.cleared_ms)
		return false;
	for (size_t i = 0; i < draft->grants.n_changes; i++) {
		struct secret_grant_change *known = &draft->changes[i];

		if (strcmp(known->cell, change.cell) != 0)
			continue;
		if (change.at_ms < known->at_ms)
			return false;
		if (change.at_ms == known->at_ms && (known->revokes || !change.revokes))
			return false;
		*known = change;
		return true;
	}
	draft->changes[draft->grants.n_changes++] = change;
	return true;
}

/* A copy of FROM with room for N_MORE changes. NULL without memory. */
static struct draft *draft_new(struct secret_grants from, size_t n_more,
			       struct cell_arena *arena)
{
	struct draft *draft = cell_arena_alloc(arena, sizeof *draft);
	struct secret_grant_change *changes =
		cell_arena_calloc(arena, from.n_changes + n_more + 1, sizeof *changes);

	if (!draft || !changes)
		return NULL;
	*draft = (struct draft){ .grants = from, .changes = changes };
	draft->grants.changes = changes;
	draft->grants.n_changes = 0;
	for (size_t i = 0; i < from.n_changes; i++)
		(void)draft_take(draft, from.changes[i]);
	return draft;
}

int grants_note(struct secret_record *record, const struct secret_record *before,
		const struct secret_edit *edit, struct cell_arena *arena,
		struct cell_error *err)
{
	const struct secret_grants fresh = { .n_base = record->n_cells,
					     .base = record->cells,
					     .base_ms = record->granted_ms,
					     .cleared_ms = record->granted_ms };
	const struct secret_grants from = before ? grants_of(before) : fresh;
	struct draft *draft = draft_new(from, edit->n_cells, arena);

	if (!draft)
		return no_memory(err, "grants");
	for (size_t i = 0; before && i < edit->n_cells; i++)
		(void)draft_take(draft,
				 (struct secret_grant_change){ .cell = edit->cells[i],
							       .at_ms = record->granted_ms,
							       .revokes = edit->revokes });
	if (!edit->revokes && draft->grants.n_changes > MAX(from.n_changes, CHANGES_MAX))
		return cell_fail(
			err, CELL_RESOURCE_EXHAUSTED,
			"%s has had %d cells, which is the limit; remove it, and set it again",
			record->name, CHANGES_MAX);
	record->grants = &draft->grants;
	return 0;
}

/* ---- merging ---- */

static bool has_newer_base(const struct secret_grants *a, const struct secret_grants *b)
{
	if (a->base_ms != b->base_ms)
		return a->base_ms > b->base_ms;
	return lists_compare(a->base, a->n_base, b->base, b->n_base) < 0;
}

/* Set RECORD's cells by its grants. False without memory. */
static bool cells_derive(struct secret_record *record, struct cell_arena *arena)
{
	const struct secret_grants *grants = record->grants;

	record->cells = grants->base;
	record->n_cells = grants->n_base;
	for (size_t i = 0; i < grants->n_changes; i++) {
		const struct secret_grant_change *change = &grants->changes[i];

		if (!change->revokes && change->at_ms <= grants->base_ms)
			continue;
		if (!names_change(&record->cells, &record->n_cells, change->cell,
				  !change->revokes, arena))
			return false;
	}
	return true;
}

/* The time that MERGED needs so that an earlier release takes its list in place of OTHER's.
 */
static uint64_t time_to_replace(const struct secret_record *merged,
				const struct secret_record *other)
{
	if (lists_compare(merged->cells, merged->n_cells, other->cells, other->n_cells) == 0)
		return other->granted_ms;
	return other->granted_ms + 1;
}

int grants_merge(struct secret_record *record, const struct secret_record *theirs,
		 struct cell_arena *arena, struct cell_error *err)
{
	const struct secret_record before = *record;
	const struct secret_grants other = grants_of(theirs);
	struct secret_grants own = grants_of(record);
	bool has_news = other.cleared_ms > own.cleared_ms;
	struct draft *draft;

	own.cleared_ms = MAX(own.cleared_ms, other.cleared_ms);
	if (has_newer_base(&other, &own)) {
		own.base = other.base;
		own.n_base = other.n_base;
		own.base_ms = other.base_ms;
		has_news = true;
	}
	draft = draft_new(own, other.n_changes, arena);
	if (!draft)
		return no_memory(err, "grants");
	for (size_t i = 0; i < other.n_changes; i++)
		if (draft_take(draft, other.changes[i]))
			has_news = true;
	record->grants = &draft->grants;
	if (!cells_derive(record, arena))
		return no_memory(err, "grants");
	record->granted_ms =
		MAX(time_to_replace(record, &before), time_to_replace(record, theirs));
	return has_news || record->granted_ms != before.granted_ms;
}
