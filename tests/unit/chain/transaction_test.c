#include "chain/eth/transaction.h"

#include "test.h"

#define ZEROS "000000000000000000000000000000000000000000000000000000000000000"

static struct eth_key key;

static int key_parse(const char *text)
{
	return eth_key_parse(text, strlen(text), &key, NULL);
}

static const char *hash_of(const struct eth_transaction *transaction)
{
	static char text[CELL_CHAIN_HEX_SIZE(32)];
	struct cell_arena arena = { 0 };
	struct cell_bytes raw;
	const int r = eth_transaction_sign(&arena, transaction, &key, &raw, NULL);

	if (r == 0)
		(void)cell_chain_hex_format(cell_keccak256(raw.at, raw.len).bytes, 32, text);
	cell_arena_deinit(&arena);
	return r ? cell_status_name(r) : text;
}

TEST(reads_a_key_as_people_save_it)
{
	static const char *const wrong[] = { "", ZEROS, ZEROS "0", ZEROS "100", ZEROS "1x" };

	ck_assert_int_eq(key_parse("\ufeff0x" ZEROS "1\r\n"), 0);
	for (size_t i = 0; i < COUNT(wrong); i++)
		ck_assert_int_eq(key_parse(wrong[i]), CELL_INVALID_ARGUMENT);
}

TEST(signs_as_ethers_does_and_only_for_one_chain)
{
	struct eth_transaction it = { .chain_id = 5,
				      .nonce = 128,
				      .gas = 21000,
				      .max_fee = cell_uint256_of(1000),
				      .value = cell_uint256_of(7) };

	ck_assert_int_eq(key_parse(ZEROS "1"), 0);
	it.to = key.address;
	ck_assert_str_eq(
		hash_of(&it),
		"0x3830244eb3492c480023142a4b85d7e5155f9f200da359748bfbbd37e7efbe18");
	it.chain_id = 0;
	ck_assert_str_eq(hash_of(&it), "INVALID_ARGUMENT");
}
