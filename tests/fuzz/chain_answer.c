/* The input as each kind of answer of Ethereum's JSON-RPC, and as an amount. */
#include "chain/amount.h"
#include "chain/answer.h"

#include <cell/cell.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct cell_uint256 amount;
	struct cell_arena arena;
	struct answer answer;

	cell_arena_init(&arena, 0);
	(void)amount_parse(cell_arena_strndup(&arena, (const char *)data, size) ?: "",
			   &amount);
	answer_init(&answer, (struct cell_bytes){ .at = data, .len = size }, &arena);
	cell_assert(answer.result || answer.message || answer.bad);
	cell_assert(answer_block(&answer).number < UINT64_C(1) << 60);
	cell_assert(amount_read(answer_sighting(&answer, answer.result).value, &amount));
	cell_assert(answer_log(&answer, answer.result).event.n_topics <= 128);
	answer_redact(&answer, "/v3/0123456789");
	(void)answer_search(&answer, "0xaa", 1);
	(void)answer_outcome(&answer);
	answer_deinit(&answer);
	cell_arena_deinit(&arena);
	return 0;
}
