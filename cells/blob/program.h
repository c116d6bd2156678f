/*
 * The programs that have declared a bucket on some server. The list only says where to look
 * for names: an entry whose table is gone, or on another node, does no harm.
 */
#pragma once

#include "client/rows.h"
#include "state.h"

int programs_load(struct blob *blob, struct cell_call *call);

/* Whether NAME is among them; with NULL, whether any is. */
bool programs_have(const struct blob *blob, const char *name);

/* Add these N PROGRAMS durably, unless they are known. */
int programs_add(struct blob *blob, struct cell_call *call,
		 const struct blob_program *programs, size_t n);

/* Set `had_table` for the program NAME. */
void program_note_table(struct blob *blob, const char *name, bool is_here);

/* Its entries stay in the list, with the name "". */
int program_forget(struct blob *blob, struct cell_call *call, const char *name);

/* Each use of them fails with CELL_NOT_FOUND while this node has no such table. */
int program_rows(struct cell_call *call, struct blob_program program, struct rows *ret_rows);

/* OWNER's rows in the cell's own raft table, which this creates. Waits. */
int shared_rows(struct cell_call *call, const char *owner, struct rows *ret_rows);
