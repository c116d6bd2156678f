/* The fields that all entries of the audit trail have. */
#include <cell/internal/trail.h>

#include "../libcell/call/server.h"
#include "../libcell/call/ticket.h"

#include <cell/extend.h>
#include <cell/internal/encode.h>
#include <cell/internal/facts.h>
#include <cell/time.h>
#include <stdio.h>
#include <sys/random.h>

#define TRACE_ID_BYTES 16
#define USER_SIZE      80

struct writer {
	uint64_t origin, number;
};

static const struct cell_slot writer_slot = { .size = sizeof(struct writer),
					      .is_shared = true };

/* A guard that refuses a valid ticket has not made its user that of the call. */
static void caller_name(const struct call_root *root, struct trail_entry *entry,
			char uid[static USER_SIZE])
{
	if (root->has_trace) {
		entry->trace = root->trace;
		entry->n_trace = TRACE_ID_BYTES;
	}
	if (root->peer != &root->rt->self)
		entry->caller = root->peer->cell;
	if (root->user) {
		entry->user = root->user;
	} else if (root->ticket) {
		entry->user = root->ticket->user;
	} else if (root->peer->is_outside && root->peer->uid == UINT32_MAX) {
		/* The uid of a process on another node is not known. */
		(void)snprintf(uid, USER_SIZE, "node:%s", root->peer->node);
		entry->user = uid;
	} else if (root->peer->is_outside) {
		(void)snprintf(uid, USER_SIZE, "uid:%u", root->peer->uid);
		entry->user = uid;
	}
}

int cell_trail_stamp(struct cell_call *call, struct cell_bytes *ret_part)
{
	struct writer *writer = cell_slot_get(call, &writer_slot);
	struct trail_entry entry = { .time_us = cell_time_now() };
	char uid[USER_SIZE];

	if (!writer)
		return cell_error(call)->code;
	if (!writer->origin && getrandom(&writer->origin, sizeof writer->origin, 0) < 0)
		return call_refuse(call, -errno, "a random number");
	entry.origin = writer->origin;
	entry.number = ++writer->number;
	entry.node = call->root->rt->node;
	if (!call->root->rt->is_spawned)
		entry.program = cell_program_name(call);
	caller_name(call->root, &entry, uid);
	*ret_part = message_encode(cell_arena(call), &trail_entry_type, &entry);
	return ret_part->at ? 0 : no_memory(cell_error_slot(call), "an audit entry");
}

void trail_entry_end(struct trail_entry *entry, int err)
{
	entry->outcome = err ? TRAIL_OUTCOME_FAILED : TRAIL_OUTCOME_OK;
	entry->status = err ? cell_status_name(err) : "";
}

int trail_entry_stamp(struct cell_call *call, const struct trail_entry *entry,
		      struct cell_bytes *ret_entry)
{
	const size_t bound = trail_entry_type.bound(entry);
	struct cell_bytes stamp;
	uint8_t *bytes, *end;
	int r = cell_trail_stamp(call, &stamp);

	if (r < 0)
		return r;
	bytes = bound == SIZE_MAX ? NULL
				  : cell_arena_alloc(cell_arena(call), stamp.len + bound);
	if (!bytes)
		return no_memory(cell_error_slot(call), "an audit entry");
	end = trail_entry_type.encode(entry, mempcpy(bytes, stamp.at, stamp.len));
	*ret_entry = (struct cell_bytes){ .at = bytes, .len = (size_t)(end - bytes) };
	/* The auditor would refuse text that is not UTF-8, when nobody can be told. */
	return message_decode(cell_arena(call), &trail_entry_type, *ret_entry,
			      &(struct trail_entry){ 0 }, cell_error_slot(call));
}

const struct facts *trail_auditor(void)
{
	const struct facts *it = facts_next(NULL);

	while (it && !facts_have_role(it, ROLE_AUDITOR))
		it = facts_next(it);
	return it;
}

int trail_log(struct cell_call *call, const struct trail_entry *entry)
{
	struct cell_bytes bytes;
	int r = trail_entry_stamp(call, entry, &bytes);

	if (r < 0)
		return r;
	return trail_record(cell_to(call, trail_auditor()->name, 0),
			    &(struct trail_batch){ .n_entries = 1, .entries = &bytes });
}

static const struct cell_slot omit_slot = { .size = 1 };

int trail_omit_reads(struct cell_call *call)
{
	return cell_slot_get(call, &omit_slot) ? 0 : cell_error(call)->code;
}

int trail_log_read(struct cell_call *call, const char *subject)
{
	const struct cell_method *method = cell_call_method(call);
	const struct trail_argument argument = { .name = "method",
						 .value = method ? method->name : "" };
	const struct trail_entry entry = { .action = "security.read",
					   .subject = subject,
					   .n_arguments = method != NULL,
					   .arguments = &argument,
					   .outcome = TRAIL_OUTCOME_OK };
	/* CALL may be one of cell_after_commit(), but a rollback does not undo a read. */
	struct cell_call own = { .root = call->root, .deadline_ns = call->deadline_ns };

	if (cell_slot_find(call, &omit_slot))
		return 0;
	/* A reader may take another status for that of its row. */
	if (trail_log(&own, &entry) < 0)
		return cell_wrap(cell_error_slot(call), CELL_UNAVAILABLE,
				 "cannot log the read of an audited member");
	return 0;
}
