#include "go.h"

#include <cell/internal/text.h>
#include <string.h>

static bool is_small(char c)
{
	return c >= 'a' && c <= 'z';
}

static bool is_letter(char c)
{
	return is_small(c) || (c >= 'A' && c <= 'Z');
}

const char *go_name(const char *name)
{
	char *result = gen_take(strlen(name) + 1), *to = result;
	char before = '.';

	for (const char *at = name; *at; before = *at++) {
		if (*at == '_' && before == '.')
			*to++ = 'X';
		else if (is_small(*at) && !is_letter(before))
			*to++ = (char)(*at - 'a' + 'A');
		else if (*at != '_' && *at != '.')
			*to++ = *at;
		else if (!is_small(at[1]))
			*to++ = '_';
	}
	*to = '\0';
	return result;
}

const char *go_import_path(const struct model_file *file)
{
	const char *base = code_replace(base_name(file->stem), "_", "");

	return gen_printf(GO_TYPES "%s%spb",
			  name_is_in(base, "descriptor plugin") ? "" : "known/", base);
}

const char *go_type(const struct go_package *package, const struct model_message *message)
{
	size_t prefix_len = strlen(message->full_name) - strlen(message->local_name);
	const char *name = go_name(go_renamed(package, message->full_name) + prefix_len);
	const char *path = package->homes[message->file->index].path;

	if (path)
		return gen_printf("*%s.%s", (char *)map_get(&package->aliases, path), name);
	return gen_printf("*%s", name);
}

const char *go_file_name(const struct model_file *file, const char *suffix)
{
	/* Go would build time_windows.pb.go only for Windows. */
	return gen_printf("%s.%s.go", code_replace(file->flat_name, "_", "-"), suffix);
}
