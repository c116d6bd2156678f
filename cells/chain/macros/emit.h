/* Writes a contract's structs and functions. Pure. All memory is that of gen_run(). */
#pragma once

#include "model.h"

#include <cell/internal/gen.h>
#include <cell/internal/map.h>

struct emitter {
	const char *prefix;
	struct gen_text structs, tables, functions;
	struct map owners; /* by name: the identity that asked for it, or "" if several did */
	struct map written; /* the structs */
};

/* The C text of the contract NAME. */
const char *emit_contract(const char *name, const char *account,
			  const struct model_entry *entries);

/* NAME. If others want it too, it ends with the first digits of the hash of IDENTITY. */
const char *emit_name(struct emitter *to, const char *name, const char *identity);
/* The type in C. Its struct is written at the first use. */
const char *emit_type(struct emitter *to, const struct model_type *type);
/* "TYPE DECLARATOR" */
const char *emit_variable(struct emitter *to, const struct model_type *type,
			  const char *declarator);
/* Write the struct C_TYPE, with the members of TYPE. Returns C_TYPE. */
const char *emit_struct(struct emitter *to, const char *c_type,
			const struct model_type *type);
/* Write the table NAME, which describes TUPLE and its struct C_TYPE. */
void emit_table(struct emitter *to, const char *name, const struct model_type *tuple,
		const char *c_type);
