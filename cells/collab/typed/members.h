/* The members of a document in yrs. This runs in the document's worker. */
#pragma once

#include <cell/cell.h>
#include <cell/codec.h>
#include <libyrs.h>

/* INPUT is an encoded Query, and the output a State in ARENA. */
int typed_read(YDoc *doc, struct cell_bytes input, struct cell_arena *arena,
	       struct cell_bytes *ret_output, struct cell_error *err);

/* INPUT is an encoded Edit. It fails as Members.Change does. */
int typed_edit(YDoc *doc, struct cell_bytes input, struct cell_arena *arena,
	       struct cell_error *err);
