/*
 * The stored form of a provider's answer. Each piece of generated code is a file with
 * exactly the text to insert. exp/NS/DECLARATION-KEY16.plan lists the pieces with their
 * hashes and holds the rest of the answer. The lock holds the hash of the plan file. pack.h
 * stores the files. Pure.
 */
#pragma once

#include <cell/arena.h>
#include <cell/error.h>
#include "macro.cell.h"

/* The largest plan file. */
#define ANSWER_PLAN_MAX (8 * 1024 * 1024)

struct answer {
	/* Without wants, provides, reads and digest, which matter while expanding only. */
	struct macro_plan plan;
	/* Without facts, kept and states; warnings stay. Texts are "" until they are loaded.
	 */
	struct macro_generated_code code;
	/* One for each piece: relative to exp, and the text's hash (64 digits). */
	const char **paths;
	const char **hashes;
};

/*
 * Fill RET from PLAN and CODE, and give each piece a path and a hash. The texts must be
 * final. Results live in ARENA.
 */
void answer_make(struct answer *ret, const struct macro_plan *plan,
		 const struct macro_generated_code *code, const char *declaration,
		 const char *key, struct cell_arena *arena);

const char *answer_text(const struct answer *answer, struct cell_arena *arena);

/* Returns 0, or CELL_INVALID_ARGUMENT ("PATH:LINE: …"). Lives in ARENA. */
int answer_parse(struct answer *ret, const char *text, size_t len, const char *path,
		 struct cell_arena *arena, struct cell_error *err);

/* The common prefix of an answer's files: "NS/struct-account-0123456789abcdef". */
const char *answer_stem(const char *ns, const char *declaration, const char *key,
			struct cell_arena *arena);
