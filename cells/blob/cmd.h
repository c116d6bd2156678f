/* The verbs of `cell blob`. Each returns 0, or an error for command_end(). */
#pragma once

#include "blob.cell.h"

#include <cell/internal/show.h>

struct options {
	const char *type, *sha256, *after, *secret;
	uint64_t offset, length, limit;
	bool is_prefix, verifies, uncommitted, deletes, is_off, forgets, forces;
};

/* cmd_s3.c */
int verb_s3(struct command *command, const struct options *options);

/* cmd_object.c */
int verb_list(struct command *command, const struct options *options);
int verb_show(struct command *command, const struct options *options);
int verb_put(struct command *command, const struct options *options);
int verb_get(struct command *command, const struct options *options);
int verb_delete(struct command *command, const struct options *options);
