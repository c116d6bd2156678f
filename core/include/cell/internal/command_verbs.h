/*
 * The programs named cell-VERB that this installation has, with a line about each.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>

struct verb {
	char *name;    /* "ps" */
	char *summary; /* from its manual page; "" if there is none */
	bool is_shown; /* for `cell help`; false at first */
};

struct verbs {
	struct verb *list; /* by name */
	size_t n;
};

/*
 * Look beside the running program, in $CELL_EXEC_PATH (folders, ':' between them), in
 * ../libexec/cell, and in $PATH, in this order; the first of a name counts. WITH_SUMMARIES
 * also reads their summaries. What is no verb (cell-sandbox) is left out.
 */
void verbs_find(struct verbs *verbs, bool with_summaries);
void verbs_free(struct verbs *verbs);

const struct verb *verbs_get(const struct verbs *verbs, const char *name);

/* For completion: write each verb and its summary to FILE, one a line. */
void verbs_offer(FILE *file);

/* The path of one verb's program, looked for in the same places; the caller's, or NULL. */
char *verb_path(const char *name);

bool verb_exists(const char *name);

/*
 * Whether a user's program takes the place of a shipped cell's verb NAME. It does so from any
 * of those places, unless the cell has reserved its name or its verbs: see cell-facts(5).
 */
bool verb_is_replaced(const char *name);

/* Why the shipped verb NAME is a preview. NULL if it is stable, or unknown. */
const char *verb_preview_reason(const char *name);

/*
 * The page NAME in section 1 to 8: "…/man1/cell-ps.1", or in the tree "man/cell-ps.1". The
 * caller's, or NULL.
 */
char *verb_page(const char *name);

/* A program of this installation that is no verb, such as cellcore: beside us, else in $PATH.
 */
char *program_path(const char *name);
