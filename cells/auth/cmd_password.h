/* How `cell auth` reads a password. It is never an argument, which other users could see. */
#pragma once

#include <cell/internal/command.h>

/*
 * Ask twice on a terminal, without echo. Other input must be one line. *ret_password lives in
 * the command's call. Returns 0, or an error for command_end().
 */
int password_read(struct command *command, const char *user, const char **ret_password);
