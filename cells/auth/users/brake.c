#include "brake.h"

#include <arpa/inet.h>
#include <cell/internal/bucket.h>
#include <sodium.h>
#include <string.h>

#define SECOND_NS UINT64_C(1000000000)

/* A name recovers faster than a pair, so one address cannot lock a user out. */
static const struct {
	uint64_t free, cost_ns;
} limits[] = {
	[BRAKE_PAIR] = { 5, 30 * SECOND_NS },
	[BRAKE_ADDRESS] = { 100, 2 * SECOND_NS },
	[BRAKE_NAME] = { 50, 10 * SECOND_NS },
	[BRAKE_NAME_ALONE] = { 10, 10 * SECOND_NS },
};

static uint64_t keyed(const struct brake *brake, const void *bytes, size_t len)
{
	uint64_t hash;

	(void)crypto_shorthash((uint8_t *)&hash, bytes, len, brake->key);
	return hash;
}

static uint64_t address_hash(const struct brake *brake, const char *address)
{
	struct in6_addr ip;

	if (inet_pton(AF_INET6, address, &ip) == 1 && !IN6_IS_ADDR_V4MAPPED(&ip))
		return keyed(brake, &ip, 8);
	return keyed(brake, address, strlen(address));
}

unsigned brake_client_slot(const struct brake *brake, const char *address)
{
	return address_hash(brake, address) % BRAKE_SLOTS;
}

struct attempt brake_find(struct brake *brake, const char *name, const char *address)
{
	const uint64_t pair[] = { keyed(brake, name, strlen(name)),
				  address ? address_hash(brake, address) : 0 };
	const uint64_t hashes[] = { [BRAKE_PAIR] = keyed(brake, pair, sizeof pair),
				    [BRAKE_ADDRESS] = pair[1],
				    [BRAKE_NAME] = pair[0],
				    [BRAKE_NAME_ALONE] = pair[0] };
	struct attempt attempt = { 0 };

	for (int i = 0; i < BRAKE_KINDS; i++)
		if ((i == BRAKE_NAME_ALONE) == !address)
			attempt.full_ns[i] = &brake->full_ns[i][hashes[i] % BRAKE_SLOTS];
	return attempt;
}

unsigned attempt_wait_s(const struct attempt *attempt, uint64_t now_ns)
{
	uint64_t wait_ns = 0;

	for (int i = 0; i < BRAKE_KINDS; i++) {
		const uint64_t *full_ns = attempt->full_ns[i];
		uint64_t debt_ns = full_ns ? bucket_debt_ns(*full_ns, now_ns) : 0;
		uint64_t allowed_ns = (limits[i].free - 1) * limits[i].cost_ns;

		if (debt_ns > allowed_ns + wait_ns)
			wait_ns = debt_ns - allowed_ns;
	}
	return (unsigned)((wait_ns + SECOND_NS - 1) / SECOND_NS);
}

void attempt_fail(const struct attempt *attempt, uint64_t now_ns)
{
	for (int i = 0; i < BRAKE_KINDS; i++)
		if (attempt->full_ns[i])
			(void)bucket_take(attempt->full_ns[i], limits[i].cost_ns, UINT64_MAX,
					  now_ns);
}

void attempt_succeed(const struct attempt *attempt)
{
	*(attempt->full_ns[BRAKE_PAIR] ?: attempt->full_ns[BRAKE_NAME_ALONE]) = 0;
}
