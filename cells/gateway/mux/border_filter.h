/*
 * Only a call's trace may leave the mesh. This filter blanks all other records in the
 * metadata blocks that a client sends, whichever runtime wrote them. No length changes. Pure.
 */
#pragma once

#include <cell/internal/frame.h>

/* Begins as zeros. */
struct border_filter {
	uint32_t body_left; /* of this frame */
	uint32_t block_at;  /* bytes of its metadata block so far, with the size */
	uint32_t block_end; /* 0: it has none */
	uint32_t record_at; /* bytes of this record so far, with tag and length */
	uint32_t record_len;
	bool is_trace;
};

/*
 * Blank the next LEN BYTES, in which no header is cut off: see filter_forward(). Returns 0,
 * or -EPROTO for a block that is longer than its frame.
 */
int border_blank(struct border_filter *filter, uint8_t *bytes, size_t len,
		 struct cell_error *err);
