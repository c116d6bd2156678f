/* For commands that end a deployment, and keep its tables. Their expiry does not end with it.
 */
#pragma once

#include <cell/internal/command.h>
#include <deploy.cell.h>

/*
 * CELL_FAILED_PRECONDITION if a table of WANTED has an expiry. It only warns if that
 * IS_ACCEPTED, and for a shared table, whose expiry no release ends.
 */
int command_expiry_check(struct command *command, const struct deploy_deployment *wanted,
			 bool is_accepted);
