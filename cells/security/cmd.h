/* Shared by the files of `cell security`. */
#pragma once

#include <cell/internal/command.h>

struct options {
	bool is_csv, is_partial, is_same_person, is_sure, with_account;
	bool is_forced, is_local, no_keys, only_verifies, only_compares;
	bool only_lists_held, may_forget, is_same_lineage, no_sweep, are_deleted;
	const char *folder, *url;
};

/* The command's call, with time for work on all data. */
struct cell_call *long_call(struct command *command);

/* cmd_keys.c */
int verb_keys(struct command *command, const struct options *options);
int verb_backup(struct command *command, const struct options *options);
int verb_restore(struct command *command, const struct options *options);
int verb_fork(struct command *command, const struct options *options);
int verb_take_over(struct command *command, const struct options *options);
int verb_accept(struct command *command, const struct options *options);
