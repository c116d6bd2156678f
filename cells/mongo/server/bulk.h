/* Writes to one collection, in order and in few commands. They return as link_run(). */
#pragma once

#include "link.h"

enum bulk_kind { BULK_INSERT, BULK_UPDATE, BULK_DELETE };

struct bulk {
	struct link *link;
	const char *collection;

	enum bulk_kind kind;
	bson_t *items; /* that are not sent yet, or NULL */
	size_t n;
};

/* Add a document, or a statement of KIND's command, and free it. It may send earlier ones. */
int bulk_add(struct bulk *bulk, enum bulk_kind kind, bson_t *item);
int bulk_send(struct bulk *bulk);
void bulk_deinit(struct bulk *bulk);
