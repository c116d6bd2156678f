#include "roots.h"

#include "wire.h"

#include <cell/cell.h>
#include <cell/internal/memory.h>
#include <cell/internal/strbuf.h>
#include <jansson.h>
#include <string.h>

#define NUL_TEXT "\uFFFD0000"
/* A head begins with the kind of its block, and the flag "the parent is a root". */
#define NAME_OFFSET 2

/* `at` is NULL without memory. */
static struct cell_bytes name_escape(struct cell_bytes name, struct cell_arena *arena)
{
	struct strbuf text = strbuf_new(arena);

	for (size_t i = 0; i < name.len; i++) {
		if (name.at[i])
			strbuf_add(&text, (const char *)&name.at[i], 1);
		else
			strbuf_add(&text, NUL_TEXT, strlen(NUL_TEXT));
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

/* NAMES has the old name of each new one. */
static int block_note(struct update_block *block, json_t *names, struct cell_arena *arena,
		      struct cell_error *err)
{
	json_auto_t *old =
		json_stringn_nocheck((const char *)block->root.at, block->root.len);
	const json_t *known;

	if (!old ||
	    (memchr(block->root.at, 0, block->root.len) && !block_rename(block, arena)))
		return no_memory(err, "the name of a root");
	known = json_object_getn(names, (const char *)block->root.at, block->root.len);
	if (known && !json_equal(known, old))
		return cell_fail(
			err, CELL_FAILED_PRECONDITION,
			"two roots of the document would get the same name in JSON; use `cell collab export`");
	if (json_object_setn_nocheck(names, (const char *)block->root.at, block->root.len,
				     old) < 0)
		return no_memory(err, "the name of a root");
	return 0;
}

int roots_rename(struct update *update, struct cell_arena *arena, struct cell_error *err)
{
	json_auto_t *names = json_object();

	for (size_t i = 0; i < update->n_runs; i++) {
		for (size_t k = 0; k < update->runs[i].n_blocks; k++) {
			struct update_block *block = &update->runs[i].blocks[k];
			const int r =
				block->root.at ? block_note(block, names, arena, err) : 0;

			if (r < 0)
				return r;
		}
	}
	return 0;
}
