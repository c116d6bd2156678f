/*
 * Two hints that make raft tables cheaper, for Cell's own tables alone. Other databases, and
 * the celldb of an earlier release, ignore them. Each is a value of the call. Its text is the
 * name of the cell that gives the hint, since nested calls inherit a value.
 */
#pragma once

#include <cell/cell.h>
#include <cell/context.h>
#include <cell/extend.h>
#include <string.h>

#define HINT_CAUSAL    "cell-causal"
#define HINT_UNHURRIED "cell-unhurried"

/*
 * The same call, whose gets, scans and counts are causal. It lives in CALL's arena.
 *
 * A linearizable read asks a majority. A causal one asks nobody, if this node's copy has all
 * that this node's celldb has told anybody: in the answer to a commit or a read, or in a
 * watch. It may lack the newest commits of other nodes, for a few seconds at most. That is
 * enough where a watch announces each later change, and inside cell_atomically(), which
 * checks all reads at its end.
 */
static inline struct cell_call *causal_call(struct cell_call *call)
{
	return cell_with_value(call, HINT_CAUSAL, cell_own_name(call));
}

/*
 * The same call, whose commits may wait up to 50 ms to share the log's entry with another.
 * They are as durable as any when they return. It lives in CALL's arena.
 */
static inline struct cell_call *unhurried_call(struct cell_call *call)
{
	return cell_with_value(call, HINT_UNHURRIED, cell_own_name(call));
}

/* For a database: whether CALL has this HINT from CELL, and it holds for TABLE. */
static inline bool hint_is_given(const struct cell_call *call, const char *hint,
				 const char *cell, const char *table)
{
	const char *giver;

	if (strncmp(table, "cell_", strlen("cell_")) != 0)
		return false;
	giver = cell_call_value(call, hint);
	return giver && strcmp(giver, cell) == 0;
}
