/* The services Trail and Audit. */
#include "auditor.h"

#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/encode.h>
#include <cell/internal/facts.h>

/* Record waits so long for the chain. Then it uses the disk. */
#define PATIENCE_MS 1000
#define BATCH_MAX   4096
#define ENTRY_BYTES (64 << 10)

/* A decoder takes the last value of a field. So these replace what the sender claims. */
static int entry_attribute(const struct auditor *auditor, struct cell_call *call,
			   const struct trail_entry *claimed, struct entry *entry)
{
	struct trail_entry known = { .program = cell_call_peer(call)->cell };
	uint8_t *bytes;

	if (!*known.program)
		known.program =
			cell_arena_printf(cell_arena(call), "%s.outside", claimed->program);
	if (!*claimed->node)
		known.node = auditor->signer.node;
	bytes = array_copy(cell_arena(call), entry->bytes.at, entry->bytes.len,
			   trail_entry_type.bound(&known), 1);
	if (!known.program || !bytes)
		return no_memory(cell_error_slot(call), "an entry");
	entry->bytes.at = bytes;
	entry->bytes.len =
		(size_t)(trail_entry_type.encode(&known, bytes + entry->bytes.len) - bytes);
	return 0;
}

static int batch_take(struct auditor *auditor, struct cell_call *call,
		      const struct trail_batch *in, struct entry **ret_entries)
{
	if (in->n_entries > BATCH_MAX)
		return cell_refuse(call, CELL_INVALID_ARGUMENT, "%zu entries, limit %d",
				   in->n_entries, BATCH_MAX);
	*ret_entries =
		cell_arena_calloc(cell_arena(call), in->n_entries + 1, sizeof **ret_entries);
	if (!*ret_entries)
		return no_memory(cell_error_slot(call), "entries");
	for (size_t i = 0; i < in->n_entries; i++) {
		struct entry *entry = &(*ret_entries)[i];
		struct trail_entry claimed;
		int err;

		if (in->entries[i].len > ENTRY_BYTES)
			return cell_refuse(call, CELL_INVALID_ARGUMENT,
					   "an entry of %zu bytes, limit %d",
					   in->entries[i].len, ENTRY_BYTES);
		err = entry_read(call, in->entries[i], entry, &claimed)
			      ?: entry_attribute(auditor, call, &claimed, entry);
		if (err)
			return err;
	}
	auditor->n_taken += in->n_entries;
	return 0;
}

static int append(struct cell_call *call, void *self, const struct trail_batch *in)
{
	struct entry *entries = NULL;

	return batch_take(self, call, in, &entries)
		       ?: upkeep_start(self, call) ?: writer_append(self, call, entries, in->n_entries);
}

static int record(struct cell_call *call, void *self, const struct trail_batch *in)
{
	struct auditor *auditor = self;
	struct entry *entries = NULL;
	int err = batch_take(auditor, call, in, &entries);

	/* Cell's own entries create no tables in a mesh that has not asked for a trail. */
	if (!err && in->n_entries && !facts_of_caller(call))
		err = upkeep_start(auditor, call);
	if (err)
		return err;
	if (!in->n_entries) {
		cell_event_set(&auditor->wake);
		if (!auditor->is_started)
			membership_wake(&auditor->membership);
		return 0;
	}
	if (auditor->is_started && !auditor->chain_trouble.code &&
	    writer_append(auditor, cell_within_ms(call, PATIENCE_MS), entries,
			  in->n_entries) == 0)
		return 0;
	return spool_put(auditor, call, entries, in->n_entries);
}

const struct trail_handlers auditor_trail = { .append = append, .record = record };

static int owner_check(struct cell_call *call)
{
	if (cell_call_peer(call)->is_owner)
		return 0;
	return cell_refuse(call, CELL_PERMISSION_DENIED,
			   "only the node's owner may read the audit trail");
}

static int peer_check(struct auditor *auditor, struct cell_call *call)
{
	return membership_admit(call, &auditor->membership) ? 0 : cell_error(call)->code;
}

static int trail_sync(struct cell_call *call, void *self, const struct audit_sync_request *in,
		      struct audit_synced *out)
{
	struct auditor *auditor = self;
	const bool is_peer = !in->all_servers && facts_caller_is(call, AUDIT_CELL);
	int err = is_peer ? peer_check(auditor, call) : owner_check(call);

	if (err)
		return err;
	err = upkeep_start(auditor, call) ?: signers_add(call, in->keys, in->n_keys);
	if (err)
		return err;
	/* A chain that takes no entries can still be read. */
	if (spool_drain(auditor, call) < 0)
		err = delay_add(out, call, auditor->signer.node);
	if (!err && in->all_servers)
		err = servers_sync(auditor, call, out);
	return err ?: signers_list(call, &out->keys, &out->n_keys);
}

static int trail_read(struct cell_call *call, void *, const struct audit_range *in,
		      struct audit_page *out)
{
	return owner_check(call) ?: store_read(call, in, out);
}

static int list_files(struct cell_call *call, void *self, struct audit_files *out)
{
	struct auditor *auditor = self;
	const int err = peer_check(auditor, call);

	out->is_started = auditor->is_started;
	return err ?: spool_list(call, &out->names, &out->n_names);
}

static int keep(struct cell_call *call, void *self, const struct audit_file *in)
{
	return peer_check(self, call) ?: spool_keep(self, call, in);
}

const struct audit_handlers auditor_admin = {
	.sync = trail_sync,
	.read = trail_read,
	.list_files = list_files,
	.keep = keep,
};
