#include "unchecked.h"

#include <cell/internal/command_arena.h>
#include <cell/internal/unheard.h>

void unchecked_add(struct command *command, json_t *unchecked, const char *text)
{
	if (command->is_json)
		(void)json_array_append_new(unchecked, json_string(text));
	else
		command_note(command, "%s", text);
}

void unchecked_add_engine(struct command *command, json_t *unchecked, const char *engine,
			  const char *node)
{
	if (node)
		engine = command_text(command, "%s@%s", engine, node);
	unchecked_add(command, unchecked,
		      command_text(command, "%s does not run, so its tables are not checked",
				   engine));
}

void unchecked_add_node(struct command *command, json_t *unchecked, const char *node)
{
	unchecked_add(command, unchecked,
		      command_text(command,
				   "%s does not say whether a stopped engine has tables",
				   node));
}

void unchecked_add_unheard(struct command *command, json_t *unchecked)
{
	const char *const *names;
	const size_t n = unheard_servers(command_call(command), &names);

	for (size_t i = 0; i < n; i++)
		unchecked_add(command, unchecked,
			      command_text(command, UNHEARD_TEXT, names[i]));
}
