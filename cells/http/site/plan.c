#include "plan.h"

#include <cell/internal/backoff.h>
#include <cell/internal/fnv.h>
#include <cell/internal/policy.h>

#define MINUTE_MS (60 * UINT64_C(1000))
/* Let's Encrypt allows five failed validations of a name in an hour. */
#define PAUSE_FIRST_MS     (2 * MINUTE_MS)
#define PAUSE_MAX_MS       (6 * 60 * MINUTE_MS)
#define RETRY_AFTER_MAX_MS (7 * 24 * 60 * MINUTE_MS)

static bool is_below(const char *host, const char *domain)
{
	size_t len = strlen(host), n = strlen(domain);

	return len >= n && strcmp(host + len - n, domain) == 0 &&
	       (len == n || host[len - n - 1] == '.');
}

/* No public CA issues for a single word, or for the names that RFC 6761 and others reserve.
 */
static bool is_reserved(const char *host)
{
	static const char *const domains[] = {
		"example",  "example.com", "example.net", "example.org", "home.arpa",
		"internal", "invalid",     "local",       "localhost",   "test",
	};

	for (size_t i = 0; i < sizeof domains / sizeof *domains; i++)
		if (is_below(host, domains[i]))
			return true;
	return !strchr(host, '.');
}

struct site_spec plan_spec(const struct ops_site *site, const char *host)
{
	struct site_spec spec = { .host = host, .root = site->acme_root };

	if (strcmp(site->acme, POLICY_ACME_OFF) == 0)
		return spec;
	if (*site->acme)
		spec.directory = site->acme;
	else if (is_reserved(host))
		spec.is_reserved = true;
	else
		spec.directory = ACME_DEFAULT;
	return spec;
}

uint64_t plan_id(const struct site_spec *spec)
{
	return site_id(spec->host, spec->directory);
}

int64_t plan_renewal_s(int64_t not_before_s, int64_t not_after_s)
{
	return not_after_s - (not_after_s - not_before_s) / 3;
}

uint64_t plan_pause_ms(uint32_t n, uint64_t retry_after_ms)
{
	uint64_t pause_ms = backoff_nth(n - 1, PAUSE_FIRST_MS, PAUSE_MAX_MS);

	if (retry_after_ms > RETRY_AFTER_MAX_MS)
		return RETRY_AFTER_MAX_MS;
	return retry_after_ms > pause_ms ? retry_after_ms : pause_ms;
}

static uint64_t root_hash(const struct site_spec *spec)
{
	return fnv64(FNV64_BASIS, spec->root, strlen(spec->root));
}

bool plan_may_order(const struct site_spec *spec, const struct http_attempt *last,
		    uint64_t now_ms)
{
	/* Only a wrong clock makes a pause so long. */
	if (now_ms >= last->retry_ms || last->retry_ms - now_ms > RETRY_AFTER_MAX_MS)
		return true;
	/* Another root may mend a failure, but it does not lift a limit of the CA. */
	return last->root != root_hash(spec) && *last->reason && !last->is_limited;
}

struct http_attempt plan_attempt(const struct site_spec *spec,
				 const struct http_attempt *last, const char *node,
				 uint64_t now_ms)
{
	return (struct http_attempt){
		.number = last->number + 1,
		.node = node,
		.root = root_hash(spec),
		.retry_ms = now_ms + plan_pause_ms(last->number + 1, 0),
		.reason = "",
		.challenge = "",
	};
}
