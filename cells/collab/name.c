#include "name.h"

#include "bounds.h"

#include <cell/internal/memory.h>
#include <string.h>

static int part_check(const char *part, const char *title, size_t max, struct cell_error *err)
{
	const size_t len = part ? strlen(part) : 0;

	if (!len || len > max)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "the %s of a document has 1 to %zu bytes, not %zu", title,
				 max, len);
	for (size_t i = 0; i < len; i++)
		if ((unsigned char)part[i] < ' ' || part[i] == 0x7f)
			return cell_fail(err, CELL_INVALID_ARGUMENT,
					 "the %s of the document has a control character",
					 title);
	return 0;
}

int name_join(const struct collab_name *name, struct cell_arena *arena, const char **ret_text,
	      struct cell_error *err)
{
	const int r = part_check(name->program, "program", KIND_MAX, err) ?: part_check(name->kind, "kind", KIND_MAX, err) ?: part_check(name->id, "id", ID_MAX, err);

	if (r < 0)
		return r;
	if (strchr(name->program, '/') || strchr(name->kind, '/'))
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "only the id of a document may have a slash");
	*ret_text = cell_arena_printf(arena, "%s/%s/%s", name->program, name->kind, name->id);
	return *ret_text ? 0 : no_memory(err, "a name");
}

int name_split(const char *text, struct cell_arena *arena, struct collab_name *ret_name,
	       struct cell_error *err)
{
	char *rest = cell_arena_strdup(arena, text);

	if (!rest)
		return no_memory(err, "a name");
	ret_name->program = strsep(&rest, "/");
	ret_name->kind = strsep(&rest, "/");
	ret_name->id = rest;
	if (!rest)
		return cell_fail(
			err, CELL_INVALID_ARGUMENT,
			"a document's name is PROGRAM/KIND/ID; see: cell collab list");
	return 0;
}
