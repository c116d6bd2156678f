/* The names of rows and tags, as hashes. Pure. */
#pragma once

#include "store.h"

#include <table.cell.h>
#include <stdarg.h>

/*
 * The name that *FORMAT prints with ARGS, up to a comma of the format; an argument may have
 * some, too. *FORMAT moves to that comma or to its end. It knows the conversions of the kit's
 * placeholders, and is much faster than printf. "#TAG" is "TAG", and "TABLE:*" is "TABLE".
 */
uint64_t memo_name_print(const char **format, va_list *args);

/* Column I of TABLE's key, or NULL. */
const struct table_column *memo_key_column(const struct table_table *table, size_t i);

/*
 * The name of TABLE, and one more for each column of its key: "line", "line:7", "line:7:ab".
 * Only the first MEMO_NAMES_MAX count. False if ROW is damaged or lacks a column of the key.
 */
bool memo_row_names(const struct table_table *table, const uint8_t *row, size_t len,
		    struct memo_names *ret_names);

/*
 * The other way: the columns of TABLE's key that the first name in FORMAT gives with ARGS, as
 * a row in ARENA. It is empty for the whole table. False if they do not fit, or without
 * memory.
 */
bool memo_name_key(const struct table_table *table, const char *format, va_list *args,
		   struct cell_arena *arena, struct cell_bytes *ret_key);

/* The integer in the column NUMBER of ROW; 0 if it is NULL. */
int64_t memo_row_number(struct cell_bytes row, uint32_t number);
