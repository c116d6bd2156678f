/* What the files of `cell backup` and `cell restore` share. All functions block. */
#pragma once

#include "tar.h"
#include "treatment.h"

#include "core.cell.h"

#include <cell/internal/command.h>
#include <signal.h>

/* Members that celldb and consensus wrote. Their own commands can restore them. */
#define ONLINE_TABLES    "online/celldb"
#define ONLINE_KEYS      "online/celldb.keys"
#define ONLINE_CONSENSUS "online/consensus"

struct backup_options {
	bool verify, force, no_keys, same_node;
	struct opts_list without;
	const char *statedir, *db_keys;
};

/* ---- report.c ---- */

/* A progress bar, on a terminal. It also ends a copy if a blocked signal wants that. */
struct bar {
	struct tar_watcher watcher;
	struct out_progress line;
	const char *verb, *what;
	uint64_t done_bytes, total_bytes, drawn_ms;
	bool is_shown;
};

void bar_init(struct bar *bar, struct command *command);
/* Begin a step, such as "saving" "celldb". TOTAL_BYTES 0: not known. */
void bar_step(struct bar *bar, const char *verb, const char *what, uint64_t total_bytes);

/* The text under KEY of OBJECT, or "". */
const char *contents_text(const json_t *object, const char *key);
/* Print the list of a backup's CONTENTS, as a table or as JSON. */
int contents_print(struct command *command, json_t *contents);

/* A text that lasts as long as the command. Aborts without memory. */
const char *backup_text(struct command *command, const char *format, ...)
	__attribute__((format(printf, 2, 3)));

/* Run `cell ARGV...` with OUT as its stdout. It prints its own errors. */
int backup_run(struct command *command, const char *const *argv, int out);

/* ---- pause.c: see <cell/internal/pause.h> ---- */

struct pause {
	const char *cell, *path;
	size_t n_stopped; /* instances that we must start again */
	bool is_awaited;  /* it was ready, and the resolver starts it again */
	sigset_t signals; /* those blocked before */
	int fd;
};

/* Drain CELL, whose state is in FOLDER. Call pause_end() also after an error. */
int pause_begin(struct pause *pause, struct command *command, const char *cell,
		const char *folder);
/* Let it start again. An instance that does not is a warning. */
void pause_end(struct pause *pause, struct command *command);
/* Wait until each of CELLS, an array of names, has a ready instance. Warns if one has not. */
void pause_await(struct command *command, const json_t *cells);

/* ---- save.c, save_folder.c ---- */

struct saving {
	struct tar_writer tar;
	struct bar bar;
	struct command *command;
	const struct backup_options *options;
	struct core_node_status node;
	const char *folder; /* of the backup */
	json_t *cells, *programs, *left_out;
	json_t *awaited; /* for pause_await() */
};

/* Write a backup of the running node to PATH. */
int backup_save(struct command *command, const struct backup_options *options,
		const char *path);

/* Note in the list that WHAT is not saved. */
void save_leave_out(struct saving *saving, const char *what, const char *why);

struct state_folder {
	const char *name; /* in the state directory */
	struct folder_name owner;
	const struct facts *facts; /* NULL, unless a shipped cell owns it */
	bool is_unused;            /* the node's cell of that name has another folder */
	/* Of the shipped cell, if an older cellcore may have given it this folder. */
	const struct facts *former_facts;
};

/* Save FOLDER as of one moment, and add its size to *BYTES. Sets *HOW. */
int save_folder(struct saving *saving, const struct state_folder *folder, const char **how,
		uint64_t *bytes);

/* ---- restore.c ---- */

int backup_verify(struct command *command, const char *path);
int backup_restore(struct command *command, const struct backup_options *options,
		   const char *path);
