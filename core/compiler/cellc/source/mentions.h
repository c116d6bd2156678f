/*
 * What the attributes of a file name, by its tokens alone. No header is read and no cell is
 * asked, so this works before anything is built. Pure.
 */
#pragma once

#include <cell/arena.h>
#include <stddef.h>

struct mentions {
	const char **remotes; /* the cells of cell::remote */
	const char **tables;  /* the tables and topics that are declared */
	const char **words;   /* all words in the values of arguments */
	size_t n_remotes, n_tables, n_words;
};

/* Add those in LEN bytes of C at TEXT to MENTIONS, in ARENA. */
void mentions_read(struct mentions *mentions, const char *text, size_t len,
		   struct cell_arena *arena);
