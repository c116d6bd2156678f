/* What a run-time library would declare. */
#pragma once

#include <cell/cell.h>
#include <cell/own.h>

struct note_row {
	uint64_t id;
	const char *text;
	cell_time expires;
};

static const struct cell_column note_columns[] = {
	CELL_OWN_COLUMN(note_row, id, UINT64),
	CELL_OWN_COLUMN(note_row, text, TEXT),
	CELL_OWN_TIME(note_row, expires),
};
static const struct cell_table_key note_keys[] = { CELL_OWN_KEY("id", true, 0),
						   CELL_OWN_EXPIRES(2) };
static const struct cell_own_table notes = {
	CELL_OWN_TABLE("cell_notes", note_row, note_columns, note_keys),
	.reader = "auditor",
	.writer = "clerk",
};
