/* Runs the build, the compilers and the analyzer. All block, and fail with the command's
 * text. */
#pragma once

#include "project.h"

#include <cell/internal/strbuf.h>

#define WORDS(...) ((const char *const[]){ __VA_ARGS__, NULL })

/* Optimizers and builtins would remove the very access that is wrong. */
#define SANITIZE_FLAGS                                                                       \
	"-fsanitize=address,undefined,float-cast-overflow", "-fno-sanitize-recover=all",     \
		"-O0", "-g1", "-fno-builtin"

struct tools {
	struct project *project;
	const char *folder;                /* temporary, absolute */
	const char **compile, **libraries; /* the Makefile's words, ended by NULL */
	char *output;                      /* of the last program that ran */
};

/* Build the project, and add its marked functions to it. */
int tools_open(struct tools *tools, struct project *project);
void tools_close(struct tools *tools);

/* The words of FIRST and then of SECOND. All three lists end with NULL. */
const char **tools_join(const struct tools *tools, const char *const *first,
			const char *const *second);

/* Run WORDS, and keep their output. Returns the exit status. */
int tools_try(struct tools *tools, const char *const *words);
/* The same, but a failure prints the output, and is the error "cannot VERB". */
int tools_run(struct tools *tools, const char *verb, const char *const *words);

/* Run the Makefile's cellc on COMPILER, with MORE words. It asks no cell. */
int tools_compile(struct tools *tools, const char *compiler, const char *const *more);

/* Add the preprocessed text of UNIT to TEXT, with its attributes expanded. */
int tools_preprocess(struct tools *tools, const char *compiler, size_t unit,
		     const char *const *more, struct strbuf *text);

/* The path of the temporary file NAME; and write TEXT to PATH. */
const char *tools_path(const struct tools *tools, const char *name);
int tools_write(struct tools *tools, const char *path, const struct strbuf *text);

/* The path of PLACE, from the folder of Cell's commands. */
const char *tools_shipped(const struct tools *tools, const char *place);

/* Put the analyzer's findings into the records of the chosen functions of UNIT. */
int tools_analyze(struct tools *tools, size_t unit);
