/* A deployed cell marks its store on a database server: see cell-changes(7). */
#pragma once

#include <cell/cell.h>
#include <string.h>

/* The statement that removes the mark of STORE from the server of ENGINE, in CALL. */
static inline const char *mark_removal(struct cell_call *call, const char *engine,
				       const char *store)
{
	const char *text =
		cell_arena_printf(cell_arena(call),
				  strcmp(engine, "mongo") == 0
					  ? "db['cell-deployed'].deleteOne({'_id': '%s'})"
					  : "DELETE FROM cell.deployed WHERE store = '%s'",
				  store);

	return text ?: "see cell-changes(7)";
}
