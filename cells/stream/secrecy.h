/* The secret fields of a topic's schema. Pure. */
#pragma once

#include "stream.cell.h"

#include <cell/internal/json/schema.h>

/* Whether SCHEMA has a secret field that is not secret in OLD, which may be NULL. */
bool secrecy_grows(const struct schema *old, const struct schema *schema);

/* Add SECRET to the former secrets of TOPIC, unless it is there. 0 or -ENOMEM. */
int secrecy_add(struct cell_arena *arena, struct stream_topic *topic,
		struct stream_former_secret secret);

/* The same for each secret field of SCHEMA, which is that of TOPIC and must outlive it. */
int secrecy_remember(struct cell_arena *arena, struct stream_topic *topic,
		     const struct schema *schema);

/* Make the former secrets of TOPIC secret in SCHEMA, which is its present one. */
void secrecy_restore(struct schema *schema, const struct stream_topic *topic);
