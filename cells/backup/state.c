/* The cell's files, and the messages of them that it keeps in memory. */
#include "backup.h"

#include <cell/internal/encode.h>
#include <cell/internal/memory.h>
#include <cell/internal/path.h>

const char *state_path(const struct backups *self, struct cell_call *call, const char *name)
{
	return cell_arena_printf(cell_arena(call), "%s/%s", self->folder, name) ?: "";
}

int state_read(struct cell_call *call, const char *path, size_t max_bytes,
	       const struct cell_message_type *type, void *ret_message)
{
	char *bytes;
	size_t len;
	const int err = path_read(path, max_bytes, cell_arena(call), &bytes, &len,
				  cell_error_slot(call));

	if (err)
		return err;
	return message_decode(cell_arena(call), type,
			      (struct cell_bytes){ .at = (uint8_t *)bytes, .len = len },
			      ret_message, cell_error_slot(call));
}

const void *state_keep(struct cell_call *call, struct cell_arena *arena,
		       const struct cell_message_type *type, const void *message)
{
	struct cell_arena next = { 0 };
	const void *copy = message_clone(&next, type, message);

	if (!copy) {
		cell_arena_deinit(&next);
		(void)no_memory(cell_error_slot(call), "%s", type->name);
		return NULL;
	}
	cell_arena_deinit(arena);
	*arena = next;
	return copy;
}
