/* The parts of `cell chain`. Each function returns 0, or an error for command_end(). */
#pragma once

#include <cell/internal/show.h>
#include <chain_admin.cell.h>

#define WAIT_MS 120000

/* cmd_show.c */
int cmd_list(struct command *command, const struct chain_query *query);
int cmd_accounts(struct command *command);
int cmd_contracts(struct command *command);

/* cmd_account.c */
int cmd_check_url(struct command *command, const char *url);
/* Let this node reach the servers of all accounts, and URL, which may be "". */
int cmd_allow(struct command *command, const char *url);
int cmd_set(struct command *command, const struct chain_account *account);
