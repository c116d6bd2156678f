/*
 * Datagrams that anybody on the local network sends: as they are, or (after `s`) with a
 * signature that is right, as any node can make one; after `t`, that of a member. Whatever
 * comes, the roster stays as it is, and what is listed can be printed.
 */
#include "gateway/discovery/announce.h"

#include <cell/cell.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

#define WALL   UINT64_C(1800000000000)
#define KEY_AT 14 /* "cell", version, what, time */

/* Ourselves, a member, a stranger. */
static struct identity people[3];

static struct roster *roster_make(void)
{
	struct roster *roster;

	for (uint8_t i = 0; i < 3 && !people[2].seed[0]; i++)
		identity_from_seed(&people[i],
				   (const uint8_t[IDENTITY_KEY_SIZE]){ (uint8_t)(i + 1) });
	cell_assert(roster_new(&roster, &people[0], "node0", 1000, NULL, NULL, NULL) == 0);
	cell_assert(roster_add(roster, people[1].key, "node1",
			       &(struct roster_addresses){ 0 }, 2000, NULL, NULL) == 0);
	return roster;
}

/* What DATA says, in the name of SIGNER, now. Returns the bytes. */
static size_t sign(uint8_t out[ANNOUNCE_SIZE_MAX], const struct identity *signer,
		   const uint8_t *data, size_t size)
{
	static const char context[] = "cell mesh announcement 1";
	uint8_t bytes[sizeof context + ANNOUNCE_SIZE_MAX];

	if (size > ANNOUNCE_SIZE_MAX - 64)
		size = ANNOUNCE_SIZE_MAX - 64;
	memcpy(out, data, size);
	if (size > KEY_AT + IDENTITY_KEY_SIZE)
		memcpy(out + KEY_AT, signer->key, IDENTITY_KEY_SIZE);
	memcpy(bytes, context, sizeof context);
	memcpy(bytes + sizeof context, out, size);
	identity_sign(out + size, signer, bytes, sizeof context + size);
	return size + 64;
}

static void is_fine(const struct roster *roster, const struct announcement *node)
{
	cell_assert(roster_name_is_valid(node->name));
	cell_assert(roster_addresses_are_valid(&node->addresses));
	(void)announce_is_agreed(roster, node);
}

static void look(const struct heard *heard, const struct roster *roster)
{
	const struct announcement *nodes[ANNOUNCE_OTHERS_MAX];
	const struct roster_member *member = roster_find(roster, people[1].key);
	struct roster_addresses addresses;
	size_t n = heard_others(heard, 1000, nodes);

	for (size_t i = 0; i < n; i++) {
		is_fine(roster, nodes[i]);
		cell_assert(!roster_trusts(roster, nodes[i]->key));
	}
	(void)heard_addresses(heard, member, &addresses);
	cell_assert(roster_addresses_are_valid(&addresses));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct roster *roster = roster_make();
	struct heard *heard = heard_new(roster);
	uint64_t revision = roster_revision(roster);
	const struct announcement *node;
	uint8_t made[ANNOUNCE_SIZE_MAX];
	int r;

	cell_assert(heard);
	if (size && (*data == 's' || *data == 't')) {
		size = sign(made, &people[*data == 's' ? 2 : 1], data + 1, size - 1);
		data = made;
	}
	for (int i = 0; i < 2; i++) {
		r = heard_take(heard, data, size, 1000, WALL, &node);
		cell_assert(r >= HEARD_NODE && r <= HEARD_FAULT);
		/* Nothing is news twice. */
		cell_assert(r != HEARD_NODE || i == 0);
		if (r == HEARD_NODE)
			is_fine(roster, node);
	}
	look(heard, roster);
	cell_assert(roster_revision(roster) == revision);
	heard_free(heard);
	roster_free(roster);
	return 0;
}
