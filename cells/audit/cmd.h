/* The parts of `cell audit`. Each function returns 0, or an error for command_end(). */
#pragma once

#include "line.h"

#include <cell/internal/command.h>

struct options {
	const char *action, *program, *user, *subject, *outcome;
	uint64_t since_ns, limit;
	bool csv;
	const char *checkpoint, *save;
	struct opts_list keys;
};

enum { WALK_STOP = 1 };

struct walk {
	bool is_backwards;
	/* BLOCK is NULL if it is damaged. It and the call's memory last only during the
	 * visit. */
	int (*visit)(const struct audit_block *block, void *userdata);
	void *userdata;
	/* Results: */
	struct audit_synced synced;
	uint64_t length; /* of the chain at the start */
};

/* Let the servers add the entries that wait, and then visit the blocks until WALK_STOP. */
int chain_walk(struct command *command, struct walk *walk);

int cmd_list(struct command *command, const struct options *options);
int cmd_export(struct command *command, const struct options *options);
int cmd_verify(struct command *command, const struct options *options);
