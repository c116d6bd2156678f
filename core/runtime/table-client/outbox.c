/* Stores calls in the outbox. outbox_send.c sends them. */
#include "outbox.h"

#include "../libcell/base/clock.h"
#include "../libcell/call/context.h"

#include <cell/cell.h>
#include <cell/defaults.h>
#include <cell/extend.h>
#include <cell/facts.h>
#include <cell/internal/encode.h>
#include <cell/internal/text.h>
#include <cell/outbox.h>
#include <cell/personal_message.h>
#include <stdlib.h>

/* cellcore refuses at once. It takes longer only to start a cell that we may call. */
#define CHECK_WITHIN_NS 3000000000ull
#define TRACE_BYTES     25

static const struct cell_column columns[] = {
	CELL_OWN_COLUMN(outbox_row, state, UINT32),
	CELL_OWN_MEMBER(outbox_row, at, INT64, CELL_COLUMN_TIME | CELL_COLUMN_NOW,
			offsetof(struct outbox_row, has_at), UINT32_MAX),
	CELL_OWN_COLUMN(outbox_row, origin, INT64),
	CELL_OWN_COLUMN(outbox_row, number, INT64),
	CELL_OWN_TIME(outbox_row, until),
	CELL_OWN_COLUMN(outbox_row, error, TEXT),
	CELL_OWN_COLUMN(outbox_row, cell, TEXT),
	CELL_OWN_COLUMN(outbox_row, method, TEXT),
	CELL_OWN_COLUMN(outbox_row, channel, UINT32),
	CELL_OWN_COLUMN(outbox_row, joins, BOOL),
	CELL_OWN_BYTES(outbox_row, request),
	CELL_OWN_BYTES(outbox_row, key),
	CELL_OWN_BYTES(outbox_row, context),
	CELL_OWN_BYTES(outbox_row, trace),
};
static const struct cell_table_key keys[] = {
	CELL_OWN_KEY("state, at, origin, number", true, 0, 1, 2, 3),
};
const struct cell_own_table outbox_table = {
	CELL_OWN_TABLE(OUTBOX_TABLE, outbox_row, columns, keys),
};

/* --- the process's state --------------------------------------------------------------- */

static void outbox_end(void *state)
{
	struct outbox *outbox = state;
	struct outbox_receiver *receiver;

	if (!outbox->root)
		return;
	cell_timer_free(outbox->timer);
	outbox_receivers_walk(receiver, outbox) outbox_receiver_free(receiver);
	for (struct outbox_target *target; (target = outbox->targets); free(target))
		outbox->targets = target->next;
}

static const struct cell_slot outbox_slot = { .size = sizeof(struct outbox),
					      .is_shared = true,
					      .on_end = outbox_end };

struct outbox *outbox_get(struct cell_call *call)
{
	struct outbox *outbox = cell_slot_get(call, &outbox_slot);
	uint8_t id[TABLE_ID_BYTES];

	if (!outbox || outbox->root)
		return outbox;
	if (table_id_make(call, id) < 0)
		return NULL;
	outbox->origin = (int64_t)(cell_load_u64(id) & INT64_MAX);
	list_init(&outbox->receivers);
	outbox->root = &call->root->rt->root->call;
	return outbox;
}

/* Only a database knows that entries wait, after a crash or a restore. */
static int on_wake(struct cell_call *call)
{
	struct outbox *outbox = outbox_get(call);
	const struct cell_table *table;
	int r = outbox ? cell_own_table_of(call, &outbox_table, cell_call_peer(call)->cell,
					   cell_own_name(call), &table)
		       : -ENOMEM;

	if (r == 0)
		outbox_kick(outbox, table);
	return r;
}

static void on_close(struct cell_call *call)
{
	struct outbox *outbox = cell_slot_find(call, &outbox_slot);

	/* A cell has waited for its sender while it drained. */
	if (outbox && outbox->root && !call->root->rt->is_spawned)
		outbox_close(call, outbox);
}

const struct outbox_hook outbox_hook = { .wake = on_wake, .close = on_close };

/* --- whether the program may make the call --------------------------------------------- */

int outbox_check_channel(struct cell_call *call, const struct connection *conn,
			 const char *cell, uint8_t channel)
{
	if (connection_allows(conn, channel))
		return 0;
	return call_refuse(call, CELL_PERMISSION_DENIED,
			   "%s may not use channel %u of %s; see [uses] in its manifest",
			   cell_own_name(call), channel, cell);
}

/* A cell that is down holds up no transaction: its entries wait. */
static int target_ask(struct cell_call *call, const char *cell, uint8_t channel)
{
	struct runtime *rt = call->root->rt;
	const uint64_t until_ns = clock_coarse_ns() + CHECK_WITHIN_NS;
	struct connection *conn;
	int r = runtime_connect(rt, call, cell, 0, until_ns, &conn);

	if (r == 0)
		return outbox_check_channel(call, conn, cell, channel);
	/* A manifest has checked the name for a cell, but not for another program. */
	if (r == CELL_PERMISSION_DENIED || r == CELL_INVALID_ARGUMENT ||
	    r == CELL_CANCELLED ||
	    (r == CELL_NOT_FOUND && !rt->is_spawned && !outbox_may_be_mocked(rt)))
		return r;
	return 0;
}

static int target_check(struct cell_call *call, struct outbox *outbox, const char *cell,
			uint8_t channel)
{
	struct outbox_target *target;
	int r;

	for (target = outbox->targets; target; target = target->next)
		if (target->channel == channel && strcmp(target->cell, cell) == 0)
			return 0;
	r = target_ask(call, cell, channel);
	target = r == 0 ? malloc(sizeof *target + strlen(cell) + 1) : NULL;
	if (target) {
		*target = (struct outbox_target){ outbox->targets, channel };
		memcpy(target->cell, cell, strlen(cell) + 1);
		outbox->targets = target;
	}
	return r;
}

/* --- storing --------------------------------------------------------------------------- */

/* Of a call whose transaction has entries. */
struct stored {
	struct outbox *outbox;
	const struct cell_table *table;
};

static int on_txn_end(struct cell_call *, void *state, int err)
{
	struct stored *stored = state;

	if (stored->outbox && err == 0)
		outbox_kick(stored->outbox, stored->table);
	stored->outbox = NULL;
	return err;
}

static const struct cell_slot stored_slot = { .size = sizeof(struct stored),
					      .on_txn_end = on_txn_end };

/* ROW gets what travels with the requests of CALL. */
static int context_keep(struct cell_call *call, struct outbox_row *row)
{
	const struct call_root *root = call->root;
	const struct call_context *context =
		(root->user ? cell_with_value(call, "cell-user", root->user) : call)->context;

	if (root->has_trace) {
		row->trace = root->trace;
		row->n_trace = TRACE_BYTES;
	}
	if (!context)
		return 0;
	row->key = context->key.at;
	row->n_key = context->key.len;
	row->context = context->encoded.at;
	row->n_context = context->encoded.len;
	return context->fault && context->fault != &call_is_deferred
		       ? call_refuse(call, context->fault->code, "%s", context->fault->text)
		       : 0;
}

/* CALL would defer the question for a key, too. */
static int request_seal(const struct cell_call *call, const struct cell_ref *ref,
			const struct cell_method *method, struct cell_bytes *request)
{
	struct cell_call own = { .root = call->root, .deadline_ns = call->deadline_ns };
	const struct cell_personal_plan *plan;
	const int err = cell_personal_plan_linked(&own, method->in, ref->linked,
						  ref->linked_end, &plan);

	if (err || !plan)
		return err;
	return cell_personal_seal_message(&own, plan, CELL_PERSONAL_SEAL, request);
}

static int row_make(struct cell_call *call, const struct cell_ref *ref,
		    const struct cell_method *method, const void *in, struct outbox_row *row)
{
	struct cell_bytes request = message_encode(cell_arena(call), method->in, in);
	int err;

	if (method->flags & (CELL_METHOD_CLIENT_STREAM | CELL_METHOD_SERVER_STREAM))
		return call_refuse(call, CELL_INVALID_ARGUMENT,
				   "%s: the outbox cannot send a stream", method->full_name);
	if (!request.at)
		return message_check_ranges(method->in, in, cell_error_slot(call))
			       ?: no_memory(cell_error_slot(call), "a request of %s",
					    method->full_name);
	err = request_seal(call, ref, method, &request);
	if (err)
		return err;
	/* It could never be sent, and would hold up all that follow. */
	if (request.len > CELL_MESSAGE_MAX_BYTES)
		return call_refuse(call, CELL_INVALID_ARGUMENT,
				   "%s: a request of %zu bytes, limit %zu", method->full_name,
				   request.len, (size_t)CELL_MESSAGE_MAX_BYTES);
	row->request = request.at;
	row->n_request = request.len;
	return row->joins ? 0 : context_keep(call, row);
}

static int store(struct cell_call *call, struct cell_ref *ref,
		 const struct cell_method *method, const void *in, bool joins)
{
	struct cell_call own = { .root = call->root, .deadline_ns = call->deadline_ns };
	struct runtime *rt = call->root->rt;
	struct outbox *outbox = rt ? outbox_get(call) : NULL;
	struct stored *stored = outbox ? cell_slot_get(call, &stored_slot) : NULL;
	struct outbox_row row = { .state = OUTBOX_WAITING,
				  .cell = call->to_cell ?: ref->cell,
				  .method = method->full_name,
				  .channel = method->channel |
					     (method->flags & CELL_METHOD_SHIPPED),
				  .joins = joins };
	int r;

	if (!stored)
		return cell_error(call)->code;
	r = row_make(call, ref, method, in, &row)
		    ?: target_check(&own, outbox, row.cell, method->channel)
		    ?: own_table_open(&own, &outbox_table, ref, &stored->table)
		    ?: cell_txn_begin(&own);
	if (r < 0)
		return r;
	row.origin = outbox->origin;
	row.number = ++outbox->number;
	stored->outbox = outbox;
	return cell_txn_end(&own, table_txn_write(&own, stored->table,
						  TABLE_WRITE_KIND_INSERT, &row));
}

/* The stub's caller gets an empty reply. */
static int store_deferred(struct cell_call *call, struct cell_ref *ref,
			  const struct cell_method *method, const void *in, void *out)
{
	int r;

	if (starts_with(method->full_name, "cell.table."))
		return call_refuse(
			call, CELL_INVALID_ARGUMENT,
			"tables need the call itself, not that of cell_after_commit()");
	r = store(call, ref, method, in, false);
	return r < 0 || !out ? r
			     : method->out->decode(out, (const uint8_t *)"", 0, 0,
						   cell_arena(call), cell_error_slot(call));
}

struct cell_call *cell_after_commit(struct cell_call *call)
{
	return context_defer(call, store_deferred);
}

int cell_after_commit_joined(struct cell_call *call, struct cell_ref *ref,
			     const struct cell_method *method, const void *in)
{
	return store(call, ref, method, in, true);
}

int cell_outbox_open(struct cell_call *call, const struct cell_ref *ref)
{
	const struct cell_table *table;

	return own_table_open(call, &outbox_table, ref, &table);
}
