/* The words of a crash's log line. Pure, and fit for a signal handler. */
#pragma once

#include "crash_stack.h"

/* With its NUL. A log line has room for that, its start and a trace's id. */
#define CRASH_TEXT_MAX 1800

struct crash_facts {
	const char *signal; /* "SEGV"; NULL: the sanitizer has found an error */
	const char *reason;
	const char *method; /* NULL: not known */
	const struct crash_stack *stack;
};

/* Write the keys and values that follow event=crashed. Frames that do not fit are left out.
 */
void cell_crash_text(char text[static CRASH_TEXT_MAX], const struct crash_facts *facts);

/* Whether assert() or cell_assert() is among the callers. */
bool cell_crash_is_assertion(const struct crash_stack *stack);
