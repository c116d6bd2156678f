#include "needs.h"

#include <assert.h>

static_assert(MEMO_NAMES_MAX <= 32, "`tables` has a bit for each name");

static bool has(const struct memo_needs *needs, uint64_t name)
{
	for (size_t i = 0; i < needs->names.n; i++)
		if (needs->names.items[i] == name)
			return true;
	return false;
}

static void append(struct memo_needs *needs, uint64_t name, bool is_table)
{
	if (needs->names.n == MEMO_NAMES_MAX) {
		needs->is_unknown = true;
		return;
	}
	needs->tables |= (uint32_t)is_table << needs->names.n;
	needs->names.items[needs->names.n++] = name;
}

/* Tables stay: another process must know what to watch. */
static void widen(struct memo_needs *needs)
{
	const struct memo_needs old = *needs;

	needs->names.n = needs->n_own;
	needs->tables = 0;
	append(needs, MEMO_NAME_ANY, false);
	for (size_t i = old.n_own; i < old.names.n; i++)
		if (old.tables >> i & 1)
			append(needs, old.names.items[i], true);
}

bool memo_needs_add(struct memo_needs *needs, uint64_t name, bool is_table)
{
	if (has(needs, name) || (!is_table && has(needs, MEMO_NAME_ANY)))
		return false;
	if (needs->names.n == MEMO_NAMES_MAX)
		widen(needs);
	if (is_table || !has(needs, MEMO_NAME_ANY))
		append(needs, name, is_table);
	return true;
}

void memo_needs_end_by(struct memo_needs *needs, uint64_t at_ms)
{
	if (at_ms && (!needs->ends_at_ms || at_ms < needs->ends_at_ms))
		needs->ends_at_ms = at_ms;
}

void memo_needs_forget(struct memo_needs *needs, uint64_t name)
{
	if (memo_is_invalidated(needs->names.items + needs->n_own,
				needs->names.n - needs->n_own, name))
		needs->is_old = true;
}
