#include "quota.h"

#include <cell/defaults.h>
#include <cell/internal/bucket.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define SECOND UINT64_C(1000000000)

const struct quota_limits quota_defaults = {
	.max = { [QUOTA_CONNECTIONS] = CELL_QUOTA_CONNECTIONS,
		 [QUOTA_RING_BYTES] = CELL_QUOTA_RING_BYTES,
		 [QUOTA_PENDING] = CELL_QUOTA_PENDING },
	.activations_per_s = CELL_QUOTA_ACTIVATIONS_PER_S,
};

static const struct {
	const char *name, *key;
} quota_kinds[QUOTA_KINDS] = {
	[QUOTA_CONNECTIONS] = { "connections", "connections" },
	[QUOTA_RING_BYTES] = { "bytes of rings", "ring-bytes" },
	[QUOTA_PENDING] = { "waiting orders", "pending" },
};

/* The section of node.conf that can change QUOTA's limits. */
static const char *quota_section(const struct quota *quota)
{
	return quota->limits.section ? quota->limits.section : quota->owner;
}

struct quota *quota_ref(struct list *quotas, const char *owner, const struct quota_limits *limits)
{
	struct quota *quota;

	list_walk(quota, quotas, struct quota, in_quotas) {
		if (strcmp(quota->owner, owner) == 0) {
			quota->refs++;
			return quota;
		}
	}
	quota = calloc(1, sizeof *quota);
	if (!quota)
		return NULL;
	(void)snprintf(quota->owner, sizeof quota->owner, "%s", owner);
	quota->limits = *limits;
	quota->refs = 1;
	list_append(quotas, &quota->in_quotas);
	return quota;
}

void quota_unref(struct quota *quota)
{
	if (!quota || --quota->refs > 0)
		return;
	list_unlink(&quota->in_quotas);
	free(quota);
}

int quota_check(const struct quota *quota, enum quota_kind kind, uint64_t amount,
		struct cell_error *err)
{
	uint64_t max = quota->limits.max[kind];

	if (amount > max || quota->used[kind] > max - amount)
		return cell_fail(err, CELL_RESOURCE_EXHAUSTED,
				 "%s has %" PRIu64 " %s, limit %" PRIu64
				 "; node.conf: %s under [quota %s]",
				 quota->owner, quota->used[kind], quota_kinds[kind].name, max,
				 quota_kinds[kind].key, quota_section(quota));
	return 0;
}

bool quota_is_tight(const struct quota *quota)
{
	const uint64_t *max = quota->limits.max, *used = quota->used;

	return used[QUOTA_CONNECTIONS] >
		       max[QUOTA_CONNECTIONS] - max[QUOTA_CONNECTIONS] / 4 ||
	       used[QUOTA_RING_BYTES] > max[QUOTA_RING_BYTES] - max[QUOTA_RING_BYTES] / 4;
}

int quota_charge(struct quota *quota, enum quota_kind kind, uint64_t amount,
		 struct cell_error *err)
{
	int r = quota_check(quota, kind, amount, err);

	if (r == 0)
		quota->used[kind] += amount;
	return r;
}

void quota_release(struct quota *quota, enum quota_kind kind, uint64_t amount)
{
	quota->used[kind] -= amount < quota->used[kind] ? amount : quota->used[kind];
}

int quota_activate(struct quota *quota, uint64_t now_ns, struct cell_error *err)
{
	uint32_t rate = quota->limits.activations_per_s;

	if (rate == 0 || !bucket_take(&quota->activations_ns, SECOND / rate, SECOND, now_ns))
		return cell_fail(
			err, CELL_RESOURCE_EXHAUSTED,
			"%s starts cells faster than %u a second; node.conf: activations "
			"under [quota %s]",
			quota->owner, rate, quota_section(quota));
	return 0;
}
