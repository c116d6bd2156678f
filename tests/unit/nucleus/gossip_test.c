/* One node, and what it says to others whose part the test plays. */
#include "nucleus/gossip/gossip.h"
#include "nucleus/gossip/inside.h"

#include <errno.h>
#include <string.h>

#include "test.h"

#define START UINT64_C(1750000000000)
#define LIFE  (START << INCARNATION_BITS)

static struct gossip *gossip;
static uint64_t now_ms;

/* What came out. */
static unsigned n_sent[PARCEL_GOODBYE + 1];
static char sent_to[GOSSIP_NAME_MAX];
static struct gossip_parcel sent;
static uint8_t sent_bytes[GOSSIP_RUMOUR_MAX + 256];
static unsigned n_members, n_news, n_rumours_told;
static bool is_preserving;

static void on_send(void *userdata, const char *to, const uint8_t *bytes, size_t size)
{
	struct gossip_parcel parcel;
	struct gossip_item item;

	(void)userdata;
	memcpy(sent_bytes, bytes, size);
	ck_assert_int_eq(gossip_read(&sent, sent_bytes, size), 0);
	n_sent[sent.kind]++;
	strcpy(sent_to, to);
	parcel = sent;
	while (gossip_read_item(&parcel, &item))
		n_rumours_told += item.kind == ITEM_RUMOUR;
}

static void on_member(void *userdata, const struct gossip_member *member, bool is_new)
{
	(void)userdata;
	(void)member;
	n_members++;
	n_news += is_new;
}

static uint64_t on_rumour(void *userdata, const char *from, const uint8_t *bytes, size_t size)
{
	(void)userdata;
	(void)from;
	(void)size;
	return bytes[0];
}

static void on_preserving(void *userdata, bool is)
{
	(void)userdata;
	is_preserving = is;
}

static const struct gossip_ops ops = { on_send, on_member, on_rumour, on_preserving };

static void setup(void)
{
	const struct gossip_config config = {
		.name = "self", .started_ms = START, .seed = 7, .ops = &ops
	};

	now_ms = 5000;
	ck_assert_int_eq(gossip_new(&gossip, &config, now_ms, NULL), 0);
	ck_assert_int_eq(gossip_add(gossip, "a", now_ms, NULL), 0);
	ck_assert_int_eq(gossip_add(gossip, "b", now_ms, NULL), 0);
	memset(n_sent, 0, sizeof n_sent);
	n_members = n_news = n_rumours_told = 0;
	is_preserving = false;
}

static void teardown(void)
{
	gossip_free(gossip);
}

/* FROM says this; with ITEM (or NULL) about somebody. */
static int say(const char *from, int kind, uint32_t number, uint64_t incarnation,
	       const struct gossip_item *item)
{
	uint8_t bytes[GOSSIP_PARCEL_MAX];
	struct gossip_writer writer = { .bytes = bytes, .max = sizeof bytes };
	const struct gossip_parcel parcel = { .kind = kind,
					      .number = number,
					      .incarnation = incarnation };

	gossip_write_head(&writer, &parcel);
	if (item)
		ck_assert(gossip_write_item(&writer, item));
	return gossip_receive(gossip, from, bytes, writer.used, now_ms);
}

static struct gossip_item claim(enum gossip_state state, const char *name,
				uint64_t incarnation)
{
	return (struct gossip_item){ .kind = (int)state,
				     .incarnation = incarnation,
				     .name = name,
				     .name_size = strlen(name) };
}

/* Do what is due in the next MS, each thing in time; the others are silent. */
static void let_pass(uint64_t ms)
{
	uint64_t until = now_ms + ms;

	while (gossip_due(gossip) <= until) {
		now_ms = gossip_due(gossip) > now_ms ? gossip_due(gossip) : now_ms;
		gossip_tick(gossip, now_ms);
	}
	now_ms = until;
}

/* Both are alive, and nobody is being asked. */
static void meet(void)
{
	do {
		let_pass(10);
		say("a", PARCEL_NEWS, 0, LIFE, NULL);
		say("b", PARCEL_NEWS, 0, LIFE, NULL);
	} while (gossip->n_probes);
	memset(n_sent, 0, sizeof n_sent);
}

static enum gossip_state state_of(const char *name)
{
	return gossip_find(gossip, name)->state;
}

TEST_DEFAULTS(.before = setup, .after = teardown);

TEST(refuses_strangers_and_damaged_parcels)
{
	const struct gossip_item item = claim(GOSSIP_ALIVE, "stranger", LIFE);

	ck_assert_int_eq(say("stranger", PARCEL_PING, 1, LIFE, NULL), -EPROTO);
	ck_assert_int_eq(say("self", PARCEL_PING, 1, LIFE, NULL), -EPROTO);
	ck_assert_int_eq(gossip_receive(gossip, "a", (const uint8_t *)"G", 1, now_ms),
			 -EPROTO);
	ck_assert_int_eq(say("a", PARCEL_PING, 1, INCARNATION_MAX, NULL), -EPROTO);
	ck_assert_uint_eq(n_sent[PARCEL_ACK], 0);

	/* Nobody becomes a member by being spoken of. */
	ck_assert_int_eq(say("a", PARCEL_PING, 1, LIFE, &item), 0);
	ck_assert_ptr_null(gossip_find(gossip, "stranger"));
	ck_assert_int_eq(gossip_add(gossip, "not a name", now_ms, NULL), -EINVAL);
}

TEST(answers_a_ping)
{
	ck_assert_int_eq(state_of("a"), GOSSIP_SUSPECTED);
	ck_assert_int_eq(say("a", PARCEL_PING, 77, LIFE, NULL), 0);
	ck_assert_int_eq(state_of("a"), GOSSIP_ALIVE);
	ck_assert_int_eq(sent.kind, PARCEL_ACK);
	ck_assert_uint_eq(sent.number, 77);
	ck_assert_str_eq(sent_to, "a");
}

/* Of two, one dies: no reason to keep it. */
TEST(silent_member_is_suspected_and_then_dead)
{
	say("a", PARCEL_NEWS, 0, LIFE, NULL);
	say("b", PARCEL_NEWS, 0, LIFE, NULL);
	for (int i = 0; i < 30; i++) {
		let_pass(100);
		say("b", PARCEL_NEWS, 0, LIFE, NULL);
	}
	ck_assert_int_eq(state_of("a"), GOSSIP_SUSPECTED);
	for (int i = 0; i < 60; i++) {
		let_pass(100);
		say("b", PARCEL_NEWS, 0, LIFE, NULL);
	}
	ck_assert_int_eq(state_of("a"), GOSSIP_DEAD);
	ck_assert_int_eq(state_of("b"), GOSSIP_ALIVE);
	ck_assert(!is_preserving);

	/* The same life is not enough; the next one, or a defence, is. */
	say("a", PARCEL_NEWS, 0, LIFE, NULL);
	ck_assert_int_eq(state_of("a"), GOSSIP_DEAD);
	say("a", PARCEL_NEWS, 0, LIFE + 1, NULL);
	ck_assert_int_eq(state_of("a"), GOSSIP_ALIVE);
}

TEST(keeps_all_when_all_vanish)
{
	say("a", PARCEL_NEWS, 0, LIFE, NULL);
	say("b", PARCEL_NEWS, 0, LIFE, NULL);
	let_pass(60000);
	ck_assert(is_preserving && gossip_is_preserving(gossip));
	ck_assert_int_eq(state_of("a"), GOSSIP_SUSPECTED);
	say("a", PARCEL_NEWS, 0, LIFE + 1, NULL);
	ck_assert(!is_preserving);
	for (int i = 0; i < 300; i++) {
		let_pass(100);
		say("a", PARCEL_NEWS, 0, LIFE + 1, NULL);
	}
	ck_assert_int_eq(state_of("b"), GOSSIP_DEAD);
}

/* The first call after a stop finds all deadlines past, and holds them against nobody. */
TEST(time_in_which_it_was_stopped_does_not_count)
{
	say("a", PARCEL_NEWS, 0, LIFE, NULL);
	say("b", PARCEL_NEWS, 0, LIFE, NULL);
	let_pass(1100); /* a ping is on its way */
	n_members = 0;
	now_ms += 100000;
	gossip_tick(gossip, now_ms);
	gossip_tick(gossip, now_ms + 1);
	ck_assert_uint_eq(n_members, 0);
	ck_assert_uint_gt(gossip_due(gossip), now_ms);
}

/* Who says that somebody is dead makes us ask him, no more. */
TEST(hearsay_kills_nobody)
{
	const struct gossip_item dead = claim(GOSSIP_DEAD, "b", LIFE);
	const struct gossip_item left = claim(GOSSIP_LEFT, "b", LIFE);
	const struct gossip_item never = claim(GOSSIP_DEAD, "b", INCARNATION_MAX - 1);

	meet();
	say("a", PARCEL_NEWS, 0, LIFE, &dead);
	say("a", PARCEL_NEWS, 0, LIFE, &left);
	say("a", PARCEL_NEWS, 0, LIFE, &never);
	ck_assert_int_eq(state_of("b"), GOSSIP_ALIVE);
	ck_assert_uint_eq(gossip_find(gossip, "b")->incarnation, LIFE);

	gossip_tick(gossip, now_ms);
	ck_assert_uint_eq(n_sent[PARCEL_PING], 1);
	ck_assert_str_eq(sent_to, "b");
	ck_assert_int_eq(sent.state, GOSSIP_SUSPECTED); /* b hears of it, and says: */
	say("b", PARCEL_ACK, sent.number, LIFE + 1, NULL);
	let_pass(300);
	ck_assert_int_eq(state_of("b"), GOSSIP_ALIVE);
}

TEST(defends_itself)
{
	const struct gossip_item dead = claim(GOSSIP_DEAD, "self", LIFE);
	const struct gossip_item never = claim(GOSSIP_ALIVE, "self", INCARNATION_MAX - 1);

	say("a", PARCEL_NEWS, 0, LIFE, &dead);
	ck_assert_uint_eq(gossip_find(gossip, "self")->incarnation, LIFE + 1);
	say("a", PARCEL_NEWS, 0, LIFE, &dead);
	say("a", PARCEL_NEWS, 0, LIFE, &never);
	ck_assert_uint_eq(gossip_find(gossip, "self")->incarnation, LIFE + 1);
}

TEST(link_that_ends_makes_it_ask_at_once)
{
	meet();
	gossip_reachable(gossip, "a", false, now_ms);
	ck_assert_uint_le(gossip_due(gossip), now_ms);
	gossip_tick(gossip, now_ms);
	ck_assert_uint_eq(n_sent[PARCEL_PING], 1);
	ck_assert_uint_eq(n_sent[PARCEL_ASK], 1);
	ck_assert_int_eq(state_of("a"), GOSSIP_ALIVE);
	let_pass(500);
	ck_assert_int_eq(state_of("a"), GOSSIP_SUSPECTED);
}

TEST(new_life_replaces_the_old_one)
{
	say("a", PARCEL_NEWS, 0, LIFE, NULL);
	ck_assert_uint_eq(n_news, 0);
	say("a", PARCEL_NEWS, 0, LIFE + (5000 << INCARNATION_BITS), NULL);
	ck_assert_uint_eq(n_news, 1);
	say("a", PARCEL_GOODBYE, 0, LIFE + (5000 << INCARNATION_BITS), NULL);
	ck_assert_int_eq(state_of("a"), GOSSIP_LEFT);
}

TEST(rumour_is_told_until_most_know_it_or_a_newer_one_comes)
{
	static uint8_t bytes[GOSSIP_RUMOUR_MAX + 1] = { 3 };
	unsigned first;

	say("a", PARCEL_NEWS, 0, LIFE, NULL);
	say("b", PARCEL_NEWS, 0, LIFE, NULL);
	ck_assert_int_eq(gossip_rumour(gossip, 3, bytes, sizeof bytes), -EMSGSIZE);
	ck_assert_int_eq(gossip_rumour(gossip, 3, bytes, 0), -EMSGSIZE);
	ck_assert_int_eq(gossip_rumour(gossip, 3, bytes, 100), 0);
	ck_assert_int_eq(gossip_rumour(gossip, 3, bytes, 50), 0);
	let_pass(3000);
	first = n_rumours_told;
	ck_assert_uint_eq(first, gossip_tell_times(gossip));

	/* One heard is passed on as often; far too many do no harm. */
	say("a", PARCEL_NEWS, 0, LIFE,
	    &(struct gossip_item){ .kind = ITEM_RUMOUR, .rumour = bytes, .rumour_size = 10 });
	let_pass(3000);
	ck_assert_uint_eq(n_rumours_told, 2 * first);
	for (uint64_t key = 1; key <= 3 * GOSSIP_RUMOURS_MAX; key++)
		ck_assert_int_eq(gossip_rumour(gossip, key, bytes, 1 + key * 37 % 3000), 0);
	let_pass(3000);
}

TEST(removed_member_is_forgotten)
{
	const struct gossip_member *member = NULL;
	unsigned n = 0;

	say("a", PARCEL_NEWS, 0, LIFE, NULL);
	let_pass(1500);
	gossip_remove(gossip, "a", now_ms);
	gossip_remove(gossip, "a", now_ms);
	gossip_remove(gossip, "self", now_ms);
	ck_assert_ptr_null(gossip_find(gossip, "a"));
	ck_assert_int_eq(say("a", PARCEL_PING, 1, LIFE, NULL), -EPROTO);
	while ((member = gossip_next(gossip, member)))
		n++;
	ck_assert_uint_eq(n, 2);
	gossip_remove(gossip, "b", now_ms);
	ck_assert_uint_eq(gossip_due(gossip), UINT64_MAX);
	ck_assert_ptr_null(gossip_pick(gossip));
}
