/* The names of a mail's states, for the command and the metrics. */
#pragma once

#include "mail.cell.h"

static inline const char *state_name(enum mail_state state)
{
	static const char *const names[] = { "any",     "waiting", "stuck",  "sent",
					     "mailbox", "refused", "failed", "forgotten" };

	return (size_t)state < sizeof names / sizeof *names ? names[state] : "unknown";
}
