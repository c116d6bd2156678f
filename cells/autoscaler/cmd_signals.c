/*
 * The waits of a version's workflows, as items of the cell jobs without a body:
 *
 *	"signal paid"   for each name that is a literal
 *	"signal *"      if a name is computed
 *	"signals"       always; a program of an earlier release lacks all three
 *	"sleep trial"   and "sleep *", in the same way
 *
 * They grant nothing, so the manifest needs no channel for them.
 */
#include "cmd_check.h"

#include <cell/internal/release.h>

/* The value of the C expression SOURCE, if that has only plain string literals. Else NULL. */
static const char *literal_value(struct command *command, const char *source)
{
	char *value = command_alloc(command, strlen(source) + 1), *end = value;
	const char *at = source + strspn(source, "( ");

	while (*at == '"') {
		const size_t len = strcspn(at + 1, "\"\\");

		if (at[len + 1] != '"')
			return NULL;
		end = mempcpy(end, at + 1, len);
		at += len + 2;
		at += strspn(at, ") ");
	}
	if (*at || end == value)
		return NULL;
	return value;
}

/* NOTE is "signals", or a kind and the source text of a name. */
static const char *item_name_make(struct command *command, const char *note)
{
	const char *blank = strchr(note, ' ');
	const char *name;

	if (!blank)
		return note;
	name = literal_value(command, blank + 1);
	if (!name || !cell_text_is_valid((const uint8_t *)name, strlen(name)))
		name = "*";
	return command_text(command, "%.*s %s", (int)(blank - note), note, name);
}

int signals_declare(struct command *command, const struct program *program,
		    struct ops_declarations *all)
{
	const char **names;
	size_t n;

	/* A program without jobs may link their library, as that of payment does. */
	if (!program->signals || !schema_has_marks_of(all->schema, JOBS_CELL))
		return 0;
	n = strings_count(program->signals);
	names = command_alloc(command, (n + 1) * sizeof *names);
	for (size_t i = 0; i < n; i++)
		names[i] = item_name_make(command, program->signals[i]);
	strings_sort(names, n);
	for (size_t i = 0; i < n; i++) {
		const struct ops_declaration item = { .cell = JOBS_CELL,
						      .ns = JOBS_CELL,
						      .name = names[i] };
		int err;

		if (strings_have(names, i, names[i]) ||
		    strcmp(names[i], NOTE_CHECKS_WAITS) == 0)
			continue;
		err = cell_append(command_call(command), all->n_items, all->items, item);
		if (err)
			return err;
	}
	return 0;
}
