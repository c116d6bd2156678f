/*
 * Secrets that all servers share. They belong to no node: any server may change one, also
 * without a majority, and the later change wins (record_merge()).
 *
 * A server that takes news passes it on, so a change outlives the server that made it as soon
 * as one other has it. A server that joins or comes back is sent everything. A cell that
 * starts asks for everything.
 */
#include "secret.h"

#include <cell/cell.h>

/* Its owner has just shared it, or the front door has kept it before this was a server. */
static bool gives_way(const struct secret_record *own, const char *sender)
{
	if (own->source == SECRET_SOURCE_NODE)
		return strcmp(own->place, sender) == 0;
	return own->is_removed || own->is_kept;
}

static int merge(struct cell_call *call, struct secrets *secrets,
		 const struct secret_record *theirs)
{
	const char *sender = cell_call_peer(call)->node;
	const struct entry *old = store_find(secrets, theirs->name);
	struct secret_record record = { .name = theirs->name,
					.place = "",
					.is_shared = true };
	int r;

	if (old && old->record.is_shared) {
		record = old->record;
		record.value = old->value;
		record.n_value = old->len;
	} else if (old && !gives_way(&old->record, sender)) {
		if (theirs->is_removed)
			return 0;
		return cell_refuse(
			call, CELL_ALREADY_EXISTS,
			"it has another of that name; there, run: cell secret remove %s",
			theirs->name);
	} else if (old) {
		record.leaving = old->record.leaving;
		record.n_leaving = old->record.n_leaving;
	}
	r = record_merge(&record, theirs, cell_arena(call), cell_error_slot(call));
	if (r <= 0)
		return r;
	r = store_put(secrets, call, &record);
	if (r < 0)
		return r;
	cell_log(CELL_LOG_INFO, "secret", "shared_taken", "name=%s node=%s", theirs->name,
		 sender);
	copies_send(secrets, &store_find(secrets, theirs->name)->record);
	return 0;
}

int shared_put(struct cell_call *call, void *self, const struct secret_sealed *in)
{
	struct secrets *secrets = self;
	struct secret_record theirs = { 0 };
	int err = copies_open(call, secrets, in, &theirs);

	if (err)
		return err;
	theirs.source = SECRET_SOURCE_FILE;
	if (!membership_admit(call, &secrets->membership))
		err = cell_error(call)->code;
	else
		err = record_check(&theirs, cell_error_slot(call))
			      ?: merge(call, secrets, &theirs);
	seal_wipe((struct cell_bytes){ .at = theirs.value, .len = theirs.n_value });
	if (!err)
		(void)access_flush(call, secrets, theirs.name);
	return err;
}
