/* A state that programs share: each declares it for itself, and none may harm the others. */
#pragma once

#include <cell/internal/table/migrate.h>

/* Whether MIGRATION changes such a state. */
bool migration_is_of_shared_state(const struct migration *migration);

/*
 * Whether STEP drops a check of such a state only because the source does not mention it. A
 * source that has another check in its place, or lacks the column, means it.
 */
bool migration_overlooks_check(const struct migration *migration,
			       const struct migration_step *step);
