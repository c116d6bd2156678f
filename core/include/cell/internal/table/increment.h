/*
 * Write.row of an INCREMENT, as proto/table.proto has it: a head, then the key. One with the
 * column 0 is a patch: beside the key it has the columns that it sets. Pure.
 */
#pragma once

#include <cell/bytes.h>
#include <cell/internal/part.h>
#include <table.cell.h>

#define TABLE_INCREMENT_HEAD 13
/* The field of a patch that has the number of a column which becomes NULL, or an empty list.
 */
#define TABLE_PATCH_NULL 0x1fffffffu
/* The column of a patch that presumes its row, and the field that has one of its sums. */
#define TABLE_PRESUMED_COLUMN UINT32_MAX
#define TABLE_PATCH_SUM       0x1ffffffeu

struct increment {
	uint32_t column; /* its number */
	int64_t by;
};

static inline void increment_encode(struct increment it,
				    uint8_t out[static TABLE_INCREMENT_HEAD])
{
	out[0] = 0;
	cell_store_u32(out + 1, it.column);
	cell_store_u64(out + 5, (uint64_t)it.by);
}

static inline struct increment increment_decode(
	const uint8_t head[static TABLE_INCREMENT_HEAD])
{
	return (struct increment){ cell_load_u32(head + 1),
				   (int64_t)cell_load_u64(head + 5) };
}

/* The row or key that WRITE names. That of an increment without its head is empty. */
static inline struct cell_bytes write_key(const struct table_write *write)
{
	size_t head = write->kind == TABLE_WRITE_KIND_INCREMENT ? TABLE_INCREMENT_HEAD : 0;

	if (write->n_row < head)
		head = write->n_row;
	return (struct cell_bytes){ .at = write->row + head, .len = write->n_row - head };
}

static inline bool write_increments(const struct table_write *write, uint32_t column)
{
	return write->kind == TABLE_WRITE_KIND_INCREMENT &&
	       write->n_row >= TABLE_INCREMENT_HEAD &&
	       increment_decode(write->row).column == column;
}

/* See Item.patch in query.proto. */
static inline bool write_is_presumed(const struct table_write *write)
{
	return write_increments(write, TABLE_PRESUMED_COLUMN);
}

static inline bool write_is_patch(const struct table_write *write)
{
	return write_increments(write, 0) || write_is_presumed(write);
}

/* Whether WRITE has the column with this NUMBER. */
static inline bool patch_has(const struct table_write *write, uint32_t number)
{
	const uint8_t *at = write_key(write).at;
	struct part field;

	while (part_next(&at, write->row + write->n_row, &field))
		if (field.field == number ||
		    (field.field == TABLE_PATCH_NULL && field.value == number))
			return true;
	return false;
}

/* Whether an UPDATE or DELETE of SQL has made WRITE. Such a deletion sets column 0 to NULL.
 */
static inline bool write_is_of_sql(const struct table_write *write)
{
	return write_is_patch(write) ||
	       (write->kind == TABLE_WRITE_KIND_DELETE && patch_has(write, 0));
}
