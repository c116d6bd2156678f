/* The verbs of `cell auth` for sign-up. Each returns 0, or an error for command_end(). */
#pragma once

#include <cell/internal/command.h>

#define NOT_GIVEN UINT64_MAX

struct signup_options {
	const char *url, *link_path, *removal;
	uint64_t mails_per_hour; /* or NOT_GIVEN */
};

int signup_run(struct command *command, const struct signup_options *options);
int templates_run(struct command *command);
int template_set_run(struct command *command);
int template_remove_run(struct command *command);
