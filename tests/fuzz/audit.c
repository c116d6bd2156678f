/* The input as a line of an export, and as a stored block. */
#include "audit/line.h"

#include <cell/cell.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void block_read(struct audit_block *block, struct cell_arena *arena)
{
	struct verifier verifier = { 0 };

	for (size_t i = 0; i < block->n_links; i++) {
		json_t *line = link_json(&block->links[i], arena);
		struct audit_link again;

		cell_assert(link_parse(line, arena, &again));
		verifier_take_link(&verifier, &again);
		json_decref(line);
	}
	if (block->checkpoint)
		verifier_take_checkpoint(&verifier, block->checkpoint);
	cell_assert(block_expire(block, CHAIN_NEVER, arena) == 0);
	cell_assert(block_due(block) == CHAIN_NEVER);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	json_t *line = json_loadb((const char *)data, size, 0, NULL);
	struct audit_checkpoint checkpoint;
	struct audit_block block;
	struct cell_arena arena;
	struct audit_link link;

	cell_arena_init(&arena, 0);
	if (link_parse(line, &arena, &link))
		block_read(&(struct audit_block){ .n_links = 1, .links = &link }, &arena);
	if (checkpoint_parse(json_object_get(line, "checkpoint"), &arena, &checkpoint))
		(void)checkpoint_is_valid(&checkpoint);
	if (audit_block_type.decode(&block, data, size, 0, &arena, NULL) == 0)
		block_read(&block, &arena);
	json_decref(line);
	cell_arena_deinit(&arena);
	return 0;
}
