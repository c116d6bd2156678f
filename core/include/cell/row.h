/* Rows that did not come from a database's own stubs. For the run-time libraries of
 * providers. */
#pragma once

#include <cell/codec.h>
#include <cell/linked.h>
#include <cell/table.h>

#ifdef __cplusplus
extern "C" {
#endif

/*
 * Fill the struct at RET_ROW from the LEN BYTES of a row, as proto/table.proto has it. What
 * it points to lives in CALL. Returns 0, -ENOMEM, or CELL_INTERNAL for a damaged row.
 */
int cell_table_decode(struct cell_call *call, const struct cell_table *table,
		      const uint8_t *bytes, size_t len, void *ret_row);
/* The same, but what the row points to lives in ARENA, and an error has no text. */
int cell_table_decode_in(struct cell_arena *arena, const struct cell_table *table,
			 struct cell_bytes bytes, void *ret_row);

/* The primary key of the struct ROW, encoded as a row. It lives in CALL. */
int cell_table_encode_key(struct cell_call *call, const struct cell_table *table,
			  const void *row, struct cell_bytes *ret_key);

/*
 * Ask the database for the row with that KEY, outside of any transaction. *ret_row lives in
 * CALL. *ret_version is 0 if there is no such row. Waits.
 */
int cell_table_fetch(struct cell_call *call, const struct cell_table *table,
		     struct cell_bytes key, struct cell_bytes *ret_row,
		     uint64_t *ret_version);

enum { CELL_LINKED_GETTER = 11 };

/*
 * A linked record that answers the gets of TABLE by its primary key. It is not asked under a
 * fence, or unless cell_call_is_plain().
 */
struct cell_table_getter {
	struct cell_linked linked;
	const struct cell_table *table;
	/*
	 * RECORD is this one. ROW has the key, and may be RET_ROW. If there is no such row,
	 * it returns 0 with the version 0, and leaves *RET_ROW alone. May wait.
	 */
	int (*get)(struct cell_call *call, const void *record, const void *row, void *ret_row,
		   uint64_t *ret_version);
	/* Called instead, when such a get goes to the database. Must not wait. */
	void (*skip)(struct cell_call *call);
};

#ifdef __cplusplus
}
#endif
