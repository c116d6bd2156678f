#include "holders.h"

#include <cell/internal/array.h>
#include <cell/internal/text.h>
#include <stdlib.h>

uint64_t retention_longer(uint64_t a_ms, uint64_t b_ms)
{
	if (!a_ms || !b_ms)
		return 0;
	return a_ms > b_ms ? a_ms : b_ms;
}

/* An empty list admits every cell. */
static bool cells_widen(const char *const **cells, size_t *n, const char *const *others,
			size_t n_others, struct cell_arena *arena)
{
	const char **all;

	if (!*n || !n_others) {
		*n = 0;
		return true;
	}
	all = array_copy(arena, *cells, *n, n_others, sizeof *all);
	if (!all)
		return false;
	for (size_t i = 0; i < n_others; i++)
		if (!strings_have(all, *n, others[i]))
			all[(*n)++] = others[i];
	*cells = all;
	return true;
}

bool settings_widen(struct stream_settings *settings, const struct stream_settings *other,
		    struct cell_arena *arena)
{
	settings->retention_ms =
		retention_longer(settings->retention_ms, other->retention_ms);
	settings->is_replicated |= other->is_replicated;
	settings->is_local &= other->is_local;
	return cells_widen(&settings->writers, &settings->n_writers, other->writers,
			   other->n_writers, arena) &&
	       cells_widen(&settings->readers, &settings->n_readers, other->readers,
			   other->n_readers, arena);
}

bool holders_have(const struct stream_topic *topic, const char *cell)
{
	for (size_t i = 0; i < topic->n_holders; i++)
		if (strcmp(topic->holders[i].cell, cell) == 0)
			return true;
	return false;
}

static int by_cell(const void *a, const void *b)
{
	return strcmp(((const struct stream_holder *)a)->cell,
		      ((const struct stream_holder *)b)->cell);
}

bool holders_put(struct stream_topic *topic, const char *cell,
		 const struct stream_settings *settings, struct cell_arena *arena,
		 struct stream_settings **ret_merged)
{
	struct stream_holder *all =
		cell_arena_calloc(arena, topic->n_holders + 1, sizeof *all);
	struct stream_settings *merged = cell_arena_alloc(arena, sizeof *merged);
	size_t n = 0;

	if (!all || !merged)
		return false;
	for (size_t i = 0; i < topic->n_holders; i++)
		if (strcmp(topic->holders[i].cell, cell) != 0 && topic->holders[i].settings)
			all[n++] = topic->holders[i];
	if (settings)
		all[n++] = (struct stream_holder){ .cell = cell, .settings = settings };
	qsort(all, n, sizeof *all, by_cell);
	for (size_t i = 0; i < n; i++) {
		if (i == 0)
			*merged = *all[i].settings;
		else if (!settings_widen(merged, all[i].settings, arena))
			return false;
	}
	topic->holders = all;
	topic->n_holders = n;
	*ret_merged = n ? merged : NULL;
	return true;
}
