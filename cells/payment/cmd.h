/* The verbs of `cell payment` for accounts. Each returns 0, or an error for command_end(). */
#pragma once

#include "record.h"

#include <cell/internal/show.h>

#define EARLIER_RELEASE                                                                      \
	"the cell payment is of an earlier release; first run: cell retire payment"
#define WAIT_MS 60000

int cmd_accounts(struct command *command);
int cmd_set(struct command *command, struct payment_account account);
int cmd_grant(struct command *command, const char *name, const char *cell);
int cmd_allow(struct command *command);
int cmd_reconcile(struct command *command, bool recovers);
