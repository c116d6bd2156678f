/* A restore leaves the secrets that the node had before in a folder. They win. */
#include "secret.h"

#include <cell/cell.h>
#include <cell/internal/path.h>
#include <cell/internal/restored.h>

/* That folder has another master key, so each secret is sealed anew. */
static int entries_take(struct secrets *secrets, struct cell_call *call,
			const struct secrets *former)
{
	const struct entry *entry;

	list_walk(entry, &former->entries, struct entry, node) {
		struct secret_record record = entry->record;
		int r;

		if (record.is_removed || record.is_kept ||
		    entry->trouble.reason == SECRET_REASON_DAMAGED)
			continue;
		record.value = entry->value;
		record.n_value = entry->len;
		r = store_put(secrets, call, &record);
		if (r < 0)
			return r;
	}
	if (!former->settings.vault)
		return 0;
	return store_put_settings(secrets, call, &former->settings);
}

int former_take(struct secrets *secrets, struct cell_call *call)
{
	struct secrets former = { 0 };
	const char *folder =
		cell_arena_printf(cell_arena(call), "%s/" RESTORED_FORMER, secrets->folder);
	int r;

	if (!folder || !path_exists(folder))
		return 0;
	store_init(&former, folder);
	former.credentials = secrets->credentials;
	r = store_load(&former, call) ?: entries_take(secrets, call, &former);
	store_close(&former);
	if (r < 0)
		return cell_wrap(cell_error_slot(call), r,
				 "the secrets from before the restore; mend or remove %s",
				 folder);
	return path_remove(folder, cell_error_slot(call))
		       ?: folder_sync(secrets->folder, cell_error_slot(call));
}
