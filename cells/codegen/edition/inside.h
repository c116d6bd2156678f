/* The files of this folder share these declarations. */
#pragma once

#include "../base/array.h"
#include "../base/name.h"
#include "edition.h"

/* To edit a file, change the text of its tokens. */
struct token {
	const char *start, *end; /* in the original */
	const char *text;
};

/* The kinds of declarations, as bits. */
enum target { ON_FILE = 1, ON_MESSAGE = 2, ON_FIELD = 4, ON_ENUM = 8, ON_OTHER = 16 };

struct declaration {
	enum target target;
	const char *name; /* in full, with a leading dot */
	const struct unit *unit;
	struct token *first;
	struct map features; /* those set here: "enum_type" → "OPEN" */
	bool is_oneof;
	const char *extendee; /* of an extend block */
	/* Only of a field: */
	const struct declaration *outer;
	const char *type, *key; /* a map has a key, and TYPE is its value */
	struct token *last;     /* the ']' after its options, or else its ';' */
	bool is_repeated, has_default, can_pack;
	bool is_optional; /* proto3 needs that label to give it presence */
};

enum syntax { PROTO2, PROTO3 };

struct unit {
	struct edition_file *file;
	const char *written; /* the text as the user wrote it */
	const char *language;
	struct map *types;         /* of all files: full name → declaration */
	struct token *tokens, *at; /* three empty tokens end them */
	int edition;               /* 0: it has none */
	bool is_proto3;
	struct declaration top;
	struct declaration **fields, **enums;
	size_t n_fields, n_enums;
	struct import {
		const char *name;
		bool is_public;
	} * imports;
	size_t n_imports;
	struct map visible; /* names of the files whose types it may use */
	struct need {
		const struct token *at;
		const char *what;
	} needs[2]; /* by enum syntax: the first thing that only this syntax can say */
	struct cell_error error; /* the first one */
};

/* scan.c */

/* Find the declarations, and remove the words that only editions have. */
void unit_scan(struct unit *unit);

/* feature.c */

/* Check a feature, and set it on a declaration. */
void feature_set(struct unit *unit, struct declaration *on, const struct token *at,
		 const char *name, const char *value);

/* Whether ON, or else its file, sets the feature NAME to VALUE. */
bool feature_is(const struct declaration *on, const char *name, const char *value);

/* edition.c */

/* Refuse the file, if it has an edition. */
void unit_fail(struct unit *unit, const struct token *at, const char *why);

/* Note that only SYNTAX can say WHAT. */
void unit_need(struct unit *unit, enum syntax syntax, const struct token *at,
	       const char *what);
