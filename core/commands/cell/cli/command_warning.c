#include <cell/internal/command_warning.h>

#include <cell/internal/command.h>
#include <stdarg.h>
#include <stdio.h>

void command_warn_always(const struct command *command, const char *format, ...)
{
	va_list args;

	out_print(&command->err, OUT_WARN, "%s: warning: ", command->name);
	va_start(args, format);
	out_printv(&command->err, OUT_WARN, format, args);
	va_end(args);
	fputc('\n', command->err.file);
}
