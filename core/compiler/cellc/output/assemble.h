/*
 * Decides where each piece of generated code goes in the unit's text. Pure.
 */
#pragma once

#include "../lock/answer.h"
#include "../expand/expand.h"
#include "../expand/request.h"

/* One unit's insertions under construction. */
struct assembly {
	struct cell_arena *arena;
	const struct unit *unit;
	const struct project *project;
	const char *prefix; /* before "exp/…" in markers: ".cell/state/" as seen from here */
	size_t top;         /* where ANCHOR_TOP is */
	const char *const *emitted; /* headers whose ONCE pieces belong here: "users_h" */
	size_t n_emitted;
	const char *const *grown; /* tags of structs that get members: their layout changes */
	size_t n_grown;
	bool is_transient;        /* do not store what is added now */
	const char **provisioned; /* ids of declarations that have a record */
	size_t n_provisioned;
	struct insertion *insertions;
	size_t n_insertions;
	struct renaming *renamings;
	size_t n_renamings;
	struct barrier *barriers;
	size_t n_barriers;
	struct expansion_unit *units;
	size_t n_units;
	/* Texts of cellc's own that markers name: to be written beside the pieces. */
	struct assembly_file {
		const char *path; /* relative to .cell */
		const char *text;
	} * files;
	size_t n_files;
};

/* Before the first declaration of the main file, behind what headers say. */
size_t assemble_top(const struct unit *unit, const char *main_file);

/* Add the insertions of ANSWER for PREPARED. KEY names cellc's own files. */
void assemble_add(struct assembly *assembly, const struct prepared *prepared,
		  const struct answer *answer, const char *key);

/* Add TEXT before the byte AT, behind all that is there already. Its marker names PATH. */
void assemble_insert(struct assembly *a, size_t at, const char *path, const char *text);

/* _Static_assert()s for the structs whose layout was told. "" if there are none. */
const char *assemble_layout(const struct macro_plan_request *request,
			    const char *const *grown, size_t n_grown,
			    struct cell_arena *arena);
