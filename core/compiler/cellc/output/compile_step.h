/*
 * Builds the compiler's command line for the expanded text. That text is in a temporary
 * file, so options make __BASE_FILE__ and the names of side files follow the real source.
 */
#pragma once

#include "../cmdline/compiler.h"

struct compile_step {
	const struct command_line *line;
	const struct compiler *compiler;
	const char *source; /* as the user named it */
	const char *text;   /* the contents of FILE */
	size_t text_len;
	bool is_plain;             /* its macros are expanded */
	const char *file;          /* the temporary file */
	const char *output;        /* the final path; NULL = none */
	const char *output_folder; /* "." if it has none */
	const char *made;          /* where the compiler writes; NULL = nowhere */
	bool shows_hidden; /* with only_looks: the strict errors alone, also in generated code
			    */
	bool shows_defaults;       /* with only_looks: gcc's default warnings, even with -w */
	bool only_looks;           /* no output, and no colors in messages */
};

/* The arguments, starting with the compiler's name, in ARENA. NULL if out of memory. */
const char **compile_step_argv(const struct compile_step *step, struct cell_arena *arena);
