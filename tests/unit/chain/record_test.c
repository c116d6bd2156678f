/* The states and the fees of a transaction. */
#include "chain/record.h"

#include "test.h"

static const struct chain_account account = { .name = "key", .address = "0xaa" };

static struct chain_record pending(const char *id, uint64_t nonce)
{
	struct chain_record record = record_new(&account, id, 0);

	record.state = CHAIN_STATE_PENDING;
	record.nonce = nonce;
	record.to = "0xbb";
	record.raw = "0x02";
	record.hash = "signed";
	return record;
}

/* The transaction of OWNER has got nonce 5. */
static struct settlement mined(struct chain_record owner, const struct chain_record *holder)
{
	return (struct settlement){
		.nonce = 5,
		.seen = { .hash = "mined",
			  .tag = owner.id,
			  .to = "0xbb",
			  .value = "0",
			  .data = "0x" },
		.outcome = { .block = 9, .block_hash = "0x09", .is_success = true },
		.owner = owner,
		.holder = holder,
	};
}

static bool alerts_of_new_tag(uint64_t watched_nonce, uint64_t fence_nonce)
{
	struct chain_account watched = account;
	struct settlement it = mined(record_new(&account, "a", 0), NULL);

	watched.watched_nonce = watched_nonce;
	watched.fence_nonce = fence_nonce;
	it.is_owner_new = true;
	record_settle(&watched, &it, 0);
	return it.changes[0].has_alert;
}

TEST(reports_another_mesh_but_not_what_a_restore_has_lost)
{
	ck_assert(alerts_of_new_tag(6, 5));
	ck_assert(!alerts_of_new_tag(7, 0));
	ck_assert(!alerts_of_new_tag(1, 6));
	ck_assert(!alerts_of_new_tag(0, 0));
}

TEST(takes_a_version_that_a_restore_has_lost)
{
	const struct chain_record holder = pending("a", 5);
	struct settlement it = mined(holder, &holder);

	record_settle(&account, &it, 0);
	ck_assert_uint_eq(it.n_changes, 1);
	ck_assert_int_eq(it.changes[0].state, CHAIN_STATE_CONFIRMED);
	ck_assert_str_eq(it.changes[0].hash, "mined");
	ck_assert(!it.changes[0].has_alert);
}

TEST(queues_a_displaced_record_again_unless_it_is_cancelled)
{
	struct chain_record holder = pending("a", 5);
	struct settlement it = mined(record_new(&account, "mined", 0), &holder);

	it.seen.tag = NULL;
	it.outcome.is_success = false;
	record_settle(&account, &it, 0);
	ck_assert(it.changes[0].is_foreign && !it.changes[0].has_alert);
	ck_assert_int_eq(it.changes[1].state, CHAIN_STATE_QUEUED);
	ck_assert_str_eq(it.changes[1].raw, "");
	holder.wants_cancel = true;
	record_settle(&account, &it, 0);
	ck_assert_int_eq(it.changes[1].state, CHAIN_STATE_CANCELLED);
}

TEST(cancels_the_second_nonce_of_a_reference_and_reports_it_if_that_fails)
{
	const struct chain_record holder = pending("b", 5);
	struct settlement first = mined(pending("a", 6), &holder), second;

	record_settle(&account, &first, 0);
	ck_assert_uint_eq(first.n_changes, 3);
	ck_assert(first.changes[2].wants_cancel && first.changes[2].nonce == 6);

	second = mined(first.changes[0], &first.changes[2]);
	second.nonce = 6;
	second.seen.hash = "signed";
	record_settle(&account, &second, 0);
	ck_assert_uint_eq(second.n_changes, 1);
	ck_assert_str_eq(second.changes[0].id, "signed");
	ck_assert(second.changes[0].has_alert);
}

TEST(reports_a_reference_that_was_mined_with_other_values)
{
	struct settlement it = mined(pending("a", 5), NULL);

	it.seen.value = "7";
	record_settle(&account, &it, 0);
	ck_assert_str_eq(it.changes[0].value, "7");
	ck_assert(it.changes[0].has_alert);
}

TEST(each_raise_can_replace_the_last_version_and_stays_in_its_bound)
{
	const struct prices prices = { .base_fee = 100, .tip = 2, .max_fee = 1000 };
	struct chain_record record = { 0 }, last = record;

	for (; record_price(&record, prices); last = record) {
		ck_assert_uint_gt(record.tip * 10, last.tip * 11);
		ck_assert_uint_gt(record.max_fee * 10, last.max_fee * 11);
		ck_assert_uint_le(record.max_fee, prices.max_fee);
	}
	ck_assert_uint_ge(record.max_fee, 800);
}

TEST(the_margin_of_gas_fits_into_a_block)
{
	ck_assert_uint_eq(record_gas(40000, 30000000), 75000);
	ck_assert_uint_eq(record_gas(900000, 1000000), 1000000);
	ck_assert_uint_eq(record_gas(16000000, 30000000), 1 << 24);
}

TEST(reports_a_signed_transaction_that_is_mined_after_its_withdrawal)
{
	struct chain_record record = pending("a", 5);
	struct settlement it;

	record_withdraw(&record);
	ck_assert(record.state == CHAIN_STATE_PENDING && !record.has_alert);
	it = mined(record, &record);
	record_settle(&account, &it, 0);
	ck_assert(it.changes[0].state == CHAIN_STATE_CONFIRMED && it.changes[0].has_alert);
	ck_assert_ptr_nonnull(strstr(it.changes[0].reason, "workflow"));
}
