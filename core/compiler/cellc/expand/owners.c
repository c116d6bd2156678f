#include "owners.h"

#include "references.h"

#include <cell/internal/program.h>
#include <cell/internal/subprocess.h>
#include <cell/internal/table/engine.h>
#include <cell/internal/text.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define OUTPUT_SIZE 4096
#define FIXED_WORDS 6

/* NULL unless DECLARED has a name that holds in the whole mesh. */
static const char *mesh_name(const struct macro_declared *declared, struct cell_arena *arena)
{
	const struct table_table *table;

	if (strcmp(declared->ns, "stream") == 0 && starts_with(declared->name, "topic "))
		return declared->name;
	if (!table_engine_of_namespace(declared->ns))
		return NULL;
	table = references_table(declared, arena);
	if (!table || !table->shared)
		return NULL;
	return references_state(table->store, table->name, arena);
}

static void refusal_say(const struct expansion *e, char *output, struct diag *diag)
{
	const char *line;

	diag_say(
		diag, SEVERITY_ERROR, &e->sites[0].at, e->sites[0].ns,
		"`cell app check` refuses this file's topics or tables, so none was provisioned");
	while ((line = strtok_r(output, "\n", &output)))
		diag_say(diag, SEVERITY_NOTE, NULL, NULL, "%s", line);
}

bool owners_allow(const struct expansion *e, const char *program, struct diag *diag)
{
	struct cell_arena *arena = e->origin->arena;
	const char *fixed[FIXED_WORDS] = { "cell-app",
					   "-q",
					   "check",
					   "--",
					   e->origin->project.root,
					   *program ? program : "this program" };
	const char **argv = must_new(arena, const char *, FIXED_WORDS + e->n_declared + 1);
	struct subprocess child = SUBPROCESS(NULL, argv);
	char output[OUTPUT_SIZE] = "", *path;
	size_t n = FIXED_WORDS;
	int status = 0, r;

	memcpy(argv, fixed, sizeof fixed);
	for (size_t i = 0; i < e->n_declared; i++) {
		argv[n] = mesh_name(&e->declared[i], arena);
		if (argv[n])
			n++;
	}
	if (n == FIXED_WORDS)
		return true;
	child.path = path = program_beside(argv[0]);
	r = path ? subprocess_output(&child, output, sizeof output, &status) : 0;
	free(path);
	if (r == 0 && status == 0)
		return true;
	if (r < 0)
		(void)snprintf(output, sizeof output, "cannot run cell-app: %s",
			       strerror(-r));
	refusal_say(e, output, diag);
	return false;
}
