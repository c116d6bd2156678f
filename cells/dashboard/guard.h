/* Which requests are served, and which command each may run. Pure. */
#pragma once

#include <cell/arena.h>
#include <jansson.h>
#include <stdbool.h>

#define GUARD_WORDS_MAX 16

/* Whether HOST is loopback, at any port, and ORIGIN is that host's page or NULL. */
bool guard_is_local(const char *host, const char *origin);

/*
 * Fill ARGV with the words of LINE, and NULL. A word may end in $NAME, which becomes the
 * string NAME of VALUES; without that string the word is dropped. The words live in ARENA.
 * False if a value could pass for an option, if there are too many words, or without memory.
 */
bool guard_command(const char *argv[static GUARD_WORDS_MAX], const char *line,
		   const json_t *values, struct cell_arena *arena);
