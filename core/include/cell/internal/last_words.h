/* What a cell wrote last before its start failed. */
#pragma once

#include <cell/call.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define LAST_WORDS_MAX 12

struct last_words {
	/*
	 * The oldest first. A C program has one at most. Other languages write the cause of a
	 * failure above or below a stack trace; its indented frames are left out.
	 */
	const char *lines[LAST_WORDS_MAX];
	size_t n;
};

/*
 * Ask the log cell what CELL wrote since SINCE_NS. The lines live in CALL's arena; there are
 * none after a failure. Waits for 2 s at most.
 */
struct last_words last_words_logged(struct cell_call *call, const char *cell,
				    uint64_t since_ns);

/* The same on a node without a log cell, where cells write to files. */
struct last_words last_words_filed(struct cell_call *call, const char *cell);

/* WORDS without the name of the program that most begin with. */
const char *last_words_after_name(const char *words);
