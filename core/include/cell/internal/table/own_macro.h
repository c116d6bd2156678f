/* For macros whose code uses own tables. Pure. */
#pragma once

#include <cell/internal/table/engine.h>
#include <cell/macro.h>
#include <cell/own.h>
#include <string.h>

/* The program's store, as db::table names it. */
static inline const char *own_macro_store(const struct cell_macro_work *work)
{
	return *cell_macro_request(work)->program ? cell_macro_request(work)->program
						  : "default";
}

/* The engine that the argument `database` means. It is NULL, "raft" or an engine's name. */
static inline const char *own_macro_engine(const char *database)
{
	return (table_engine_of_cell(database ?: "") ?: table_engine_default())->name;
}

/*
 * Add a struct cell_own_hint to PIECE, under a name made of WORD. The lock keeps the
 * program's name, so the hint tells of a rename. The text needs no more than <cell/cell.h>.
 * DATABASE is as above. PLACE counts only without it.
 */
static inline int own_macro_hint(struct cell_macro_work *work, struct cell_piece *piece,
				 const char *word, const char *database,
				 enum cell_own_place place)
{
	const char *store = own_macro_store(work), *was = cell_macro_kept(work, "program");
	const char *former =
		was && strcmp(was, store) != 0 ? was : cell_macro_kept(work, "former");

	if (database)
		place = table_engine_of_cell(database) ? CELL_OWN_ENGINE : CELL_OWN_RAFT;
	cell_piece_put(
		piece,
		"static const struct {\n"
		"\tstruct cell_linked linked;\n\tint place;\n\tconst char *store, *former%s;\n"
		"} cell_hint_%s = { { %d, sizeof cell_hint_%s }, %d, ",
		place == CELL_OWN_ENGINE ? ", *engine" : "", word, CELL_LINKED_OWN_HINT, word,
		place);
	cell_piece_literal(piece, store);
	cell_piece_put(piece, ", ");
	if (former)
		cell_piece_literal(piece, former);
	else
		cell_piece_put(piece, "0");
	if (place == CELL_OWN_ENGINE)
		cell_piece_put(piece, ", \"%s\"", database);
	cell_piece_put(piece, " };\nCELL_LINK(cell_hint_%s_link, cell_hint_%s);\n", word,
		       word);
	return cell_macro_keep(work, "program", store)
		       ?: former ? cell_macro_keep(work, "former", former)
				 : 0;
}
