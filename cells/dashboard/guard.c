#include "guard.h"

#include <cell/internal/text.h>

bool guard_is_local(const char *host, const char *origin)
{
	const char *port = text_after(host, "127.0.0.1")
				   ?: text_after(host, "localhost") ?: text_after(host, "[::1]");

	if (!port || (*port && (*port != ':' || port[1 + strspn(port + 1, "0123456789")])))
		return false;
	return !origin || strcmp(text_after(origin, "http://") ?: "", host) == 0;
}

bool guard_command(const char *argv[static GUARD_WORDS_MAX], const char *line,
		   const json_t *values, struct cell_arena *arena)
{
	char *rest = cell_arena_strdup(arena, line);
	bool takes_options = true;
	size_t n = 0;

	for (char *word; (word = strsep(&rest, " "));) {
		const char *name = strchr(word, '$');

		if (name) {
			const char *value =
				json_string_value(json_object_get(values, name + 1));

			if (!value || !*value)
				continue;
			if (name == word && takes_options && *value == '-')
				return false;
			word = cell_arena_printf(arena, "%.*s%s", (int)(name - word), word,
						 value);
		} else if (strcmp(word, "--") == 0) {
			takes_options = false;
		}
		if (!word || n + 1 == GUARD_WORDS_MAX)
			return false;
		argv[n++] = word;
	}
	argv[n] = NULL;
	return n > 0;
}
