/* The names that a row has for `until`. Pure. */
#pragma once

#include "store.h"

#include <table.cell.h>

/*
 * The name of TABLE, and one more for each column of its key: "line", "line:7", "line:7:ab".
 * Only the first MEMO_NAMES_MAX count. False if ROW is damaged or lacks a column of the key.
 */
bool memo_row_names(const struct table_table *table, const uint8_t *row, size_t len,
		    struct memo_names *ret_names);
