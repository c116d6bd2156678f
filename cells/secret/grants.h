/*
 * The cells of a shared secret. Pure. Each cell's last grant or revocation is merged by
 * itself, so a server that is behind changes only the cells that its owner names.
 *
 * A server of an earlier release sends only a whole list. The latest such list is the base.
 * It can end an older grant, but never a revocation, since it may come from before that.
 */
#pragma once

#include "secret.cell.h"

/*
 * Note the cells of EDIT in RECORD, at its `granted_ms`. BEFORE is NULL if the list begins
 * anew. Returns 0, CELL_RESOURCE_EXHAUSTED if the secret has had too many cells, or -ENOMEM.
 */
int grants_note(struct secret_record *record, const struct secret_record *before,
		const struct secret_edit *edit, struct cell_arena *arena,
		struct cell_error *err);

/* Returns 1 if THEIRS has changed RECORD, 0, or -ENOMEM. */
int grants_merge(struct secret_record *record, const struct secret_record *theirs,
		 struct cell_arena *arena, struct cell_error *err);
