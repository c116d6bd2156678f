/* The warnings that -q does not hide. */
#pragma once

struct command;

/* One line on stderr. For data that is lost, exposed or brought back, and for failing calls.
 */
void command_warn_always(const struct command *command, const char *format, ...)
	__attribute__((format(printf, 2, 3)));
