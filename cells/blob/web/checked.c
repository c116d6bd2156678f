#include "checked.h"

#include "../disk.h"
#include "../state.h"

#include <cell/internal/clock.h>
#include <cell/internal/encode.h>
#include <cell/internal/hash.h>
#include <stdio.h>

#define TRUST_MS    (10 * 60 * 1000)
#define TURN_BLOCKS 16

/* It takes the place of another with the same hash. */
static struct checked_file *file_of(struct blob *blob, const char *id)
{
	struct checked_file *file =
		&blob->web.checked.by_hash[hash_text(0, id) % CHECKED_MAX];

	if (strcmp(file->id, id) != 0) {
		*file = (struct checked_file){ 0 };
		(void)snprintf(file->id, sizeof file->id, "%s", id);
	}
	return file;
}

bool checked_is_whole(struct blob *blob, const struct blob_content *content)
{
	const struct checked_file *file = file_of(blob, content->id);

	return file->is_whole && clock_ms(CLOCK_MONOTONIC_COARSE) < file->until_ms;
}

static bool file_is_whole(struct blob *blob, struct cell_call *call,
			  const struct blob_content *content)
{
	uint8_t *block = cell_arena_alloc(cell_arena(call), BLOCK_BYTES);

	if (!block || !disk_has(blob, content))
		return false;
	for (uint64_t i = 0; i < layout_n_blocks(content->size_bytes); i++) {
		if (disk_read(blob, call, content, i, block) < 0)
			return false;
		/* A read from the page cache does not wait, and others need their turn. */
		if ((i + 1) % TURN_BLOCKS == 0 && cell_sleep_ms(call, 1) < 0)
			return false;
	}
	return true;
}

static void check_task(struct cell_call *call, void *userdata)
{
	struct blob *blob = userdata;
	struct checked_files *checked = &blob->web.checked;
	const bool is_whole = file_is_whole(blob, call, &checked->content);
	struct checked_file *file = file_of(blob, checked->content.id);

	file->is_whole = is_whole;
	file->read_bytes = 0;
	file->until_ms = clock_ms(CLOCK_MONOTONIC_COARSE) + TRUST_MS;
	cell_arena_deinit(&checked->arena);
	checked->is_checking = false;
}

void checked_count(struct blob *blob, const struct blob_content *content, uint64_t len)
{
	struct checked_files *checked = &blob->web.checked;
	struct checked_file *file = file_of(blob, content->id);
	struct cell_error ignored;

	/* So checks never read more than the downloads did. */
	file->read_bytes += len;
	if (file->read_bytes <= content->size_bytes || checked->is_checking ||
	    clock_ms(CLOCK_MONOTONIC_COARSE) < file->until_ms)
		return;
	if (message_copy(&checked->arena, &blob_content_type, content, &checked->content,
			 &ignored) < 0)
		return;
	checked->is_checking = true;
	if (cell_spawn_task(blob->root, check_task, blob) < 0)
		checked->is_checking = false;
}
