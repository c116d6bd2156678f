#include "variables.h"

#include <cell/internal/manifest.h>
#include <cell/internal/memory.h>
#include <cell/internal/strbuf.h>

int variable_add(struct cell_manifest *manifest, const char *name, const char *value,
		 struct cell_arena *arena, struct cell_error *err)
{
	const char **env = cell_arena_calloc(arena, manifest->n_env + 2, sizeof *env);
	const char *entry = NULL;

	if (name && value)
		entry = cell_arena_printf(arena, "%s=%s", name, value);
	if (!env || !entry)
		return no_memory(err, "the environment");
	for (size_t i = 0; i < manifest->n_env; i++)
		env[i] = manifest->env[i];
	env[manifest->n_env++] = entry;
	manifest->env = env;
	return 0;
}

int variable_add_list(struct cell_manifest *manifest, const char *name,
		      const char *const *words, size_t n, struct cell_arena *arena,
		      struct cell_error *err)
{
	struct strbuf list = strbuf_new(arena);

	for (size_t i = 0; i < n; i++)
		strbuf_put(&list, "%s%s", i ? " " : "", words[i]);
	return variable_add(manifest, name, strbuf_text(&list), arena, err);
}
