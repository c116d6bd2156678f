/* The verbs of `cell registry`. Each is in its cmd_VERB.c, and has a row in cmd.c. */
#pragma once

#include <cell/internal/command.h>

/* The options of all verbs. */
struct options {
	bool is_offline;
	bool is_locked;
	bool is_global;
	const char *index;
};

struct registry_verb {
	struct opts_command table;
	/* Returns 0, or an error whose text is in command->error. */
	int (*run)(struct command *command, const struct options *options);
};

extern const struct registry_verb trust_verb;

#define OPTION_OFFLINE                                                                       \
	{                                                                                    \
		0, "offline", OPTS_FLAG, offsetof(struct options, is_offline),               \
			.help = "use only what has been fetched before"                      \
	}
