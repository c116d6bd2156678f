#include "families.h"

#include "ops_metrics.cell.h"

#include <string.h>

void families_init(struct families *families)
{
	cell_arena_init(&families->arena, 0);
	families->n = 0;
	families->refused = 0;
}

void families_deinit(struct families *families)
{
	cell_arena_deinit(&families->arena);
}

static struct owned_family *family_define(struct families *families, const char *cell,
					  const struct ops_sample *sample)
{
	struct cell_arena *arena = &families->arena;
	struct family family = { .kind = TELEMETRY_KIND_GAUGE };

	if (families->n == FAMILIES_MAX)
		return NULL;
	if (sample->kind == OPS_SAMPLE_KIND_COUNTER)
		family.kind = TELEMETRY_KIND_COUNTER;
	family.name = cell_arena_strdup(arena, sample->name);
	family.help = cell_arena_strdup(arena, sample->help);
	cell = cell_arena_strdup(arena, cell);
	if (!cell || !family.name || !family.help)
		return NULL;
	for (size_t i = 0; i < sample->n_labels / 2; i++) {
		family.labels[i] = cell_arena_strdup(arena, sample->labels[2 * i]);
		if (!family.labels[i])
			return NULL;
	}
	families->all[families->n] = (struct owned_family){ .family = family, .cell = cell };
	return &families->all[families->n++];
}

static struct owned_family *family_get(struct families *families, const char *cell,
				       const struct ops_sample *sample)
{
	if (sample->n_labels % 2 || sample->n_labels / 2 > FAMILY_LABELS_MAX)
		return NULL;
	for (size_t i = 0; i < families->n; i++)
		if (strcmp(families->all[i].family.name, sample->name) == 0)
			return &families->all[i];
	return family_define(families, cell, sample);
}

static bool has_same_labels(const struct family *family, const struct ops_sample *sample)
{
	const size_t n = sample->n_labels / 2;

	for (size_t i = 0; i < n; i++)
		if (!family->labels[i] ||
		    strcmp(family->labels[i], sample->labels[2 * i]) != 0)
			return false;
	return !family->labels[n];
}

const char *families_take(struct families *families, const char *cell,
			  const struct ops_sample *sample, struct sheet *sheet)
{
	struct owned_family *owned = family_get(families, cell, sample);
	const char *values[FAMILY_LABELS_MAX] = { 0 };

	if (owned && strcmp(owned->cell, cell) != 0) {
		families->refused++;
		if (owned->is_contested)
			return NULL;
		owned->is_contested = true;
		return owned->cell;
	}
	if (!owned || !has_same_labels(&owned->family, sample)) {
		families->refused++;
		return NULL;
	}
	for (size_t i = 0; i < sample->n_labels / 2; i++)
		values[i] = sample->labels[2 * i + 1];
	if (sample->kind == OPS_SAMPLE_KIND_MAXIMUM)
		sheet_raise(sheet, &owned->family, values, sample->value);
	else
		sheet_add(sheet, &owned->family, values, sample->value);
	return NULL;
}
