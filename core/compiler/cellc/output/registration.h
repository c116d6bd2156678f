/* Writes the texts of <cell/internal/registration.h>. */
#pragma once

#include "../source/unit.h"

/*
 * C source with the text of DECLARATION, whose expansion is CODE. It lives in ARENA. NULL if
 * the declaration has no effect unless other code refers to it.
 */
const char *registration_source(const struct declaration *declaration,
				const struct macro_generated_code *code,
				struct cell_arena *arena);
