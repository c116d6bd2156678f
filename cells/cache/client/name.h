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

/*
 * The name of TABLE, and one more for each column of its key: "line", "line:7", "line:7:ab".
 * Only the first MEMO_NAMES_MAX count. False if ROW is damaged or lacks a column of the key.
 */
bool memo_row_names(const struct table_table *table, const uint8_t *row, size_t len,
		    struct memo_names *ret_names);
