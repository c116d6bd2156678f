/*
 * Definitions by name: what schema.c builds and schema_find.c searches.
 */
#pragma once

#include <cell/arena.h>
#include <cell/internal/json/schema.h>
#include <stddef.h>
#include <string.h>

/* All definitions of a kind, sorted by full name. */
struct schema_index {
	void **items; /* each begins with `const char *name` */
	size_t n;
};

struct schema_extension {
	const char *extendee;
	struct schema_field field;
	const struct schema_extension *next;
};

struct schema_private {
	struct cell_arena arena; /* the model, and the strings of the unpacked set */
	struct schema_index messages;
	struct schema_index enums;
	struct schema_index services;
	const struct schema_extension *extensions;
};

/* The name of one item. */
static inline const char *schema_index_name(const void *item)
{
	const char *name;

	memcpy(&name, item, sizeof name);
	return name;
}

/* The item of exactly that name, or NULL. */
void *schema_index_find(const struct schema_index *index, const char *name);

/* How JSON spells the message of that full name. */
enum schema_special schema_special(const char *name);

/* Whether M has the fields that its spelling relies on; its own are resolved. */
bool schema_special_is_sane(const struct schema_message *m);
