/* Removing or renaming a member takes a majority. */
#include "gateway/store_text.h"
#include "gateway/roster/inside.h"
#include "test.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#define NODES 8

static struct identity identity[NODES];
static struct roster *roster[NODES];
static char name[NODES][8];
static uint64_t now_ms = 1000;
static struct cell_error err;

/* Every message is delivered at once. */
static void on_send(void *userdata, const uint8_t *bytes, size_t len)
{
	int *pair = userdata, back[2] = { pair[1], pair[0] };
	uint8_t copy[ROSTER_RECORD_MAX];

	memcpy(copy, bytes, len);
	ck_assert_int_eq(roster_take(roster[pair[1]], copy, len, now_ms, on_send, back, &err),
			 0);
}

static void meet(int a, int b)
{
	uint8_t bytes[ROSTER_RECORD_MAX];

	on_send((int[]){ a, b }, bytes, roster_digest(roster[a], bytes));
}

/* NODES: a digit for each. */
static void gossip(const char *nodes)
{
	for (const char *a = nodes; *a; a++)
		for (const char *b = nodes; *b; b++)
			if (a != b)
				meet(*a - '0', *b - '0');
}

static void begin(int node)
{
	roster_free(roster[node]);
	ck_assert_int_eq(roster_new(&roster[node], &identity[node], name[node], now_ms++,
				    NULL, NULL, &err),
			 0);
}

static void join(int host, int guest)
{
	uint8_t bytes[ROSTER_RECORD_MAX];
	size_t len;

	begin(guest);
	ck_assert_int_eq(roster_add(roster[host], identity[guest].key, name[guest],
				    &(struct roster_addresses){ 0 }, now_ms++, NULL, &err),
			 0);
	len = roster_welcome(roster[host], identity[guest].key, bytes);
	ck_assert_int_eq(roster_join(roster[guest], identity[host].key, bytes, len, &err), 0);
	meet(guest, host);
}

static void mesh_of(int n)
{
	for (int i = 0; i < NODES; i++) {
		identity_from_seed(&identity[i],
				   (uint8_t[IDENTITY_KEY_SIZE]){ (uint8_t)(i + 1) });
		(void)snprintf(name[i], sizeof name[i], "node%c", '0' + i);
	}
	begin(0);
	for (int i = 1; i < n; i++)
		join(0, i);
	for (int i = 1; i < n; i++)
		meet(0, i);
}

static void sign(const char *signers, int target)
{
	for (const char *at = signers; *at; at++)
		ck_assert_int_eq(roster_remove(roster[*at - '0'], name[target], now_ms++,
					       NULL, &err),
				 0);
}

static const struct roster_member *seen(int at, int node)
{
	return roster_find(roster[at], identity[node].key);
}

static bool belongs(int at, int node)
{
	return member_is_active(seen(at, node));
}

static struct roster_member vote(int by, int target)
{
	return vote_sign(roster[by], seen(by, target), now_ms++);
}

/* A whole answer with one item. */
static int tell(int to, enum item item, struct roster_member said)
{
	uint8_t bytes[2 + ITEM_SIZE_MAX];
	struct cell_writer writer = cell_writer(bytes, sizeof bytes);

	cell_write_u8(&writer, 2);
	cell_write_u8(&writer, 3);
	item_write(&writer, item, &said);
	return roster_take(roster[to], bytes, (size_t)(writer.at - bytes), now_ms, on_send,
			   NULL, &err);
}

static void restart(int node)
{
	char *text = store_print_roster(roster[node]);

	begin(node);
	ck_assert_ok(store_parse_roster(roster[node], text, &err), &err);
	free(text);
}

TEST(removal_takes_more_than_half_of_all_members, .times = 6)
{
	int n = 3 + _i, target = n - 1;

	mesh_of(n);
	for (int signer = n / 2; signer >= 0; signer--) {
		ck_assert(belongs(0, target));
		sign((char[]){ (char)('0' + signer), 0 }, target);
		meet(signer, 0);
	}
	ck_assert(!belongs(0, target));
}

TEST(one_signature_cuts_off_at_its_own_node_only)
{
	mesh_of(3);
	sign("00", 2);
	gossip("01");
	ck_assert(belongs(0, 2) && !roster_trusts(roster[0], identity[2].key));
	ck_assert(roster_trusts(roster[1], identity[2].key));
	ck_assert_uint_eq(roster_signed(seen(1, 2)), 1);
}

TEST(in_a_mesh_of_two_each_owner_decides_for_his_node)
{
	mesh_of(2);
	sign("0", 1);
	meet(0, 1);
	ck_assert(!belongs(0, 1));
	ck_assert(belongs(1, 1));
}

TEST(a_member_that_claims_a_removal_has_one_vote)
{
	struct roster_member said;

	mesh_of(3);
	said = vote(1, 2);
	for (int i = 0; i < 3; i++, said.statement.version++) {
		statement_sign(&said, &identity[1]);
		ck_assert_int_eq(tell(0, ITEM_STATEMENT, said), 0);
	}
	ck_assert_uint_eq(roster_signed(seen(0, 2)), 1);
}

TEST(forged_and_foreign_signatures_do_not_count)
{
	struct roster_member said;

	mesh_of(3);
	sign("0", 2);
	said = vote(1, 2);
	statement_sign(&said, &identity[7]);
	ck_assert_int_eq(tell(0, ITEM_VOTE, said), 0);
	memcpy(said.statement.by, identity[1].key, IDENTITY_KEY_SIZE);
	ck_assert_int_eq(tell(0, ITEM_VOTE, said), -EPROTO);
	/* A signature that let it in is no vote. */
	ck_assert_int_eq(tell(1, ITEM_VOTE, *seen(1, 2)), -EPROTO);
	ck_assert(belongs(0, 2));
}

TEST(the_signature_of_a_removed_node_expires)
{
	mesh_of(5);
	sign("4", 3);
	gossip("0124");
	sign("012", 4);
	gossip("012");
	ck_assert_uint_eq(roster_signed(seen(0, 3)), 0);
}

TEST(a_node_leaves_by_itself_under_its_own_name)
{
	struct roster_member said;

	mesh_of(5);
	said = vote(4, 4);
	strcpy(said.name, "node3");
	statement_sign(&said, &identity[4]);
	ck_assert_int_eq(tell(0, ITEM_STATEMENT, said), 0);
	restart(0);
	meet(0, 1);
	ck_assert(!belongs(1, 4) && belongs(1, 3));
	ck_assert_str_eq(seen(1, 4)->name, "node4");
}

TEST(old_signatures_do_not_remove_a_node_that_joined_again, .times = 2)
{
	struct roster_member old[3];

	mesh_of(3);
	for (int i = 0; i < 3; i++)
		old[i] = vote(i, 2);
	sign("01", 2);
	gossip("01");
	if (_i) {
		mesh_of(3); /* versions begin anew */
	} else {
		now_ms = 0; /* the clock went back */
		join(0, 2);
	}
	for (int i = 0; i < 3; i++)
		ck_assert_int_eq(tell(0, ITEM_VOTE, old[i]), 0);
	ck_assert(belongs(0, 2) && !roster_signed(seen(0, 2)));
}

TEST(a_node_that_was_away_checks_the_stored_proof)
{
	mesh_of(7);
	sign("0125", 6);
	gossip("0125");
	sign("0123", 5);
	gossip("0123");
	restart(0);
	meet(4, 0);
	ck_assert(!belongs(4, 5) && !belongs(4, 6));
}

TEST(a_node_that_was_away_follows_the_majority_of_a_grown_mesh)
{
	mesh_of(5);
	sign("012", 4);
	gossip("012");
	strcpy(name[7], name[4]);
	for (int i = 5; i < 8; i++)
		join(0, i);
	meet(3, 0);
	ck_assert(belongs(3, 4));
	meet(3, 5);
	meet(3, 0);
	ck_assert(!belongs(3, 4) && belongs(3, 7));
}

TEST(a_node_that_joins_later_sees_what_is_pending_and_counts)
{
	mesh_of(3);
	sign("0", 2);
	join(0, 3);
	ck_assert_uint_eq(roster_signed(seen(3, 2)), 1);
	sign("3", 2);
	gossip("013");
	ck_assert(belongs(0, 2));
	sign("1", 2);
	ck_assert(!belongs(1, 2));
}

TEST(one_member_cannot_rename_another)
{
	struct roster_member said;

	mesh_of(3);
	said = *seen(1, 2);
	said.statement.version += 2;
	strcpy(said.name, "admin");
	statement_sign(&said, &identity[1]);
	ck_assert_int_eq(tell(0, ITEM_STATEMENT, vote(1, 2)), 0);
	ck_assert_int_eq(tell(0, ITEM_STATEMENT, said), 0);
	ck_assert_ptr_eq(roster_find_name(roster[0], "node2"), seen(0, 2));
}

TEST(a_majority_can_rename_a_key)
{
	mesh_of(5);
	sign("012", 4);
	gossip("012");
	strcpy(name[4], "new");
	join(0, 4);
	meet(3, 0);
	ck_assert_ptr_eq(roster_find_name(roster[3], "new"), seen(3, 4));
}

TEST(a_backdated_key_does_not_take_a_name_over)
{
	struct roster_member said = { .name = "node2", .statement = { .version = 1 } };

	mesh_of(3);
	memcpy(said.key, identity[7].key, sizeof said.key);
	statement_sign(&said, &identity[1]);
	ck_assert_int_eq(tell(0, ITEM_STATEMENT, said), 0);
	ck_assert(belongs(0, 2) && !belongs(0, 7) && !roster_signed(seen(0, 2)));
}

TEST(a_withdrawn_signature_is_void_and_the_others_stay)
{
	struct roster_member old;

	mesh_of(5);
	old = vote(0, 4);
	sign("01", 4);
	gossip("0123");
	ck_assert_int_eq(roster_keep(roster[0], "node4", NULL, &err), 0);
	ck_assert(roster_trusts(roster[0], identity[4].key));
	gossip("0123");
	ck_assert_int_eq(tell(2, ITEM_VOTE, old), 0);
	sign("2", 4);
	ck_assert_uint_eq(roster_signed(seen(2, 4)), 2);
}

TEST(a_blocked_node_lets_nobody_in_until_it_is_kept)
{
	mesh_of(3);
	ck_assert_int_eq(roster_block(roster[0], "node2", NULL, &err), 0);
	restart(0);
	join(2, 3);
	join(3, 4);
	gossip("1234");
	gossip("01");
	ck_assert_uint_eq(roster_count(roster[0]), 3);
	ck_assert_uint_eq(roster_count_votes(roster[1]), 0);
	ck_assert_int_eq(roster_keep(roster[0], "node2", NULL, &err), 0);
	gossip("01");
	ck_assert(belongs(0, 3) && belongs(0, 4));
}

static void send_nothing(void *, const uint8_t *, size_t)
{
	ck_abort_msg("an older gateway was sent something");
}

TEST(an_older_gateway_is_sent_no_votes)
{
	uint8_t digest[ROSTER_RECORD_MAX];
	size_t len;

	mesh_of(3);
	sign("0", 2);
	len = roster_digest(roster[0], digest);
	digest[1] = 0;
	ck_assert_int_eq(roster_take(roster[0], digest, len, now_ms, send_nothing, NULL,
				     &err),
			 0);
}

TEST(the_owner_can_sign_when_the_table_is_full)
{
	struct roster_member said;

	mesh_of(3);
	said = vote(0, 1);
	for (uint32_t i = 0; i <= ROSTER_VOTES_MAX; i++) {
		cell_store_u32(said.statement.by, i);
		(void)vote_put(roster[0], roster_named(roster[0], "node1"), &said);
	}
	ck_assert_uint_eq(roster_count_votes(roster[0]), ROSTER_VOTES_MAX);
	sign("0", 2);
	ck_assert_uint_eq(roster_signed(seen(0, 2)), 1);
}
