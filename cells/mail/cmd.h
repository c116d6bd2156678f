/* The verbs of `cell mail`. Each returns 0, or an error for command_end(). */
#pragma once

#include "mail.cell.h"

#include <cell/internal/command.h>

/* For a call that changes many mails. */
#define CHANGE_TIMEOUT_MS 600000

struct options {
	const char *state, *to, *after;
	uint64_t limit;
	bool html, raw;
	const char *from, *user, *password_secret, *ca_file;
	bool no_tls, mailbox;
};

int cmd_list(struct command *command, const struct mail_query *query);
int cmd_show(struct command *command, const struct options *options,
	     const struct mail_query *query);
int cmd_server(struct command *command, const struct options *options);
int cmd_test(struct command *command);
