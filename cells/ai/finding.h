/*
 * A finding is a JSON object with `line` and `text`, and perhaps a `fix` that replaces the
 * line. Line 1 is the first of the function's span, so a function may move. Pure.
 */
#pragma once

#include "locate.h"

#include <jansson.h>
#include <stdbool.h>

#define FINDING_TEXT_SIZE 500

/*
 * Add one to LIST, unless it is there. TEXT is cut, and loses its control characters. A LINE
 * outside SPAN becomes that of the name. FIX may be NULL, and is dropped unless it is
 * printable and has a line.
 */
void finding_add(json_t *list, const struct span *span, json_int_t line, const char *text,
		 const char *fix);

/* Whether LIST has an item that equals FINDING. */
bool finding_is_in(const json_t *list, const json_t *finding);

/* Whether CODE is UTF-8 without control characters, apart from tabs and newlines. */
bool code_is_printable(const char *code);
