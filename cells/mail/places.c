#include "places.h"

#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#define SLOW_NS    UINT64_C(5000000000)
#define STALLED_NS UINT64_C(30000000000)
/* After a reply 421, the node tries one more connection each time that this has passed. */
#define WIDEN_NS UINT64_C(3000000000)

#define QUICK_MAX   16
#define DOMAIN_MAX  (PLACES_MAX - QUICK_MAX)
#define RETRIES_MAX (DOMAIN_MAX - QUICK_MAX)
/* An attempt takes several times the memory of its mail. */
#define BYTES_MAX (32 << 20)

struct tally {
	size_t n, n_quick, n_retries, n_of_domain;
	uint64_t size_bytes;
};

static const char *domain_of(const struct mail_summary *summary)
{
	return strrchr(summary->to, '@') ?: "";
}

void place_set_domain(struct place *place, const struct mail_summary *summary)
{
	(void)snprintf(place->domain, sizeof place->domain, "%s", domain_of(summary));
}

static uint64_t age_ns_of(const struct place *place, uint64_t now_ns)
{
	return place->connected_at_ns ? now_ns - place->connected_at_ns : 0;
}

/* Count the attempts that have talked to the server for LEAST_NS. */
static struct tally tally_make(const struct places *places, const char *domain,
			       uint64_t least_ns, uint64_t now_ns)
{
	struct tally tally = { 0 };
	const struct place *it;

	list_walk(it, &places->taken, struct place, node) {
		const uint64_t age_ns = age_ns_of(it, now_ns);

		if (age_ns < least_ns)
			continue;
		tally.n++;
		tally.n_quick += age_ns < SLOW_NS;
		tally.n_retries += it->is_retry;
		tally.n_of_domain += *domain && strcasecmp(it->domain, domain) == 0;
		tally.size_bytes += it->size_bytes;
	}
	return tally;
}

static size_t places_count(const struct places *places, uint64_t now_ns)
{
	if (!places->busy_at_ns)
		return PLACES_MAX;
	return MIN(PLACES_MAX,
		   MAX(places->n_admitted, 1) + (now_ns - places->busy_at_ns) / WIDEN_NS);
}

static bool fills_node(const struct places *places, struct tally tally, uint64_t now_ns)
{
	return tally.n >= places_count(places, now_ns) || tally.n_quick >= QUICK_MAX ||
	       tally.size_bytes >= BYTES_MAX;
}

static bool has_room(const struct places *places, const struct mail_summary *summary,
		     uint64_t least_ns, uint64_t now_ns)
{
	const struct tally tally = tally_make(places, domain_of(summary), least_ns, now_ns);

	if (summary->attempts && tally.n_retries >= RETRIES_MAX)
		return false;
	return tally.n_of_domain < DOMAIN_MAX && !fills_node(places, tally, now_ns);
}

bool places_are_full(const struct places *places, uint64_t now_ns)
{
	return fills_node(places, tally_make(places, "", 0, now_ns), now_ns);
}

bool places_need_domain(const struct places *places)
{
	return tally_make(places, "", 0, 0).n >= DOMAIN_MAX;
}

bool places_admit(const struct places *places, const struct mail_summary *summary,
		  uint64_t now_ns)
{
	return has_room(places, summary, 0, now_ns);
}

bool places_are_stalled(const struct places *places, const struct mail_summary *summary,
			uint64_t now_ns)
{
	return !has_room(places, summary, STALLED_NS, now_ns);
}

uint64_t place_next_change_ns(const struct place *place, uint64_t now_ns)
{
	const uint64_t age_ns = age_ns_of(place, now_ns);

	if (!place->connected_at_ns || age_ns >= STALLED_NS)
		return 0;
	return (age_ns < SLOW_NS ? SLOW_NS : STALLED_NS) - age_ns;
}
