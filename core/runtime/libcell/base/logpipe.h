/*
 * How lines get to stderr, and what becomes of those that do not.
 *
 * cellcore gives a cell a pipe that never makes it wait. A burst lets it grow as far as the
 * system allows; what does not fit even then is dropped, counted, and told as a line of its
 * own as soon as there is room. In such a cell all that is printed to `stderr` goes this way.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* PROGRAM, which must stay, is named in what is told. */
void logpipe_init(const char *program);

/* Write whole lines, or what stdio has of them. Never blocks. Thread-safe. */
void logpipe_write(const char *text, size_t len);

/* Tell of dropped lines, if there are any. False: there is still no room for that. */
bool logpipe_tell(void);

/* Lines dropped since the start. */
uint64_t logpipe_dropped(void);
