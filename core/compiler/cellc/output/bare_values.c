#include "bare_values.h"

#include "../util/writer.h"

#include <stdlib.h>
#include <string.h>

/* The empty array of CELL_FIND_KIND. */
#define ARRAY "cell_write_db_eq"

bool bare_values_are_possible(const char *text, size_t len)
{
	return memmem(text, len, ARRAY, strlen(ARRAY)) != NULL;
}

/* Cut ":NUMBER" off the end of TEXT. Returns the number; 0 if there is none. */
static uint32_t number_cut(char *text)
{
	char *colon = strrchr(text, ':');

	if (!colon)
		return 0;
	*colon = '\0';
	return (uint32_t)strtoul(colon + 1, NULL, 10);
}

/* MESSAGE begins with "FILE:LINE:COLUMN: ", and is changed. */
static struct place place_cut(char *message)
{
	struct place at = { .file = message };
	char *end = strstr(message, ": ");

	if (end)
		*end = '\0';
	at.column = number_cut(message);
	at.line = number_cut(message);
	return at.line ? at : (struct place){ 0 };
}

size_t bare_values_say(const char *messages, size_t len, struct cell_arena *arena,
		       struct diag *diag)
{
	char *rest = must(cell_arena_strndup(arena, messages, len));
	size_t n = 0;

	for (char *message; (message = strsep(&rest, "\n"));) {
		struct place at;

		if (!strstr(message, "." ARRAY))
			continue;
		at = place_cut(message);
		diag_say(
			diag, SEVERITY_ERROR, &at, NULL,
			"a condition needs a test: write DB_EQ(…) around the value, or DB_NULL");
		n++;
	}
	return n;
}
