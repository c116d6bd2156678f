/*
 * A loan is a decoded row that its entry and the calls of one loop share. The last of them
 * frees it. So an invalidation drops the entry at once, and the row stays for its borrowers.
 */
#pragma once

#include "process.h"

/* Lend the row of ENTRY, if CALL's get into RET_ROW is a borrow. ENTRY may then be gone. */
bool memo_loan_offer(struct memo *memo, struct cell_call *call,
		     const struct cell_table *table, struct memo_entry *entry,
		     const void *ret_row);

/* The `on_drop` of a process's entries. */
void memo_loan_on_drop(struct memo_store *entries, struct memo_entry *entry);
