#include "succession.h"

#include "inside.h"

#define CONTEXT "cell node successor 1"

struct signed_text {
	char context[sizeof CONTEXT];
	uint8_t key[IDENTITY_KEY_SIZE];
};

static struct signed_text signed_text(const uint8_t key[IDENTITY_KEY_SIZE])
{
	struct signed_text text = { .context = CONTEXT };

	memcpy(text.key, key, sizeof text.key);
	return text;
}

struct succession succession_sign(const struct identity *former,
				  const uint8_t key[IDENTITY_KEY_SIZE])
{
	const struct signed_text text = signed_text(key);
	struct succession succession;

	memcpy(succession.former, former->key, sizeof succession.former);
	identity_sign(succession.signature, former, &text, sizeof text);
	return succession;
}

bool succession_verify(const struct succession *succession,
		       const uint8_t key[IDENTITY_KEY_SIZE])
{
	const struct signed_text text = signed_text(key);

	return identity_verify(succession->signature, succession->former, &text, sizeof text);
}

void roster_set_former(struct roster *roster, const uint8_t former[IDENTITY_KEY_SIZE])
{
	memcpy(roster->former, former, sizeof roster->former);
}

/* A blocked server keeps its role, as it keeps its block. */
static int role_pass(struct roster *roster, const uint8_t *former, const uint8_t *key)
{
	const struct roster_appointment *held = roster_appointment(roster, former);
	struct roster_appointment next = { .version = 1 };

	if (!held || held->has_ended)
		return 0;
	memcpy(next.key, key, sizeof next.key);
	appointment_sign(&next, roster->identity);
	return servers_put(roster, &next, NULL);
}

static void former_remove(struct roster *roster, struct roster_member *former,
			  uint64_t now_ms)
{
	former->statement = vote_sign(roster, former, now_ms).statement;
	former->is_blocked = false;
	votes_free(roster, former);
	servers_end(roster, former->key);
}

bool roster_succeed(struct roster *roster, const uint8_t former_key[IDENTITY_KEY_SIZE],
		    const uint8_t key[IDENTITY_KEY_SIZE], uint64_t now_ms)
{
	struct roster_member *former = roster_entry(roster, former_key), *next;
	const bool is_own = keys_are_equal(key, roster->identity->key);

	if (!member_is_active(former) || former == roster_self(roster))
		return false;
	if (!is_own && roster_entry(roster, key))
		return false;
	if (role_pass(roster, former_key, key) < 0)
		return false;
	next = roster_get(roster, key, NULL);
	if (!next) {
		servers_end(roster, key);
		return false;
	}
	if (!is_own) {
		memcpy(next->name, former->name, sizeof next->name);
		next->card.addresses = former->card.addresses;
		next->is_blocked = former->is_blocked;
	}
	next->statement = (struct roster_statement){
		.version = 1,
		.changed_ms = former->statement.changed_ms,
	};
	statement_sign(next, roster->identity);
	former_remove(roster, former, now_ms);
	if (is_own)
		roster_vouch_instead(roster, former);
	roster->revision++;
	return true;
}
