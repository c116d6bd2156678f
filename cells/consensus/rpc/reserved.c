#include "reserved.h"

#include <cell/internal/deployment.h>
#include <string.h>

#define PREFIX_LEN (sizeof DEPLOYMENT_PREFIX - 1)

/* The order of the first N bytes of KEY and of the prefix; a shorter KEY counts as it is. */
static int compare(const uint8_t *key, size_t n)
{
	return n ? memcmp(key, DEPLOYMENT_PREFIX, n < PREFIX_LEN ? n : PREFIX_LEN) : 0;
}

static bool touches(const struct kv_operation *operation)
{
	int from = compare(operation->key, operation->n_key);
	int to = compare(operation->end, operation->n_end);

	if (operation->action == KV_ACTION_GET)
		return false;
	if (from == 0 && (operation->n_key >= PREFIX_LEN || operation->prefix))
		return true;
	return from <= 0 && (to > 0 || (to == 0 && operation->n_end > PREFIX_LEN));
}

static bool any_touches(const struct kv_operation *operations, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (touches(&operations[i]))
			return true;
	return false;
}

int reserved_check(const struct cell_peer *peer, const struct kv_transaction *in,
		   struct cell_error *err)
{
	if (strcmp(peer->cell, "telemetry") == 0)
		return cell_fail(err, CELL_PERMISSION_DENIED,
				 "telemetry may only read the figures of consensus");
	/* A consensus cell forwards what it has checked. */
	if ((!any_touches(in->then, in->n_then) &&
	     !any_touches(in->otherwise, in->n_otherwise)) ||
	    peer->is_owner || strcmp(peer->cell, "autoscaler") == 0 ||
	    strcmp(peer->cell, "consensus") == 0)
		return 0;
	return cell_fail(err, CELL_PERMISSION_DENIED,
			 "only the autoscaler may change the keys below '" DEPLOYMENT_PREFIX
			 "'; name a range without them");
}
