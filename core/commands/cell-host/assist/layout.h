/*
 * libcell's tables work on structs. So the host lays one out for each of the program's rows,
 * and converts between that struct and the message. Pure.
 */
#pragma once

#include "../../../runtime/table-client/table_row.h"

#include <assist.cell.h>
#include <table.cell.h>

/* A column in the struct. Bytes of a fixed length begin at the union, and may be longer. */
struct member {
	bool is_set;
	size_t n;
	union {
		bool truth;
		uint32_t narrow;
		uint64_t wide;
		float single;
		double real;
		const void *pointer;
		struct cell_bytes bytes;
	};
};

struct layout {
	struct cell_column *columns;   /* as the database encodes them */
	struct table_row_type message; /* as the program does */
};

/* All of these return 0, CELL_INVALID_ARGUMENT or -ENOMEM. Their results live in ARENA. */

/* A struct for the N columns TOLD, whose names must stay. NAME is for errors. */
int layout_init(struct layout *layout, const char *name, const struct table_column *told,
		size_t n, struct cell_arena *arena, struct cell_error *err);

int layout_decode(const struct layout *layout, struct cell_bytes message, void *row,
		  struct cell_arena *arena, struct cell_error *err);
int layout_encode(const struct layout *layout, const void *row,
		  struct cell_bytes *ret_message, struct cell_arena *arena,
		  struct cell_error *err);

/* Give column I of the zeroed ROW this VALUE, which must stay. */
int layout_set(const struct layout *layout, size_t i, void *row,
	       const struct assist_value *value, struct cell_error *err);

/* The type of a column that can hold VALUE. NULL has none. */
enum table_column_type layout_type_of(const struct assist_value *value);
