#include "autoscaler/changes/owners.h"
#include "record.cell.h"
#include "test.h"

#include <cell/cell.h>
#include <cell/internal/path.h>
#include <stdlib.h>

#define ORDERS "topic orders"

static const struct party books = { .name = "books",
				    .is_application = true,
				    .is_deployed = true };
static const struct party bikes = { .name = "bikes",
				    .is_application = true,
				    .is_deployed = true };
static const struct party removed = { .name = "removed", .is_application = true };

static bool has_messages;

static bool has_data(void *userdata, const struct claim *claim)
{
	(void)userdata;
	(void)claim;
	return has_messages;
}

static struct claim taken(const struct party *party, uint64_t since_ms, bool is_used)
{
	return (struct claim){
		.name = ORDERS, .party = party, .since_ms = since_ms, .is_used = is_used
	};
}

static struct claim guest(const struct party *party, uint64_t since_ms, bool is_used)
{
	struct claim claim = taken(party, since_ms, is_used);

	claim.is_guest = true;
	return claim;
}

static const char *owner_of(struct claim a, struct claim b)
{
	const struct claims claims = { .at = (struct claim[]){ a, b },
				       .n = 2,
				       .has_data = has_data };
	const struct claim *owner = owner_find(&claims, ORDERS);

	return owner ? owner->party->name : "";
}

TEST(the_oldest_of_two_releases_without_claims_owns)
{
	ck_assert_str_eq(owner_of(guest(&bikes, 2, true), guest(&books, 1, true)), "books");
}

TEST(an_unused_name_is_owned_only_while_it_has_data)
{
	has_messages = true;
	ck_assert_str_eq(owner_of(taken(&books, 1, false), guest(&bikes, 2, false)), "books");
	has_messages = false;
	ck_assert_str_eq(owner_of(taken(&books, 1, false), guest(&bikes, 2, false)), "");
}

TEST(the_data_of_a_later_owner_does_not_revive_an_earlier_one)
{
	has_messages = true;
	ck_assert_str_eq(owner_of(taken(&books, 1, false), taken(&bikes, 2, false)), "bikes");
}

TEST(a_guest_takes_over_only_from_a_removed_owner)
{
	ck_assert_str_eq(owner_of(taken(&books, 1, false), guest(&bikes, 2, true)), "books");
	ck_assert_str_eq(owner_of(taken(&removed, 1, false), guest(&bikes, 2, true)),
			 "bikes");
}

TEST(a_new_owner_with_a_slow_clock_still_comes_later)
{
	struct claim old = taken(&books, 1000, false), next;
	const struct claims claims = { .at = &old, .n = 1, .has_data = has_data };

	has_messages = false;
	next = claim_next(&claims, &bikes, ORDERS, 5);
	next.is_used = true;
	ck_assert_str_eq(owner_of(old, next), "bikes");
}

TEST(a_guest_cannot_admit_itself_to_a_private_owner)
{
	struct party owner = books, other = bikes;

	other.shares = (const char *[]){ "books" };
	other.n_shares = 1;
	ck_assert_int_eq(sharing_judge(&owner, &other, true), SHARING_AGREED);
	owner.is_private = true;
	ck_assert_int_eq(sharing_judge(&owner, &other, true), SHARING_OWNER_REFUSES);
}

TEST(an_owner_that_may_be_private_takes_no_new_guest)
{
	const struct party owner = { .name = "books",
				     .is_application = true,
				     .may_be_private = true };
	const struct party guest = { .name = "bikes", .is_application = true };

	ck_assert_int_eq(sharing_judge(&owner, &guest, true), SHARING_OWNER_REFUSES);
	ck_assert_int_eq(sharing_judge(&owner, &guest, false), SHARING_UNAGREED);
}

TEST(reads_version_1_of_the_claims)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	const char *path = cell_arena_printf(&arena, "%s/tests/formats/apps-record-1",
					     getenv("CELL_TOP") ?: ".");
	struct record_record record;
	char *bytes;
	size_t len;

	ck_assert_int_eq(path_read(path, 4096, &arena, &bytes, &len, NULL), 0);
	ck_assert_int_eq(record_record_type.decode(&record, (const uint8_t *)bytes, len, 0,
						   &arena, NULL),
			 0);
	ck_assert(record.usages[0].is_private);
	ck_assert_str_eq(record.usages[0].shares[0], "bikes");
	ck_assert_str_eq(record.usages[0].names[1], "role keeper");
	ck_assert_uint_eq(record.claims[0].since_ms, 1799065177222);
	ck_assert(!record.claims[0].is_guest && record.claims[1].is_guest);
}
