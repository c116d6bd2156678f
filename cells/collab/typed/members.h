/* The members of a document in yrs. This runs in the document's worker. */
#pragma once

#include "../worker/replica.h"

#include <cell/cell.h>
#include <cell/codec.h>

/* INPUT is an encoded Query, and the output a State in ARENA. */
int typed_read(struct replica *replica, struct cell_bytes input, struct cell_arena *arena,
	       struct cell_bytes *ret_output, struct cell_error *err);

/* INPUT is an encoded Edit. It fails as Members.Change does. */
int typed_edit(struct replica *replica, struct cell_bytes input, struct cell_arena *arena,
	       struct cell_error *err);
