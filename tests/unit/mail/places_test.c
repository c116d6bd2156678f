/* The shares of a node's attempts. */
#include "mail/places.h"

#include "test.h"

#define SECOND UINT64_C(1000000000)

static struct place slots[PLACES_MAX];
static struct places places;
static size_t n_taken;
static uint64_t now_ns;

static const struct mail_summary first = { .to = "a@example.org" };
static const struct mail_summary retry = { .to = "b@EXAMPLE.org", .attempts = 1 };
static const struct mail_summary other = { .to = "a@example.net" };

static void begin(void)
{
	places = (struct places){ 0 };
	list_init(&places.taken);
	n_taken = 0;
	now_ns = SECOND;
}

/* Begin as many attempts as there is room for. Returns their number. */
static size_t fill(const struct mail_summary *summary)
{
	const size_t before = n_taken;

	while (places_admit(&places, summary, now_ns)) {
		struct place *place = &slots[n_taken];

		ck_assert_uint_lt(n_taken++, PLACES_MAX);
		*place = (struct place){ .connected_at_ns = now_ns,
					 .size_bytes = summary->size_bytes,
					 .is_retry = summary->attempts > 0 };
		place_set_domain(place, summary);
		list_append(&places.taken, &place->node);
	}
	return n_taken - before;
}

/* The same, for 20 s in which none ends. */
static size_t fill_slowly(const struct mail_summary *summary)
{
	size_t n = 0;

	for (int i = 0; i < 4; i++) {
		n += fill(summary);
		now_ns += 5 * SECOND;
	}
	return n;
}

TEST(only_a_slow_attempt_makes_room)
{
	begin();
	ck_assert_uint_eq(fill(&first), 16);
	now_ns += place_next_change_ns(slots, now_ns) - 1;
	ck_assert(places_are_full(&places, now_ns));
	now_ns++;
	ck_assert_uint_eq(fill(&first), 16);
}

TEST(retries_leave_room_for_new_mail_and_a_domain_for_others)
{
	begin();
	ck_assert_uint_eq(fill_slowly(&retry), 32);
	ck_assert_uint_eq(fill_slowly(&first), 16);
	ck_assert(places_need_domain(&places));
	ck_assert(!places_are_stalled(&places, &other, now_ns + 60 * SECOND));
	ck_assert_uint_eq(fill_slowly(&other), 16);
	ck_assert(places_are_full(&places, now_ns));
	ck_assert(!places_are_stalled(&places, &other, now_ns));
	ck_assert(places_are_stalled(&places, &other, now_ns + 10 * SECOND));
}

TEST(slow_attempts_count_for_memory_and_for_a_busy_server)
{
	begin();
	ck_assert_uint_eq(fill_slowly(
				  &(struct mail_summary){ .to = "", .size_bytes = 8 << 20 }),
			  4);
	begin();
	places.busy_at_ns = now_ns;
	places.n_admitted = 3;
	ck_assert_uint_eq(fill_slowly(&first), 3 + 15 / 3);
}
