/*
 * Load for tests/bench/bft.sh:
 *
 *	bft_load PREFIX N         N puts through the cell
 *	bft_load PREFIX N NONCE   print them as transactions, each signed; in the state folder
 */
#include "bft/ledger/armor.h"
#include "bft/ledger/transaction.h"

#include <cell/cell.h>
#include <cell/internal/path.h>
#include <stdio.h>
#include <stdlib.h>

#define IN_FLIGHT 1000

static struct bft_put_request put_make(struct cell_call *call, const char *prefix, size_t i)
{
	return (struct bft_put_request){
		.key = cell_arena_printf(cell_arena(call), "%s-%zu", prefix, i),
		.value = (const uint8_t *)"0123456789abcdef0123456789abcdef",
		.n_value = 32,
	};
}

static int puts_call(struct cell_call *call, const char *prefix, size_t n)
{
	static struct bft_put_future futures[IN_FLIGHT];
	struct bft_receipt receipt;
	int r = 0;

	for (size_t i = 0; r == 0 && i < n + IN_FLIGHT; i++) {
		const struct bft_put_request put = put_make(call, prefix, i);

		if (i >= IN_FLIGHT)
			r = bft_put_wait(&futures[i % IN_FLIGHT], &receipt);
		if (i < n)
			futures[i % IN_FLIGHT] = bft_put_start(call, &put);
	}
	return r;
}

static int puts_sign(struct cell_call *call, const char *prefix, size_t n, uint64_t nonce)
{
	struct cell_error *err = cell_error_slot(call);
	struct cell_arena *arena = cell_arena(call);
	struct bft_charter charter;
	struct identity member;
	struct ledger_id id;
	size_t len;
	char *text;
	int r = path_read("charter", ARMOR_BYTES_MAX, arena, &text, &len, err)
			?: armor_decode(&charter_armor, text, arena, &charter, err);

	if (r == 0)
		r = charter_hash(&charter, &id, err)
			    ?: identity_load(&member, "member.key", err);
	for (size_t i = 0; r == 0 && i < n; i++) {
		const struct bft_put_request put = put_make(call, prefix, i);
		const struct bft_operation operation = { .put = &put };
		const struct bft_transaction body = { .nonce = nonce + 1 + i,
						      .operations = &operation,
						      .n_operations = 1 };
		const struct cell_bytes bytes =
			transaction_sign(&body, &id,
					 (size_t)charter_find(&charter, member.key), &member,
					 arena);

		(void)puts(base64_text(arena, bytes.at, bytes.len));
	}
	return r;
}

int main(int argc, char **argv)
{
	struct cell_call *call = cell_open("bft-load");
	size_t n;

	cell_assert(argc == 3 || argc == 4);
	n = strtoul(argv[2], NULL, 10);
	if (argc == 3)
		return cell_exit(call, puts_call(call, argv[1], n));
	return cell_exit(call, puts_sign(call, argv[1], n, strtoull(argv[3], NULL, 10)));
}
