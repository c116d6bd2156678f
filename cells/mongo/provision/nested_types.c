#include "nested_types.h"

#include "../document/tally.h"

#include <cell/internal/memory.h>

#define SAMPLE_DOCS 1000

struct counting {
	struct tally tally;
	struct cell_error *err;
};

static int documents_take(void *userdata, const bson_t *docs, size_t n)
{
	struct counting *counting = userdata;

	for (size_t i = 0; i < n; i++)
		if (!tally_add(&counting->tally, &docs[i]))
			return no_memory(counting->err, "the types of nested members");
	return 0;
}

static bool has_native(const struct schema *schema)
{
	for (size_t i = 0; i < schema->n_columns; i++) {
		const struct cell_nested *shape = schema->columns[i].nested;

		for (size_t k = 1; shape && k <= shape->n_below; k++)
			if (nested_native_of(&shape[k]))
				return true;
	}
	return false;
}

/* In our own collections, only a new or removed attribute changes a type. */
static bool may_differ(const struct driver_provision *p)
{
	if (p->is_adopted && p->after->has_nested && driver_provision_is_compiling(p))
		return true;
	return p->stored && p->stored->schema->version != p->after->version &&
	       (has_native(p->stored->schema) || has_native(p->after));
}

int nested_types_check(struct driver_provision *p, const char *collection)
{
	struct layout layout;
	struct counting counting = { .tally = { .layout = &layout,
						.arena = cell_arena(p->call) },
				     .err = cell_error_slot(p->call) };
	const char *misfit;
	int r;

	if (!may_differ(p))
		return 0;
	r = layout_init(&layout, p->after, collection, cell_arena(p->call), counting.err);
	if (r)
		return r;
	for (size_t i = 0; i < p->after->n_columns; i++)
		layout.fields[i].is_owners = p->is_adopted;
	r = link_each(p->session->connection, LINK_PLAIN,
		      BCON_NEW("find", BCON_UTF8(collection), "limit",
			       BCON_INT32(SAMPLE_DOCS)),
		      documents_take, &counting);
	if (r)
		return r;
	if (!tally_find_misfit(&counting.tally, &misfit))
		return no_memory(counting.err, "a message");
	return misfit ? driver_provision_refuse(p, "", "table", "%s", misfit) : 0;
}
