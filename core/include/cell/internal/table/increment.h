/* Write.row of an INCREMENT, as proto/table.proto has it: a head, then the key. Pure. */
#pragma once

#include <cell/bytes.h>
#include <table.cell.h>

#define TABLE_INCREMENT_HEAD 13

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
