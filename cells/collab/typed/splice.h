/* Programs count the bytes of UTF-8, and Yjs counts the units of UTF-16. Pure. */
#pragma once

#include <collab.cell.h>

/* Delete LEN units at AT, and insert N_BYTES of TEXT there. */
struct splice {
	uint32_t at, len;
	const char *text;
	size_t n_bytes;
};

/* The units of the first N_BYTES of TEXT. */
uint32_t utf16_units(const char *text, size_t n_bytes);

/*
 * The splice that EDIT makes in TEXT. It points into EDIT. All texts are valid UTF-8. Returns
 * 0, CELL_OUT_OF_RANGE, CELL_NOT_FOUND or CELL_INVALID_ARGUMENT.
 */
int splice_plan(const char *text, const struct collab_edit *edit, struct splice *ret_splice,
		struct cell_error *err);
