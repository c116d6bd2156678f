/* Memory that lasts as long as a command. If there is none, the command ends with an error.
 */
#pragma once

#include <cell/internal/command.h>

/* SIZE zeroed bytes, and one more. */
void *command_alloc(struct command *command, size_t size);

/* A formatted text. */
char *command_text(struct command *command, const char *format, ...)
	__attribute__((format(printf, 2, 3)));
