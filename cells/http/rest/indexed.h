/* Named values of a form. Those such as "ids[1]" wait, to be added by their index. Pure. */
#pragma once

#include "plan.h"

struct indexed {
	struct json_encoder *encoder;
	const struct schema_message *type;
	struct cell_arena arena;
	struct indexed_item *items;
	size_t n_items;
	uint64_t highest; /* an item without an index gets this, and so follows the others */
};

void indexed_init(struct indexed *indexed, struct json_encoder *encoder,
		  const struct schema_message *type);
void indexed_deinit(struct indexed *indexed);

/* Whether NAME ends in an index. One that is too large becomes UINT64_MAX. */
bool indexed_parse(const char *name, uint64_t *ret_index);

/* As json_add_named(). From the first NAME with an index on, this only keeps a copy. */
int indexed_add(struct indexed *indexed, const char *name, const char *text, size_t len);

/* Add the values that were kept. Call it once. Returns as json_add_named() does. */
int indexed_finish(struct indexed *indexed);
