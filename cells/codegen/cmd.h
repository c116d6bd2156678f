/*
 * The parts of `cell generate`. One round reads the sources, generates, and updates the
 * output. It runs inside gen_run(). Functions return 0, or an error with a text in
 * round->error.
 */
#pragma once

#include "generate.h"

#include <cell/internal/command.h>

struct ops_schema_report;

struct options {
	const char *language;
	const char *output;
	const char *package;
	const char *cell;
	struct opts_list includes;
	struct opts_list reuse;
	bool browser;
	bool check;
	bool watch;
};

/* The files and cells that a round has looked at. It outlives the round. */
struct watch {
	struct watched *first;
	struct cell_arena arena;
	bool is_incomplete; /* a source may change unnoticed */
	uint64_t reported;  /* a hash of the last round's error; 0: it had none */
};

struct round {
	struct command *command;
	const struct options *options;
	struct watch *watch; /* NULL without --watch */
	struct codegen_schema *schemas;
	size_t n_schemas;
	const char *diagnostics; /* protoc's lines that explain the error; or "" */
	struct cell_error error;
};

/* Add the schema that CELL has reported. ORIGIN names it in messages. */
void source_add_report(struct round *round, const struct ops_schema_report *report,
		       const char *cell, const char *origin);

/* Add the schema of the .proto file at PATH. */
int source_add_proto(struct round *round, const char *path);

/* Add the schemas of the cells in the lock at PATH. */
int source_add_lock(struct round *round, const char *path);

/* Write OUTPUT, or compare it for --check, and report the differences. */
int output_update(struct round *round, const struct codegen_output *output);

/* The same for the client that a page needs for the routes of the round's schemas. */
int browser_update(struct round *round);
/* The same for the OpenAPI document at PATH. It needs no node. */
int browser_update_from(struct round *round, const char *path);

/* Note the state of a source before reading it. A file need not exist. */
void watch_file(struct round *round, const char *path);
void watch_cell(struct round *round, const char *name);

/* Wait until another round is due after one with this RESULT, and forget the sources. */
void watch_wait(struct watch *watch, struct command *command, int result);
