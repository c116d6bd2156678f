#include "gateway/roster/roster.h"

#include "gateway/roster/inside.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "test.h"

#define NODES 4

static struct identity identity[NODES];
static struct roster *roster[NODES];
static struct cell_error err;
static char events[256];

static void on_change(void *userdata, enum roster_change change,
		      const struct roster_member *member)
{
	static const char sign[] = { '+', '-', '@' };
	size_t len = strlen(events);

	(void)userdata;
	(void)snprintf(events + len, sizeof events - len, "%c%s ", sign[change],
		       member->name);
}

static void set_up(void)
{
	for (int i = 0; i < NODES; i++) {
		uint8_t seed[IDENTITY_KEY_SIZE] = { (uint8_t)(i + 1) };
		char name[] = "node0";

		name[4] = (char)('0' + i);
		identity_from_seed(&identity[i], seed);
		ck_assert_int_eq(roster_new(&roster[i], &identity[i], name, 1000, on_change,
					    NULL, &err),
				 0);
	}
	events[0] = '\0';
}

static void tear_down(void)
{
	for (int i = 0; i < NODES; i++)
		roster_free(roster[i]);
}

static int add(int host, int guest, const char *name)
{
	return roster_add(roster[host], identity[guest].key, name,
			  &(struct roster_addresses){ 0 }, 2000, NULL, &err);
}

/* Every message is delivered at once. */
static void on_send(void *userdata, const uint8_t *bytes, size_t len)
{
	int *pair = userdata, back[2] = { pair[1], pair[0] };
	static int depth;
	uint8_t copy[ROSTER_RECORD_MAX];

	ck_assert_uint_le(len, ROSTER_RECORD_MAX);
	ck_assert_int_lt(depth, 8);
	memcpy(copy, bytes, len);
	depth++;
	ck_assert_ok(roster_take(roster[pair[1]], copy, len, 5000, on_send, back, &err),
		     &err);
	depth--;
}

static void meet(int a, int b)
{
	uint8_t bytes[ROSTER_RECORD_MAX];

	on_send((int[]){ a, b }, bytes, roster_digest(roster[a], bytes));
}

static void join(int host, int guest)
{
	uint8_t bytes[ROSTER_RECORD_MAX];
	char name[] = "node0";

	name[4] = (char)('0' + guest);
	ck_assert_ok(add(host, guest, name), &err);
	ck_assert_int_eq(roster_join(roster[guest], identity[host].key, bytes,
				     roster_welcome(roster[host], identity[guest].key, bytes),
				     &err),
			 0);
	meet(guest, host);
	ck_assert(!roster_is_joining(roster[guest]));
}

/* The owner of BY signs the removal of NAME, and TO hears of it. */
static void sign(int by, const char *name, int to)
{
	ck_assert_int_eq(roster_remove(roster[by], name, 9000, NULL, &err), 0);
	meet(by, to);
}

TEST_DEFAULTS(.before = set_up, .after = tear_down);

TEST(a_node_begins_alone)
{
	struct roster *none;

	ck_assert_uint_eq(roster_count(roster[0]), 1);
	ck_assert_str_eq(roster_self(roster[0])->name, "node0");
	ck_assert(!roster_trusts(roster[0], identity[0].key));
	ck_assert(!roster_trusts(roster[0], identity[1].key));
	ck_assert_int_eq(roster_new(&none, &identity[0], "a b", 0, NULL, NULL, &err),
			 CELL_INVALID_ARGUMENT);
	ck_assert_int_eq(roster_new(&none, &identity[0], "", 0, NULL, NULL, &err),
			 CELL_INVALID_ARGUMENT);
}

TEST(who_joins_knows_all_and_is_known)
{
	join(0, 1);
	join(1, 2);
	ck_assert_uint_eq(roster_count(roster[2]), 3);
	ck_assert(roster_trusts(roster[2], identity[0].key));
	ck_assert(!roster_trusts(roster[0], identity[2].key));
	events[0] = '\0';
	meet(1, 0);
	ck_assert(roster_trusts(roster[0], identity[2].key));
	ck_assert_str_eq(events, "+node2 ");
	ck_assert_mem_eq(roster_find_name(roster[0], "node2")->statement.by, identity[1].key,
			 IDENTITY_KEY_SIZE);
}

TEST(names_are_taken_once)
{
	join(0, 1);
	ck_assert_int_eq(add(0, 2, "node1"), CELL_ALREADY_EXISTS);
	ck_assert_ptr_nonnull(strstr(err.text, "cell gateway trust remove node1"));
	ck_assert_int_eq(add(0, 1, "other"), CELL_ALREADY_EXISTS);
	ck_assert_int_eq(add(0, 1, "node1"), 0);
	ck_assert_int_eq(roster_remove(roster[0], "node1", 3000, NULL, &err), 0);
	ck_assert_int_eq(add(0, 2, "node1"), 0);
}

TEST(of_two_with_one_name_the_older_stays)
{
	join(0, 1);
	ck_assert_int_eq(roster_add(roster[0], identity[2].key, "twin",
				    &(struct roster_addresses){ 0 }, 7000, NULL, &err),
			 0);
	ck_assert_int_eq(roster_add(roster[1], identity[3].key, "twin",
				    &(struct roster_addresses){ 0 }, 6000, NULL, &err),
			 0);
	meet(0, 1);
	meet(0, 1);
	sign(0, "twin", 1);
	for (int i = 0; i < 2; i++) {
		ck_assert(roster_trusts(roster[i], identity[3].key));
		ck_assert(!roster_trusts(roster[i], identity[2].key));
	}
}

TEST(a_removed_node_is_out_everywhere)
{
	join(0, 1);
	join(1, 2);
	join(2, 3);
	for (int i = 1; i < NODES; i++)
		meet(0, i);
	meet(0, 1);
	sign(1, "node2", 0);
	sign(3, "node2", 0);
	events[0] = '\0';
	ck_assert_int_eq(roster_remove(roster[0], "node2", 9000, NULL, &err), 0);
	ck_assert_str_eq(events, "-node2 ");
	ck_assert_int_eq(roster_remove(roster[0], "node2", 9000, NULL, &err), CELL_NOT_FOUND);
	ck_assert_int_eq(roster_remove(roster[0], "node0", 9000, NULL, &err),
			 CELL_FAILED_PRECONDITION);
	meet(0, 3);
	meet(3, 1);
	ck_assert(!roster_trusts(roster[1], identity[2].key));
	/* Whom it had let in stays. */
	ck_assert(roster_trusts(roster[1], identity[3].key));
	/* And it may be let in again. */
	join(1, 2);
	meet(1, 0);
	ck_assert(roster_trusts(roster[0], identity[2].key));
}

/* An answer with one statement, signed by BY. */
static int tell(int to, int by, struct roster_member *said, bool is_forged)
{
	uint8_t bytes[ROSTER_RECORD_MAX];
	struct cell_writer writer = cell_writer(bytes, sizeof bytes);

	statement_sign(said, &identity[by]);
	said->statement.signature[9] ^= is_forged;
	cell_write_u8(&writer, 2);
	cell_write_u8(&writer, 3);
	item_write(&writer, ITEM_STATEMENT, said);
	return roster_take(roster[to], bytes, (size_t)(writer.at - bytes), 5000, on_send,
			   NULL, &err);
}

TEST(nobody_gives_itself_another_name)
{
	struct roster_member said;

	join(0, 1);
	said = *roster_find_name(roster[0], "node1");
	said.statement.version++;
	(void)snprintf(said.name, sizeof said.name, "admin");
	ck_assert_int_eq(tell(0, 1, &said, false), 0);
	ck_assert_str_eq(roster_find(roster[0], identity[1].key)->name, "node1");
}

/* It would not start again, as it is called otherwise by its node, nor be let in again. */
TEST(nobody_gives_us_another_name)
{
	struct roster_member said;

	join(0, 1);
	join(0, 2);
	meet(0, 1);
	said = *roster_self(roster[1]);
	said.statement.version++;
	(void)snprintf(said.name, sizeof said.name, "admin");
	ck_assert_int_eq(tell(1, 2, &said, false), 0);
	ck_assert_str_eq(roster_self(roster[1])->name, "node1");
	ck_assert_int_eq(tell(0, 2, &said, false), 0);
	meet(0, 1);
	ck_assert_str_eq(roster_self(roster[1])->name, "node1");
	/* It can be removed, and let in anew. */
	sign(2, "node1", 0);
	sign(0, "node1", 1);
	said = *roster_self(roster[1]);
	ck_assert(said.statement.is_removed);
	ck_assert_int_eq(roster_restore(roster[1], &said, &err), 0);
	join(0, 1);
	ck_assert(roster_trusts(roster[0], identity[1].key));
}

TEST(strangers_words_do_not_count)
{
	struct roster_member said = { .name = "node3", .statement = { .version = 1 } };

	join(0, 1);
	memcpy(said.key, identity[3].key, sizeof said.key);
	ck_assert_int_eq(tell(0, 2, &said, false), 0);
	ck_assert(!roster_trusts(roster[0], identity[3].key));
	/* Nor does a member's with a wrong signature, or one that uses up all versions. */
	said.statement.version = 2;
	ck_assert_int_eq(tell(0, 1, &said, true), -EPROTO);
	said.statement.version = 5000;
	ck_assert_int_eq(tell(0, 1, &said, false), 0);
	ck_assert(!roster_trusts(roster[0], identity[3].key));
	said.statement.version = 3;
	ck_assert_int_eq(tell(0, 1, &said, false), 0);
	ck_assert(roster_trusts(roster[0], identity[3].key));
}

/* What BY says of OF, again and again, to one node alone. */
static void raise_version(int to, int by, int of)
{
	struct roster_member said = *roster_find(roster[to], identity[of].key);

	for (int i = 0; i < 5; i++) {
		said.statement.version += 900;
		ck_assert_int_eq(tell(to, by, &said, false), 0);
	}
	ck_assert(roster_trusts(roster[to], identity[of].key));
}

TEST(who_was_praised_in_one_place_is_removed_there_too)
{
	for (int i = 1; i < NODES; i++)
		join(0, i);
	meet(0, 1);
	raise_version(0, 3, 2);
	sign(1, "node2", 0);
	meet(1, 0);
	meet(3, 0);
	sign(3, "node2", 0);
	sign(0, "node2", 1);
	for (int i = 0; i < 2; i++)
		ck_assert(roster_find(roster[i], identity[2].key)->statement.is_removed);
}

/* As BY can do with everybody but itself. */
static void use_up_versions(int in, int by, const char *name)
{
	struct roster_member said = *roster_find_name(roster[in], name);

	said.statement.version = INT32_MAX;
	statement_sign(&said, &identity[by]);
	ck_assert_int_eq(roster_restore(roster[in], &said, &err), 0);
}

TEST(whose_versions_are_used_up_can_be_removed)
{
	uint8_t farewell[ROSTER_RECORD_MAX];
	struct roster_member kept;

	join(0, 1);
	join(0, 2);
	meet(0, 1);
	use_up_versions(0, 1, "node2");
	use_up_versions(1, 1, "node2");
	sign(1, "node2", 0);
	ck_assert_int_eq(roster_remove(roster[0], "node2", 9000, NULL, &err), 0);
	meet(0, 1);
	ck_assert(!roster_trusts(roster[1], identity[2].key));
	ck_assert_int_eq(add(0, 2, "node2"), CELL_RESOURCE_EXHAUSTED);
	/* And what is kept can be read again, also of who leaves. */
	kept = *roster_find(roster[0], identity[2].key);
	ck_assert_int_eq(roster_restore(roster[0], &kept, &err), 0);
	use_up_versions(0, 1, "node0");
	(void)roster_leave(roster[0], 9000, farewell);
	kept = *roster_self(roster[0]);
	ck_assert_int_eq(roster_restore(roster[0], &kept, &err), 0);
}

TEST(a_node_says_where_it_listens)
{
	struct roster_addresses first = { 1, { "10.0.0.1:7411" } },
				then = { 1, { "10.9.9.9:1" } };
	struct roster_addresses wrong = { 1, { "a b" } };

	join(0, 1);
	ck_assert_int_eq(roster_move(roster[1], &first, 5000, &err), 0);
	meet(0, 1);
	ck_assert_str_eq(roster_find_name(roster[0], "node1")->card.addresses.at[0],
			 "10.0.0.1:7411");
	events[0] = '\0';
	ck_assert_int_eq(roster_move(roster[1], &first, 6000, &err), 0);
	ck_assert_str_eq(events, "");
	/* Its clock goes wrong, and still the last word counts. */
	ck_assert_int_eq(roster_move(roster[1], &then, 10, &err), 0);
	meet(1, 0);
	ck_assert_str_eq(events, "@node1 @node1 ");
	ck_assert_str_eq(roster_find_name(roster[0], "node1")->card.addresses.at[0],
			 "10.9.9.9:1");
	ck_assert_int_eq(roster_move(roster[1], &wrong, 7000, &err), CELL_INVALID_ARGUMENT);
}

TEST(only_a_welcome_from_the_right_key_counts)
{
	uint8_t bytes[ROSTER_RECORD_MAX];
	size_t len;

	ck_assert_uint_eq(roster_welcome(roster[0], identity[1].key, bytes), 0);
	ck_assert_int_eq(add(0, 1, "node1"), 0);
	len = roster_welcome(roster[0], identity[1].key, bytes);
	ck_assert_int_eq(roster_join(roster[1], identity[2].key, bytes, len, &err),
			 CELL_UNAUTHENTICATED);
	ck_assert_int_eq(roster_join(roster[2], identity[0].key, bytes, len, &err),
			 CELL_UNAUTHENTICATED);
	for (size_t cut = 0; cut < len; cut++)
		ck_assert_int_eq(roster_join(roster[1], identity[0].key, bytes, cut, &err),
				 CELL_UNAUTHENTICATED);
	ck_assert_uint_eq(roster_count(roster[1]), 1);
	ck_assert_int_eq(roster_join(roster[1], identity[0].key, bytes, len, &err), 0);
}

TEST(who_joins_another_mesh_leaves_the_first)
{
	join(0, 1);
	events[0] = '\0';
	join(2, 1);
	ck_assert_str_eq(events, "+node1 -node0 +node2 ");
	ck_assert(!roster_trusts(roster[1], identity[0].key));
	ck_assert(roster_trusts(roster[1], identity[2].key));
}

TEST(who_leaves_is_alone_and_out_until_it_joins_again)
{
	uint8_t bytes[ROSTER_RECORD_MAX];
	size_t len;

	join(0, 1);
	join(0, 2);
	meet(0, 1);
	ck_assert_int_eq(roster_remove(roster[0], "node2", 9000, NULL, &err), 0);
	sign(1, "node2", 0);
	events[0] = '\0';
	len = roster_leave(roster[1], 9000, bytes);
	ck_assert_str_eq(events, "-node0 ");
	ck_assert_uint_eq(roster_count(roster[1]), 1);
	ck_assert(!roster_self(roster[1])->statement.is_removed);
	ck_assert_int_eq(roster_take(roster[0], bytes, len, 9000, on_send, NULL, &err), 0);
	ck_assert(!roster_trusts(roster[0], identity[1].key));
	/* Who joins it before the farewell comes is not misled. */
	join(1, 3);
	ck_assert_int_eq(roster_take(roster[3], bytes, len, 9000, on_send, NULL, &err), 0);
	ck_assert(roster_trusts(roster[3], identity[1].key));
	join(0, 1);
	ck_assert(roster_trusts(roster[0], identity[1].key));
}

/* More than a record takes: they come in several, also to who has just joined. */
TEST(a_full_mesh_is_told_and_takes_no_more)
{
	struct roster_addresses none = { 0 };
	uint8_t bytes[ROSTER_RECORD_MAX];
	struct identity guest;
	int r = 0;

	for (uint32_t i = 0; r == 0 && i < ROSTER_MAX; i++) {
		uint8_t seed[IDENTITY_KEY_SIZE] = { 0, (uint8_t)i, (uint8_t)(i >> 8), 1 };
		char name[16];

		(void)snprintf(name, sizeof name, "n%u", i);
		identity_from_seed(&guest, seed);
		r = i == ROSTER_MAX - 2
			    ? add(0, 1, "node1")
			    : roster_add(roster[0], guest.key, name, &none, 3000, NULL, &err);
	}
	ck_assert_int_eq(r, CELL_RESOURCE_EXHAUSTED);
	ck_assert_uint_eq(roster_count(roster[0]), ROSTER_MAX);
	join(0, 1);
	ck_assert_uint_eq(roster_count(roster[1]), ROSTER_MAX);
	ck_assert_int_eq(roster_remove(roster[0], "n7", 3000, NULL, &err), 0);
	meet(0, 1);
	ck_assert_uint_eq(roster_signed(roster_find_name(roster[1], "n7")), 1);
	/* One begins anew, and the others follow. */
	(void)roster_leave(roster[1], 4000, bytes);
	join(1, 0);
	join(1, 2);
	ck_assert_uint_eq(roster_count(roster[0]), 2);
}
