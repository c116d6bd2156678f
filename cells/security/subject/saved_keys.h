/* A restore of a continuous backup must not undo a forget that has finished. */
#pragma once

#include "security.cell.h"

#include <cell/cell.h>

/*
 * If this node makes the rounds of such a backup, wait until its key file lacks the keys of
 * FORGOTTEN. If it does not, REPORT says so.
 */
int saved_keys_await(struct cell_call *call, const struct security_journal *forgotten,
		     struct security_report *report);
