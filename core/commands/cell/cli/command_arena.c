#include <cell/cell.h>
#include <cell/internal/command_arena.h>
#include <cell/internal/memory.h>
#include <cell/internal/strbuf.h>
#include <stdlib.h>

void *command_alloc(struct command *command, size_t size)
{
	void *memory = cell_arena_calloc(cell_arena(command_call(command)), 1, size + 1);

	if (!memory)
		exit(command_end(command, no_memory(&command->error, "%zu bytes", size)));
	return memory;
}

char *command_text(struct command *command, const char *format, ...)
{
	va_list args;
	char *text;

	va_start(args, format);
	text = cell_arena_vprintf(cell_arena(command_call(command)), format, args);
	va_end(args);
	if (!text)
		exit(command_end(command, no_memory(&command->error, "a text")));
	return text;
}
