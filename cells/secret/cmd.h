/* What the files of `cell secret` share. */
#pragma once

#include "record.h"

#include <cell/internal/show.h>

struct options {
	struct opts_list cells, nodes;
	const char *vault, *systemd, *space;
	uint64_t every_ns;
	bool is_raw, forces, is_off, is_local;
};

/*
 * Standard input, in the command's call, with a NUL behind it. A terminal is asked for WHAT,
 * and does not show it. Unless IS_RAW, one line of text loses its line end.
 */
int input_read(struct command *command, const char *what, bool is_raw,
	       struct cell_bytes *ret_value);

/* Refuse EDIT, or warn, if it is for one application and the secret is another's. */
int owner_check(struct command *command, const struct secret_edit *edit);

/* `cell secret vault` */
int vault_choose(struct command *command, const struct options *options);
