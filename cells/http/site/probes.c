#include "probes.h"

#include <cell/internal/fnv.h>
#include <string.h>

/* Most balancers give a server up after two or three failed checks. */
#define FAILURES  3
#define MARGIN_MS 1000
/* Whoever asks less often is no balancer. */
#define GAP_MAX_MS 65000

/* That of ADDRESS, or else the one that has been silent for longest. */
static struct prober *prober_find(struct probes *probes, uint64_t address)
{
	struct prober *oldest = probes->items;

	for (struct prober *it = probes->items; it < probes->items + PROBERS_MAX; it++) {
		if (it->address == address)
			return it;
		if (it->last_ms < oldest->last_ms)
			oldest = it;
	}
	return oldest;
}

void probes_note(struct probes *probes, const char *address, uint64_t now_ms)
{
	const uint64_t hash = fnv64(FNV64_BASIS, address, strlen(address));
	struct prober *prober = prober_find(probes, hash);
	const uint64_t gap_ms = now_ms - prober->last_ms;

	if (prober->address != hash || gap_ms > GAP_MAX_MS) {
		*prober = (struct prober){ .address = hash, .last_ms = now_ms };
		return;
	}
	/* Several checkers may share an address, so a short gap counts only little. */
	prober->gap_ms -= prober->gap_ms / 16;
	if (gap_ms > prober->gap_ms)
		prober->gap_ms = gap_ms;
	prober->last_ms = now_ms;
}

uint64_t probes_notice_ms(const struct probes *probes, uint64_t now_ms)
{
	uint64_t longest_ms = 0;

	for (const struct prober *it = probes->items; it < probes->items + PROBERS_MAX;
	     it++) {
		const uint64_t notice_ms = FAILURES * it->gap_ms + MARGIN_MS;

		if (it->gap_ms && now_ms - it->last_ms <= notice_ms && notice_ms > longest_ms)
			longest_ms = notice_ms;
	}
	return longest_ms < PROBES_NOTICE_MAX_MS ? longest_ms : PROBES_NOTICE_MAX_MS;
}
