/* The verifier against each way to tamper with a chain of three blocks. */
#include "audit/chain.h"

#include "test.h"

#include <string.h>

enum { PER_BLOCK = 3, N_BLOCKS = 3, N = PER_BLOCK * N_BLOCKS };
#define DAY (86400 * CELL_TIME_SECOND)

static struct cell_arena arena;
static struct chain_signer signer = { .node = "one" };
static struct audit_link links[N];
static struct audit_block blocks[N_BLOCKS];

static void chain_sign(void)
{
	struct chain_head head = { 0 };

	for (size_t i = 0; i < N_BLOCKS; i++)
		ck_assert_int_eq(chain_extend(&head, &links[i * PER_BLOCK], PER_BLOCK,
					      &signer, 1, &arena, &blocks[i]),
				 0);
}

/* Entry 5 expires after a day. */
static void chain_make(void)
{
	identity_from_seed(&signer.identity, (uint8_t[IDENTITY_KEY_SIZE]){ 1 });
	for (size_t i = 0; i < N; i++)
		links[i] = (struct audit_link){ .n_entry = 1,
						.entry = (const uint8_t *)"abcdefghi" + i };
	links[4].expires_us = DAY;
	chain_sign();
}

static void setup(void)
{
	cell_arena_init(&arena, 0);
	chain_make();
}

static void teardown(void)
{
	cell_arena_deinit(&arena);
}

TEST_DEFAULTS(.before = setup, .after = teardown);

/* A link with the number 0 is left out. */
static void expect(struct verifier verifier, enum chain_fault fault, uint64_t at)
{
	for (size_t i = 0; i < N_BLOCKS; i++) {
		for (size_t k = 0; k < blocks[i].n_links; k++)
			if (blocks[i].links[k].number)
				verifier_take_link(&verifier, &blocks[i].links[k]);
		if (blocks[i].checkpoint)
			verifier_take_checkpoint(&verifier, blocks[i].checkpoint);
	}
	verifier_end(&verifier, 0);
	ck_assert_int_eq(verifier.fault, fault);
	ck_assert_uint_eq(verifier.fault_at, at);
}

static const struct verifier plain;

TEST(names_each_changed_or_removed_entry)
{
	expect(plain, CHAIN_INTACT, 0);
	for (size_t i = 0; i < N; i++) {
		const struct audit_link before = links[i];

		links[i].entry++;
		expect(plain, CHAIN_CHANGED, i + 1);
		links[i] = before;
		links[i].expires_us++;
		expect(plain, CHAIN_CHANGED, i + 1);
		links[i].number = 0;
		expect(plain, CHAIN_REMOVED, i + 1);
		links[i] = before;
	}
}

TEST(names_the_first_of_two_swapped_entries)
{
	for (size_t i = 0; i < N; i++) {
		for (size_t k = i + 1; k < N; k++) {
			const struct audit_link first = links[i];

			links[i] = links[k];
			links[k] = first;
			expect(plain, CHAIN_MOVED, i + 1);
			chain_make();
		}
	}
}

TEST(new_hashes_need_a_new_signature_and_fail_a_kept_checkpoint)
{
	struct audit_checkpoint old = *blocks[1].checkpoint;

	links[4].entry++;
	chain_sign();
	expect((struct verifier){ .kept = &old }, CHAIN_REPLACED, 6);
	blocks[1].checkpoint = &old;
	expect(plain, CHAIN_REWRITTEN, 4);
	old.hash = links[5].hash;
	expect(plain, CHAIN_UNSIGNED, 4);
	blocks[1].checkpoint = NULL;
	expect(plain, CHAIN_UNSIGNED, 4);
}

TEST(only_a_kept_checkpoint_reveals_a_cut_end)
{
	const struct audit_checkpoint *kept = blocks[2].checkpoint;

	blocks[2].checkpoint = NULL;
	expect(plain, CHAIN_UNSIGNED, 7);
	blocks[2].n_links = 0;
	expect(plain, CHAIN_INTACT, 0);
	expect((struct verifier){ .kept = kept }, CHAIN_REMOVED, 7);
}

TEST(an_entry_may_go_only_once_it_has_expired)
{
	ck_assert_int_eq(block_expire(&blocks[1], DAY - 1, &arena), 0);
	ck_assert_int_eq(block_due(&blocks[1]), DAY);
	ck_assert_int_eq(block_expire(&blocks[1], DAY, &arena), 0);
	ck_assert_int_eq(block_due(&blocks[1]), CHAIN_NEVER);
	expect((struct verifier){ .now = DAY }, CHAIN_INTACT, 0);
	expect((struct verifier){ .now = DAY / 2 }, CHAIN_REMOVED, 5);
}
