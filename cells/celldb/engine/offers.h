/*
 * The values that the changed rows of a draft have in a unique column to which others refer.
 * A large commit asks once for each of its rows, so they are sorted at the first question.
 */
#pragma once

#include "draft.h"

/*
 * *RET: whether a changed row has VALUE in the parent's column of REFERENCE. If a row gets a
 * new value there after a call, set `draft->offers` to NULL. Returns 0 or -ENOMEM.
 */
int offers_find(struct draft *draft, const struct catalog_reference *reference,
		const struct value *value, bool *ret, struct cell_error *err);
