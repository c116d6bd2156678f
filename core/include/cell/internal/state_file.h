/* The bytes of a state file: a line that names its format, and then one message. Pure. */
#pragma once

#include <cell/error.h>
#include <cell/internal/encode.h>
#include <string.h>

/* The line HEAD and then BODY, in ARENA. `at` is NULL without memory, or if BODY's is. */
static inline struct cell_bytes state_file_encode(struct cell_arena *arena, const char *head,
						  struct cell_bytes body)
{
	const size_t head_len = strlen(head);
	uint8_t *file = body.at ? cell_arena_alloc(arena, head_len + body.len) : NULL;

	if (!file)
		return (struct cell_bytes){ 0 };
	memcpy(mempcpy(file, head, head_len), body.at, body.len);
	return (struct cell_bytes){ .at = file, .len = head_len + body.len };
}

/* The part of FILE after HEAD. Returns 0, or CELL_DATA_LOSS if it has another first line. */
static inline int state_file_body(const char *head, const void *file, size_t len,
				  struct cell_bytes *ret_body, struct cell_error *err)
{
	const size_t head_len = strlen(head);

	if (len < head_len || memcmp(file, head, head_len) != 0) {
		(void)cell_fail(err, CELL_DATA_LOSS, "it is damaged, or of a later release");
		return CELL_DATA_LOSS;
	}
	*ret_body = (struct cell_bytes){ .at = (const uint8_t *)file + head_len,
					 .len = len - head_len };
	return 0;
}
