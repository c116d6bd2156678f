#include "gateway/discovery/announce.h"

#include <stdio.h>
#include <string.h>

#include "test.h"

#define NODES 4
/* Wall time, and the monotonic one. */
#define WALL UINT64_C(1800000000000)
#define NOW  UINT64_C(5000)

/* Nodes 0 and 1 are a mesh, 2 and 3 another. */
static struct identity identity[NODES];
static struct roster *roster[NODES];
static struct heard *heard;
static struct cell_error err;
static const uint64_t *faults;

static void move(int node, const char *address, uint64_t wall_ms)
{
	struct roster_addresses addresses = { .n = 1 };

	(void)snprintf(addresses.at[0], sizeof addresses.at[0], "%s", address);
	ck_assert_int_eq(roster_move(roster[node], &addresses, wall_ms, &err), 0);
}

static void add(int host, int guest)
{
	ck_assert_int_eq(roster_add(roster[host], identity[guest].key,
				    roster_self(roster[guest])->name,
				    &roster_self(roster[guest])->card.addresses, WALL, NULL,
				    &err),
			 0);
}

static void set_up(void)
{
	char name[] = "node0", address[] = "10.0.0.0:7411";

	for (int i = 0; i < NODES; i++) {
		name[4] = address[7] = (char)('0' + i);
		identity_from_seed(&identity[i],
				   (const uint8_t[IDENTITY_KEY_SIZE]){ (uint8_t)(i + 1) });
		ck_assert_int_eq(roster_new(&roster[i], &identity[i], name, 1000, NULL, NULL,
					    &err),
				 0);
		move(i, address, 1000);
	}
	add(0, 1), add(1, 0), add(2, 3), add(3, 2);
	heard = heard_new(roster[0]);
	ck_assert_ptr_nonnull(heard);
	faults = heard_faults(heard);
}

static void tear_down(void)
{
	heard_free(heard);
	for (int i = 0; i < NODES; i++)
		roster_free(roster[i]);
}

static size_t say(int node, uint64_t sent_ms, uint8_t out[ANNOUNCE_SIZE_MAX])
{
	return announce_here(roster[node], &identity[node], sent_ms, out);
}

static int take_at(const uint8_t *bytes, size_t len, uint64_t now_ms)
{
	const struct announcement *node = NULL;
	int r = heard_take(heard, bytes, len, now_ms, WALL, &node);

	ck_assert_int_eq(r == HEARD_NODE, node != NULL);
	return r;
}

static int take(const uint8_t *bytes, size_t len)
{
	return take_at(bytes, len, NOW);
}

static int hear(int node, uint64_t sent_ms)
{
	uint8_t bytes[ANNOUNCE_SIZE_MAX];

	return take(bytes, say(node, sent_ms, bytes));
}

static const char *where_is(int node)
{
	static struct roster_addresses found;
	static char text[8 + sizeof found.at];
	bool is_new =
		heard_addresses(heard, roster_find(roster[0], identity[node].key), &found);

	(void)snprintf(text, sizeof text, "%s", is_new ? "new:" : "old:");
	for (size_t i = 0; i < found.n; i++) {
		strcat(text, " ");
		strcat(text, found.at[i]);
	}
	return text;
}

TEST_DEFAULTS(.before = set_up, .after = tear_down);

TEST(a_member_that_has_moved_is_found)
{
	ck_assert_int_eq(hear(1, WALL), HEARD_NODE);
	ck_assert_str_eq(where_is(1), "old: 10.0.0.1:7411");
	move(1, "10.0.0.9:1", WALL);
	ck_assert_str_eq(where_is(1), "old: 10.0.0.1:7411");
	ck_assert_int_eq(hear(1, WALL + 1), HEARD_NODE);
	ck_assert_str_eq(where_is(1), "new: 10.0.0.9:1 10.0.0.1:7411");
}

TEST(what_it_told_us_itself_since_counts_more)
{
	struct roster_member told;
	struct roster_addresses found;

	ck_assert_int_eq(hear(1, WALL), HEARD_NODE);
	move(1, "10.0.0.9:1", WALL + 1);
	told = *roster_self(roster[1]);
	ck_assert(!heard_addresses(heard, &told, &found));
	ck_assert_uint_eq(found.n, 1);
	ck_assert_str_eq(found.at[0], "10.0.0.9:1");
}

TEST(nobody_becomes_a_member_by_saying_so)
{
	uint64_t revision = roster_revision(roster[0]);

	ck_assert_int_eq(hear(2, WALL), HEARD_NODE);
	ck_assert(!roster_trusts(roster[0], identity[2].key));
	ck_assert_uint_eq(roster_revision(roster[0]), revision);
}

TEST(what_was_said_before_is_ignored)
{
	uint8_t old[ANNOUNCE_SIZE_MAX], new[ANNOUNCE_SIZE_MAX];
	size_t old_len = say(1, WALL - 30000, old), new_len;

	ck_assert_int_eq(take(old, old_len), HEARD_NODE);
	move(1, "10.0.0.9:1", WALL);
	new_len = say(1, WALL, new);
	ck_assert_int_eq(take(new, new_len), HEARD_NODE);
	/* By another network card, say. */
	ck_assert_int_eq(take(new, new_len), HEARD_NOTHING);
	ck_assert_uint_eq(faults[ANNOUNCE_OLD], 0);
	ck_assert_int_eq(take(old, old_len), HEARD_FAULT);
	ck_assert_str_eq(where_is(1), "new: 10.0.0.9:1 10.0.0.1:7411");
	ck_assert_uint_eq(faults[ANNOUNCE_OLD], 1);
}

TEST(a_recording_is_of_no_use_to_a_node_that_heard_nothing_yet)
{
	ck_assert_int_eq(hear(1, WALL - ANNOUNCE_CLOCKS_MS - 1), HEARD_FAULT);
	ck_assert_int_eq(hear(1, WALL + ANNOUNCE_CLOCKS_MS + 1), HEARD_FAULT);
	ck_assert_int_eq(hear(1, UINT64_MAX), HEARD_FAULT);
	ck_assert_int_eq(hear(1, 0), HEARD_FAULT);
	ck_assert_uint_eq(faults[ANNOUNCE_OLD], 4);
	ck_assert_int_eq(hear(1, WALL - ANNOUNCE_CLOCKS_MS), HEARD_NODE);
	ck_assert_int_eq(hear(1, WALL + ANNOUNCE_CLOCKS_MS), HEARD_NODE);
}

TEST(no_byte_can_be_changed)
{
	uint8_t bytes[ANNOUNCE_SIZE_MAX];
	size_t len = say(1, WALL, bytes);

	ck_assert_uint_le(len, ANNOUNCE_SIZE_MAX);
	for (size_t i = 0; i < len; i++) {
		bytes[i] ^= 1;
		/* A second each, lest it is taken for a flood. */
		ck_assert_int_ne(take_at(bytes, len, NOW + i * 1000), HEARD_NODE);
		bytes[i] ^= 1;
		ck_assert_int_eq(take(bytes, i), HEARD_FAULT);
	}
	ck_assert_str_eq(where_is(1), "old: 10.0.0.1:7411");
	ck_assert_uint_ge(faults[ANNOUNCE_FORGED], 64 + 32);
	ck_assert_uint_eq(faults[ANNOUNCE_FLOOD], 0);
	ck_assert_int_eq(take_at(bytes, len, NOW + len * 1000), HEARD_NODE);
}

TEST(a_name_cannot_have_what_terminals_obey)
{
	uint8_t bytes[ANNOUNCE_SIZE_MAX];
	size_t len = say(1, WALL, bytes);
	uint8_t *name = memmem(bytes, len, "node1", 5);

	name[4] = 27;
	ck_assert_int_eq(take(bytes, len), HEARD_FAULT);
	ck_assert_uint_eq(faults[ANNOUNCE_NONSENSE], 1);
}

TEST(a_flood_costs_so_many_checks_and_keeps_no_member_out)
{
	uint8_t bytes[ANNOUNCE_SIZE_MAX];
	size_t len = say(2, WALL, bytes);

	bytes[len - 1] ^= 1;
	for (int i = 0; i < 100000; i++)
		ck_assert_int_eq(take_at(bytes, len, NOW + (uint64_t)i / 100), HEARD_FAULT);
	/* Of the first moment, and of the second that it took. */
	ck_assert_uint_le(faults[ANNOUNCE_FORGED], 2 * ANNOUNCE_OTHERS_PER_S);
	ck_assert_uint_ge(faults[ANNOUNCE_FORGED], ANNOUNCE_OTHERS_PER_S);
	ck_assert_uint_eq(faults[ANNOUNCE_FORGED] + faults[ANNOUNCE_FLOOD], 100000);
	ck_assert_int_eq(hear(1, WALL), HEARD_NODE);
}

/* So many strangers, each with a key and a signature of its own. */
static int hear_stranger(uint32_t number, uint64_t now_ms)
{
	uint8_t seed[IDENTITY_KEY_SIZE] = { 9 }, bytes[ANNOUNCE_SIZE_MAX];
	struct identity stranger;
	struct roster *own;
	int r;

	memcpy(seed + 1, &number, sizeof number);
	identity_from_seed(&stranger, seed);
	ck_assert_int_eq(roster_new(&own, &stranger, "x", WALL, NULL, NULL, &err), 0);
	r = take_at(bytes, announce_here(own, &stranger, WALL, bytes), now_ms);
	roster_free(own);
	return r;
}

TEST(strangers_do_not_displace_who_is_there)
{
	const struct announcement *nodes[ANNOUNCE_OTHERS_MAX];
	uint64_t now_ms = NOW;

	ck_assert_int_eq(hear(2, WALL), HEARD_NODE);
	for (uint32_t i = 1; i < ANNOUNCE_OTHERS_MAX; i++)
		ck_assert_int_eq(hear_stranger(i, now_ms += 50), HEARD_NODE);
	ck_assert_int_eq(hear_stranger(ANNOUNCE_OTHERS_MAX, now_ms += 50), HEARD_FAULT);
	ck_assert_uint_eq(heard_others(heard, now_ms, nodes), ANNOUNCE_OTHERS_MAX);
	ck_assert_int_eq(hear(1, WALL), HEARD_NODE);
	/* Until that is gone. */
	now_ms = NOW + ANNOUNCE_GONE_MS + 1;
	ck_assert_int_eq(hear_stranger(ANNOUNCE_OTHERS_MAX, now_ms), HEARD_NODE);
	ck_assert_uint_eq(heard_others(heard, now_ms, nodes), ANNOUNCE_OTHERS_MAX);
}

TEST(others_are_listed_by_mesh_until_they_are_silent)
{
	const struct announcement *nodes[ANNOUNCE_OTHERS_MAX];

	for (int i = 0; i < NODES; i++)
		ck_assert_int_eq(hear(i, WALL), i ? HEARD_NODE : HEARD_NOTHING);
	ck_assert_uint_eq(heard_others(heard, NOW, nodes), 2);
	ck_assert_str_eq(nodes[0]->name, "node2");
	ck_assert_mem_eq(nodes[0]->key, identity[2].key, IDENTITY_KEY_SIZE);
	ck_assert_str_eq(nodes[1]->addresses.at[0], "10.0.0.3:7411");
	ck_assert_mem_eq(nodes[0]->mesh, nodes[1]->mesh, ANNOUNCE_MESH_SIZE);
	ck_assert_uint_eq(heard_others(heard, NOW + ANNOUNCE_GONE_MS + 1, nodes), 0);
}

TEST(tells_who_has_news_of_members)
{
	uint8_t farewell[ROSTER_RECORD_MAX];
	size_t len;
	struct announcement said;
	const struct announcement *node;
	uint8_t bytes[ANNOUNCE_SIZE_MAX];

	ck_assert_int_eq(heard_take(heard, bytes, say(1, WALL, bytes), NOW, WALL, &node), 0);
	said = *node;
	ck_assert(announce_is_agreed(roster[0], &said));
	add(0, 2);
	ck_assert(!announce_is_agreed(roster[0], &said));
	len = roster_leave(roster[2], WALL, farewell);
	ck_assert_int_eq(roster_take(roster[0], farewell, len, WALL, NULL, NULL, &err), 0);
	ck_assert(announce_is_agreed(roster[0], &said));
}

TEST(a_question_is_one_and_tells_nothing)
{
	uint8_t bytes[ANNOUNCE_SIZE_MAX];
	size_t len = announce_ask(bytes);

	ck_assert_uint_eq(len, 6);
	ck_assert_int_eq(take(bytes, len), HEARD_QUESTION);
	ck_assert_int_eq(take(bytes, len + 1), HEARD_FAULT);
	/* What comes after this version is none of our business. */
	bytes[4]++;
	ck_assert_int_eq(take(bytes, len), HEARD_NOTHING);
}
