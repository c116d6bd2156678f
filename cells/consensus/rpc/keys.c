/* The service KeyValue. Each method has a handler, and a function that runs on the leader. */
#include "reserved.h"
#include "route.h"
#include "rpc.h"

#include <cell/internal/clock.h>
#include <cell/internal/uuid.h>
#include <sodium.h>

#define ROUTE(name, ...) (&(const struct route){ &kv_key_value_service, name, __VA_ARGS__ })

/* After CELL_ABORTED, route.c brings the change to the next leader. */
static int change(struct consensus *consensus, struct cell_call *call,
		  struct kv_command command, struct kv_answer *ret_answer)
{
	int err = store_change(&consensus->store, call, command, ret_answer);

	if (err == CELL_RESOURCE_EXHAUSTED && audit_hand_over(consensus, call))
		return cell_refuse(call, CELL_ABORTED, "%s hands the lead over",
				   consensus->node);
	return err;
}

/* ---- keys ---- */

static int lead_range(struct consensus *consensus, struct cell_call *call, const void *in,
		      void *out)
{
	int err = group_read(consensus->store.group, call);

	return err ? err
		   : kv_range(consensus->store.kv, in, cell_arena(call), out,
			      cell_error_slot(call));
}

int rpc_range(struct cell_call *call, void *self, const struct kv_range_request *in,
	      struct kv_range_reply *out)
{
	struct consensus *consensus = self;

	if (in->stale && members_is_active(consensus->members))
		return kv_range(consensus->store.kv, in, cell_arena(call), out,
				cell_error_slot(call));
	return route_call(self, call, ROUTE("Range", .run = lead_range), in, out);
}

static int lead_commit(struct consensus *consensus, struct cell_call *call, const void *in,
		       void *out)
{
	struct kv_answer answer;
	int err = change(consensus, call, (struct kv_command){ KV_COMMIT, .commit = in },
			 &answer);

	if (!err)
		*(struct kv_outcome *)out = answer.outcome;
	return err;
}

static int commit(struct cell_call *call, void *self, const struct kv_transaction *in,
		  struct kv_outcome *out)
{
	struct kv_transaction named = *in;
	uint8_t id[UUID_BYTES];
	int err = reserved_check(cell_call_peer(call), in, cell_error_slot(call));

	if (err)
		return err;
	if (!in->n_request) {
		uuid_make(id);
		named.n_request = sizeof id;
		named.request = id;
	}
	return route_call(self, call, ROUTE("Commit", lead_commit, .is_change = true), &named,
			  out);
}

static int lead_compact(struct consensus *consensus, struct cell_call *call, const void *in,
			void *out)
{
	struct kv_answer answer;
	int err = change(consensus, call, (struct kv_command){ KV_COMPACT, .compact = in },
			 &answer);

	if (!err)
		*(struct kv_compacted *)out = answer.compacted;
	return err;
}

static int compact(struct cell_call *call, void *self, const struct kv_compact_request *in,
		   struct kv_compacted *out)
{
	return route_call(self, call, ROUTE("Compact", lead_compact, .is_change = true), in,
			  out);
}

/* ---- leases ---- */

static int change_lease(struct consensus *consensus, struct cell_call *call,
			struct kv_command command, struct kv_lease *out)
{
	struct kv_answer answer;
	int err = change(consensus, call, command, &answer);

	if (!err)
		*out = answer.lease;
	return err;
}

static int lead_grant(struct consensus *consensus, struct cell_call *call, const void *in,
		      void *out)
{
	return change_lease(consensus, call, (struct kv_command){ KV_GRANT, .grant = in },
			    out);
}

static int grant(struct cell_call *call, void *self, const struct kv_grant_request *in,
		 struct kv_lease *out)
{
	struct kv_grant_request named = *in;

	while (!named.lease) {
		randombytes_buf(&named.lease, sizeof named.lease);
		named.lease >>= 1; /* it fits a signed number, too */
	}
	return route_call(self, call, ROUTE("Grant", lead_grant, .is_change = true), &named,
			  out);
}

static int lead_revoke(struct consensus *consensus, struct cell_call *call, const void *in,
		       void *out)
{
	return change_lease(consensus, call, (struct kv_command){ KV_REVOKE, .revoke = in },
			    out);
}

static int revoke_lease(struct cell_call *call, void *self, const struct kv_lease_request *in,
			struct kv_lease *out)
{
	out->lease = in->lease;
	return route_call(self, call,
			  ROUTE("Revoke", lead_revoke, .is_change = true,
				.done_status = CELL_NOT_FOUND),
			  in, out);
}

/* The time is renewed at once. The holder hears of it when the lead is confirmed. */
static int lead_keep(struct consensus *consensus, struct cell_call *call, const void *in,
		     void *out)
{
	const struct kv_lease_request *request = in;
	struct cell_error why;
	int kept = kv_lease_keep(consensus->store.kv, request->lease,
				 clock_ns(CLOCK_MONOTONIC), out, &why);
	int err = group_read(consensus->store.group, call);

	return err || !kept ? err : cell_refuse(call, kept, "%s", why.text);
}

static int keep(struct cell_call *call, void *self, const struct kv_lease_request *in,
		struct kv_lease *out)
{
	return route_call(self, call, ROUTE("Keep", .run = lead_keep), in, out);
}

static int lead_leases(struct consensus *consensus, struct cell_call *call, const void *in,
		       void *out)
{
	int err = group_read(consensus->store.group, call);

	(void)in;
	return err ? err
		   : kv_lease_list(consensus->store.kv, clock_ns(CLOCK_MONOTONIC),
				   cell_arena(call), out, cell_error_slot(call));
}

static int leases(struct cell_call *call, void *self, const struct kv_leases_request *in,
		  struct kv_lease_list *out)
{
	return route_call(self, call, ROUTE("Leases", .run = lead_leases), in, out);
}

const struct kv_key_value_handlers rpc_key_value_handlers = {
	.range = rpc_range,
	.commit = commit,
	.watch = rpc_watch,
	.grant = grant,
	.keep = keep,
	.revoke = revoke_lease,
	.leases = leases,
	.compact = compact,
};
