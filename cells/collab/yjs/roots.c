#include "roots.h"

#include "stand_in.h"
#include "wire.h"

#include <cell/cell.h>
#include <cell/internal/memory.h>
#include <cell/internal/strbuf.h>
#include <string.h>

/* A head begins with the kind of its block, and the flag "the parent is a root". */
#define NAME_OFFSET 2

/* `at` is NULL without memory. */
static struct cell_bytes name_escape(struct cell_bytes name, struct cell_arena *arena)
{
	const char *at = (const char *)name.at, *end = at + name.len;
	struct strbuf text = strbuf_new(arena);

	while (at < end) {
		if (stand_in_looks_replaced(at, end)) {
			strbuf_put(&text, STAND_IN_MARK "fffd");
			at += strlen(STAND_IN_MARK);
			continue;
		}
		if (*at)
			strbuf_add(&text, at, 1);
		else
			strbuf_put(&text, STAND_IN_MARK "0000");
		at++;
	}
	return (struct cell_bytes){ .at = (const uint8_t *)strbuf_text(&text),
				    .len = text.len };
}

static bool block_rename(struct update_block *block, struct cell_arena *arena)
{
	const struct cell_bytes name = name_escape(block->root, arena);
	const uint8_t *rest = block->root.at + block->root.len;
	const size_t size = block->head.len + WIRE_NUMBER_SIZE + name.len;
	uint8_t *head = cell_arena_alloc(arena, size);
	struct cell_writer writer = cell_writer(head, size);

	if (!name.at || !head)
		return false;
	cell_write_bytes(&writer, block->head.at, NAME_OFFSET);
	wire_write_bytes(&writer, name);
	cell_write_bytes(&writer, rest, (size_t)(block->head.at + block->head.len - rest));
	block->head = (struct cell_bytes){ .at = head, .len = (size_t)(writer.at - head) };
	block->root = name;
	return true;
}

static bool needs_escape(struct cell_bytes name)
{
	return name.len && (memchr(name.at, 0, name.len) ||
			    memmem(name.at, name.len, STAND_IN_MARK, strlen(STAND_IN_MARK)));
}

int roots_rename(struct update *update, struct cell_arena *arena, struct cell_error *err)
{
	for (size_t i = 0; i < update->n_runs; i++) {
		for (size_t k = 0; k < update->runs[i].n_blocks; k++) {
			struct update_block *block = &update->runs[i].blocks[k];

			if (needs_escape(block->root) && !block_rename(block, arena))
				return no_memory(err, "the name of a root");
		}
	}
	return 0;
}
