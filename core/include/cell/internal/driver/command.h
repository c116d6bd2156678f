/* The actions that the commands of all driver cells have. All know --json. */
#pragma once

#include <cell/internal/opts.h>

struct command;

/* The options of an engine whose server several nodes may use. */
struct driver_options {
	bool others_stopped;
};
extern const struct opts_option driver_command_options[];

int driver_command_status(struct command *command, const char *cell);
int driver_command_rotate_key(struct command *command, const char *cell, bool others_stopped);
/* Check the number of arguments. Returns 0, or the exit code of a printed usage error. */
int driver_command_check(struct command *command, const char *plural);
/* The file is the second argument. */
int driver_command_add_keys(struct command *command, const char *cell);
/* The tables are the arguments from FIRST on. */
int driver_command_pull(struct command *command, const char *cell, size_t first);
