/*
 * Runs the preprocessor and captures its output. It only resolves #include, so comments,
 * columns and macros stay as written. If the compiler cannot do that, plain -E is used.
 */
#pragma once

#include "../cmdline/compiler.h"

struct preprocessed {
	const char *text; /* mapped for the life of the process */
	size_t len;
	bool is_plain;        /* by -E: macros are expanded */
	const char *messages; /* what the compiler said on stderr */
	size_t messages_len;
	const char *rules; /* what -MD would have written; "" unless asked for */
	size_t rules_len;
};

/* The compiler accepts the source in no way: let it say so itself. */
#define PREPROCESS_REFUSED 1

/*
 * Preprocess SOURCE. STDIN_FD is what it reads as standard input, -1 = ours. Everything
 * lives as long as ARENA or the process. Returns 0, PREPROCESS_REFUSED, or -errno.
 * IS_PLAIN asks for plain -E. Without it, clang keeps the lines that an #if skips.
 * It also defines __CELLC__, so that CELL() keeps its attributes.
 */
int preprocess_source(struct preprocessed *ret, const struct command_line *line,
		      const struct compiler *compiler, const struct command_input *source,
		      int stdin_fd, bool is_plain, struct cell_arena *arena,
		      struct cell_error *err);
