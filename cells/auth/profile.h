/* A user's name and mail address, as handlers get them. Pure. */
#pragma once

#include <cell/arena.h>
#include <stdbool.h>

#define PROFILE_NAME_MAX  128 /* bytes */
#define PROFILE_EMAIL_MAX 254 /* by RFC 5321 */

/* NULL or "" means unknown. */
struct profile {
	const char *name;
	const char *email; /* only a verified one */
};

/*
 * Replace the texts by copies in ARENA, never NULL. The name loses its control characters,
 * and is cut at its limit. An unfit address becomes "". False without memory.
 */
bool profile_clean(struct profile *profile, struct cell_arena *arena);
