/* What the tokens of a preprocessed text say of its names, without a parser. Pure. */
#pragma once

#include "lines.h"

struct names {
	const char **used;
	size_t n_used;
};

/*
 * The functions that the text calls and the structs that it names, without those that it
 * declares. System headers do not count, and only names with a '_' do. They live in ARENA.
 */
struct names names_undeclared(const struct lines *lines, struct cell_arena *arena);

/* Whether LEN bytes of C at TEXT have the identifier NAME. */
bool names_text_has(const char *text, size_t len, const char *name);
/* Whether they have a prototype of the function NAME. */
bool names_text_declares(const char *text, size_t len, const char *name);

/*
 * The feature test macros that the text defines before the C library reads them, as options:
 * "-D_GNU_SOURCE=". The list ends with NULL, and lives in ARENA.
 */
const char *const *names_features(const struct lines *lines, struct cell_arena *arena);
