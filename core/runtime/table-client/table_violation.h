/* Finding a broken rule before the transaction ends. */
#pragma once

#include <cell/table.h>

/*
 * CELL_ALREADY_EXISTS, with its detail, if another row has ROW's primary key or one of its
 * unique values. The reads join CALL's transaction, so a lost race runs it again. FRESH has a
 * bit for each column that just got a serial number.
 */
int table_check_free(struct cell_call *call, const struct cell_table *table, const void *row,
		     uint64_t fresh);
