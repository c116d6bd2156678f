/*
 * Reports the changes of replicated tables that wait for the program's start. Each file that
 * includes a table would repeat them, so the link does it.
 */
#pragma once

#include "link.h"

/* Ask the database, and print a note for each change. Changes nothing, and never fails. */
void link_deferred_report(const struct link *link, const struct command_line *line);
