#include "types.h"

#include <cell/internal/array.h>
#include <cell/internal/encode.h>

static struct type *type_add(struct types *types, const struct type *outer, const char *name,
			     struct cell_arena *arena)
{
	struct type *type = array_push(arena, types->at, types->n);

	if (!type)
		return NULL;
	type->all = types;
	type->is_proto3 = outer->is_proto3;
	type->name =
		*outer->name ? cell_arena_printf(arena, "%s.%s", outer->name, name) : name;
	return type->name ? type : NULL;
}

/* Add the types inside OUTER. The decoder has limited their depth. False: no memory. */
static bool inner_add(struct types *types, struct type outer, struct cell_arena *arena)
{
	const struct excerpt_message *scope = outer.message;

	for (size_t i = 0; i < scope->n_enums; i++) {
		struct type *type = type_add(types, &outer, scope->enums[i].name, arena);

		if (!type)
			return false;
		type->enumeration = &scope->enums[i];
	}
	for (size_t i = 0; i < scope->n_messages; i++) {
		struct type *type = type_add(types, &outer, scope->messages[i].name, arena);

		if (!type)
			return false;
		type->message = &scope->messages[i];
		if (!inner_add(types, *type, arena))
			return false;
	}
	return true;
}

int types_read(const struct types **ret_types, struct cell_bytes set,
	       struct cell_arena *arena, struct cell_error *err)
{
	struct types *types = cell_arena_calloc(arena, 1, sizeof *types);
	struct excerpt_set decoded;
	int r = message_decode(arena, &excerpt_set_type, set, &decoded, err);

	if (r < 0)
		return cell_wrap(err, r, "the program's schema");
	set.at = arena_copy(arena, set.at, set.len);
	if (!types || !set.at)
		return no_memory(err, "a schema");
	types->set = set;
	for (size_t i = 0; i < decoded.n_files; i++) {
		const struct excerpt_file *file = &decoded.files[i];
		const struct excerpt_message scope = { .n_messages = file->n_messages,
						       .messages = file->messages,
						       .n_enums = file->n_enums,
						       .enums = file->enums };
		const struct type package = { .name = file->package,
					      .message = &scope,
					      .is_proto3 =
						      strcmp(file->syntax, "proto3") == 0 };

		if (!inner_add(types, package, arena))
			return no_memory(err, "a schema");
	}
	*ret_types = types;
	return 0;
}

const struct type *types_find(const struct types *types, const char *name)
{
	name += *name == '.';
	for (size_t i = 0; i < types->n; i++)
		if (strcmp(types->at[i].name, name) == 0)
			return &types->at[i];
	return NULL;
}
