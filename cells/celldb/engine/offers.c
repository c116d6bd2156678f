#include "offers.h"

#include <cell/internal/array.h>
#include <cell/internal/memory.h>

struct offer {
	const struct value *value;
	const struct draft_row *row;
};

/* Of one column. */
struct offers {
	struct offers *next;
	const struct catalog_table *table;
	uint16_t column;
	struct offer *items; /* by value */
	size_t n;
};

static int offer_compare(const void *a, const void *b)
{
	return value_compare(((const struct offer *)a)->value,
			     ((const struct offer *)b)->value);
}

/* NULL without memory. */
static const struct offers *offers_get(struct draft *draft, const struct catalog_table *table,
				       uint16_t column)
{
	struct offers *offers;

	for (offers = draft->offers; offers; offers = offers->next)
		if (offers->table == table && offers->column == column)
			return offers;
	offers = cell_arena_alloc(draft->arena, sizeof *offers);
	if (!offers)
		return NULL;
	*offers = (struct offers){ .next = draft->offers, .table = table, .column = column };
	for (const struct draft_row *row = draft->first; row; row = row->next) {
		struct offer *offer;

		if (row->table != table || !row->is_changed || !row->after)
			continue;
		offer = array_push(draft->arena, offers->items, offers->n);
		if (!offer)
			return NULL;
		*offer = (struct offer){ .value = &row->after[column], .row = row };
	}
	if (offers->n)
		qsort(offers->items, offers->n, sizeof *offers->items, offer_compare);
	draft->offers = offers;
	return offers;
}

/* The place of the first offer that is not below VALUE. */
static size_t offers_seek(const struct offers *offers, const struct value *value)
{
	size_t low = 0, high = offers->n;

	while (low < high) {
		const size_t middle = low + (high - low) / 2;

		if (value_compare(offers->items[middle].value, value) < 0)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

int offers_find(struct draft *draft, const struct catalog_reference *reference,
		const struct value *value, bool *ret, struct cell_error *err)
{
	const uint16_t column = reference->parent_column;
	const struct offers *offers = offers_get(draft, reference->parent, column);

	if (!offers)
		return no_memory(err, "references");
	*ret = false;
	for (size_t i = offers_seek(offers, value);
	     !*ret && i < offers->n && value_equal(offers->items[i].value, value); i++) {
		/* A cascade may have reached the row since. */
		const struct value *now = offers->items[i].row->after;

		*ret = now && value_equal(&now[column], value);
	}
	return 0;
}
