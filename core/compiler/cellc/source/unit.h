/*
 * Parses a translation unit, and matches each attribute with its declaration.
 */
#pragma once

#include "includes.h"
#include "scan.h"

struct declaration {
	/*
	 * What is asked about it, complete but for `kept`, `features_off`, `program` and
	 * `order`. Canonical: equal source gives equal bytes.
	 */
	struct macro_plan_request request;
	/* Behind request.attributes, request.context and the attributes in types: ids are
	 * indices + 1 here. */
	const struct attribute **attributes;
	size_t n_attributes;
	struct place at;          /* of its name */
	const struct place *members; /* of the struct's members, enumerators or the function's parameters */
	const char *const *member_names;
	size_t n_members;
	bool is_in_header;
	/* Bytes of the text. */
	size_t start, end;        /* the declaration with its semicolon, or the function with its body */
	size_t name;              /* its name's first byte; 0 at file scope */
	size_t open, close;       /* its braces' own bytes (struct, enum, function body); 0 = none */
};

struct unit {
	const char *text; /* the text that was scanned */
	size_t len;
	struct scan scan;
	struct includes *includes;        /* expanding adds the headers that the text lacks */
	struct declaration *declarations; /* in order of the text */
	size_t n_declarations;
	/* Names that the file declares at file scope (once for each declaration), to find clashes with what is planned. */
	struct unit_name {
		const char *name;
		bool is_tag;
		struct place at;
	} *names;
	size_t n_names;
	const char *outline_key; /* equal for equal declarations; NULL = not known */
	const char *library; /* the file of the libclang that parsed it; NULL = not known */
};

struct unit_options {
	const char *main_file;
	const char *standard;            /* "gnu2x", …; NULL = the compiler's default */
	/* -m32, --target=…, -fshort-enums, …; and for text of clang -frewrite-includes, whose
	 * #ifdef lines ask for them, -D and -U; NULL-terminated, or NULL */
	const char *const *target_flags;
	const char *libclang;            /* path, NULL = search */
	const char *cache_home;          /* of the tree cache; NULL = it is off */
};

/*
 * Fill the declarations with each cell::remote alone: what stands behind it may have its
 * types, so expand_types() comes before unit_parse(). Returns as unit_parse().
 */
int unit_find_clients(struct unit *unit, const struct unit_options *options,
		      struct cell_arena *arena, struct diag *diag, struct cell_error *err);

/*
 * Parse the unit whose scan found attributes: load libclang unless the tree cache has its
 * result, and fill the declarations. A misplaced attribute is an error, whose message shows
 * where to put it. Everything lives in ARENA.
 *
 * Returns 0, -EINVAL after an error was said, -ENOENT if there is no libclang (ERR says what
 * to install).
 */
int unit_parse(struct unit *unit, const struct unit_options *options, struct cell_arena *arena,
	       struct diag *diag, struct cell_error *err);
