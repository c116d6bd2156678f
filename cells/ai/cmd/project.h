/*
 * A project's marked functions, and their records in .cell/ai. The current folder is the
 * project's. All functions here block, and fail with the text in the command.
 */
#pragma once

#include "../conf.h"
#include "../finding.h"

#include <cell/cell.h>
#include <cell/internal/command_arena.h>

#define RECORDS        ".cell/ai"
#define RECORD_FORMAT  1
#define FILE_MAX_BYTES ((size_t)512 << 20)

#define NO_MARKS                                                                             \
	"no object has a function with ai::review or ai::test (-flto hides them); see ai-macros(7)"

/* The sources of findings. A record has a list for each that has finished its work. */
#define BY_ANALYZER "analyzer"
#define BY_INPUTS   "inputs"
#define BY_MODEL    "model"
#define BY_TEST     "test"

/* One object of the program. */
struct unit {
	const char **files; /* its source, and then the project's headers that it includes */
	size_t n_files;
};

struct function {
	const char *name, *file, *text;
	struct span span;
	size_t unit;
	bool wants_review;
	json_t *inputs;   /* NULL without ai::test */
	const char *path; /* of its record, with its hash */
	json_t *record;
	bool is_reviewed; /* the record is stored */
	bool is_current;  /* no source has changed since; see stamp.h */
	bool is_chosen;
};

struct project {
	struct command *command;
	struct cell_arena *arena;
	struct project_conf conf;
	struct unit *units;
	struct function *functions;
	size_t n_units, n_functions;
	size_t n_lost; /* marks whose definition was not found */
};

/*
 * Add an object file as a unit, with its marked functions. Warns of those that cannot be
 * found. ONLY_MARKED leaves out an object that has none.
 */
int project_add_object(struct project *project, const char *object, bool only_marked);
/* Add the functions that have a record, and are unchanged. It needs no build. */
int project_add_recorded(struct project *project);
/* Choose the functions that the command's arguments name, or all. */
int project_choose(struct project *project);
void project_deinit(struct project *project);

/* 16 hexadecimal digits. */
const char *project_hash(const struct project *project, const char *text);

/* NULL if it is missing, damaged or of another format. The caller owns it. */
json_t *record_read(const struct project *project, const char *path);
int record_write(struct project *project, const char *path, const json_t *record);
int record_save(struct project *project, struct function *function);
/* Remove the records of functions that have changed, or are gone. */
int records_prune(struct project *project);

/* Replace the file PATH in RECORDS. It follows no link. */
int project_write(struct project *project, const char *path, const char *text);

/* Print "FILE:LINE: SEVERITY: NAME: TEXT". LINE is that of the file. */
void function_say(const struct project *project, const struct function *function,
		  unsigned line, const char *severity, const char *text);
/* The file of its written test. That stays when the function changes. */
const char *function_test_path(const struct project *project,
			       const struct function *function);
